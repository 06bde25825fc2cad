using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Scheduling.Deployments;
using Actors.Scheduling.Nodes;
using Actors.Scheduling.Planning;
using Actors.Scheduling.Reconciliation;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Api.Tests.Changes;

/// <summary>What a volume or a backup has.</summary>
/// <param name="Rows">The job that wrote its rows; "dump" if it has only the output of a command.</param>
/// <param name="Image">The image of PostgreSQL that opens it, or "".</param>
internal sealed record SimulatedFiles(string Rows, string Image, EquatableList<string> Migrations);

/// <summary>The real scheduler and rules of volumes, with a node that obeys at once. A task that starts on the wrong files fails the test.</summary>
internal sealed class SimulatedNode(InMemoryRegion region, TimeProvider time)
{
    private readonly Dictionary<string, SimulatedFiles> _backups = [];
    private readonly Dictionary<AllocationId, ulong> _readVariables = [];

    /// <summary>By the name of the volume.</summary>
    public Dictionary<string, SimulatedFiles> Files { get; } = [];

    /// <summary>Operations of this kind fail.</summary>
    public VolumeOperationKind? Failing { get; set; }

    /// <summary>Operations on volumes make no progress.</summary>
    public bool IsHanging { get; set; }

    private RegionState State => region.State;

    private DateTimeOffset Now => time.GetUtcNow();

    private CommandContext Context => new(Guid.NewGuid().ToString(), Now.AddMinutes(1));

    public void Register()
    {
        var node = Samples.Node(1);
        var attributes = new Dictionary<string, string>(node.Attributes)
        {
            [NodeKeys.TransfersVolumes.Name] = "1",
            [NodeKeys.KeepsDatabases.Name] = "1",
            [NodeKeys.Confines.Name] = "1",
        };
        var volumes = State.Operator.HostVolumes.Values
            .ToDictionary(volume => volume.Name, volume => new HostVolumeInfo("/data", false) { Id = volume.Id, Generation = volume.Generation });
        var resources = node.Resources with { Networks = [.. node.Resources.Networks, new NodeNetwork("bridge", "", "", "", 0)] };
        region.Append(new NodeRegistered(node with { Attributes = attributes, HostVolumes = volumes, Resources = resources }, [], Now));
    }

    public async Task StepAsync()
    {
        foreach (var volume in State.Operator.HostVolumes.Values.Where(_ => !IsHanging)) await AdvanceAsync(volume);
        foreach (var evaluation in State.Evaluations.Where(found => found.Status == EvaluationStatus.Pending).ToList()) Schedule(evaluation);
        foreach (var allocation in State.Allocations.Where(found => !found.ClientTerminal).ToList()) Run(allocation);
        foreach (var deployment in State.Deployments.ToList())
        {
            if (DeploymentRules.Next(State, deployment, Now).Change is { } change)
                await region.SendAsync(new ChangeDeployment(Context, deployment.JobId, change), default);
        }
    }

    public void Store(HostVolume volume) => region.Append(new VolumeDataChanged([volume], "", Now));

    private async Task AdvanceAsync(HostVolume volume)
    {
        if (volume.Data?.Operation is not { } operation) return;
        if (operation.Kind == Failing)
            Store(volume.End("The disk is full", Now));
        else if (operation.Kind == VolumeOperationKind.Backup)
            BackUp(volume);
        else if (!operation.IsStaged)
            Store(volume.With(operation with { IsStaged = true, IsExclusive = operation.Upgrade is not null }));
        else if (!operation.IsHeld && (operation.Upgrade is null || UpgradeRules.IsRegistered(State, volume)))
            await SwitchAsync(volume, operation);
    }

    private void BackUp(HostVolume volume)
    {
        var isDump = BackupRules.AsCaptured(State, volume).Backup is { Dump.Count: > 0 };
        var backup = new VolumeBackup(Guid.NewGuid().ToString("N"), Now, 1, TimeSpan.Zero, isDump);
        _backups[backup.Id] = isDump ? new SimulatedFiles("dump", "", []) : Files[volume.Name];
        Store(BackupInventory.Add(volume, backup, mayExpire: true).End(null, Now));
    }

    private async Task SwitchAsync(HostVolume volume, VolumeOperation operation)
    {
        Store(volume.With(operation with { IsExclusive = true }));
        var claims = State.ClaimsOf(volume).ToList();
        foreach (var claim in claims) await region.SendAsync(new StopAllocation(Context, claim.NodeId, claim.Id), default);
        if (claims.Count > 0) return;

        Files[volume.Name] = operation.Upgrade is { } upgrade ? Files[volume.Name] with { Image = upgrade.Image } : _backups[operation.Backup!.Id];
        Store(volume.Complete(State.NodeOf(volume)!, Now));
        Register();
        foreach (var job in State.Jobs.ToList()) await region.SendAsync(new EvaluateJob(Context, job.Id, ForceReschedule: false), default);
    }

    private void Schedule(Evaluation evaluation)
    {
        var reconciled = Reconciler.Reconcile(State, evaluation, Now, region.NewId);
        var request = reconciled.ToPlaceRequest(evaluation.Id, Now.AddSeconds(10));
        var placed = request is null ? null : NodeTable.Build(State).Place(request, reconciled.Job!, State, Now, region.NewId);
        region.Append(PlanBuilder.Build(evaluation, reconciled, placed, State.Term, Now, region.NewId));
    }

    private void Run(Allocation allocation)
    {
        if (allocation.ServerTerminal)
        {
            Report(allocation, AllocationClientStatus.Complete, new TaskState { State = TaskRunState.Dead, FinishedAt = Now });
            return;
        }

        var variable = State.Operator.Variables.Find(allocation.JobId.Namespace, $"nomad/jobs/{allocation.JobId.Id}")!.ModifyIndex;
        var task = allocation.TaskStates.GetValueOrDefault(allocation.TaskGroup);
        if (_readVariables.GetValueOrDefault(allocation.Id) != variable)
        {
            Start(State.FindJobVersion(allocation.JobId, allocation.JobVersion)!, allocation.TaskGroup);
            _readVariables[allocation.Id] = variable;
            var restarts = (task?.Restarts ?? 0) + 1;
            task = new TaskState { State = TaskRunState.Running, StartedAt = Now, Restarts = restarts, Events = [new("Password Set", Now, "")] };
        }
        else if (allocation.Health is not null || allocation.DeploymentId is null)
        {
            return;
        }

        Report(allocation, AllocationClientStatus.Running, task!);
    }

    private void Start(Job job, string group)
    {
        var task = job.TaskGroups.Single(found => found.Name == group).Tasks[0];
        var files = Files[$"{job.Id}--db"];
        if (group == "db")
        {
            Assert.Equal(task.Config["image"].AsString(), files.Image);
            return;
        }

        var known = JobSchema.Migrations.Read(task.Meta).Select(migration => migration.Id).ToList();
        Assert.Empty(files.Migrations.Except(known));
        Files[$"{job.Id}--db"] = files with { Migrations = [.. known] };
    }

    private void Report(Allocation allocation, AllocationClientStatus status, TaskState task)
    {
        var health = status == AllocationClientStatus.Running ? new DeploymentHealth(true, Now) : null;
        var report = new AllocationReport(allocation.Id, status, "", new Dictionary<string, TaskState> { [allocation.TaskGroup] = task }, health, Now);
        region.Append(new AllocationsReported(allocation.NodeId, [report], [], Now));
    }
}

using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Scheduling.Deployments;
using Actors.Scheduling.Nodes;
using Actors.Scheduling.Planning;
using Actors.Scheduling.Reconciliation;
using Actors.Server;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Api.Tests.Changes;

/// <summary>What a volume or a backup has.</summary>
/// <param name="Rows">The job that wrote its rows; "dump" if it has only the output of a command.</param>
/// <param name="Image">The image of PostgreSQL that opens it, or "".</param>
internal sealed record SimulatedFiles(string Rows, string Image, EquatableList<string> Migrations);

/// <summary>The real scheduler and volume operations, with a node that obeys at once. A task that starts on the wrong files fails the test.</summary>
internal sealed class SimulatedNode(InMemoryRegion region, SteppedOperations operations, MemoryTarget target)
{
    private readonly Dictionary<(string VolumeId, long Generation), SimulatedFiles> _staged = [];
    private readonly Dictionary<(string VolumeId, long Generation), SimulatedFiles> _copies = [];
    private readonly Dictionary<AllocationId, ulong> _readVariables = [];
    private object? _seenVolumes;

    /// <summary>By the name of the volume.</summary>
    public Dictionary<string, SimulatedFiles> Files { get; } = [];

    /// <summary>Operations of this kind fail.</summary>
    public VolumeOperationKind? Failing { get; set; }

    /// <summary>Operations on volumes make no progress.</summary>
    public bool IsHanging { get; set; }

    /// <summary>The migrations that code may lack.</summary>
    public IReadOnlyList<string> KeptMigrations { get; set; } = [];

    public Func<Allocation, bool> Crashes { get; set; } = _ => false;

    private RegionState State => region.State;

    private DateTimeOffset Now => operations.GetUtcNow();

    private CommandContext Context => new(Guid.NewGuid().ToString(), Now.AddMinutes(1));

    public void Register()
    {
        var node = Samples.Node(1);
        var attributes = new Dictionary<string, string>(node.Attributes)
        {
            [NodeKeys.TransfersVolumes.Name] = "1",
            [NodeKeys.CopiesVolumes.Name] = "1",
            [NodeKeys.Confines.Name] = "1",
        };
        var volumes = State.Operator.HostVolumes.Values
            .ToDictionary(volume => volume.Name, volume => new HostVolumeInfo("/data", false) { Id = volume.Id, Generation = volume.Generation });
        var resources = node.Resources with { Networks = [.. node.Resources.Networks, new NodeNetwork("bridge", "", "", "", 0)] };
        var copies = _copies.Keys.Select(copy => new VolumeCopy(copy.VolumeId, copy.Generation, "/copy") { At = Now }).ToEquatableList();
        region.Append(new NodeRegistered(node with { Attributes = attributes, HostVolumes = volumes, Resources = resources, VolumeCopies = copies }, [], Now));
    }

    public async Task StepAsync()
    {
        if (!IsHanging) await operations.StepAsync();
        ActivateStagedFiles();
        await UnblockJobsAsync();
        foreach (var evaluation in State.Evaluations.Where(found => found.Status == EvaluationStatus.Pending).ToList()) Schedule(evaluation);
        foreach (var allocation in State.Allocations.Where(found => !found.ClientTerminal).ToList()) Run(allocation);
        foreach (var deployment in State.Deployments.ToList())
        {
            if (DeploymentRules.Next(State, deployment, Now).Change is { } change)
                await region.SendAsync(new ChangeDeployment(Context, deployment.JobId, change), default);
        }
    }

    public void Store(HostVolume volume) => region.Append(new VolumeDataChanged([volume], "", Now));

    public FakeCall Answer(string method, string arguments)
    {
        if (method == StreamMethods.Exec) return FakeCall.Answering("""{"exited":true,"result":{"exit_code":0}}""");
        if (method == StreamMethods.ReserveVolumeCopy) return StageCopies();
        if (method is not (VolumeMethods.Backup or VolumeMethods.Copy or VolumeMethods.Restore or VolumeMethods.Convert)) return FakeCall.Answering();

        var volume = Assert.Single(JsonSerializer.Deserialize(arguments, StreamJson.Default.VolumeWork)!.Volumes);
        var operation = volume.Data!.Operation!;
        if (operation.Kind == Failing) throw new ClientCallException(500, "The disk is full");
        if (method == VolumeMethods.Backup) return BackUp(volume);
        if (method == VolumeMethods.Copy) return KeepCopy(volume);
        _staged[(volume.Id, operation.Generation)] = method == VolumeMethods.Convert
            ? Files[volume.Name] with { Image = operation.Upgrade!.Image }
            : target.ReadSnapshot(operation.SourceId ?? volume.Id, operation.Backup!.Id);
        return FakeCall.Answering();
    }

    private FakeCall BackUp(HostVolume volume)
    {
        var isDump = volume.Backup is { Dump.Count: > 0 };
        var backup = new VolumeBackup(Guid.NewGuid().ToString("N"), Now, 1, TimeSpan.Zero, isDump);
        target.SaveSnapshot(volume.Id, backup.Id, isDump ? new SimulatedFiles("dump", "", []) : Files[volume.Name]);
        return FakeCall.Answering(JsonSerializer.Serialize([backup], StreamJson.Default.VolumeBackupArray));
    }

    private FakeCall KeepCopy(HostVolume volume)
    {
        _copies[(volume.Id, volume.Data!.Operation!.Generation)] = Files[volume.Name];
        Register();
        return FakeCall.Answering();
    }

    private FakeCall StageCopies()
    {
        foreach (var volume in State.Operator.HostVolumes.Values)
        {
            if (volume.Data?.Operation is { CopyGeneration: { } copy } operation && _copies.TryGetValue((volume.Id, copy), out var files))
                _staged[(volume.Id, operation.Generation)] = files;
        }

        return FakeCall.Answering();
    }

    private void ActivateStagedFiles()
    {
        foreach (var volume in State.Operator.HostVolumes.Values)
        {
            if (!_staged.Remove((volume.Id, volume.Generation), out var files)) continue;
            Files[volume.Name] = files;
            Register();
        }
    }

    // A leader evaluates blocked jobs again when a volume has changed.
    private async Task UnblockJobsAsync()
    {
        if (ReferenceEquals(_seenVolumes, State.Operator.HostVolumes)) return;
        _seenVolumes = State.Operator.HostVolumes;
        var blocked = State.Evaluations.Where(found => found.Status == EvaluationStatus.Blocked).Select(found => found.JobId);
        foreach (var job in blocked.Distinct()) await region.SendAsync(new EvaluateJob(Context, job, ForceReschedule: false), default);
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

        if (Crashes(allocation))
        {
            Report(allocation, AllocationClientStatus.Failed, new TaskState { State = TaskRunState.Dead, FinishedAt = Now, Failed = true });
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
        if (job.GroupNamed("db") is null) return;
        var files = Files[$"{job.Id}--db"];
        if (group == "db")
        {
            Assert.Equal(task.Config["image"].AsString(), files.Image);
            return;
        }

        var known = JobSchema.Migrations.Read(task.Meta).Select(migration => migration.Id).ToList();
        Assert.Empty(files.Migrations.Except(known).Except(KeptMigrations));
        Files[$"{job.Id}--db"] = files with { Migrations = [.. files.Migrations.Union(known)] };
    }

    private void Report(Allocation allocation, AllocationClientStatus status, TaskState task)
    {
        var health = status == AllocationClientStatus.Running ? new DeploymentHealth(true, Now) : null;
        var report = new AllocationReport(allocation.Id, status, "", new Dictionary<string, TaskState> { [allocation.TaskGroup] = task }, health, Now);
        region.Append(new AllocationsReported(allocation.NodeId, [report], [], Now));
    }
}

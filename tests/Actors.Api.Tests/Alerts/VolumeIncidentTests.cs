using Actors.Api.Explaining;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Server.Admission;
using Actors.Server.Alerts;
using Actors.Server.Problems;

namespace Actors.Api.Tests.Alerts;

/// <summary>Alerts and explanations say what really happens to a volume.</summary>
public sealed class VolumeIncidentTests
{
    private const string ServiceDown = "Service app of job shop is down";

    private readonly InMemoryRegion _region = new(new JobAdmission("global"), new FixedTime());
    private readonly List<string> _titles = [];
    private AlertLedger _ledger = new("1");
    private DateTimeOffset _now = FixedTime.Now;

    private Job Job => _region.State.FindJob(RunningShop.Id)!.Job;

    private ProblemFacts Facts => new(_region.State, _now, new Explainer()) { OpenIncidents = _ledger.Open };

    [Fact]
    public void Only_the_latest_stop_of_an_instance_is_listed()
    {
        var shop = new RunningShop(_region);
        var group = Job.TaskGroups[0];
        var tasks = group.Tasks.Map(task => task with { Meta = TaskMeta.VolumeStandby.With(task.Meta, TimeSpan.FromMinutes(1)) });
        var successor = new AllocationId(_region.NewId());
        _region.Append(Plan(Job with { TaskGroups = [group with { Tasks = tasks }] }, successor));
        ReportStop(shop.Instances[0], _now.AddMinutes(-20));
        ReportStop(successor, _now);

        var stop = Assert.Single(ProblemRules.List(Facts), problem => problem.Kind == ProblemKind.ServiceStopped);

        Assert.Equal($"stopped {successor} {_now.UtcTicks}", stop.Alert!.Key);

        void ReportStop(AllocationId id, DateTimeOffset at)
        {
            TaskEvent[] events = [new(TaskEventTypes.LeaseExpired, at.AddMinutes(-1), ""), new(TaskEventTypes.LeaseExpired, at, "")];
            Report(id, AllocationClientStatus.Running, new TaskState { State = TaskRunState.Running, Events = [.. events] });
        }
    }

    [Fact]
    public void A_decision_about_a_copy_is_not_resolved_while_its_node_is_off()
    {
        const string Decision = "The data of volume shop-data needs a decision";
        var shop = new RunningShop(_region);
        var volume = AddVolume(shop, operation: null);
        var holder = Samples.Node(2) with { VolumeCopies = [new VolumeCopy(volume.Id, 7, "/copy") { IsKept = true }] };
        shop.Put(holder with { Status = NodeStatus.Down });
        Assert.DoesNotContain(ProblemRules.Find(Facts), problem => problem.Alert?.Incident == $"data {volume.Id}");

        shop.Put(holder);
        Run(100);
        shop.Put(holder with { Status = NodeStatus.Down });
        Run(300);
        Assert.Equal([Decision, "Node node-2 is lost"], _titles);

        shop.Put(Samples.Node(2));
        Run(200);
        Assert.Contains($"Resolved: {Decision}", _titles);
    }

    [Fact]
    public void A_machine_that_dies_during_a_switchover_is_reported_instead_of_the_move()
    {
        var shop = BeginSwitchover();
        Run(25);
        shop.Put(Samples.Node(2) with { Attributes = new Dictionary<string, string> { [NodeKeys.NewlySilentPeers] = $"{RunningShop.Node.Id}" } });
        Run(40);
        var down = Assert.Single(ProblemRules.List(Facts), problem => problem.Title == ServiceDown);
        Assert.Contains("Node node-1 does not answer, and the move", down.Reason, StringComparison.Ordinal);

        shop.Break("node");
        Run(20);

        Assert.Equal(["Node node-1 is down, so job shop is down"], _titles);
    }

    [Fact]
    public void A_switchover_that_hangs_between_working_machines_is_reported()
    {
        BeginSwitchover();

        Run(45);

        Assert.Equal([ServiceDown], _titles);
    }

    [Theory]
    [InlineData(VolumeOperationKind.Restore, "The restore of volume shop-data waits for its turn. It will replace the present data.")]
    [InlineData(VolumeOperationKind.Backup, null)]
    public void The_explanation_of_a_running_job_names_a_pending_restore(VolumeOperationKind kind, string? expected)
    {
        AddVolume(new RunningShop(_region), new VolumeOperation("pending", kind, _now));

        var explanation = Explanations.Of(_region.State, Job, known: [], _now);

        Assert.Equal(expected, explanation.Text.SingleOrDefault(line => line.Contains("volume shop-data", StringComparison.Ordinal)));
    }

    private RunningShop BeginSwitchover()
    {
        var shop = new RunningShop(_region);
        var move = new VolumeOperation("move", VolumeOperationKind.Move, _now) { NodeId = $"{Samples.Node(2).Id}", CopyGeneration = 1, IsExclusive = true };
        AddVolume(shop, move);
        Report(shop.Instances[0], AllocationClientStatus.Complete, new TaskState { State = TaskRunState.Dead });
        var noRoom = new Dictionary<string, AllocationMetric> { ["app"] = new() };
        _region.Append(Plan(Job) with { Status = EvaluationStatus.Blocked, FailedGroups = noRoom });
        return shop;
    }

    private HostVolume AddVolume(RunningShop shop, VolumeOperation? operation)
    {
        var volume = new HostVolume { Id = $"{_region.NewId()}", Name = "shop-data", Namespace = "default", NodeId = $"{RunningShop.Node.Id}" };
        _region.Append(new HostVolumeApplied(volume with { Data = new VolumeData { Operation = operation } }, "create", _now));
        var shown = new HostVolumeInfo("/data", false) { Id = volume.Id };
        shop.Put(RunningShop.Node with { HostVolumes = new Dictionary<string, HostVolumeInfo> { [volume.Name] = shown } });
        return volume;
    }

    private void Report(AllocationId id, AllocationClientStatus status, TaskState task)
    {
        var report = new AllocationReport(id, status, "", new Dictionary<string, TaskState> { ["server"] = task }, null, _now);
        _region.Append(new AllocationsReported(RunningShop.Node.Id, [report], [], _now));
    }

    private PlanCommitted Plan(Job next, params AllocationId[] allocations)
    {
        var evaluation = new EvaluationId(_region.NewId());
        _region.Append(Samples.Registered(next with { Version = next.Version + 1 }, evaluation));
        var plan = Samples.Placed(Job, evaluation, RunningShop.Node.Id, new DeploymentId(_region.NewId()), allocations);
        return plan with { Deployment = null, Placements = [.. plan.Placements.Select(placement => placement with { InDeployment = null })] };
    }

    private void Run(int seconds)
    {
        var began = _now;
        for (; _now < began.AddSeconds(seconds); _now = _now.AddSeconds(1))
        {
            var recorded = IncidentRules.Record(_ledger, OutageAlerts.Find(Facts), ProblemRules.Ended(Facts), _ => _now - began, _now);
            _titles.AddRange(recorded.Waiting.SelectMany(group => group.Listed).Select(alert => alert.Title));
            _ledger = recorded with { Waiting = [] };
        }
    }
}

using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Operations.Capacity;
using Actors.Operations.Volumes;
using Actors.Scheduling.Tests.Support;
using Actors.State.Volumes;

namespace Actors.Scheduling.Tests.Volumes;

/// <summary>Each test begins with a database on n1, whose standby on n3 is in sync.</summary>
public class StandbyPlaceSpecs
{
    private const long Generation = 7;

    private static readonly string Id = Any.Id(71).ToString();

    private readonly Region _region = new();

    public StandbyPlaceSpecs()
    {
        _region.Add(NodeOf(1) with { HostVolumes = new Dictionary<string, HostVolumeInfo> { ["data"] = new("/data", false) { Id = Id } } });
        _region.Add(NodeOf(2));
        _region.Add(NodeOf(3, (NodeKeys.Standbys, $"{Id}.{Generation}")));
        var volume = new HostVolume { Id = Id, Name = "data", Namespace = "default", NodeId = $"{Any.Node(1).Id}", NodePool = Any.Node(1).NodePool };
        _region.Append("operator", new HostVolumeApplied(volume, Id, _region.Now));

        var job = Any.Job("db", count: 1);
        var task = job.TaskGroups[0].Tasks[0] with
        {
            Meta = TaskMeta.Standby.With(EquatableMap<string>.Empty, true),
            VolumeMounts = [new VolumeMount { Volume = "data", Destination = "/var/lib/postgresql" }],
        };
        var volumes = EquatableMap.Of(("data", new VolumeRequest { Name = "data", Type = "host", Source = "data" }));
        _region.Register(job with { TaskGroups = [job.TaskGroups[0] with { Tasks = [task], Volumes = volumes }] });
        _region.Settle();
        var place = VolumeDestination.WithRoom(_region.State, Volume, new StandbyPlace($"{Any.Node(3).Id}", Generation, 0, 0));
        var standby = new Standby(1, _region.Now) { Phase = StandbyPhase.InSync, Place = place };
        Change(Volume.WithOwners(_region.State.NewOwnersOf(Volume)).WithStandby(standby));
    }

    private HostVolume Volume => _region.State.Operator.HostVolumes[Id];

    private Standby Standby => Volume.Data!.Standby!;

    [Theory]
    [InlineData(DeploymentStatus.Failed, false)]
    [InlineData(DeploymentStatus.Failed, true)]
    [InlineData(DeploymentStatus.Paused, false)]
    [InlineData(DeploymentStatus.Paused, true)]
    public void The_database_starts_after_a_failover_although_its_deployment_is_held(DeploymentStatus status, bool collectsGarbage)
    {
        var first = _region.State.FindJob(new JobId("default", "db"))!.Job;
        var job = _region.Register(first with { TaskGroups = [first.TaskGroups[0] with { Update = new UpdateStrategy { MaxParallel = 1 } }] });
        _region.ProcessAll();
        var deployment = _region.DeploymentOf(job)!;
        _region.Change(deployment, new DeploymentChange(deployment.Id, status, "by hand"));
        _region.Set(NodeOf(1), NodeStatus.Down, [job]);
        _region.Settle();
        if (collectsGarbage) _region.Collect();

        Change(Standbys.TakeOver(Volume, NodeOf(3), Any.Id(72), _region.Now));
        var promoted = new HostVolumeInfo("/data", false) { Id = Id, Generation = Generation };
        _region.Add(NodeOf(3) with { HostVolumes = new Dictionary<string, HostVolumeInfo> { ["data"] = promoted } });
        _region.Settle();

        Assert.Equal(Any.Node(3).Id, Assert.Single(_region.Live(job)).NodeId);
        _region.Collect();
        Assert.Single(_region.AllocationsOf(job));
    }

    [Fact]
    public void The_scheduler_keeps_room_for_the_database()
    {
        var node = _region.State.FindNode(Any.Node(3).Id)!;

        Assert.True(Standby.Place!.MemoryMb > 0);
        Assert.Equal(node.Reserved.MemoryMb + Standby.Place.MemoryMb, _region.State.WithUsableVolumes(node).Reserved.MemoryMb);
    }

    [Fact]
    public void A_plan_names_the_volume_without_a_standby_and_the_group_that_has_only_one_node()
    {
        var job = _region.State.FindJob(new JobId("default", "db"))!.Job;
        var files = EquatableMap.Of(("files", new VolumeRequest { Name = "files", Type = "host", Source = "files" }));
        var web = Any.Job().TaskGroups[0] with { Name = "web", Volumes = files };
        var pinned = job.TaskGroups[0] with { Constraints = [new Constraint { LeftTarget = "${node.unique.name}", Operand = "=", RightTarget = "n1" }] };

        Assert.Empty(SinglePoints.Of(_region.State, job, []));
        Assert.Collection(
            SinglePoints.Of(_region.State, job with { TaskGroups = [pinned, web] }, []),
            line => Assert.Contains("can run only on node n1", line, StringComparison.Ordinal),
            line => Assert.Matches("web stops with the machine of volume files.*volume_standby = \"1m\"", line));
    }

    [Fact]
    public void A_takeover_is_no_standby_that_has_fallen_behind() =>
        Assert.Null(StandbyTexts.Problem(_region.State, Volume.WithStandby(Standby with { Phase = StandbyPhase.TakingOver }), _region.Now.AddHours(1)));

    [Fact]
    public void The_node_of_a_standby_is_not_spare()
    {
        var advice = Assert.Single(CapacityRules.Advise(_region.State, [], new HashSet<string>(), _region.Now));

        Assert.Equal("n2", Assert.Single(advice.Spare).Node.Name);
    }

    [Fact]
    public void A_primary_stays_on_a_node_that_the_servers_refuse()
    {
        _region.Add(NodeOf(1, (NodeKeys.Version, "0.4.1548")) with { HostVolumes = _region.State.NodeOf(Volume)!.HostVolumes });

        Assert.Empty(VolumeDuties.Begin(_region.State, Volume, hasTarget: false, _region.Now, Guid.NewGuid));
        Assert.Contains("0.4.1548", VolumeTexts.WhyUnusable(_region.State, Volume, _region.Now));
    }

    [Fact]
    public void A_machine_that_shuts_down_switches_first_while_requests_wait()
    {
        _region.Add(NodeOf(1, (NodeKeys.IsShuttingDown, "1")) with { HostVolumes = _region.State.NodeOf(Volume)!.HostVolumes });
        var moving = Assert.Single(VolumeDuties.Begin(_region.State, Volume, hasTarget: false, _region.Now, Guid.NewGuid));
        Assert.Empty(SwitchPauses.Find(_region.State));

        Change(moving.With(moving.Data!.Operation!.From(Standby.Place!)));

        Assert.Equal("db", Assert.Single(SwitchPauses.Find(_region.State)).Key.Id);
    }

    [Theory]
    [InlineData(true, 20, "node n3 has the standby of volume data. It fails over")]
    [InlineData(false, 5, "That is planned, so wait for the node")]
    [InlineData(false, 20, "It has no backup. Start the node again")]
    public void No_restore_is_advised_beside_a_standby_or_during_a_reboot(bool hasStandby, int minutes, string expected)
    {
        _region.Add(NodeOf(1, (NodeKeys.IsShuttingDown, "1")));
        _region.Set(Any.Node(1), NodeStatus.Down);

        Assert.Contains(expected, VolumeTexts.WhyUnusable(_region.State, hasStandby ? Volume : Volume.WithStandby(null), _region.Now.AddMinutes(minutes)));
    }

    [Fact]
    public void A_closed_node_moves_its_database_only_to_a_standby_that_is_in_sync()
    {
        _region.Drain(Any.Node(1), isDraining: false);
        var due = VolumeDuties.Begin(_region.State, Volume, hasTarget: false, _region.Now, Guid.NewGuid);
        Assert.Equal("n3", VolumeDestination.Choose(_region.State, due, Assert.Single(due).Data!.Operation!, _region.Now).Node!.Name);

        Change(Volume.WithStandby(Standby with { Phase = StandbyPhase.Behind }));
        Assert.Empty(VolumeDuties.Begin(_region.State, Volume, hasTarget: false, _region.Now, Guid.NewGuid));
    }

    [Fact]
    public void A_drain_waits_for_a_corrected_variable_but_a_shutdown_does_not()
    {
        var allocation = Assert.Single(_region.State.ClaimsOf(Volume));
        var rollback = new TaskEvent(TaskEvent.VariablesRolledBack, _region.Now, "");
        var tasks = new Dictionary<string, TaskState> { ["main"] = new() { State = TaskRunState.Running, Events = [rollback] } };
        var report = new AllocationReport(allocation.Id, AllocationClientStatus.Running, "", tasks, null, _region.Now);
        _region.SendToNode(new ReportAllocations(_region.Context, allocation.NodeId, [report]));

        _region.Drain(Any.Node(1), isDraining: true);
        _region.Migrate([allocation]);
        _region.Settle();
        Assert.Empty(VolumeDuties.Begin(_region.State, Volume, hasTarget: false, _region.Now, Guid.NewGuid));
        Assert.False(_region.State.FindAllocation(allocation.Id)!.Terminal);

        _region.Add(NodeOf(1, (NodeKeys.IsShuttingDown, "1")) with { HostVolumes = _region.State.NodeOf(Volume)!.HostVolumes });
        Assert.Single(VolumeDuties.Begin(_region.State, Volume, hasTarget: false, _region.Now, Guid.NewGuid));
    }

    [Fact]
    public void Nodes_without_Linux_or_with_another_processor_get_no_standby()
    {
        _region.Add(NodeOf(2) with { Attributes = NodeOf(2).Attributes.Where(attribute => attribute.Key != NodeKeys.TransfersVolumes).ToDictionary() });
        _region.Add(NodeOf(3, ("cpu.arch", "riscv64")));

        var (place, why) = VolumeDestination.ChooseForStandby(_region.State, Volume, _region.Now);
        Assert.Null(place);
        Assert.Contains("Node n2 cannot back up, restore or move volumes", why);
        Assert.Contains("Node n3 has a different CPU architecture", why);
    }

    [Fact]
    public void The_database_starts_after_a_failover_although_the_old_node_never_reports_its_end()
    {
        var job = _region.State.FindJob(new JobId("default", "db"))!.Job;
        var old = Assert.Single(_region.Live(job));
        Change(Standbys.TakeOver(Volume, NodeOf(3), Any.Id(72), _region.Now));
        var promoted = new HostVolumeInfo("/data", false) { Id = Id, Generation = Generation };
        _region.Add(NodeOf(3) with { HostVolumes = new Dictionary<string, HostVolumeInfo> { ["data"] = promoted } });

        _region.SendToNode(new StopAllocation(_region.Context, old.NodeId, old.Id));
        _region.ProcessAll();

        Assert.False(_region.State.FindAllocation(old.Id)!.ClientTerminal);
        Assert.Null(State.Jobs.StartOrder.Blocker(_region.State, Assert.Single(_region.Live(job))));
    }

    [Fact]
    public void An_instance_that_has_failed_on_the_old_node_is_replaced_without_its_delay()
    {
        var first = _region.State.FindJob(new JobId("default", "db"))!.Job;
        var patient = new ReschedulePolicy { Delay = TimeSpan.FromHours(1), DelayFunction = "constant", Unlimited = true };
        var job = _region.Register(first with { TaskGroups = [first.TaskGroups[0] with { ReschedulePolicy = patient }] });
        _region.Settle();
        _region.Report(AllocationClientStatus.Failed, healthy: null, [.. _region.Live(job)]);
        Assert.Empty(Standbys.FindFailedBeforeFailover(_region.State, Volume));

        Change(Standbys.TakeOver(Volume, NodeOf(3), Any.Id(72), _region.Now));
        var promoted = new HostVolumeInfo("/data", false) { Id = Id, Generation = Generation };
        _region.Add(NodeOf(3) with { HostVolumes = new Dictionary<string, HostVolumeInfo> { ["data"] = promoted } });
        _region.ProcessAll();
        Assert.Empty(_region.Live(job));
        var failed = Assert.Single(Standbys.FindFailedBeforeFailover(_region.State, Volume));
        _region.Evaluate(job, forceReschedule: true);
        Assert.Empty(Standbys.FindFailedBeforeFailover(_region.State, Volume));
        _region.ProcessAll();

        Assert.Equal(failed.Id, Assert.Single(_region.Live(job)).PreviousAllocation);
    }

    [Fact]
    public void After_a_failover_an_outage_of_the_database_causes_no_other_for_an_hour()
    {
        Assert.False(_region.State.ExcusesOutage(Volume, _region.Now));

        Change(Standbys.TakeOver(Volume, NodeOf(3), Any.Id(72), _region.Now));

        Assert.True(_region.State.ExcusesOutage(Volume, _region.Now.AddMinutes(59)));
        Assert.False(_region.State.ExcusesOutage(Volume, _region.Now.AddHours(1)));
    }

    [Fact]
    public void A_person_switches_over_if_the_node_works_and_fails_over_if_it_cannot_write()
    {
        var switchover = PlanFailover(isForced: false);
        Assert.Equal((VolumeOperationKind.Move, Standby.Place!.NodeId), (switchover.Operation!.Kind, switchover.Operation.NodeId));

        _region.Add(NodeOf(1, (NodeKeys.StorageFault, "/data: Read-only file system")) with { HostVolumes = _region.State.NodeOf(Volume)!.HostVolumes });
        var failover = PlanFailover(isForced: false);

        Assert.Null(failover.Operation);
        Assert.True(Assert.Single(failover.Volumes).Data!.Standby!.IsForced(_region.Now));
        Assert.True(switchover.IsLossless && failover.IsLossless);
    }

    [Theory]
    [InlineData(VolumeOperationKind.Move, true)]
    [InlineData(VolumeOperationKind.Restore, false)]
    public void A_forced_failover_ends_a_move_that_waits_for_the_old_node_but_no_restore(VolumeOperationKind kind, bool isPossible)
    {
        Change(Volume.With(VolumeOperations.New(Any.Id(72), kind, [Volume], _region.Now).Enter(VolumeOperationPhase.Stopping)));

        Assert.Equal(isPossible, PlanFailover(isForced: true).Volumes is [{ Data.Operation: null }]);
    }

    [Fact]
    public void A_standby_that_is_behind_takes_over_only_by_force_and_from_a_machine_that_is_off()
    {
        Change(Volume.WithStandby(Standby with { Phase = StandbyPhase.Behind }));
        Assert.Empty(PlanFailover(isForced: true).Volumes);

        _region.Set(Any.Node(1), NodeStatus.Down);
        Change(Volume.WithStandby(null));
        _region.Add(NodeOf(3) with { VolumeCopies = [new VolumeCopy(Id, Generation, "/copy") { At = _region.Now.AddMinutes(-7) }] });
        Assert.Empty(PlanFailover(isForced: false).Volumes);

        var forced = PlanFailover(isForced: true);
        Assert.Equal((true, Generation, false), (forced.Operation!.IsMachineOff, forced.Operation.CopyGeneration, forced.IsLossless));
        Assert.EndsWith("(7 min ago)", forced.Lines[^1]);
    }

    [Fact]
    public void A_switchover_gives_way_to_a_failover_when_its_node_cannot_write()
    {
        var move = VolumeOperations.New(Any.Id(72), VolumeOperationKind.Move, [Volume], _region.Now).Enter(VolumeOperationPhase.Stopping);
        Assert.Null(VolumeDuties.Interruption(_region.State, Volume, move));

        _region.Add(NodeOf(1, (NodeKeys.StorageFault, "/data: Read-only file system")));

        Assert.NotNull(VolumeDuties.Interruption(_region.State, Volume, move));
    }

    [Fact]
    public void The_files_of_a_standby_without_a_record_are_kept_while_the_volume_is_unavailable()
    {
        Assert.Empty(ListStrays());
        Change(Volume.WithStandby(null));
        Assert.False(Assert.Single(ListStrays()).MayMatter);
        _region.Add(NodeOf(1));
        Assert.True(Assert.Single(ListStrays()).MayMatter);

        IEnumerable<StrayStandby> ListStrays() => _region.State.Nodes.SelectMany(node => Standbys.StraysOn(_region.State, node.Id));
    }

    [Fact]
    public void A_takeover_ends_the_operation_that_ran_and_names_the_files_of_the_standby()
    {
        var busy = Volume.With(VolumeOperations.New(Guid.NewGuid(), VolumeOperationKind.Backup, [Volume], _region.Now));

        var taken = Standbys.TakeOver(busy, Any.Node(3), Guid.NewGuid(), _region.Now);
        Assert.Equal((Generation, Standby.Place!.NodeId, null), (taken.Generation, taken.NodeId, taken.Data!.Standby));
        Assert.Equal(Generation, taken.Last(VolumeOperationKind.Move)!.CopyGeneration);
        Assert.Equal("The standby took over", taken.Last(VolumeOperationKind.Backup)!.Problem);
    }

    [Fact]
    public void One_copy_is_a_problem_after_a_minute()
    {
        Assert.Null(StandbyTexts.Problem(_region.State, Volume, _region.Now.AddHours(1)));
        Change(Volume.WithStandby(Standby with { Phase = StandbyPhase.Behind, Problem = "Its disk is full" }));

        Assert.Null(StandbyTexts.Problem(_region.State, Volume, _region.Now.AddSeconds(30)));
        Assert.EndsWith("The standby on node n3 is not replicating. Its disk is full", StandbyTexts.Problem(_region.State, Volume, _region.Now.AddMinutes(1)));
    }

    private static Node NodeOf(int number, params (string Key, string Value)[] more)
    {
        var attributes = new Dictionary<string, string>(Any.Node(number).Attributes);
        foreach (var key in new[] { NodeKeys.CreatesVolumes, NodeKeys.TransfersVolumes }) key.Write(attributes, true);
        foreach (var (key, value) in more) attributes[key] = value;
        return Any.Node(number) with { Attributes = attributes };
    }

    private FailoverPlan PlanFailover(bool isForced) => FailoverPlan.Of(_region.State, Volume, isForced, Any.Id(73), _region.Now);

    private void Change(HostVolume volume) => _region.Append("operator", new VolumeDataChanged([volume], "change", _region.Now));
}

using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Operations.Releases;
using Actors.Scheduling.Tests.Support;
using Actors.State.Jobs;

namespace Actors.Scheduling.Tests.Releases;

/// <summary>A person restores the database to a time before a migration, and then reverts the job.</summary>
public sealed class RestoredSchemaSpecs
{
    private static readonly string VolumeId = Any.Id(71).ToString();

    private readonly Region _region = new();
    private ReleaseRecord _record = new(Any.IdOf(Any.Job()));

    private JobState Job => _region.State.FindJob(_record.Job)!;

    [Theory]
    [InlineData(-5, 10, false)]
    [InlineData(5, 10, true)]
    [InlineData(5, 10, false, false)]
    [InlineData(-5, 7200, true)]
    public void The_database_is_newer_only_if_the_migration_may_have_run_again(int secondsToTaskEnd, int secondsToRevert, bool isNewer, bool hasStarted = true)
    {
        _region.Add(Any.Node(1) with { HostVolumes = new Dictionary<string, HostVolumeInfo> { ["data"] = new("/data", false) } });
        Register();
        var beforeMigration = _region.Now;
        _region.Now += TimeSpan.FromMinutes(15);
        Register(new SchemaChange("DropText", "drops a column"));
        _region.Settle();
        _region.Now += TimeSpan.FromMinutes(15);
        Restore(beforeMigration);
        EndTask(_region.Now.AddSeconds(secondsToTaskEnd), hasStarted);
        Follow();
        Assert.Null(_record.Latest!.RemovedByRestoreAt);

        _region.Now += TimeSpan.FromSeconds(secondsToRevert);
        Register();
        Assert.Equal(isNewer, NewerSchema.Than(Job.Job, _record, Job).IsBreaking);

        Assert.False(RestoredSchemas.HaveChanged(_record, _region.State, Job, _region.Now.AddDays(1)));
    }

    private void Follow() => _record = ReleaseHistory.Follow(_record, _region.State, Job, [], _region.Now);

    private void Register(params SchemaChange[] migrations)
    {
        var job = Any.Job(count: 1) with { SubmitTime = _region.Now.ToUnixTimeMilliseconds() * 1_000_000 };
        var group = job.TaskGroups[0];
        var meta = JobSchema.IsInVolume.With(JobSchema.Migrations.With(EquatableMap<string>.Empty, migrations), true);
        var task = group.Tasks[0] with { Meta = meta, VolumeMounts = [new VolumeMount { Volume = "data", Destination = "/data" }] };
        var volumes = EquatableMap.Of(("data", new VolumeRequest { Name = "data", Type = "host", Source = "data" }));
        _region.Register(job with { TaskGroups = [group with { Tasks = [task], Volumes = volumes }] });
        Follow();
    }

    private void Restore(DateTimeOffset to)
    {
        var restore = new VolumeOperation("restore", VolumeOperationKind.Restore, _region.Now) { Replay = new WalReplay(to), EndedAt = _region.Now };
        var volume = new HostVolume { Id = VolumeId, Name = "data", Namespace = "default", NodeId = $"{Any.Node(1).Id}" };
        _region.Append("operator", new HostVolumeApplied(volume with { Data = new() { Ended = [restore] } }, VolumeId, _region.Now));
    }

    private void EndTask(DateTimeOffset at, bool hasStarted)
    {
        var allocation = _region.Live(Job.Job).Single();
        var run = new TaskState { State = TaskRunState.Dead, FinishedAt = at, Events = [new TaskEvent(TaskEventTypes.Killed, at, "")] };
        if (hasStarted) run = run with { StartedAt = at.AddSeconds(-1) };
        var tasks = Job.Job.TaskGroups[0].Tasks.ToDictionary(task => task.Name, _ => run);
        var report = new AllocationReport(allocation.Id, AllocationClientStatus.Complete, "", tasks, null, at);
        _region.Append($"node-{allocation.NodeId}", new AllocationsReported(allocation.NodeId, [report], [], at));
    }
}

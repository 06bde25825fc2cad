using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Deployments;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Server.Following;
using Actors.Server.Variables;

namespace Actors.Web.Tests.Hosting;

/// <summary>Regions as users have them.</summary>
internal static class Regions
{
    /// <summary>A verdict as the scheduler gives it where memory is short.</summary>
    public static AllocationMetric NoMemory(int missing = 1) => new()
    {
        NodesEvaluated = 5,
        CoalescedFailures = missing - 1,
        Verdicts =
        [
            new NodeVerdict("memory", "memory 24576 MiB", 2, [new NodeShortfall(Samples.NodeId(1), "node-1", "22016 MiB free"), new NodeShortfall(Samples.NodeId(2), "node-2", "8192 MiB free")]),
            new NodeVerdict("datacenter", "datacenter fra1", 3, [new NodeShortfall(Samples.NodeId(3), "node-3", "ams1")]),
        ],
    };

    /// <summary>Two nodes, the job <c>web</c> whose two allocations run, the job <c>checkout</c> that finds no room, and <c>mailer</c> that fails.</summary>
    public static FilledRegion Fill(InMemoryRegion region)
    {
        var filled = FilledRegion.In(region, job => job with
        {
            SubmitTime = Submitted(TimeSpan.FromHours(5)),
            TaskGroups = [job.TaskGroups[0] with { Networks = [new NetworkResource { DynamicPorts = [new Port { Label = "http" }] }], Services = [new Service { Name = "web", PortLabel = "http" }] }],
        });
        region.Append(new NodeRegistered(Samples.Node(2), [], FixedTime.Now));
        AddPending(region, "checkout", NoMemory(6), 6);
        AddFailing(region, "mailer");
        return filled;
    }

    /// <summary>A submit time, which has Nomad's unit.</summary>
    public static long Submitted(TimeSpan ago) => (FixedTime.Now - ago).ToUnixTimeMilliseconds() * 1_000_000;

    /// <summary>A job with one instance that writes to a volume.</summary>
    public static JobId AddWriter(InMemoryRegion region, string name, bool isSingle)
    {
        var job = Samples.Job(name, 1);
        var group = job.TaskGroups[0] with
        {
            Meta = isSingle ? EquatableMap.Of((VolumeWriters.MetaKey, "true")) : EquatableMap<string>.Empty,
            Volumes = EquatableMap.Of(("data", new VolumeRequest { Name = "data", Type = "host", Source = $"{name}-data" })),
            Tasks = [job.TaskGroups[0].Tasks[0] with { VolumeMounts = [new VolumeMount { Volume = "data", Destination = "/data" }] }],
        };
        region.Append(Samples.Registered(job with { TaskGroups = [group] }, new EvaluationId(region.NewId())));
        return new JobId(job.Namespace, name);
    }

    /// <summary>A job whose allocations find no node.</summary>
    public static void AddPending(InMemoryRegion region, string name, AllocationMetric why, int count, string home = JobId.DefaultNamespace)
    {
        var (job, evaluation, blocked) = (Samples.Job(name, count) with { Namespace = home, SubmitTime = Submitted(TimeSpan.FromMinutes(12)) }, new EvaluationId(region.NewId()), new EvaluationId(region.NewId()));
        region.Append(Samples.Registered(job, evaluation));
        region.Append(new PlanCommitted
        {
            EvaluationId = evaluation,
            JobId = new JobId(job.Namespace, job.Id),
            JobVersion = job.Version,
            Term = 0,
            At = FixedTime.Now,
            SnapshotIndex = 1,
            FailedGroups = new Dictionary<string, AllocationMetric> { ["app"] = why },
            QueuedAllocations = new Dictionary<string, int> { ["app"] = count },
            FollowUps = [new Evaluation
            {
                Id = blocked,
                JobId = new JobId(job.Namespace, job.Id),
                Type = job.Type,
                TriggeredBy = EvaluationTriggers.QueuedAllocs,
                Status = EvaluationStatus.Blocked,
                PreviousEvaluation = evaluation,
                FailedGroups = new Dictionary<string, AllocationMetric> { ["app"] = why },
            }],
        });
    }

    /// <summary>A job with so many allocations that run.</summary>
    public static IReadOnlyList<AllocationId> AddRunning(InMemoryRegion region, string name, int count)
    {
        var (job, evaluation) = (Samples.Job(name, count), new EvaluationId(region.NewId()));
        AllocationId[] allocations = [.. Enumerable.Range(0, count).Select(_ => new AllocationId(region.NewId()))];
        region.Append(new NodeRegistered(Samples.Node(1), [], FixedTime.Now));
        region.Append(Samples.Registered(job, evaluation));
        region.Append(Samples.Placed(job, evaluation, Samples.NodeId(1), new DeploymentId(region.NewId()), allocations));
        region.Append(Samples.Running(Samples.NodeId(1), allocations));
        return allocations;
    }

    /// <summary>A job whose new version has a canary that runs, and is not known to be healthy yet.</summary>
    public static DeploymentId AddCanary(InMemoryRegion region, string name)
    {
        var job = Samples.Job(name, 2);
        var (evaluation, canary, deployment) = (new EvaluationId(region.NewId()), new AllocationId(region.NewId()), new DeploymentId(region.NewId()));
        region.Append(new NodeRegistered(Samples.Node(1), [], FixedTime.Now));
        region.Append(Samples.Registered(job, evaluation));
        var plan = Samples.Placed(job, evaluation, Samples.NodeId(1), deployment, canary);
        region.Append(plan with
        {
            Placements = [plan.Placements[0] with { Canary = true }],
            Deployment = plan.Deployment! with { TaskGroups = new Dictionary<string, DeploymentGroup> { ["app"] = new() { DesiredTotal = 2, DesiredCanaries = 1, PlacedCanaries = [canary] } } },
        });
        region.Append(Samples.Running(Samples.NodeId(1), canary));
        return deployment;
    }

    /// <summary>The only allocation of a job becomes healthy.</summary>
    public static void MakeHealthy(InMemoryRegion region, string job)
    {
        var running = Samples.Running(Samples.NodeId(1), region.State.AllocationsOfJob(new JobId("default", job)).Single().Id);
        region.Append(running with { Reports = [running.Reports[0] with { Health = new DeploymentHealth(true, FixedTime.Now) }] });
    }

    /// <summary>A job whose only allocation has failed.</summary>
    public static AllocationId AddFailing(InMemoryRegion region, string name)
    {
        var (job, evaluation, allocation) = (Samples.Job(name) with { SubmitTime = Submitted(TimeSpan.FromDays(40)) }, new EvaluationId(region.NewId()), new AllocationId(region.NewId()));
        region.Append(Samples.Registered(job, evaluation));
        region.Append(Samples.Placed(job, evaluation, Samples.NodeId(1), new DeploymentId(region.NewId()), allocation));
        var ended = new TaskState
        {
            State = TaskRunState.Dead,
            Failed = true,
            StartedAt = FixedTime.Now,
            Events =
            [
                new TaskEvent(TaskEventTypes.Started, FixedTime.Now, "Task started by client"),
                new TaskEvent(TaskEventTypes.Terminated, FixedTime.Now, "Exit Code: 3", new Dictionary<string, string> { ["exit_code"] = "3", [TaskEvent.LastErrorLine] = "connection refused" }, true),
            ],
        };
        region.Append(new AllocationsReported(Samples.NodeId(1), [new AllocationReport(allocation, AllocationClientStatus.Failed, "Failed tasks", new Dictionary<string, TaskState> { ["server"] = ended }, null, FixedTime.Now)], [], FixedTime.Now));
        return allocation;
    }

    /// <summary>Stores a followed folder whose second job has failed.</summary>
    public static async Task<Followed> FollowAsync(RegionRecords records, InMemoryRegion region)
    {
        var source = new FollowSource { Name = "prod", Id = "1", Url = "https://git.example.com/team/jobs.git", Folder = "prod", OtherNamespaces = ["team"], Password = "Sesame" };
        var status = new FollowStatus(source.Id)
        {
            Commit = new GitCommit("3f2a91c07be45d11", "Update the shop", "Author"),
            Jobs =
            [
                new FollowedJob(new JobId("default", "db"), "prod/db.nomad.hcl", JobPhase.Applied) { Commit = "9b07c1e" },
                new FollowedJob(new JobId("default", "web"), "prod/web.nomad.hcl", JobPhase.Failed) { Commit = "3f2a91c", Reason = "Failed due to unhealthy allocations (Exit code 1: <no> database)." },
                new FollowedJob(new JobId("team", "worker"), "prod/worker.nomad.hcl", JobPhase.Pending),
            ],
        };
        await records.ChangeAsync(Followed.SourceKey(source.Name), _ => source, default);
        await records.ChangeAsync(Followed.StatusKey(source.Name), _ => status, default);
        return Followed.Find(records, region.State, source.Name)!;
    }
}

using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Operators;
using Actors.Contracts.Queries;
using Actors.Scheduling.Tests.Support;
using Actors.Scheduling.Tests.Workflows;
using Actors.Scheduling.Workflows;
using static Actors.Scheduling.Tests.Support.BatchRegion;

namespace Actors.Scheduling.Tests.Properties;

/// <summary>Random clusters and queues, with leader changes between any two steps.</summary>
public sealed class BatchProperties
{
    private static readonly string[] Namespaces = ["default", "one", "two"];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 25)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_job_that_fits_starts_despite_an_endless_supply_of_small_ones(int seed)
    {
        var random = new Random(seed);
        var region = CreateRegion(random, nodes: random.Next(1, 4));
        var largest = region.State.Nodes.Max(node => node.Resources.MemoryMb);
        var submitted = 0;
        Job Small() => Batch($"small{submitted++}", random.Next(1, 4) * 100, maxRun: RandomLimit(random), jobNamespace: Namespaces[random.Next(3)]);
        region.Submit(Enumerable.Range(0, 15).Select(_ => Small()));
        Job[] large = [.. Namespaces.Select(home => Batch("large", largest - random.Next(200), jobNamespace: home))];
        region.Submit([Batch("never", largest + 1, priority: 100), .. large]);

        for (var step = 0; step < 200 && large.Any(job => region.AllocationsOf(job).Count == 0); step++)
        {
            region.Now += TimeSpan.FromSeconds(20);
            region.Submit(Small());
            var running = region.RunningBatch();
            region.End(AllocationClientStatus.Complete, running.Where(allocation => IsOverdue(region, allocation)).DefaultIfEmpty(running[random.Next(running.Count)]));
            Step(region, random);
            region.Settle();
        }

        Assert.All(large, job => Assert.NotEmpty(region.AllocationsOf(job)));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Runs_start_in_order_and_within_their_limit(int seed)
    {
        var random = new Random(seed);
        var region = CreateRegion(random, nodes: random.Next(1, 4));
        var limits = Namespaces.ToDictionary(home => home, _ => random.Next(1, 5));
        Job[] parents = [.. Namespaces.Select(home => Batch("parent", random.Next(1, 6) * 100, jobNamespace: home).Parameterized(limits[home]))];
        region.Submit(parents);
        var runs = new List<Job>();
        for (var step = 0; step < 150; step++)
        {
            if (random.Next(3) == 0) runs.Add(region.Dispatch(parents[random.Next(3)], priority: random.Next(2) == 0 ? 50 : 70));
            if (random.Next(3) == 0) region.End(AllocationClientStatus.Complete, region.RunningBatch().OrderBy(_ => random.Next()).Take(1));
            Step(region, random);
            Assert.All(region.RunningBatch().CountBy(run => run.JobId.Namespace), active => Assert.InRange(active.Value, 0, limits[active.Key]));
        }

        region.Settle();
        region.CompleteAll();

        // Runs that get room together may be committed in any order, and the limit says how many those are.
        foreach (var same in runs.GroupBy(run => (run.Namespace, run.Priority)))
        {
            var allocations = same.Select(run => Assert.Single(region.AllocationsOf(run))).ToList();
            foreach (var (index, allocation) in allocations.Index())
            {
                var overtakers = allocations.Skip(index).Count(later => later.CreateIndex < allocation.CreateIndex);
                Assert.InRange(overtakers, 0, limits[same.Key.Namespace] - 1);
            }
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void No_step_runs_before_its_dependencies_or_twice_after_success(int seed)
    {
        var random = new Random(seed);
        var region = CreateRegion(random, nodes: 2);
        var after = Enumerable.Range(0, 7).Select(step => Enumerable.Range(0, step).Where(earlier => earlier == step - 1 || random.Next(3) == 0).ToList()).ToList();
        after[3].Remove(2);
        var steps = after.Select((earlier, step) => WorkflowSpecs.Step($"s{step}", string.Join(',', earlier.Select(other => $"s{other}:completed")), random.Next(1, 4)));
        var job = WorkflowSpecs.JobOf([.. steps.OrderBy(_ => random.Next())]);
        region.Submit(job);

        for (var turn = 0; turn < 2000 && Workflow.StepsOf(region.State, Any.IdOf(job)).Any(step => step.State != StepState.Complete); turn++)
        {
            region.Now += TimeSpan.FromSeconds(10);
            Disturb(region, random, job);
            Step(region, random);
        }

        var succeeded = region.AllocationsOf(job).Where(allocation => allocation is { ClientStatus: AllocationClientStatus.Complete, ServerTerminal: false }).ToList();
        Assert.Equal(job.TaskGroups.Sum(group => group.Count), succeeded.Count);
        foreach (var allocation in region.AllocationsOf(job))
        {
            var earlier = after[allocation.TaskGroup[1] - '0'].Select(step => $"s{step}").ToList();
            Assert.All(succeeded.Where(done => earlier.Contains(done.TaskGroup)), done => Assert.True(done.ModifyIndex < allocation.CreateIndex));
            Assert.DoesNotContain(succeeded, done => done.Name == allocation.Name && done.CreateIndex < allocation.CreateIndex);
        }
    }

    private static void Disturb(Region region, Random random, Job job)
    {
        var victim = region.RunningBatch().OrderBy(_ => random.Next()).Take(1).ToList();
        switch (random.Next(10))
        {
            case 0:
                region.End(AllocationClientStatus.Failed, victim);
                break;
            case 1:
                region.Send(new EvaluateJob(region.Context, Any.IdOf(job), ForceReschedule: true));
                break;
            case 2 when victim is [var lost]:
                var node = region.State.FindNode(lost.NodeId)!;
                region.Set(node, NodeStatus.Down, [job]);
                region.ProcessAll();
                region.Set(node, NodeStatus.Ready);
                break;
            default:
                region.End(AllocationClientStatus.Complete, victim);
                break;
        }
    }

    /// <summary>Changes the leader now and then, and works on some of the evaluations in any order.</summary>
    private static void Step(Region region, Random random)
    {
        if (random.Next(6) == 0) region.ChangeLeader();
        region.Broker.Tick(region.Now);
        var turns = Enumerable.Range(0, random.Next(4)).Select(_ => region.Broker.Dequeue(region.Now)).Where(turn => turn is not null).ToList();
        foreach (var turn in turns.OrderBy(_ => random.Next())) region.Process(region.State.FindEvaluation(turn!.Id)!);
    }

    private static TimeSpan? RandomLimit(Random random) => random.Next(2) == 0 ? null : TimeSpan.FromMinutes(random.Next(1, 6));

    private static bool IsOverdue(Region region, Allocation allocation) =>
        allocation.CreateTime + region.State.FindJob(allocation.JobId)!.Job.TaskGroups[0].MaxRunDuration <= region.Now;

    private static Region CreateRegion(Random random, int nodes)
    {
        var region = new Region();
        region.Add([.. Enumerable.Range(1, nodes).Select(number => Any.Node(number, memory: random.Next(6, 13) * 100))]);
        foreach (var name in Namespaces.Where(name => name != JobId.DefaultNamespace))
            region.Append("operator", new NamespaceApplied(new Namespace { Name = name }, "", region.Now));
        return region;
    }
}

using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Operations.Capacity;
using Actors.Scheduling.BatchQueues;
using Actors.Scheduling.Tests.Support;
using static Actors.Scheduling.Tests.Support.BatchRegion;

namespace Actors.Scheduling.Tests.BatchQueues;

public sealed class RunLimitSpecs
{
    private readonly Region _region = new();
    private readonly Job _parent = Batch("report", 400).Parameterized(limit: 2);

    public RunLimitSpecs()
    {
        _region.Add(Any.Node(1, memory: 2000));
        _region.Submit(_parent);
    }

    [Fact]
    public void Runs_beyond_the_limit_wait_in_order_and_keep_no_room()
    {
        var runs = Dispatch(5);
        _region.Submit(Batch("other", 1200));

        Assert.Equal([runs[0].Id, runs[1].Id, "other"], _region.Running());
        var status = QueueStatus.Of(_region.State, Any.IdOf(runs[3]), _region.Now)!;
        Assert.Equal((true, 2, 3), (status.IsAtRunLimit, status.Position, status.Length));

        _region.ChangeLeader();
        _region.Complete("other", runs[1].Id);
        Assert.Equal([runs[0].Id, runs[2].Id], _region.Running());
    }

    [Fact]
    public void Plans_that_are_not_in_the_log_yet_count_against_the_limit()
    {
        for (var run = 0; run < 4; run++) _region.Dispatch(_parent);
        var latestFirst = _region.State.Evaluations.Where(evaluation => !evaluation.Terminal).OrderByDescending(evaluation => evaluation.CreateIndex);

        var plans = latestFirst.ToList().ConvertAll(_region.Plan);

        Assert.Equal([0, 0, 1, 1], plans.Select(plan => plan.Placements.Count));
    }

    [Fact]
    public void Runs_that_wait_for_the_limit_are_not_ahead_of_a_job_that_waits_for_room()
    {
        Dispatch(5);
        var large = Batch("large", 1600);
        _region.Submit(large);

        var status = QueueStatus.Of(_region.State, Any.IdOf(large), _region.Now)!;

        Assert.Equal((1, 1), (status.Position, status.Length));
    }

    [Fact]
    public void A_run_that_is_evaluated_first_does_not_overtake_earlier_ones()
    {
        Job[] runs = [_region.Dispatch(_parent), _region.Dispatch(_parent), _region.Dispatch(_parent)];

        _region.Process(_region.State.EvaluationsOfJob(Any.IdOf(runs[2])).Single());
        _region.Settle();

        Assert.Equal([runs[0].Id, runs[1].Id], _region.Running());
    }

    [Fact]
    public void A_higher_limit_applies_to_runs_that_wait_already()
    {
        Dispatch(5);

        _region.Submit(_parent.Parameterized(limit: 4));

        Assert.Equal(4, _region.Running().Length);
    }

    [Fact]
    public void A_run_keeps_its_place_until_its_retry()
    {
        var runs = Dispatch(3);

        _region.End(AllocationClientStatus.Failed, _region.Live(runs[0]));
        _region.Settle();
        Assert.Equal([runs[1].Id], _region.Running());

        _region.Now += TimeSpan.FromMinutes(1);
        _region.Settle();
        Assert.Equal([runs[1].Id, runs[0].Id], _region.Running());
    }

    [Fact]
    public void Runs_that_wait_for_the_limit_ask_for_no_machines()
    {
        Dispatch(20);

        Assert.Equal(0, CapacityRules.Advise(_region.State, [], new HashSet<string>(), _region.Now).Single().Missing);
    }

    private List<Job> Dispatch(int count)
    {
        var runs = Enumerable.Range(0, count).Select(_ => _region.Dispatch(_parent)).ToList();
        _region.Settle();
        return runs;
    }
}

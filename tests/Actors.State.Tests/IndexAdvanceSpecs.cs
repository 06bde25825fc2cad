using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Log;
using Actors.Contracts.Operators;
using Xunit;

namespace Actors.State.Tests;

/// <summary>A state that is restored into a shorter log continues above its own indexes.</summary>
public sealed class IndexAdvanceSpecs
{
    private static readonly JobId Web = new("default", "web");

    private readonly TestRegion lost = new();
    private readonly TestRegion region = new();
    private readonly NodeId node;

    public IndexAdvanceSpecs()
    {
        node = lost.AddNode();
        WriteEvents(lost, 50);
        Deploy(lost, priority: 51);
        WriteEvents(lost, 10);

        // Both regions draw the same IDs otherwise.
        for (var i = 0; i < 100; i++) region.NewId();
        region.Now = lost.Now.AddHours(1);
        region.Write(new RegionRestored([.. lost.State.ToChunks().Select(chunk => new SavedChunk(chunk.Manifest, chunk.Payload))], "restore", region.Now));
    }

    [Fact]
    public void The_log_continues_above_the_snapshot_and_keeps_the_indexes_of_jobs()
    {
        Assert.True(RegionState.FromChunks(region.State.ToChunks()).NeedsIndexAdvance());

        Advance();

        Assert.Equal(lost.State.Index + 1, region.State.Index);
        Assert.Equal(region.State.Index, region.State.RestoredIndex);
        Assert.Equal(region.State.Index, region.State.PositionOf(PersistenceIds.Operator).Index);
        Assert.Equal(lost.State.FindJob(Web)!.Job, region.State.FindJob(Web)!.Job);
        Assert.True(region.Changes.IsRestore);
        Assert.False(region.State.NeedsIndexAdvance());
    }

    [Fact]
    public void A_restore_into_a_longer_log_needs_nothing()
    {
        lost.Write(new RegionRestored([.. lost.State.ToChunks().Select(chunk => new SavedChunk(chunk.Manifest, chunk.Payload))], "restore", lost.Now));

        Assert.False(lost.State.NeedsIndexAdvance());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public void What_was_deployed_at_too_low_indexes_moves_behind_the_restored_state(int laterEvents)
    {
        var restored = region.State.LatestDeployment(Web)!;
        var first = Deploy(region, priority: 52);
        var second = Deploy(region, priority: 53);
        WriteEvents(region, laterEvents);
        Assert.True(region.State.NeedsIndexAdvance());

        Advance();

        var deployments = region.State.DeploymentsOfJob(Web);
        Assert.Equal(restored, deployments[0]);
        Assert.Equal(deployments, deployments.OrderBy(deployment => deployment.CreateIndex));
        Assert.Equal(deployments[1].CreateIndex, region.Latest(first).CreateIndex);
        Assert.InRange(region.Latest(first).CreateIndex, lost.State.Index + 1, region.Latest(second).CreateIndex - 1);
        Assert.Equal(region.State.Index, region.Latest(second).CreateIndex);
        Assert.Equal(3, region.State.SummaryOf(Web)!.Groups["app"].Starting);
        Assert.False(region.State.NeedsIndexAdvance());
    }

    [Fact]
    public void The_allocations_of_a_purged_job_stay_apart_from_its_successor()
    {
        Advance();
        region.Send(new DeregisterJob(region.Context(), Web, Purge: true));
        region.Now += TimeSpan.FromSeconds(1);

        region.Register(TestRegion.NewJob());

        Assert.False(region.State.NeedsIndexAdvance());
    }

    [Fact]
    public void A_server_that_replays_the_log_or_loads_a_snapshot_gets_the_same_state()
    {
        Deploy(region, priority: 52);
        Advance();
        Deploy(region, priority: 53);

        Assert.Equal(StateDigest.Of(region.State), StateDigest.Of(RegionState.Empty.Apply(region.Log, out _)));
        Assert.Equal(StateDigest.Of(region.State), StateDigest.Of(RegionState.FromChunks(region.State.ToChunks())));
    }

    private static void WriteEvents(TestRegion target, int count)
    {
        for (var i = 0; i < count; i++)
            target.Write(new StateCollected(0, [], [], [], target.Now));
    }

    private void Advance() => region.Write(new IndexAdvanced(region.State.ChooseAdvancedIndex(), region.Now));

    private Allocation Deploy(TestRegion target, int priority)
    {
        target.Now += TimeSpan.FromMinutes(1);
        var job = TestRegion.NewJob() with { Priority = priority };
        var evaluation = target.Register(job).EvaluationId!.Value;
        var deployment = target.NewDeployment(job) with { JobCreateIndex = target.State.FindJob(Web)!.Job.CreateIndex };
        var placement = target.Placement(node) with { InDeployment = deployment.Id };
        target.Now += TimeSpan.FromSeconds(1);
        target.Write(target.PlanFor(evaluation) with { Deployment = deployment, Placements = [placement] });
        return target.State.FindAllocation(placement.Id)!;
    }
}

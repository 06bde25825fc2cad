using Actors.Contracts.Jobs;
using Actors.Scheduling.Tests.Support;
using Actors.State;
using Actors.State.Jobs;
using static Actors.Scheduling.Tests.Scaling.Policies;

namespace Actors.Scheduling.Tests.Scaling;

/// <summary>What becomes of a scaled count when a job is submitted again.</summary>
public class ScaledCountSpecs
{
    private readonly Region _region = new();

    [Theory]
    [InlineData(7, 2, 20, 1, 7)]
    [InlineData(7, 2, 20, 2, 7)]
    [InlineData(7, 3, 20, 1, 3)]
    [InlineData(7, 2, 5, 1, 5)]
    [InlineData(0, 2, 20, 1, 0)]
    [InlineData(0, 2, 20, 2, 2)]
    public void It_stays_unless_the_file_changes_it_or_a_new_version_would_never_start(int scaled, int inFile, int max, int release, int count)
    {
        _region.Submit(JobWith(ByRequests, min: 0));
        _region.ScaleAutomatically(scaled);
        _region.Submit(JobWith(ByRequests, min: 0, max, inFile, release));
        Assert.Equal(count, _region.Count());
    }

    [Fact]
    public void A_job_that_has_scaled_to_zero_is_not_dead()
    {
        _region.Add(Any.Node(1));
        _region.Submit(JobWith(ByRequests, min: 0));
        _region.Settle();
        _region.ScaleAutomatically(0);
        _region.Settle();

        Assert.Equal((0, JobStatuses.Running), (_region.Live(_region.Job().Job).Count, _region.Job().Job.Status));
    }

    [Fact]
    public void It_outlasts_an_edit_of_the_registered_job_a_revert_and_a_snapshot()
    {
        _region.Submit(JobWith(ByRequests));
        _region.ScaleAutomatically(7);
        _region.Submit(JobWith(ByRequests, count: 7, release: 2));
        _region.Send(new RevertJob(_region.NewContext(), Web, 0));
        _region.Submit(JobWith(ByRequests));

        Assert.Equal(7, _region.Count());
        Assert.Equal(2, RegionState.FromChunks(_region.State.ToChunks()).FindJob(Web)!.SubmittedCounts!["app"]);
    }

    [Fact]
    public void A_policy_of_an_earlier_release_behaves_as_before_until_it_is_changed()
    {
        _region.Scale(_region.Register(JobWith(ByRequests)), 7);
        _region.Submit(JobWith(ByRequests, release: 2));
        Assert.Equal((2, true), (_region.Count(), ScaledCounts.IsInherited(_region.Job(), "app")));

        _region.Submit(JobWith($"cooldown = \"1m\"\n{ByRequests}"));
        Assert.False(ScaledCounts.IsInherited(_region.Job(), "app"));
    }
}

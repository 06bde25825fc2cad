using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.State.Jobs;
using Xunit;

namespace Actors.State.Tests;

public sealed class JobCommitSpecs
{
    private static readonly JobId Web = new("default", "web");
    private readonly TestRegion _region = new();

    private JobState State => _region.State.FindJob(Web)!;

    [Fact]
    public void A_commit_that_changes_nothing_is_added_to_the_version()
    {
        foreach (var commit in (string?[])["a Add", "b Fix", "c Tidy", "c Tidy (with changes)", null, "b Fix"])
            _region.Send(Registration(commit));

        Assert.Equal(0ul, State.Job.Version);
        Assert.Equal("b Fix", State.FindSubmission(0)!.Commit);
        Assert.Equal(["c Tidy", "a Add"], State.FindSubmission(0)!.EarlierCommits!);
    }

    [Fact]
    public void A_scaled_job_records_it_with_the_version_that_was_deployed()
    {
        var job = TestRegion.NewJob();
        var scaled = job with { TaskGroups = job.TaskGroups.Map(group => group with { Count = 7 }) };
        _region.Send(Registration("a Add"));
        _region.Register(scaled);

        _region.Send(Registration("b Fix") with { Job = scaled });

        Assert.Equal("b Fix", State.FindSubmission(0)!.Commit);
        Assert.Null(State.FindSubmission(1));
    }

    private RegisterJob Registration(string? commit) =>
        new(_region.Context(), Web, TestRegion.NewJob()) { Submission = new JobSubmission { Commit = commit } };
}

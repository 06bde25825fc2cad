using Actors.Server.Link;
using Actors.Server.Tests.Hosting;
using Xunit;

namespace Actors.Server.Tests.Link;

public sealed class DesiredJobsSpecs
{
    [Fact]
    public void A_job_in_use_is_written_once_however_many_others_are_on_their_way()
    {
        var jobs = new DesiredJobs();
        var used = Samples.Service("used", count: 1);
        var written = jobs.Of(used);

        for (var i = 0; i < 3_000; i++)
        {
            jobs.Of(Samples.Service($"other-{i}", count: 1));
            Assert.Same(written, jobs.Of(used));
        }
    }

    [Fact]
    public void A_job_that_was_not_used_for_long_is_forgotten()
    {
        var first = Samples.Service("first", count: 1);
        var size = new DesiredJobs().Of(first).JobDeflated.Length;
        var jobs = new DesiredJobs(keptBytes: 10 * size);
        var written = jobs.Of(first);

        for (var i = 0; i < 30; i++)
            jobs.Of(Samples.Service($"other-{i}", count: 1));

        Assert.NotSame(written, jobs.Of(first));
    }
}

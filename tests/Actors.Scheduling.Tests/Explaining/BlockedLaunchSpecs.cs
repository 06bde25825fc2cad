using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Queries;
using Actors.Operations.Health;
using Actors.Scheduling.Explaining;
using Actors.Scheduling.Tests.Support;

namespace Actors.Scheduling.Tests.Explaining;

public class BlockedLaunchSpecs
{
    private readonly Region _region = new();

    [Theory]
    [InlineData(true, 8000, true)]
    [InlineData(true, 100, false)]
    [InlineData(false, 8000, false)]
    public void A_launch_without_room_that_holds_up_the_next_ones_is_named(bool prohibitOverlap, int cpu, bool isNamed)
    {
        _region.Add(Any.Node(1));
        var job = _region.Register(Any.Job("report", cpu: cpu, type: JobTypes.Batch) with { Periodic = new PeriodicConfig { Enabled = true, Spec = "* * * * *", ProhibitOverlap = prohibitOverlap } });
        _region.Now = _region.Now.AddMinutes(2);
        _region.Send(new LaunchJob(new CommandContext("launch", _region.Now.AddMinutes(1)), Any.IdOf(job), null));
        _region.ProcessAll();

        var child = _region.State.JobsOfNamespace("default", "report/").Single().Id;
        Assert.Equal(isNamed ? child : (JobId?)null, BlockedLaunches.Find(_region.State, job));
        Assert.Equal(isNamed ? JobHealth.Pending : JobHealth.Healthy, JobReports.Find(_region.State, Any.IdOf(job))!.Health);
    }
}

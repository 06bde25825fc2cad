using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Operators;
using Actors.Contracts.Scheduling;
using Actors.Server.Admission;
using Actors.Server.Tests.Hosting;
using Actors.Testing;
using Xunit;

namespace Actors.Server.Tests.Admission;

public sealed class RegistrationJourney
{
    private static readonly JobId Late = new("team", "late");

    [Fact]
    public async Task A_job_whose_namespace_is_deleted_before_it_is_written_is_refused()
    {
        var admission = new AdmissionOptions { MaxUnplaced = 1, MaxWait = TestServer.Patience, MaxPlacement = TestServer.Patience };
        await using var server = await TestServer.StartAsync(options => options with { Admission = admission });
        await server.SendAsync<CommandAccepted>(c => new ApplyNamespace(c, new Namespace { Name = "team" }));

        // While nothing is placed, the second job waits to be accepted.
        await server.SendAsync<CommandAccepted>(c => new ConfigureScheduler(c, new SchedulerConfiguration { PauseEvaluations = true }));
        await server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("first"), Samples.Service("first")));
        var waiting = server.SendAsync<CommandRefused>(c => new RegisterJob(c, Late, Samples.Service("late") with { Namespace = "team" }));
        await Eventually.BecomesAsync(() => Task.FromResult(server.Region.Admission), a => a.Waiting == 1, "the job waits to be accepted");
        await server.SendAsync<CommandAccepted>(c => new DeleteNamespace(c, "team"));
        await server.SendAsync<CommandAccepted>(c => new ConfigureScheduler(c, new SchedulerConfiguration()));

        Assert.Equal(new CommandRefused(RefusalKind.Invalid, "nonexistent namespace \"team\". Create it with: pbm namespace apply team"), await waiting);
        Assert.Null(server.Region.State.FindJob(Late));
    }

    [Fact]
    public async Task A_stopped_job_does_not_run_again_without_its_namespace()
    {
        await using var server = await TestServer.StartAsync();
        await server.SendAsync<CommandAccepted>(c => new ApplyNamespace(c, new Namespace { Name = "team" }));
        await server.SendAsync<JobChanged>(c => new RegisterJob(c, Late, Samples.Service("late") with { Namespace = "team" }));
        await server.SendAsync<JobChanged>(c => new DeregisterJob(c, Late, Purge: false));
        await server.EventuallyAsync(s => s.FindJob(Late) is { Job.Status: JobStatuses.Dead } job ? job : null, "the job is dead");
        await server.SendAsync<CommandAccepted>(c => new DeleteNamespace(c, "team"));

        var refused = await server.SendAsync<CommandRefused>(c => new RevertJob(c, Late, 0));

        Assert.StartsWith("nonexistent namespace \"team\"", refused.Message);
    }
}

using Actors.Contracts;
using Actors.Contracts.Jobs;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Sdk.Tests;

/// <summary>A service that uses HTTP, and a server that answers each attempt as the test says.</summary>
public sealed class OverloadedServerTests
{
    private const int BreakConnection = 0;

    [Theory]
    [InlineData(StatusCodes.Status429TooManyRequests, RefusalKind.Conflict)]
    [InlineData(StatusCodes.Status503ServiceUnavailable, RefusalKind.Conflict)]
    [InlineData(StatusCodes.Status502BadGateway, RefusalKind.Timeout)]
    [InlineData(StatusCodes.Status504GatewayTimeout, RefusalKind.Timeout)]
    [InlineData(BreakConnection, RefusalKind.Timeout)]
    public async Task A_command_is_repeated_and_its_refusal_counts_only_if_the_first_attempt_had_no_effect(int first, RefusalKind expected)
    {
        var attempts = 0;
        await using var server = await StartAsync(context =>
        {
            var status = Interlocked.Increment(ref attempts) == 1 ? first : StatusCodes.Status409Conflict;
            if (status == BreakConnection) context.Abort();
            else context.Response.StatusCode = status;
            return Task.CompletedTask;
        });
        await using var services = ServicesFor(server);
        var client = services.GetRequiredService<IRegionClient>();

        var refusal = await Assert.ThrowsAsync<RegionException>(() => client.SendAsync<JobChanged>(Evaluation(client, TimeSpan.FromMinutes(1))));

        Assert.Equal(expected, refusal.Kind);
    }

    [Fact]
    public async Task A_submission_waits_behind_earlier_ones_but_a_stop_does_not()
    {
        await using var server = await StartAsync(context =>
        {
            context.Response.StatusCode = context.Request.Query["type"].ToString().StartsWith("deregister", StringComparison.Ordinal) ? 404 : 429;
            return Task.CompletedTask;
        });
        await using var services = ServicesFor(server);
        var client = services.GetRequiredService<IRegionClient>();
        using var end = new CancellationTokenSource();
        var burst = Task.WhenAll(Enumerable.Range(0, 64).Select(_ => client.SendAsync<JobChanged>(Evaluation(client, TimeSpan.FromMinutes(5)), end.Token)));

        var late = await Assert.ThrowsAsync<RegionException>(() => client.SendAsync<JobChanged>(Evaluation(client, TimeSpan.FromSeconds(1))));
        var stop = new DeregisterJob(client.NewContext(), new JobId("default", "web"), Purge: false);
        var answered = await Assert.ThrowsAsync<RegionException>(() => client.SendAsync<JobChanged>(stop));

        Assert.Equal((RefusalKind.Overloaded, RefusalKind.NotFound), (late.Kind, answered.Kind));
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => burst);
    }

    private static EvaluateJob Evaluation(IRegionClient client, TimeSpan timeout) => new(client.NewContext(timeout), new JobId("default", "web"), ForceReschedule: false);

    private static ServiceProvider ServicesFor(WebApplication server) =>
        new ServiceCollection().AddActors(options => options.Servers = [server.Urls.First()]).BuildServiceProvider();

    private static async Task<WebApplication> StartAsync(RequestDelegate answer)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var server = builder.Build();
        server.Run(answer);
        await server.StartAsync();
        return server;
    }
}

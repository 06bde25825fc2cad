using System.Text.Json.Nodes;
using Actors.Drivers;
using Actors.Drivers.Docker;
using Actors.Testing.Tiers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace Actors.Docker.Tests;

/// <summary>An engine on a busy machine answers at once, but needs long for the programs that it starts to describe itself.</summary>
[Needs(Need.Night)]
public sealed class BusyEngineTests
{
    [Fact]
    public async Task An_engine_that_describes_itself_slowly_is_healthy()
    {
        var found = await LookAsync(path => TimeSpan.FromSeconds(path.EndsWith("/info", StringComparison.Ordinal) ? 11 : 0));

        Assert.True(found.Healthy, found.Description);
        Assert.Equal("4.3.1", found.Attributes["driver.docker.version"]);
    }

    [Fact]
    public async Task An_engine_that_answers_nothing_gets_no_more_time()
    {
        var found = await LookAsync(_ => Timeout.InfiniteTimeSpan);

        Assert.False(found.Healthy);
        Assert.EndsWith("did not answer within 10 s", found.Description, StringComparison.Ordinal);
    }

    private static async Task<DriverFingerprint> LookAsync(Func<string, TimeSpan> delayOfPath)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var engine = builder.Build();
        engine.Run(async context =>
        {
            await Task.Delay(delayOfPath(context.Request.Path), context.RequestAborted);
            var isList = context.Request.Path.Value!.EndsWith("/containers/json", StringComparison.Ordinal);
            await context.Response.WriteAsync(isList ? "[]" : """{"Version":"4.3.1"}""");
        });
        await engine.StartAsync();

        await using var driver = new DockerDriver(new JsonObject { ["endpoint"] = engine.Urls.Single() }, TimeProvider.System);
        await using var looks = driver.FingerprintAsync(CancellationToken.None).GetAsyncEnumerator();
        Assert.True(await looks.MoveNextAsync());
        return looks.Current;
    }
}

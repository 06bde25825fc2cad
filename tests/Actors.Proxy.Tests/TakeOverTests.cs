using Actors.Ingress;
using Actors.Testing;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace Actors.Proxy.Tests;

public sealed class TakeOverTests
{
    [Fact]
    public async Task A_new_proxy_takes_over_without_a_failed_request()
    {
        await using var proxy = await RunningProxy.StartAsync();
        await proxy.TellAsync(RunningProxy.Instance("web", await proxy.ServeAsync("web"), ("ingress", "http://shop.test")));
        using var stop = new CancellationTokenSource();
        var callers = Enumerable.Range(0, 8).Select(i => Task.Run(() => CallAsync(proxy, isKept: i % 2 == 0, stop.Token))).ToList();

        await proxy.StartAnotherAsync();
        Assert.Equal("v1", (await proxy.AskAsync(new ProxyRequest { Status = true })).Status?.Version);

        // The first proxy closes its last connections ten seconds after it was asked to.
        await Task.Delay(TimeSpan.FromSeconds(12));
        await stop.CancelAsync();
        Assert.All(await Task.WhenAll(callers), answers => Assert.True(answers > 100));

        // An agent that is restarted later must find the new one.
        await proxy.EndFirstAsync();
        Assert.Equal("v1", (await proxy.AskAsync(new ProxyRequest { Status = true })).Status?.Version);
    }

    [Fact]
    public async Task A_proxy_that_is_told_to_stop_first_answers_the_requests_that_it_has()
    {
        await using var proxy = await RunningProxy.StartAsync();
        var arrived = new TaskCompletionSource();
        var answer = new TaskCompletionSource<string>();
        var port = await proxy.ServeAsync(async context =>
        {
            arrived.SetResult();
            await context.Response.WriteAsync(await answer.Task);
        });
        await proxy.TellAsync(RunningProxy.Instance("web", port, ("ingress", "http://shop.test")));
        using var client = proxy.Client();
        var request = client.GetStringAsync("http://shop.test/");
        await arrived.Task;

        var stop = proxy.AskAsync(new ProxyRequest { Stop = true });
        await Eventually.IsSoAsync(async () => !await TcpPorts.CanConnectAsync("127.0.0.1", proxy.HttpPort), "the port is closed");
        answer.SetResult("last");

        Assert.Equal("last", await request);
        await stop;
    }

    private static async Task<int> CallAsync(RunningProxy proxy, bool isKept, CancellationToken stop)
    {
        using var client = proxy.Client();
        client.DefaultRequestHeaders.ConnectionClose = !isKept;
        for (var answers = 0; ; answers++)
        {
            // A busy machine needs longer for so many answers.
            if (stop.IsCancellationRequested && answers > 100) return answers;
            Assert.Equal("web", await client.GetStringAsync("http://shop.test/", CancellationToken.None));
            await Task.Delay(2, CancellationToken.None);
        }
    }
}

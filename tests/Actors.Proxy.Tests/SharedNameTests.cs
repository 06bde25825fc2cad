using System.Net;
using Actors.Contracts;
using Actors.Contracts.Services;
using Actors.Ingress;
using Actors.Testing;
using Xunit;

namespace Actors.Proxy.Tests;

/// <summary>An address leads only to instances that ask for it, whatever the name of their service.</summary>
public sealed class SharedNameTests
{
    [Fact]
    public async Task Two_jobs_with_the_same_service_keep_their_addresses_ports_settings_and_statistics()
    {
        await using var proxy = await RunningProxy.StartAsync();
        var ports = FreePorts.Take(2);
        var staging = RunningProxy.Instance("shop", await proxy.ServeAsync("staging"), ("ingress", "staging.test"), ("ingress_port", $"{ports[1]}"), ("ingress_allow", "10.0.0.1"));
        await proxy.TellAsync(
            RunningProxy.Instance("shop", await proxy.ServeAsync("production"), ("ingress", "shop.test"), ("ingress_port", $"{ports[0]}")),
            InJob("shop-staging", staging with { Service = staging.Service with { CreateIndex = 2 } }),
            InJob("shop-private", RunningProxy.Instance("shop", await proxy.ServeAsync("private"))));
        using var client = proxy.Client();
        using var direct = new HttpClient { DefaultRequestHeaders = { ConnectionClose = true } };

        Assert.Equal(["production"], await AnswersAsync(client, "http://shop.test/"));
        Assert.Equal(HttpStatusCode.Forbidden, (await client.GetAsync("http://staging.test/")).StatusCode);
        Assert.Equal(["production"], await AnswersAsync(direct, $"http://127.0.0.1:{ports[0]}/"));
        Assert.Equal(["staging"], await AnswersAsync(direct, $"http://127.0.0.1:{ports[1]}/"));
        Assert.Equal(3, (await proxy.AskAsync(new ProxyRequest { Status = true })).Status!.Services.Count);
    }

    [Fact]
    public async Task Two_jobs_that_both_ask_for_an_address_of_their_service_share_it()
    {
        await using var proxy = await RunningProxy.StartAsync();
        await proxy.TellAsync(
            InJob("blue", RunningProxy.Instance("shop", await proxy.ServeAsync("blue"), ("ingress", "shop.test"))),
            InJob("green", RunningProxy.Instance("shop", await proxy.ServeAsync("green"), ("ingress", "shop.test"))));
        using var client = proxy.Client();

        Assert.Equal(["blue", "green"], await AnswersAsync(client, "http://shop.test/"));
    }

    [Fact]
    public async Task A_canary_with_an_address_of_its_own_gets_only_that()
    {
        await using var proxy = await RunningProxy.StartAsync();
        await proxy.TellAsync(
            RunningProxy.Instance("shop", await proxy.ServeAsync("old"), ("ingress", "shop.test")),
            RunningProxy.Instance("shop", await proxy.ServeAsync("canary"), ("ingress", "next.shop.test")));
        using var client = proxy.Client();

        Assert.Equal(["old"], await AnswersAsync(client, "http://shop.test/"));
        Assert.Equal(["canary"], await AnswersAsync(client, "http://next.shop.test/"));
    }

    internal static ServiceRegistration InJob(string job, ServiceRegistration instance) => instance with { JobId = new JobId("default", job) };

    /// <summary>The different answers to many requests, in order.</summary>
    internal static async Task<IEnumerable<string>> AnswersAsync(HttpClient client, string url)
    {
        var answers = new SortedSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < 40; i++) answers.Add(await client.GetStringAsync(url));
        return [.. answers];
    }
}

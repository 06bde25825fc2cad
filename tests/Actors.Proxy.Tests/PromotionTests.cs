using System.Net;
using Actors.Contracts.Services;
using Actors.Ingress;
using Xunit;

namespace Actors.Proxy.Tests;

/// <summary>After a promotion, the old instances can leave before the canary's node has replaced its <c>canary_meta</c>.</summary>
public sealed class PromotionTests
{
    private static readonly (string, string) Address = ("ingress", "shop.test");

    [Theory]
    [InlineData("ingress_weight", "10")]
    [InlineData("ingress", "next.shop.test")]
    [InlineData("track", "canary")]
    public async Task A_request_waits_until_a_promoted_canary_has_the_address(string key, string value)
    {
        await using var proxy = await RunningProxy.StartAsync();
        var port = await proxy.ServeAsync("new");
        var promoted = RunningProxy.Instance("shop", port, Address);
        await proxy.TellAsync(ClaimsOf(promoted), RunningProxy.Instance("shop", port, (key, value)));
        using var client = proxy.Client(proxy.HttpPort);

        var answer = client.GetStringAsync("http://shop.test/");

        // The proxy answers this request after 2 s.
        await proxy.AskAsync(new ProxyRequest { Awaited = true });
        await proxy.TellAsync(ClaimsOf(promoted), promoted);
        Assert.Equal("new", await answer);
    }

    [Fact]
    public async Task A_canary_that_is_not_promoted_does_not_take_over_the_address()
    {
        await using var proxy = await RunningProxy.StartAsync();
        var port = await proxy.ServeAsync("canary");
        await proxy.TellAsync(ClaimsOf(RunningProxy.Instance("shop", port, Address)), RunningProxy.Instance("shop", port, ("ingress", "next.shop.test")));
        using var client = proxy.Client(proxy.HttpPort);

        using var answer = await client.GetAsync("http://shop.test/");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
    }

    private static JobClaim[] ClaimsOf(ServiceRegistration instance) => [new("default", "shop", [new ClaimedService("shop", instance.Service.Meta, [])])];
}

using Actors.Ingress;
using Actors.Testing;
using Xunit;

namespace Actors.Proxy.Tests;

/// <summary>Services that scale to zero.</summary>
public sealed class OnDemandTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_request_or_a_connection_is_held_and_reported_until_an_instance_is_ready(bool isStablePort)
    {
        await using var proxy = await RunningProxy.StartAsync();
        var port = isStablePort ? FreePorts.Take(1)[0] : proxy.HttpPort;
        var instance = RunningProxy.Instance("shop", await proxy.ServeAsync("awake"), isStablePort ? ("ingress_port", $"{port}") : ("ingress", "shop.test"));
        JobClaim[] claims = [new("default", "shop", [new ClaimedService("shop", instance.Service.Meta, [])]) { OnDemand = [new("shop", HasNoRoom: false)] }];
        await proxy.TellAsync(claims);
        using var client = proxy.Client(port);

        var answer = client.GetStringAsync("http://shop.test/");
        var reply = await Eventually.BecomesAsync(
            () => proxy.AskAsync(new ProxyRequest { Awaited = true }), r => r.Awaited is { Count: > 0 }, "a request waits");
        Assert.Equal([new JobService("default", "shop", "shop")], reply.Awaited);

        await proxy.TellAsync(claims, instance with { Service = instance.Service with { Ready = false } });
        Assert.False(answer.IsCompleted);
        await proxy.TellAsync(claims, instance);
        Assert.Equal("awake", await answer);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(180)]
    [InlineData(42_000)]
    public void The_percentile_of_latencies_is_exact_to_one_bucket(int milliseconds)
    {
        var buckets = new float[LatencyBuckets.Count];
        (buckets[LatencyBuckets.IndexOf(TimeSpan.Zero)], buckets[LatencyBuckets.IndexOf(TimeSpan.FromMilliseconds(milliseconds))]) = (90, 10);
        Assert.InRange(LatencyBuckets.Percentile95(buckets)!.Value, milliseconds / 1.2, milliseconds * 1.2);
    }
}

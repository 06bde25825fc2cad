using System.Net;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Ingress;
using Xunit;
using static Actors.Proxy.Tests.SharedNameTests;

namespace Actors.Proxy.Tests;

/// <summary>Routes come from jobs: they exist before the first instance and after the last.</summary>
public sealed class ClaimTests
{
    [Fact]
    public async Task An_address_without_instances_answers_503_until_its_job_is_stopped_also_in_the_next_proxy()
    {
        await using var proxy = await RunningProxy.StartAsync();
        var api = JobWith("api", "api", "shop.test/api, ${NOMAD_JOB_ID}.${NOMAD_META_domain}, ${node.unique.name}.test");
        var others = RunningProxy.Instance("shop", await proxy.ServeAsync("shop"), ("ingress", "shop.test, *.shop.test"));
        using var client = proxy.Client();

        await proxy.TellAsync([JobClaim.Of(api)!], others);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await client.GetAsync("http://shop.test/api/orders")).StatusCode);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await client.GetAsync("http://api.shop.test/")).StatusCode);

        await proxy.StartAnotherAsync();
        Assert.Contains((await proxy.AskAsync(new ProxyRequest { Status = true })).Status!.Services, service => service.Job == "api");
        Assert.Null(JobClaim.Of(api with { Stop = true }));
        Assert.Null(JobClaim.Of(api with { Type = JobTypes.Batch }));
    }

    [Fact]
    public async Task A_renamed_service_and_its_successor_serve_the_address_together()
    {
        await using var proxy = await RunningProxy.StartAsync();
        JobClaim[] claims = [JobClaim.Of(JobWith("shop", "a-store", "shop.test"))!];
        var old = RunningProxy.Instance("shop", await proxy.ServeAsync("old"), ("ingress", "shop.test"));
        var next = InJob("shop", RunningProxy.Instance("a-store", await proxy.ServeAsync("new"), ("ingress", "shop.test")));
        using var client = proxy.Client();

        await proxy.TellAsync(claims, old, next with { Service = next.Service with { Ready = false } });
        Assert.Equal(["old"], await AnswersAsync(client, "http://shop.test/"));

        await proxy.TellAsync(claims, old, next);
        Assert.Equal(["new", "old"], await AnswersAsync(client, "http://shop.test/"));
    }

    [Fact]
    public void An_address_that_only_a_node_fills_in_takes_nothing_from_another_namespace()
    {
        var owner = RunningProxy.Instance("shop", 1, ("ingress", "shop.test"));
        var other = RunningProxy.Instance("other", 2, ("ingress", "shop.test"));
        other = other with { JobId = new JobId("a-team", "other") };
        JobClaim[] claims = [JobClaim.Of(JobWith(owner.JobId.Id, "shop", "shop.test"))!];

        foreach (var table in new[] { IngressRules.Routes([owner, other], withTags: false, claims), IngressRules.Routes([other], withTags: false, claims) })
            Assert.Equal(new ServiceId("default", "shop"), table.Routes.Single(route => route.Conflict.Length == 0).Service);
    }

    [Fact]
    public void A_job_without_instances_takes_no_address_from_a_service_that_runs()
    {
        var table = IngressRules.Routes([RunningProxy.Instance("shop", 1, ("ingress", "shop.test"))], withTags: false, [JobClaim.Of(JobWith("a", "a", "shop.test"))!]);

        Assert.Equal("shop", table.Find(80, "shop.test", "/")?.Service.Name);
    }

    [Theory]
    [InlineData("", "10.0.0.0/8", HttpStatusCode.ServiceUnavailable, "Down for maintenance")]
    [InlineData("<p>Bis später", "10.0.0.0/8", HttpStatusCode.ServiceUnavailable, "<p>Bis später")]
    [InlineData("", "127.0.0.1/32", HttpStatusCode.OK, "the shop")]
    public async Task During_maintenance_only_allowed_callers_reach_the_service(string html, string allowed, HttpStatusCode status, string text)
    {
        await using var proxy = await RunningProxy.StartAsync();
        var claim = JobClaim.Of(JobWith("shop", "shop", "shop.test"), new MaintenancePage(html, [allowed]))!;
        await proxy.TellAsync(JobClaim.Unpack(JobClaim.Pack([claim])), RunningProxy.Instance("shop", await proxy.ServeAsync("the shop"), ("ingress", "shop.test")));
        using var client = proxy.Client();

        var answer = await client.GetAsync("http://shop.test/cart");

        Assert.Equal((status, status != HttpStatusCode.OK), (answer.StatusCode, answer.Headers.Contains(MaintenancePage.Header)));
        Assert.Contains(text, await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    private static Job JobWith(string id, string service, string address) => new()
    {
        Id = id,
        Namespace = "default",
        Meta = EquatableMap.Of(("domain", "shop.test")),
        TaskGroups = [new TaskGroup { Name = "web", Services = [new Service { Name = service, Meta = EquatableMap.Of(("ingress", address)) }] }],
    };
}

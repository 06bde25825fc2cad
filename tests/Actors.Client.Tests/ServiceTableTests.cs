using Actors.Client.Services;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Services;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>The region's services as a node knows them, seen through the templates of its tasks.</summary>
public sealed class ServiceTableTests
{
    private const string Forever = "while :; do sleep 0.05; done";
    private const string All = "{{ range nomadService \"db\" }}{{ .Address }}:{{ .Port }} {{ end }}";

    private static readonly ServiceRegistration First = Instance("db", 1, ready: true, "primary");
    private static readonly ServiceRegistration Second = Instance("db", 2, ready: false);

    [Theory]
    [InlineData(All, "10.0.0.1:5432 10.0.0.2:5432 ")]
    [InlineData("{{ range nomadService \"primary.db@global\" }}{{ .Node }} {{ .JobID }} {{ .Tags }}{{ end }}", "00000000-0000-0000-0000-000000000001 shop [primary]")]
    [InlineData("{{ range readyService \"db\" }}{{ .Address }} {{ end }}", "10.0.0.1 ")]
    [InlineData("{{ range service \"db\" }}{{ .Address }} {{ .Node }} {{ .Status }} {{ end }}", "10.0.0.1 node-1 passing ")]
    [InlineData("{{ range service \"db\" \"any\" }}{{ .Address }} {{ end }}", "10.0.0.1 10.0.0.2 ")]
    [InlineData("{{ range service \"db\" }}{{ .Weights.Passing }} {{ toJSON . | regexMatch \"Weights\" }}{{ end }}", "1 false")]
    [InlineData("{{ range service \"db@dc2\" }}{{ .Address }}{{ end }}", "")]
    [InlineData("{{ len (nomadService 1 \"me\" \"db\") }}", "1")]
    [InlineData("{{ range nomadServices }}{{ .Name }}{{ .Tags }} {{ end }}", "api[] db[primary] shop[] ")]
    [InlineData("{{ range services }}{{ .Name }} {{ end }}", "api db shop ")]
    [InlineData("{{ serviceUrl \"shop\" }}{{ serviceUrl \"none\" }}", "https://shop.test/a")]
    [InlineData("{{ range service \"shop\" }}{{ range $key, $value := .ServiceMeta }}{{ $key }} {{ end }}{{ end }}", "ingress ")]
    [InlineData("{{ range nomadService \"none\" }}{{ .Address }}{{ end }}none", "none")]
    public async Task Templates_find_the_services_of_their_namespace(string template, string expected)
    {
        await using var client = await TestClient.StartAsync();
        await FollowedAsync(client);
        var other = Instance("db", 3, ready: true) with { JobId = new JobId("other", "shop") };
        var shop = Instance("shop", 6, ready: true);
        shop = shop with { Service = shop.Service with { Meta = EquatableMap.Of(("ingress", "*.shop.test, https://shop.test/a"), ("ingress_auth", "ann:a-hash")) } };
        client.Server.TellServices(10, whole: true, [First, Second, shop, Instance("api", 4, ready: true), other, Instance("far", 5, ready: true) with { JobId = new JobId("other", "shop"), Datacenter = "dc2" }]);

        var allocation = Run(client, template, "cat local/conf");

        await client.Until(allocation.Id, AllocationClientStatus.Complete);
        Assert.Equal(expected, client.LogOf(allocation.Id, "main"));
    }

    [Fact]
    public async Task A_datacenter_is_not_unknown_before_the_servers_have_told_the_services()
    {
        // A template waits only 5 s for services. Here, that time does not end before the test does.
        var overdue = new TaskCompletionSource();
        await using var client = await TestClient.StartAsync(time: new TestClock { LongTimersWaitFor = overdue.Task });
        await FollowedAsync(client);
        var allocation = Run(client, "{{ range service \"db@dc1\" }}{{ .Address }}{{ end }}", "cat local/conf");
        await TestClient.Until(() => client.Server.Latest.TryGetValue(allocation.Id, out var report) && report.TaskStates["main"].Events.Count > 0, "the task to be prepared");

        client.Server.TellServices(10, whole: true, [First]);

        await client.Until(allocation.Id, AllocationClientStatus.Complete);
        overdue.SetResult();
        Assert.Equal("10.0.0.1", client.LogOf(allocation.Id, "main"));
    }

    [Fact]
    public async Task A_template_is_made_again_at_once_and_keeps_its_content_without_servers_and_over_a_restart()
    {
        await using var client = await TestClient.StartAsync(o => o with { TemplateInterval = TimeSpan.FromHours(1) });
        await FollowedAsync(client);
        client.Server.TellServices(10, whole: true, [First]);
        var allocation = Run(client, All, Forever);
        var file = Path.Combine(client.Data, "alloc", allocation.Id.ToString(), "main/local/conf");
        await TestClient.Until(() => File.Exists(file) && File.ReadAllText(file) == "10.0.0.1:5432 ", "the first content");
        await client.AttachedAsync(allocation.Id, "main");

        client.Server.TellServices(11, whole: false, [Second], digest: First.Digest + Second.Digest);
        await TestClient.Until(() => File.ReadAllText(file) == "10.0.0.1:5432 10.0.0.2:5432 ", "the second instance");
        client.Server.TellServices(12, whole: false, [], [First], Second.Digest);
        await TestClient.Until(() => File.ReadAllText(file) == "10.0.0.2:5432 ", "the first instance to go");

        await TestClient.Until(() => SavedIndex(client) == 12, "the table on disk");
        client.Server.Follows.Clear();
        await client.DropAsync();
        await client.StartAgainAsync();
        var follow = await FollowedAsync(client);
        Assert.Equal((12UL, Second.Digest), (follow.Index, follow.Digest));
        Assert.Equal("10.0.0.2:5432 ", File.ReadAllText(file));
    }

    [Fact]
    public async Task A_table_that_differs_from_the_servers_is_asked_for_as_a_whole()
    {
        await using var client = await TestClient.StartAsync();
        Assert.Equal(0UL, (await FollowedAsync(client)).Index);
        client.Server.TellServices(10, whole: true, [First]);

        client.Server.TellServices(11, whole: false, [Second], digest: 1);

        var again = await FollowedAsync(client);
        Assert.Equal((0UL, 0UL), (again.Index, again.Digest));
    }

    [Fact]
    public async Task The_first_parts_of_a_change_are_forgotten_when_the_connection_breaks()
    {
        await using var client = await TestClient.StartAsync();
        await FollowedAsync(client);
        client.Server.TellServices(10, whole: true, [First]);
        client.Server.TellServices(11, whole: true, [], more: true);
        await client.AcknowledgedAsync();

        client.Server.Drop();
        await FollowedAsync(client);
        client.Server.TellServices(11, whole: false, [Second], digest: First.Digest + Second.Digest);

        await TestClient.Until(() => client.Status.Services!.Index == 11, "the change");
        Assert.Equal([First, Second], client.Status.Services!.Instances);
    }

    private static ulong SavedIndex(TestClient client)
    {
        var saved = new ServiceTable(Path.Combine(client.Data, "client/services"));
        return saved.Load() is null ? saved.Index : 0;
    }

    private static ServiceRegistration Instance(string name, int number, bool ready, params string[] tags)
    {
        var id = Guid.Parse($"00000000-0000-0000-0000-00000000000{number}");
        return new ServiceRegistration(new JobId("default", "shop"), new AllocationId(id), new NodeId(id), new ServiceInstance(name, "main", "db", $"10.0.0.{number}", 5432) { Ready = ready, Tags = [.. tags], ModifyIndex = 7 })
        {
            NodeName = $"node-{number}",
            Datacenter = "dc1",
        };
    }

    private static Allocation Run(TestClient client, string template, string script)
    {
        var task = Given.Shell("main", script) with { Templates = [new Template { Data = template, Destination = "local/conf", ChangeMode = "noop" }] };
        var job = script == Forever ? Given.Job(task) : Given.Batch(task);
        var allocation = Given.Allocation(job);
        client.Server.Want(allocation, job);
        return allocation;
    }

    private static async Task<Contracts.Link.FollowServices> FollowedAsync(TestClient client)
    {
        Contracts.Link.FollowServices? follow = null;
        await TestClient.Until(() => client.Server.Follows.TryDequeue(out follow), "the client to ask for services");
        return follow!;
    }
}

using System.Net;
using Actors.Api.Tests.Hosting;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Server;
using Actors.Server.Entrance;
using Actors.Server.Variables;
using Actors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Tests.Entrance;

/// <summary>Three nodes, and a job whose host leads only to the first.</summary>
public sealed class EntranceTests : IAsyncLifetime
{
    private const string Route = "/v1/ingress/dns";

    private readonly FakeDnsApi _provider = new() { Records = { new("shop.test", "A", "192.0.2.1", 3600), new("shop.test", "MX", "mail", 3600) } };
    private readonly TemporaryFolder _folder = new("entrance-");
    private readonly SteppedTime _time = new();
    private readonly HashSet<NodeId> _silent = [];
    private ApiHost _api = null!;
    private DnsKeeper _keeper = null!;

    private string Listed => string.Concat(_provider.Addresses.Select(record => record.Value[^1]));

    public async Task InitializeAsync()
    {
        var options = new DnsProviderOptions { Url = await _provider.StartAsync() };
        var keyring = new KeyringOptions { MasterKeyFile = _folder.At("master-key") };
        _api = await ApiHost.StartAsync(services: services => services.AddSingleton(options).AddSingleton(keyring).AddSingleton<HostResolver>(ResolveAsync));
        _keeper = ActivatorUtilities.CreateInstance<DnsKeeper>(_api.Services, _time);
        _api.Region.Client = (node, _, _) => _silent.Contains(node)
            ? throw new ClientUnreachableException(node)
            : FakeCall.Answering("""{"Ports":[{"Address":{"Network":"","Port":443},"Problem":""}]}""");
        foreach (var number in (int[])[1, 2, 3]) Put(Samples.Node(number));
        var job = Samples.Job("shop");
        var service = new Service { Name = "web", PortLabel = "http", Meta = EquatableMap.Of(("ingress", "https://shop.test")) };
        job = job with { TaskGroups = [job.TaskGroups[0] with { Services = [service] }] };
        _api.Region.Append(Samples.Registered(job, new EvaluationId(_api.Region.NewId())));
    }

    public async Task DisposeAsync()
    {
        await _api.DisposeAsync();
        await _provider.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_host_that_leads_to_one_node_is_named_before_and_after_its_loss()
    {
        Assert.Contains("shop.test would be unreachable", await ReadAsync($"/v1/node/{Samples.Node(1).Id}/if-lost"), StringComparison.Ordinal);
        Assert.DoesNotContain("shop.test", await ReadAsync($"/v1/node/{Samples.Node(2).Id}/if-lost"), StringComparison.Ordinal);
        Assert.Contains("shop.test leads only to node node-1", await ReadAsync("/v1/nodes/doctor"), StringComparison.Ordinal);

        Put(Samples.Node(1, NodeStatus.Down));

        foreach (var route in (string[])["/v1/nodes/doctor", "/v1/ingress/routes", "/v1/ingress/why?url=https://shop.test"])
            Assert.Matches("are sent to node node-1, which is down.*These addresses work: 192.0.2.2, 192.0.2.3", await ReadAsync(route));
    }

    [Fact]
    public async Task No_replacement_is_promised_if_the_servers_would_lose_their_majority()
    {
        var evaluation = new EvaluationId(_api.Region.NewId());
        var job = Samples.Job("api");
        _api.Region.Append(Samples.Registered(job, evaluation));
        _api.Region.Append(Samples.Placed(job, evaluation, Samples.Node(1).Id, new DeploymentId(_api.Region.NewId()), new AllocationId(_api.Region.NewId())));
        _api.Region.Members = [_api.Region.Members[0] with { Name = "node-1" }];

        var forecast = await ReadAsync($"/v1/node/{Samples.Node(1).Id}/if-lost");

        Assert.Contains("would stop, and not be replaced. That needs a quorum", forecast, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cloudflare")]
    [InlineData("hetzner")]
    public async Task Records_leave_a_silent_node_and_return_after_a_good_minute(string provider)
    {
        await ManageAsync(provider);
        _silent.Add(Samples.Node(1).Id);
        Assert.Equal("123", await PassAsync(14));
        Assert.Equal("23", await PassAsync(1));
        _silent.Clear();
        Assert.Equal("23", await PassAsync(60));
        Assert.Equal("123", await PassAsync(1));

        Assert.All(_provider.Addresses, record => Assert.Equal(60, record.Ttl));
        Assert.Equal(["*.shop.test A", "shop.test A", "shop.test MX"], _provider.Records.Select(own => $"{own.Name} {own.Type}").Distinct().Order());
        Assert.DoesNotContain(FakeDnsApi.Token, await ReadAsync(Route), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_set_is_never_empty_and_stays_proxied()
    {
        _provider.Records[0] = new FakeRecord("shop.test", "A", "192.0.2.9", 1, IsProxied: true);
        await ManageAsync("cloudflare");
        _silent.UnionWith(_api.Region.State.Nodes.Select(node => node.Id));

        Assert.Equal("123", await PassAsync(100));
        Assert.False(_provider.WasEmpty);
        Assert.All(_provider.Addresses, record => Assert.True(record.IsProxied));
    }

    [Theory]
    [InlineData(401, "status 401")]
    [InlineData(429, "status 429")]
    [InlineData(0, "Cannot reach")]
    public async Task A_provider_that_fails_is_one_problem_and_the_records_follow_when_it_is_back(int status, string reason)
    {
        await ManageAsync("cloudflare");
        _provider.Failure = status;
        _silent.Add(Samples.Node(2).Id);

        Assert.Equal("123", await PassAsync(40));
        var findings = (await _api.GetJsonAsync("/v1/nodes/doctor")).GetProperty("Findings").EnumerateArray().Select(finding => finding.GetRawText());
        Assert.Contains(reason, Assert.Single(findings, text => text.Contains("cannot change its DNS", StringComparison.Ordinal)), StringComparison.Ordinal);
        _provider.Failure = null;
        Assert.Equal("13", await PassAsync(60));
    }

    [Fact]
    public async Task A_leader_without_its_majority_changes_no_record()
    {
        await ManageAsync("cloudflare");
        _api.Region.Refusal = new CommandRefused(RefusalKind.Unavailable, "no majority");
        _silent.UnionWith([Samples.Node(2).Id, Samples.Node(3).Id]);

        await Assert.ThrowsAsync<RegionUnavailableException>(() => PassAsync(20));
        Assert.Equal("123", Listed);
    }

    [Fact]
    public async Task A_recovered_region_changes_no_record_until_a_person_confirms()
    {
        await ManageAsync("cloudflare");
        _keeper.Reset();
        foreach (var node in _api.Region.State.Nodes) _api.Region.Append(new NodePurged(node.Id, [], FixedTime.Now));
        Put(Samples.Node(4));

        Assert.Equal("123", await PassAsync(100));
        Assert.Contains("-confirm", await ReadAsync(Route), StringComparison.Ordinal);
        await _api.PutJsonAsync(Route, "{}");
        Assert.Equal("4", await PassAsync(1));
    }

    [Theory]
    [InlineData("""{"Token":"wrong"}""", "status 401")]
    [InlineData("""{"Provider":"hetzner"}""", "needs a file with its API token")]
    [InlineData("""{"Names":["other.test"]}""", "no zone for other.test")]
    [InlineData("""{"Names":["https://shop.test"]}""", "is no host name")]
    [InlineData("""{"TTL":"5s"}""", "60 to 300")]
    public async Task Wrong_settings_change_nothing(string body, string reason)
    {
        await ManageAsync("cloudflare");
        var before = await ReadAsync(Route);

        Assert.Contains(reason, (await _api.PutRefusedAsync(Route, body)).Text, StringComparison.Ordinal);
        Assert.Equal(before, await ReadAsync(Route));
    }

    [Fact]
    public async Task A_mistyped_address_is_refused_for_an_application_and_named_for_a_job_file()
    {
        const string Job = """
            {"Job":{"ID":"shop","Application":null,"TaskGroups":[{"Name":"app","Networks":[{"DynamicPorts":[{"Label":"http"}]}],
              "Services":[{"Name":"web","Provider":"nomad","PortLabel":"http","Meta":{"ingress":"https://shop.test;https://www.shop.test"}}],
              "Tasks":[{"Name":"web","Driver":"raw_exec","Config":{"command":"web"}}]}]}}
            """;
        var refusal = await _api.PutRefusedAsync("/v1/jobs", Job.Replace("null", "\"aspire\"", StringComparison.Ordinal));
        Assert.Contains("Separate them with commas", refusal.Text, StringComparison.Ordinal);

        var plan = await _api.PutJsonAsync("/v1/job/shop/plan", Job);
        Assert.Contains("removes the public address https://shop.test/", plan.GetProperty("Warnings").GetString(), StringComparison.Ordinal);

        await _api.PutJsonAsync("/v1/jobs", Job);
        Assert.Contains("Service web of job shop has an invalid address", await ReadAsync("/v1/nodes/doctor"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Private_addresses_replace_public_ones_only_on_request()
    {
        await ManageAsync("cloudflare");
        var inVpn = new Dictionary<string, string> { [NodeKeys.PublicAddress] = "100.101.102.107" };
        foreach (var number in (int[])[1, 2, 3]) Put(Samples.Node(number) with { Meta = inVpn });

        Assert.Equal("123", await PassAsync(100));
        Assert.Contains("client.meta.public-address", await ReadAsync("/v1/nodes/doctor"), StringComparison.Ordinal);
        Assert.Contains("-allow-private", (await _api.PutRefusedAsync(Route, "{}")).Text, StringComparison.Ordinal);

        await _api.PutJsonAsync(Route, """{"AllowPrivate":true}""");
        Assert.Equal("7", await PassAsync(60));
    }

    private Task<IPHostEntry> ResolveAsync(string host, CancellationToken cancellationToken) =>
        Task.FromResult(new IPHostEntry { HostName = host, AddressList = [.. _provider.Addresses.Select(record => IPAddress.Parse(record.Value))] });

    private Task<string> ReadAsync(string route) => _api.Http.GetStringAsync(route);

    // Without the address of an agent, nothing is probed.
    private void Put(Node node)
    {
        var attributes = new Dictionary<string, string> { [NodeKeys.IpAddress] = $"192.0.2.{node.Name[^1]}" };
        _api.Region.Append(new NodeRegistered(node with { Attributes = attributes, HttpAddress = "" }, [], FixedTime.Now));
    }

    private async Task ManageAsync(string provider)
    {
        await _api.PutJsonAsync(Route, $$"""{"Provider":"{{provider}}","Token":"{{FakeDnsApi.Token}}\n","Names":["Shop.test","*.shop.test"]}""");
        Assert.Equal("123", await PassAsync(1));
    }

    private async Task<string> PassAsync(int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            _time.Seconds++;
            await _keeper.StepAsync(default);
        }

        return Listed;
    }

    private sealed class SteppedTime : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;

        public override DateTimeOffset GetUtcNow() => FixedTime.Now.AddSeconds(Seconds);
    }
}

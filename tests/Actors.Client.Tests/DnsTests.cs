using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Actors.Client.Dns;
using Actors.Client.Services;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Link;
using Actors.Contracts.Serialization;
using Actors.Contracts.Services;
using Actors.Ingress.Dns;
using Actors.Machine;
using Actors.Testing;
using Actors.Testing.Tiers;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>The DNS server of a node, asked by the programs that people use: dig and the C library. Needs root for port 53.</summary>
[Needs(Need.Root, Need.Programs)]
public sealed class DnsTests : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private readonly IPEndPoint _address = new(IPAddress.Loopback, FreePorts.Take(1)[0]);
    private ServiceTable _table = null!;
    private DnsServer _server = null!;

    public async Task InitializeAsync()
    {
        _table = new ServiceTable(_folder.At("services"));
        Tell(
            Instance("web", 1) with { NodeName = "node-one" },
            Instance("web", 2, "v2", "blue.green"),
            Instance("web", 3, ready: false),
            Instance("web", 4) with { JobId = new JobId("team", "job") },
            Instance("api", 5, address: "fd00::5"),
            Instance("ext", 6, address: "example.com"),
            Instance("near", 7, address: "localhost"),
            Instance("loop", 8, address: "loop.service.consul"));
        _server = Start(_address);
        await ListeningAsync();
    }

    public async Task DisposeAsync()
    {
        await _server.DisposeAsync();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("web.service.consul A", "10.0.0.1 10.0.0.2")]
    [InlineData("WEB.Service.Consul A", "10.0.0.1 10.0.0.2")]
    [InlineData("web.service.dc1.consul A", "10.0.0.1 10.0.0.2")]
    [InlineData("web.service.dc2.consul A", "")]
    [InlineData("web.service.actors A", "10.0.0.1 10.0.0.2")]
    [InlineData("v2.web.service.consul A", "10.0.0.2")]
    [InlineData("blue.green.web.service.consul A", "10.0.0.2")]
    [InlineData("_web._v2.service.consul A", "10.0.0.2")]
    [InlineData("web.service.team.ns.dc1.dc.consul A", "10.0.0.4")]
    [InlineData("web.team.service.nomad A", "10.0.0.4")]
    [InlineData("web.service.consul AAAA", "")]
    [InlineData("api.service.consul AAAA", "fd00::5")]
    [InlineData("ext.service.consul CNAME", "example.com.")]
    [InlineData("near.service.consul A", "127.0.0.1 localhost.")]
    [InlineData("loop.service.consul A", "loop.service.consul.")]
    [InlineData("web.service.consul TXT", "\"color=red\"")]
    [InlineData("node-one.node.consul A", "192.168.0.1")]
    [InlineData("0a000001.addr.dc1.consul A", "10.0.0.1")]
    [InlineData("-x 192.168.0.1", "node-one.node.dc1.consul.")]
    [InlineData("-x 10.0.0.2", "web.service.consul.")]
    [InlineData("-x fd00::5", "api.service.consul.")]
    [InlineData("consul SOA", "ns.consul. hostmaster.consul. 1 3600 600 86400 0")]
    [InlineData("consul NS", "ns.consul.")]
    public async Task Names_of_ready_instances_are_answered(string question, string answers)
    {
        foreach (var transport in (string[])["+notcp", "+tcp"])
            Assert.Equal(answers, string.Join(' ', (await DigAsync($"+short {transport} {question}")).Split('\n', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal)));
    }

    [Theory]
    [InlineData("0.0.0.0", "127.0.0.2")]
    [InlineData("::", "::1")]
    public async Task An_answer_comes_from_the_address_that_was_asked(string listen, string asked)
    {
        var port = FreePorts.Take(1)[0];
        await using var server = Start(new IPEndPoint(IPAddress.Parse(listen), port));
        await Eventually.IsSoAsync(
            async () => (await DigAsync("+notcp +tries=1 +timeout=2 api.service.consul AAAA", new IPEndPoint(IPAddress.Parse(asked), port))).Contains("fd00::5", StringComparison.Ordinal),
            "the server answers");
    }

    [Fact]
    public async Task A_service_record_has_the_port_and_its_target_the_address()
    {
        var answer = await DigAsync("_web._tcp.service.consul SRV");

        Assert.Contains("status: NOERROR", answer, StringComparison.Ordinal);
        Assert.Matches(@"_web\._tcp\.service\.consul\.\s+0\s+IN\s+SRV\s+1 3 8001 0a000001\.addr\.dc1\.consul\.", answer);
        Assert.Matches(@"0a000001\.addr\.dc1\.consul\.\s+0\s+IN\s+A\s+10\.0\.0\.1", answer);
        Assert.Contains("ANSWER: 2,", answer, StringComparison.Ordinal);
        Assert.Matches(@"SRV\s+1 3 8001", await DigAsync("_web._tcp.consul SRV"));
    }

    [Theory]
    [InlineData("none.service.consul A", "NXDOMAIN")]
    [InlineData("web.service.consul AAAA", "NOERROR")]
    [InlineData("web.service.consul MX", "NOERROR")]
    [InlineData("what.ever.consul A", "NXDOMAIN")]
    [InlineData("+opcode=notify web.service.consul", "NOTIMP")]
    public async Task What_there_is_not_is_told_apart_from_what_has_no_such_record(string question, string status)
    {
        var answer = await DigAsync(question);

        Assert.Contains($"status: {status}", answer, StringComparison.Ordinal);
        if (status != "NOTIMP") Assert.Matches(@"consul\.\s+0\s+IN\s+SOA", answer);
    }

    [Fact]
    public async Task Zones_are_not_handed_out_as_a_whole() => Assert.Contains("Transfer failed", await DigAsync("consul AXFR"), StringComparison.Ordinal);

    [Fact]
    public async Task An_answer_that_is_too_large_is_cut_and_whole_over_tcp()
    {
        Tell([.. Enumerable.Range(1, 200).Select(i => Instance("big", i))]);

        var plain = await DigAsync("+noedns +ignore big.service.consul A");
        Assert.Matches("flags: [^;]* tc ", plain);
        Assert.Matches("MSG SIZE +rcvd: (4[5-9][0-9]|50[0-9]|51[0-2])", plain);
        Assert.DoesNotMatch("flags: [^;]* tc ", await DigAsync("+bufsize=4096 +ignore big.service.consul A"));

        // dig asks again over TCP by itself.
        Assert.Equal(200, (await DigAsync("+noedns +short big.service.consul A")).Split('\n', StringSplitOptions.RemoveEmptyEntries).Distinct().Count());
    }

    [Fact]
    public async Task Other_names_are_asked_of_other_servers_and_a_server_that_is_silent_is_passed_over()
    {
        using var silent = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        silent.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var front = new IPEndPoint(IPAddress.Loopback, FreePorts.Take(1)[0]);
        await using var forwarding = new DnsServer(
            new DnsOptions { Zones = ["other"], Resolvers = [(IPEndPoint)silent.LocalEndPoint!, _address] }, [front], _table, TimeProvider.System, NullLogger.Instance);

        Assert.Equal("10.0.0.2\n", await GetFirstAnswerAsync("+short v2.web.service.consul A", front));
        Assert.Equal("10.0.0.2\n", await DigAsync("+short +tcp v2.web.service.consul A", front));
    }

    [Fact]
    public async Task Without_any_other_server_other_names_fail_at_once()
    {
        var alone = new IPEndPoint(IPAddress.Loopback, FreePorts.Take(1)[0]);
        await using var server = new DnsServer(new DnsOptions { Resolvers = [] }, [alone], _table, TimeProvider.System, NullLogger.Instance);

        Assert.Contains("status: SERVFAIL", await GetFirstAnswerAsync("example.com A", alone), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nothing_is_denied_before_the_services_are_known()
    {
        var early = new IPEndPoint(IPAddress.Loopback, FreePorts.Take(1)[0]);
        await using var server = new DnsServer(new DnsOptions(), [early], new ServiceTable(_folder.At("none")), TimeProvider.System, NullLogger.Instance);

        Assert.Contains("status: SERVFAIL", await GetFirstAnswerAsync("web.service.consul A", early), StringComparison.Ordinal);
    }

    [Fact]
    public void No_request_whatever_is_in_it_breaks_the_server()
    {
        var random = new Random(7);
        var names = new ServiceNames(["consul", "actors"], sharesNamespaces: false);
        string[] parts = ["web", "_web", "_tcp", "service", "node", "addr", "consul", "actors", "nomad", "dc", "ns", "dc1", "arpa", "in-addr", "ip6", "10", "0", "f", "a.b", new string('x', 63), "\u00ff"];
        var answer = new byte[DnsForwarder.MaxDatagram];
        for (var i = 0; i < 50_000; i++)
        {
            var labels = Enumerable.Range(0, random.Next(0, 8)).Select(_ => parts[random.Next(parts.Length)]).SelectMany(part => (byte[])[(byte)part.Length, .. System.Text.Encoding.Latin1.GetBytes(part)]);
            byte[] request = [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 1, .. labels, 0, 0, (byte)random.Next(0, 256), 0, 1, 0, 0, 41, 2, 0, 0, 0, 0, 0, 0, 0];
            if (i % 2 == 0) request[random.Next(request.Length)] = (byte)random.Next(256);
            if (DnsQuery.Read(request.AsSpan(0, i % 3 == 0 ? random.Next(request.Length) : request.Length)) is not { } query || names.Answer(query, _table.Current) is not { } found) continue;

            var length = new DnsWriter(answer, 512, 0).Write(query, found, DnsForwarder.MaxDatagram);
            Assert.InRange(length, 12, 512);
        }
    }

    [Fact]
    public async Task The_C_library_finds_services_by_name()
    {
        var local = IPAddress.Parse($"127.{Random.Shared.Next(1, 250)}.{Random.Shared.Next(1, 250)}.53");
        await using var server = Start(new IPEndPoint(local, 53));
        await GetFirstAnswerAsync("consul SOA", new IPEndPoint(local, 53));
        var resolver = _folder.At("resolv.conf");
        await File.WriteAllTextAsync(resolver, $"nameserver {local}\noptions timeout:30\n");

        var (output, error) = await RunAsync("unshare", "--mount", "sh", "-c", $"mount --bind {resolver} /etc/resolv.conf && getent ahostsv4 v2.web.service.consul && getent hosts 10.0.0.2");

        Assert.True(output.StartsWith("10.0.0.2 ", StringComparison.Ordinal), output + error);
        Assert.Contains("web.service.consul", output[output.LastIndexOf("10.0.0.2", StringComparison.Ordinal)..], StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_address_in_use_is_taken_when_it_is_free()
    {
        await using var later = new DnsServer(new DnsOptions { Zones = ["later"] }, [_address], _table, TimeProvider.System, NullLogger.Instance);
        Assert.Equal("10.0.0.2\n", await DigAsync("+short v2.web.service.consul A"));

        await _server.DisposeAsync();

        await Eventually.IsSoAsync(async () => await DigAsync("+short +tries=1 +time=1 v2.web.service.later A") == "10.0.0.2\n", "the other server takes the address");
        _server = Start(new IPEndPoint(IPAddress.Loopback, FreePorts.Take(1)[0]));
    }

    private DnsServer Start(IPEndPoint address) => new(new DnsOptions(), [address], _table, TimeProvider.System, NullLogger.Instance);

    private Task ListeningAsync() => Eventually.IsSoAsync(async () => (await DigAsync("consul SOA")).Contains("NOERROR", StringComparison.Ordinal), "the server answers");

    private void Tell(params ServiceRegistration[] services) => Assert.True(_table.Apply(new Contracts.Link.Services
    {
        Index = _table.Current.Index + 1,
        Whole = true,
        Digest = services.Aggregate(0UL, (sum, s) => sum + s.Digest),
        ChangeDeflated = ByteString.CopyFrom(CompressedJson.Compress(System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(new ServiceTableChange(services, []), ContractsJson.Default.ServiceTableChange))),
    }));

    private static ServiceRegistration Instance(string name, int number, params string[] tags) => Instance(name, number, ready: true, tags: tags);

    private static ServiceRegistration Instance(string name, int number, bool ready = true, string? address = null, params string[] tags)
    {
        var id = new Guid(number, 0, 0, new byte[8]);
        var service = new ServiceInstance(name, "main", "http", address ?? $"10.0.0.{number}", 8000 + number)
        {
            Ready = ready,
            Tags = [.. tags],
            Weight = 3,
            Meta = number == 1 ? EquatableMap.Of(("color", "red")) : EquatableMap<string>.Empty,
        };
        return new ServiceRegistration(new JobId("default", "job"), new AllocationId(id), new NodeId(id), service) { NodeName = $"node-{number}", NodeAddress = $"192.168.0.{number}", Datacenter = "dc1" };
    }

    /// <summary>A new server opens its port in the background.</summary>
    private Task<string> GetFirstAnswerAsync(string arguments, IPEndPoint server) => Eventually.BecomesAsync(
        () => DigAsync(arguments, server), output => !output.Contains("connection refused", StringComparison.Ordinal), "the server listens");

    private async Task<string> DigAsync(string arguments, IPEndPoint? server = null)
    {
        var at = server ?? _address;
        return (await RunAsync("dig", [$"@{at.Address}", "-p", $"{at.Port}", "+timeout=20", .. arguments.Split(' ')])).Output;
    }

    private static async Task<(string Output, string Error)> RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var error = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (output, await error);
    }
}

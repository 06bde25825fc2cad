using System.Globalization;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Machines;

namespace Actors.Benchmarks;

/// <summary>What the tunnel between two agents costs, beside the same path without it.</summary>
internal sealed class MeshBenchmark : IBenchmark
{
    private const int Rounds = 3;

    public string Name => "mesh";

    public string What => "the rate between two nodes through the tunnel and beside it (needs root, iperf3, ping and WireGuard)";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        using var folder = new TemporaryFolder("mesh-");
        await using var hosts = await TestHosts.CreateAsync(2);
        await using var server = StartAgent(hosts, folder, 0, "-server", "-client");
        await using var client = StartAgent(hosts, folder, 1, "-client", "-servers", $"{hosts.Address(0)}:4647");
        var (program, arguments) = hosts.On(1, "iperf3", "--server");
        await using var receiver = PbmProcess.StartProgram(program, arguments);
        using var api = new AgentApi($"{hosts.Address(0)}:4646");
        try
        {
            await api.ReadyAsync(nodes: 2);
            await Eventually.BecomesAsync(() => api.GetAsync("/v1/nodes/mesh"), mesh => mesh["Problems"]!.AsArray().Count == 0, "the mesh works");
            var inMesh = (await RunAsync(hosts, 1, "ip", "-json", "-4", "address", "show", InterfaceOf(hosts, 1)))[0]!["addr_info"]![0]!["local"]!.ToString();
            var kind = (await RunAsync(hosts, 1, "ip", "-json", "-details", "link", "show", InterfaceOf(hosts, 1)))[0]!["linkinfo"]!["info_kind"]!;
            report.Note(kind.ToString() == "wireguard" ? "with the kernel's module" : "with wireguard-go");
            await CompareAsync(report, hosts, inMesh);
        }
        finally
        {
            await Task.WhenAll(server.StopAsync(), client.StopAsync());
            foreach (var host in Enumerable.Range(0, 2))
                await Programs.TryRunAsync("ip", ["-n", hosts.Namespace(host), "link", "delete", InterfaceOf(hosts, host)]);
        }
    }

    private static async Task CompareAsync(Report report, TestHosts hosts, string inMesh)
    {
        var (plain, tunnel) = (new Samples(), new Samples());
        for (var round = 0; round < Rounds; round++)
        {
            plain.Add(await SendAsync(hosts, hosts.Address(1)));
            tunnel.Add(await SendAsync(hosts, inMesh));
        }

        report.AtLeast($"one TCP connection, median of {Rounds} times 5 s", tunnel.Median, "Mbit/s", baseline: ("without the tunnel", plain.Median));
        var direct = await PingAsync(hosts, hosts.Address(1));
        report.AtMost("round trip, mean of 200", await PingAsync(hosts, inMesh), "ms", baseline: ("without the tunnel", direct));
    }

    // The hosts share the folder in which wireguard-go has a socket for each interface.
    private static string InterfaceOf(TestHosts hosts, int host) => hosts.Namespace(host);

    private static PbmProcess StartAgent(TestHosts hosts, TemporaryFolder folder, int host, params string[] role)
    {
        var config = folder.At($"{host}.hocon");
        File.WriteAllText(config, $"actors.client {{ cloud-metadata = \"\", mesh {{ mode = on, interface = {InterfaceOf(hosts, host)} }} }}");
        string[] common = ["-node-name", $"node-{host}", "-bind", hosts.Address(host), "-data-dir", folder.At($"{host}"), "-config", config];
        var (program, arguments) = hosts.On(host, "dotnet", ["exec", PbmProcess.Program, "agent", .. role, .. common]);
        return PbmProcess.StartProgram(program, arguments);
    }

    private static async Task<double> SendAsync(TestHosts hosts, string address) =>
        (double)(await RunAsync(hosts, 0, "iperf3", "--json", "--time", "5", "--client", address))["end"]!["sum_received"]!["bits_per_second"]! / 1e6;

    private static async Task<double> PingAsync(TestHosts hosts, string address)
    {
        var (program, arguments) = hosts.On(0, "ping", "-q", "-c", "200", "-i", "0.01", address);
        return double.Parse((await Programs.RunAsync(program, arguments)).Split('/')[^3], CultureInfo.InvariantCulture);
    }

    private static async Task<JsonNode> RunAsync(TestHosts hosts, int host, string command, params string[] words)
    {
        var (program, arguments) = hosts.On(host, command, words);
        return JsonNode.Parse(await Programs.RunAsync(program, arguments))!;
    }
}

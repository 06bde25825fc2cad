using System.Buffers.Binary;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Actors.Testing;

namespace Actors.Benchmarks;

/// <summary>How long it takes until all nodes know of a change of one service among thousands. Simulated clients offer the services, real ones answer DNS questions.</summary>
/// <param name="isSmall">A tenth of the services.</param>
internal sealed class ServicesBenchmark(bool isSmall) : IBenchmark
{
    private const int Nodes = 2;
    private const int GroupsPerJob = 100;
    private const int Instances = 20;
    private const int Changes = 50;
    private const ushort EdnsPayload = 4096;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);

    private int Jobs => isSmall ? 5 : 50;

    public string Name => isSmall ? "services-small" : "services";

    public string What => string.Create(CultureInfo.InvariantCulture, $"time until every node knows of a change, with {Jobs * GroupsPerJob:#,0} services × {Instances} instances");

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        var program = await PublishedPbm.MakeAsync(cancellationToken);
        using var folder = new TemporaryFolder("bench-services-");
        var ports = FreePorts.Take(3 + Nodes);
        await using var server = PbmProcess.StartProgram(program, [
            "agent", "-server", "-data-dir", folder.At("server"), "-bind", "127.0.0.1", "-node-name", "bench", "-log-level", "warn",
            "-http-port", $"{ports[0]}", "-rpc-port", $"{ports[1]}", "-cluster-port", $"{ports[2]}"]);
        using var api = new AgentApi($"127.0.0.1:{ports[0]}");
        await api.ReadyAsync();
        await using var fleet = PbmProcess.StartProgram(program, ["bench", "clients", "-address", $"http://{api.Address}", "-count", "100", "-cpu", "100000", "-memory", "200000", "-disk", "1000000"]);
        await api.ReadyAsync(100, Patience);

        var dns = ports[3..];
        var nodes = new List<PbmProcess>();
        try
        {
            foreach (var port in dns) nodes.Add(await StartNodeAsync(program, folder, ports[1], port, cancellationToken));
            await api.ReadyAsync(100 + Nodes, Patience);
            var before = nodes.Average(node => node.ResidentBytes);
            var start = Stopwatch.GetTimestamp();
            for (var i = 0; i < Jobs; i++) await api.RunAsync(Job(i));
            for (var i = 0; i < Jobs; i++)
            {
                foreach (var port in dns) await Eventually.Despite<SocketException>().IsSoAsync(
                    () => Task.FromResult(CountOf(port, ServiceName(i, GroupsPerJob - 1)) >= Instances - 1), $"job {i} is known", Patience);
            }

            report.AtMost("all services known to all nodes", Stopwatch.GetElapsedTime(start).TotalSeconds, "s");

            // Until the deployments have ended, much else changes.
            await Task.Delay(TimeSpan.FromSeconds(15), cancellationToken);
            var times = new List<double>();
            for (var i = 0; i < Changes; i++) times.Add(await ChangeAsync(api, dns, ServiceName(i % Jobs, i)));
            times.Sort();
            report.AtMost("a change is known to all nodes, median", times[times.Count / 2], "ms", 200);
            report.AtMost("a change is known to all nodes, slowest", times[^1], "ms", 200);
            report.AtMost("memory of a node for all services", (nodes.Average(node => node.ResidentBytes) - before) / 1e6, "MB");
        }
        finally
        {
            foreach (var node in nodes) await node.DisposeAsync();
        }
    }

    private static async Task<PbmProcess> StartNodeAsync(string program, TemporaryFolder folder, int server, int dns, CancellationToken cancellationToken)
    {
        var config = folder.At($"node-{dns}.hocon");
        await File.WriteAllTextAsync(config, $"actors.client.services.dns.listen = [\"127.0.0.1:{dns}\"]", cancellationToken);
        return PbmProcess.StartProgram(program, [
            "agent", "-client", "-data-dir", folder.At($"node-{dns}"), "-bind", "127.0.0.1", "-node-name", $"node-{dns}", "-servers", $"127.0.0.1:{server}", "-http-port", "0", "-config", config, "-log-level", "warn"]);
    }

    private static string ServiceName(int job, int group) => $"web-{job}-{group}";

    private static string Job(int number)
    {
        var job = new StringBuilder($"job \"services-{number}\" {{\n");
        for (var i = 0; i < GroupsPerJob; i++)
        {
            job.Append(CultureInfo.InvariantCulture, $$"""
                group "g{{i}}" {
                  count = {{Instances}}
                  service {
                    name = "{{ServiceName(number, i)}}"
                    port = "80"
                    tags = ["blue", "eu"]
                  }
                  task "t" {
                    driver = "mock_driver"
                    resources {
                      cpu    = 10
                      memory = 10
                    }
                  }
                }

                """);
        }

        return job.Append('}').ToString();
    }

    /// <returns>Milliseconds from the answer of the server until no node names the instance any more.</returns>
    private static async Task<double> ChangeAsync(AgentApi api, IReadOnlyList<int> dns, string name)
    {
        var before = dns.Select(port => CountOf(port, name)).ToList();
        var id = (string)(await api.GetAsync($"/v1/service/{name}")).AsArray()[0]!["ID"]!;
        using var answer = await api.Http.DeleteAsync($"/v1/service/{name}/{id}");
        answer.EnsureSuccessStatusCode();
        var start = Stopwatch.GetTimestamp();
        foreach (var (port, count) in dns.Zip(before))
        {
            while (CountOf(port, name) >= count)
            {
                if (Stopwatch.GetElapsedTime(start) > TimeSpan.FromSeconds(10)) throw new TimeoutException($"the node with DNS port {port} still has all instances of {name}");
                await Task.Delay(1);
            }
        }

        return Stopwatch.GetElapsedTime(start).TotalMilliseconds;
    }

    /// <returns>How many instances a node's DNS server names.</returns>
    private static int CountOf(int port, string service)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp) { ReceiveTimeout = 500 };
        socket.Connect(IPAddress.Loopback, port);

        // All instances fit into one answer for callers that know EDNS.
        byte[] question = [.. DnsBenchmark.Question($"{service}.service.consul"), 0, 0, 41, EdnsPayload >> 8, 0, 0, 0, 0, 0, 0, 0];
        question[11] = 1;
        socket.Send(question);
        var answer = new byte[EdnsPayload];
        return socket.Receive(answer, SocketFlags.None, out var problem) > 8 && problem == SocketError.Success ? BinaryPrimitives.ReadUInt16BigEndian(answer.AsSpan(6)) : 0;
    }
}

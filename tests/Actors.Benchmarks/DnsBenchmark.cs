using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Actors.Testing;

namespace Actors.Benchmarks;

/// <summary>How many questions for a service a node's DNS server answers. Whoever asks runs on the same cores.</summary>
internal sealed class DnsBenchmark : IBenchmark
{
    private const int Callers = 2;
    private const int Together = 64;
    private static readonly TimeSpan Time = TimeSpan.FromSeconds(5);

    private const string Job = """
        job "dns" {
          group "web" {
            count = 3
            network {
              port "http" {}
            }
            service {
              name = "web"
              port = "http"
            }
            task "sleep" {
              driver = "raw_exec"
              config {
                command = "/bin/sleep"
                args    = ["600"]
              }
            }
          }
        }
        """;

    public string Name => "dns";

    public string What => "answers per second of a node's DNS server";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title("dns: questions over UDP for a service with three instances");
        using var folder = new TemporaryFolder("bench-dns-");
        var ports = FreePorts.Take(4);
        var (job, config) = (folder.At("dns.nomad.hcl"), folder.At("dns.hocon"));
        await File.WriteAllTextAsync(job, Job, cancellationToken);
        await File.WriteAllTextAsync(config, $"actors.client {{ services.dns.listen = [\"127.0.0.1:{ports[3]}\"], stop-tasks-on-shutdown = true }}", cancellationToken);
        await using var agent = PbmProcess.Start("agent", "-dev", "-data-dir", folder.At("data"), "-config", config, "-http-port", $"{ports[0]}", "-rpc-port", $"{ports[1]}", "-cluster-port", $"{ports[2]}");
        var environment = new Dictionary<string, string> { ["NOMAD_ADDR"] = $"http://127.0.0.1:{ports[0]}" };
        await Eventually.IsSoAsync(async () => (await PbmProcess.RunAsync(["run", job], environment)).ExitCode == 0, "the job runs", TimeSpan.FromMinutes(2));

        var question = Question("web.service.consul");
        await Eventually.Despite<SocketException>().IsSoAsync(
            () => Task.FromResult(Ask(ports[3], question, TimeSpan.FromMilliseconds(100)) > 0), "the name is known");
        Measure(ports[3], question);
        report.AtLeast("answers per second", Measure(ports[3], question), "1/s", 50_000);
        await agent.StopAsync();
    }

    private static double Measure(int port, byte[] question)
    {
        var answers = new long[Callers];
        var threads = Enumerable.Range(0, Callers).Select(i => new Thread(() => answers[i] = Ask(port, question, Time))).ToList();
        threads.ForEach(thread => thread.Start());
        threads.ForEach(thread => thread.Join());
        return answers.Sum() / Time.TotalSeconds;
    }

    /// <returns>The number of answers with three instances.</returns>
    private static long Ask(int port, byte[] question, TimeSpan time)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp) { ReceiveTimeout = 200 };
        socket.Connect(IPAddress.Loopback, port);
        var answer = new byte[4096];
        var (answers, start) = (0L, Stopwatch.GetTimestamp());
        while (Stopwatch.GetElapsedTime(start) < time)
        {
            for (var i = 0; i < Together; i++) socket.Send(question);
            for (var i = 0; i < Together; i++)
            {
                if (socket.Receive(answer, SocketFlags.None, out var problem) < question.Length || problem != SocketError.Success) break;
                if (answer[7] == 3) answers++;
            }
        }

        return answers;
    }

    /// <summary>Asks for the SRV records of a name.</summary>
    internal static byte[] Question(string name) =>
    [
        0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0,
        .. name.Split('.').SelectMany(label => (byte[])[(byte)label.Length, .. Encoding.ASCII.GetBytes(label)]),
        0, 0, 33, 0, 1,
    ];
}

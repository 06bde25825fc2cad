using System.Net.Sockets;
using Actors.Ingress;
using Actors.Testing;

namespace Actors.Benchmarks;

/// <summary>One proxy whose access log is switched on and off in turns.</summary>
internal sealed class AccessLogBenchmark : IBenchmark
{
    private const int Connections = 32;
    private const int Rounds = 20;
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(20);

    public string Name => "access-log";

    public string What => "requests per second through a node's proxy with its access log, and without (needs nginx and wrk)";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"access-log: {Connections} connections, a server that answers 100 bytes");
        using var folder = new TemporaryFolder("bench-access-");
        var ports = FreePorts.Take(2);
        await File.WriteAllTextAsync(folder.At("nginx.conf"), $$"""
            master_process off;
            pid {{folder.At("nginx.pid")}};
            error_log {{folder.At("nginx.log")}};
            events { worker_connections 1024; }
            http {
              access_log off;
              keepalive_requests 1000000000;
              server { listen 127.0.0.1:{{ports[0]}}; location / { return 200 "{{new string('x', 100)}}"; } }
            }
            """, cancellationToken);
        await using var server = PbmProcess.StartProgram("/usr/sbin/nginx", ["-c", folder.At("nginx.conf"), "-g", "daemon off;"]);
        await using var proxy = PbmProcess.Start(["proxy", "-dir", folder.Path], new Dictionary<string, string> { ["DOTNET_TieredPGO"] = "1" });
        var instance = IngressBenchmark.Instance("web", ports[0], "ingress", "http://shop.test");

        await MeasureAsync(isLogged: true, WarmUp);
        var (logged, plain) = (new Samples(), new Samples());
        for (var round = 0; round < Rounds; round++)
        {
            logged.Add(await MeasureAsync(isLogged: true, Duration));
            plain.Add(await MeasureAsync(isLogged: false, Duration));
        }

        report.AtLeast("requests with the log", logged.Median, "1/s", 0.95 * plain.Median, ("without", plain.Median));

        async Task<double> MeasureAsync(bool isLogged, TimeSpan time)
        {
            var settings = new ProxySettings { Address = "127.0.0.1", HttpPort = ports[1], AccessLog = isLogged };
            await Eventually.Despite<SocketException>().Or<IOException>().IsSoAsync(
                () => IngressBenchmark.TellAsync(folder.At(ProxyChannel.SocketName), settings, [instance]), "the proxy runs");
            return (await Wrk.MeasureAsync($"http://127.0.0.1:{ports[1]}", ["/products/tea"], Connections, time, "Host: shop.test", cancellationToken)).Item1;
        }
    }
}

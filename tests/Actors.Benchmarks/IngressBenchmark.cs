using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Services;
using Actors.Ingress;
using Actors.Testing;

namespace Actors.Benchmarks;

/// <summary>The proxy of a node beside nginx and Traefik, in the same run, in front of the same server.</summary>
internal sealed class IngressBenchmark : IBenchmark
{
    private const int Connections = 32;
    private const int Rounds = 3;
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(3);

    // Until then, the runtime compiles the most used code of the proxy a second time.
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(20);

    public string Name => "ingress";

    public string What => "requests and bytes per second through a node's proxy, beside nginx and Traefik (needs both, wrk, h2load and openssl)";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"ingress: {Connections} connections, a server that answers 100 bytes");
        using var folder = new TemporaryFolder("bench-ingress-");
        var create = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=shop.test -keyout shop.test.key -out shop.test.crt";
        await Shell.RunAsync($"cd '{folder.Path}' && {create}", cancellationToken);
        await using var peers = new PeerProxies(folder.At("shop.test.crt"));
        var ports = FreePorts.Take(3);
        var (server, nginx, http, https, tcp) = (peers.Server, peers.Nginx.Http, ports[0], ports[1], ports[2]);
        await using var proxy = PbmProcess.Start(["proxy", "-dir", folder.Path], new Dictionary<string, string> { ["DOTNET_TieredPGO"] = "1" });
        using var sink = new Sink();
        var settings = new ProxySettings { Address = "127.0.0.1", HttpPort = http, HttpsPort = https, Certificates = folder.Path };
        ServiceRegistration[] instances =
        [
            Instance("web", server, "ingress", "http://shop.test"),
            Instance("secured", server, "ingress", "https://shop.test"),
            Instance("sink", sink.Port, "ingress_port", $"{tcp}"),
        ];
        await Eventually.Despite<SocketException>().Or<IOException>().IsSoAsync(
            () => TellAsync(folder.At(ProxyChannel.SocketName), settings, instances), "the proxy runs");

        var secured = (https, peers.Nginx.Https, peers.Traefik.Https);
        await CompareAsync(report, "HTTP/1.1 requests", "http://shop.test/", isHttp2: false, (http, nginx, peers.Traefik.Http));
        await CompareAsync(report, "HTTP/1.1 requests with TLS", "https://shop.test/", isHttp2: false, secured);
        await CompareAsync(report, "HTTP/2 requests with TLS", "https://shop.test/", isHttp2: true, secured);

        var direct = await MeasureAsync(server, Duration, cancellationToken);
        var baseline = await MeasureAsync(nginx, Duration, cancellationToken);
        var own = await MeasureAsync(http, Duration, cancellationToken);
        report.AtMost("the slowest of a hundred at full load", own.SlowestMs, "ms", baseline: ("nginx", baseline.SlowestMs));
        report.Note($"without a proxy: {direct.Rate:0} requests per second");

        var (added, without, byNginx) = (await PaceAsync(http, own.Rate / 2), await PaceAsync(server, own.Rate / 2), await PaceAsync(nginx, own.Rate / 2));
        report.AtMost("added to the slowest of a hundred at half load", Math.Max(0, added - without), "ms", 1, ("nginx", Math.Max(0, byNginx - without)));
        report.AtLeast("TCP through a stable port", await SendAsync(tcp, sink, cancellationToken), "Gbit/s", 5, ("direct", await SendAsync(sink.Port, sink, cancellationToken)));
        report.AtMost("memory of the proxy", proxy.ResidentBytes / 1e6, "MB");
    }

    internal static ServiceRegistration Instance(string name, int port, string key, string value) =>
        new(new JobId("default", name), AllocationId.From(Guid.NewGuid()), NodeId.From(Guid.NewGuid()), new ServiceInstance(name, "web", "http", "127.0.0.1", port)
        {
            Ready = true,
            Meta = new Dictionary<string, string> { [key] = value }.ToEquatableMap(),
        });

    internal static async Task<bool> TellAsync(string path, ProxySettings settings, ServiceRegistration[] instances)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(path));
        using var stream = new NetworkStream(socket);
        var update = new ProxyUpdate(IsWhole: true, [.. instances.Select(i => new OfferedService(i.Service.Name, [i]))], settings, []);
        await ProxyChannel.WriteAsync(stream, new ProxyRequest { Update = update }, ProxyJson.Default.ProxyRequest, default);
        return (await ProxyChannel.ReadAsync(stream, ProxyJson.Default.ProxyReply, default)).Error.Length == 0;
    }

    private static async Task CompareAsync(Report report, string name, string url, bool isHttp2, (int Own, int Nginx, int Traefik) ports)
    {
        foreach (var port in (int[])[ports.Own, ports.Nginx, ports.Traefik])
            await H2Load.MeasureAsync(url, port, isHttp2, Connections, WarmUp);
        var (own, nginx, traefik) = (new Samples(), new Samples(), new Samples());
        for (var round = 0; round < Rounds; round++)
        {
            foreach (var (rates, port) in ((Samples, int)[])[(own, ports.Own), (nginx, ports.Nginx), (traefik, ports.Traefik)])
                rates.Add(await H2Load.MeasureAsync(url, port, isHttp2, Connections, Duration));
        }

        report.AtLeast($"{name}, beside nginx", own.Median, "1/s", 0.75 * nginx.Median, ("nginx", nginx.Median));
        report.AtLeast($"{name}, beside Traefik", own.Median, "1/s", 2 * traefik.Median, ("Traefik", traefik.Median));
    }

    private static Task<(double Rate, double SlowestMs)> MeasureAsync(int port, TimeSpan time, CancellationToken cancellationToken) =>
        Wrk.MeasureAsync($"http://127.0.0.1:{port}", ["/"], Connections, time, "Host: shop.test", cancellationToken);

    private static Task<double> PaceAsync(int port, double rate) => PacedRequests.SlowestMsAsync(port, "shop.test", rate, Connections, seconds: 10);

    /// <returns>Gigabits per second.</returns>
    private static async Task<double> SendAsync(int port, Sink sink, CancellationToken cancellationToken)
    {
        const int Streams = 4;
        var (before, start) = (sink.Received, Stopwatch.GetTimestamp());
        await Task.WhenAll(Enumerable.Range(0, Streams).Select(_ => Task.Run(async () =>
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, port, cancellationToken);
            var bytes = new byte[256 * 1024];
            while (Stopwatch.GetElapsedTime(start) < Duration) await socket.SendAsync(bytes, cancellationToken);
        }, cancellationToken)));
        return (sink.Received - before) * 8 / Stopwatch.GetElapsedTime(start).TotalSeconds / 1e9;
    }

    /// <summary>Takes whatever is sent to it.</summary>
    private sealed class Sink : IDisposable
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private long _received;

        public Sink()
        {
            _listener.Start();
            _ = AcceptAsync();
        }

        public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

        public long Received => Interlocked.Read(ref _received);

        public void Dispose() => _listener.Dispose();

        private async Task AcceptAsync()
        {
            while (true) _ = ReadAsync(await _listener.AcceptSocketAsync());
        }

        private async Task ReadAsync(Socket socket)
        {
            using (socket)
            {
                var buffer = new byte[256 * 1024];
                while (await socket.ReceiveAsync(buffer) is > 0 and var length) Interlocked.Add(ref _received, length);
            }
        }
    }
}

using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Text;
using Actors.Contracts.Services;
using Actors.Contracts.Text;
using Actors.Ingress;

namespace Actors.Proxy;

/// <summary>An instance of a service.</summary>
internal sealed class Target(ServiceRegistration registration, ProxySettings settings)
{
    private readonly CancellationTokenSource _left = new();
    private readonly Lock _exchange = new();
    private long _failedAt = long.MinValue / 2;
    private HttpMessageInvoker? _client;
    private bool _keepsNone;
    private int _open;

    public string Id { get; } = registration.Id;

    public string Allocation { get; } = registration.AllocationId.ToString();

    /// <summary>Stands for the instance in cookies and hashes.</summary>
    public ulong Mark { get; } = Hash(registration.Id);

    public ServiceRegistration Registration => registration;

    public string Authority { get; } = HostText.WithPort(registration.Service.Address, registration.Service.Port);

    public EndPoint EndPoint { get; } = IPAddress.TryParse(registration.Service.Address, out var ip) ? new IPEndPoint(ip, registration.Service.Port) : new DnsEndPoint(registration.Service.Address, registration.Service.Port);

    /// <summary>0: on this node, 1: in its datacenter, 2: elsewhere.</summary>
    public int Distance { get; } = registration.NodeId.ToString() == settings.NodeId ? 0 : registration.Datacenter == settings.Datacenter ? 1 : 2;

    public int Weight { get; } = Math.Max(1, registration.Service.Weight);

    /// <summary>The share that it has together with all instances that have one, in percent; null: it has none.</summary>
    public int? Share { get; } = RuleReader.WeightOf(registration.Service);

    /// <summary>Requests and connections that it has now.</summary>
    public int Open => Volatile.Read(ref _open);

    /// <summary>Sends requests to this instance only: when it leaves, its connections are closed, by which its node knows that it can be stopped.</summary>
    public HttpMessageInvoker Client => LazyInitializer.EnsureInitialized(ref _client, () => NewClient(isKept: true));

    public AbandonedRequests Abandoned { get; } = new();

    public bool HasLeft => _left.IsCancellationRequested;

    public CancellationToken Left => _left.Token;

    public void Begin() => Interlocked.Increment(ref _open);

    public void End()
    {
        if (Interlocked.Decrement(ref _open) == 0 && HasLeft) Interlocked.Exchange(ref _client, null)?.Dispose();
    }

    /// <summary>The instance ends each connection after one answer, without saying so: a request on a kept one would get lost.</summary>
    public void KeepNoConnection()
    {
        // A second caller must wait for the exchange. Otherwise it would return its connection to the old pool, for the next request.
        lock (_exchange)
        {
            if (_keepsNone) return;
            Interlocked.Exchange(ref _client, NewClient(isKept: false))?.Dispose();
            _keepsNone = true;
        }
    }

    /// <summary>It gets no more requests. Those that it has are answered.</summary>
    public void Leave()
    {
        Begin();
        _left.Cancel();
        End();
    }

    /// <summary>Could not be reached.</summary>
    public void Fail() => Volatile.Write(ref _failedAt, Environment.TickCount64);

    /// <summary>Whether it could not be reached a moment ago.</summary>
    public bool HasFailed(long now) => now - Volatile.Read(ref _failedAt) < FailedFor;

    private const long FailedFor = 1_000;
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);

    // Many servers end a connection that is idle for 5 s.
    private static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(4);

    private static HttpMessageInvoker NewClient(bool isKept) => new(new SendOnceHandler(new SocketsHttpHandler
    {
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        AutomaticDecompression = DecompressionMethods.None,
        EnableMultipleHttp2Connections = true,
        ConnectTimeout = ConnectTimeout,
        PooledConnectionIdleTimeout = KeptFor,
        PooledConnectionLifetime = isKept ? Timeout.InfiniteTimeSpan : TimeSpan.Zero,
        ActivityHeadersPropagator = null,
        RequestHeaderEncodingSelector = (_, _) => Encoding.Latin1,
        ResponseHeaderEncodingSelector = (_, _) => Encoding.Latin1,

        PlaintextStreamFilter = (context, _) => new(new FairStream(context.PlaintextStream)),

        // Instances are called by their addresses, which no certificate has.
        SslOptions = new SslClientAuthenticationOptions { RemoteCertificateValidationCallback = (_, _, _, _) => true },
    }));

    /// <summary>The same on all nodes.</summary>
    public static ulong Hash(string text) => BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}

/// <summary>The ready instances behind an address or a port, and the choice among them.</summary>
internal sealed class Backend(Target[] targets, ServiceMeter meter)
{
    /// <summary>So many instances are tried for a request.</summary>
    public const int MaxAttempts = 3;

    public ServiceMeter Meter => meter;

    public bool IsReady => targets.Length > 0;

    public Target? FindMark(ulong mark) => Array.Find(targets, target => target.Mark == mark);

    /// <summary>The same instance for the same text, as long as it is there.</summary>
    public Target? ChooseFor(string text, Target? except)
    {
        var (best, highest) = ((Target?)null, 0UL);
        var (hash, now) = (Target.Hash(text), Environment.TickCount64);
        foreach (var target in targets)
        {
            var score = (hash ^ target.Mark) * 0x9E3779B97F4A7C15;
            score ^= score >> 32;
            if (target != except && !target.HasFailed(now) && (best is null || score > highest)) (best, highest) = (target, score);
        }

        return best ?? Choose(except);
    }

    /// <summary>Of two that chance chose, the one with less to do. Canaries with a share get that share.</summary>
    /// <param name="except">Was tried already.</param>
    public Target? Choose(Target? except)
    {
        var now = Environment.TickCount64;
        var share = -1;
        foreach (var target in targets)
        {
            if (target.Share is { } given) share = given;
        }

        bool? canaries = share < 0 ? null : Random.Shared.Next(100) < share;
        return Choose(target => target != except && !target.HasFailed(now) && (canaries is null || canaries == target.Share is not null))
            ?? Choose(target => target != except && !target.HasFailed(now))
            ?? Choose(target => target != except)
            ?? (targets.Length > 0 ? targets[0] : null);
    }

    /// <summary>An instance on the same node, else in the same datacenter, else any.</summary>
    public Target? ChooseNearest(Target? except)
    {
        var now = Environment.TickCount64;
        for (var distance = 0; distance < 2; distance++)
        {
            if (Choose(target => target.Distance == distance && target != except && !target.HasFailed(now)) is { } near) return near;
        }

        return Choose(except);
    }

    private Target? Choose(Func<Target, bool> isWanted)
    {
        if (targets.Length == 0) return null;
        var one = From(Random.Shared.Next(targets.Length), isWanted);
        if (one is null || targets.Length == 1) return one;
        var other = From(Random.Shared.Next(targets.Length), isWanted)!;
        return (long)one.Open * other.Weight <= (long)other.Open * one.Weight ? one : other;
    }

    private Target? From(int start, Func<Target, bool> isWanted)
    {
        for (var i = 0; i < targets.Length; i++)
        {
            var target = targets[(start + i) % targets.Length];
            if (isWanted(target)) return target;
        }

        return null;
    }
}

using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Text;
using Actors.Contracts.Services;
using Actors.Ingress;

namespace Actors.Proxy;

/// <summary>An instance of a service.</summary>
internal sealed class Target(ServiceRegistration registration, ProxySettings settings)
{
    private long _failedAt = long.MinValue / 2;
    private HttpMessageInvoker? _client;
    private bool _hasLeft;
    private bool _keepsNone;
    private int _open;

    public string Id { get; } = registration.Id;

    /// <summary>Stands for the instance in cookies and hashes.</summary>
    public ulong Mark { get; } = Hash(registration.Id);

    public ServiceRegistration Registration => registration;

    public string Authority { get; } = $"{(registration.Service.Address.Contains(':', StringComparison.Ordinal) ? $"[{registration.Service.Address}]" : registration.Service.Address)}:{registration.Service.Port}";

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

    public void Begin() => Interlocked.Increment(ref _open);

    public void End()
    {
        if (Interlocked.Decrement(ref _open) == 0 && Volatile.Read(ref _hasLeft)) Interlocked.Exchange(ref _client, null)?.Dispose();
    }

    /// <summary>The instance ends each connection after one answer, without saying so: a request on a kept one would get lost.</summary>
    public void KeepNoConnection()
    {
        if (!Interlocked.Exchange(ref _keepsNone, true)) Interlocked.Exchange(ref _client, NewClient(isKept: false))?.Dispose();
    }

    /// <summary>It gets no more requests. Those that it has are answered.</summary>
    public void Leave()
    {
        Begin();
        Volatile.Write(ref _hasLeft, true);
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

    private static HttpMessageInvoker NewClient(bool isKept) => new(new SocketsHttpHandler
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
    });

    /// <summary>The same on all nodes.</summary>
    public static ulong Hash(string text) => BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}

/// <summary>A service with its instances, as the proxy uses them.</summary>
internal sealed class Backend(ServiceId service)
{
    /// <summary>So many instances are tried for a request.</summary>
    public const int MaxAttempts = 3;

    private volatile Target[] _targets = [];

    public ServiceId Service => service;

    public ServiceMeter Meter { get; } = new();

    /// <summary>How many instances are registered, ready or not.</summary>
    public int Registered { get; private set; }

    /// <summary>The instances that are ready.</summary>
    public IReadOnlyList<Target> Targets => _targets;

    public void Update(IReadOnlyCollection<ServiceRegistration> instances, ProxySettings settings)
    {
        var known = _targets.ToDictionary(target => target.Id);
        Registered = instances.Count;
        Target[] targets = [.. instances.Where(i => i.Service is { Ready: true, Port: > 0, Address.Length: > 0 })
            .Select(i => known.TryGetValue(i.Id, out var target) && target.Registration == i ? target : new Target(i, settings))];
        _targets = targets;
        foreach (var gone in known.Values.Except(targets)) gone.Leave();
    }

    public Target? FindMark(ulong mark) => Array.Find(_targets, target => target.Mark == mark);

    /// <summary>The same instance for the same text, as long as it is there.</summary>
    public Target? ChooseFor(string text, Target? except)
    {
        var (best, highest) = ((Target?)null, 0UL);
        var (hash, now) = (Target.Hash(text), Environment.TickCount64);
        foreach (var target in _targets)
        {
            var score = (hash ^ target.Mark) * 0x9E3779B97F4A7C15;
            score ^= score >> 32;
            if (target != except && !target.HasFailed(now) && (best is null || score > highest)) (best, highest) = (target, score);
        }

        return best ?? Choose(except);
    }

    /// <summary>Of two that chance chose, the one with less to do. Canaries with a share get that share.</summary>
    /// <param name="except">Was tried already.</param>
    public Target? Choose(Target? except) => Spread(_targets, except);

    /// <summary>An instance for a port in a group's network: any of the job for a host name, else the nearest.</summary>
    public Target? ChooseFor(UpstreamPort port, Target? except)
    {
        var targets = Array.FindAll(_targets, target => port.Accepts(target.Registration));
        return port.Job.Length > 0 ? Spread(targets, except) : Nearest(targets, except);
    }

    private static Target? Spread(Target[] targets, Target? except)
    {
        var now = Environment.TickCount64;
        var share = -1;
        foreach (var target in targets)
        {
            if (target.Share is { } given) share = given;
        }

        bool? canaries = share < 0 ? null : Random.Shared.Next(100) < share;
        return Choose(targets, target => target != except && !target.HasFailed(now) && (canaries is null || canaries == target.Share is not null))
            ?? Choose(targets, target => target != except && !target.HasFailed(now))
            ?? Choose(targets, target => target != except)
            ?? (targets.Length > 0 ? targets[0] : null);
    }

    /// <summary>An instance on the same node, else in the same datacenter, else any.</summary>
    public Target? ChooseNearest(Target? except) => Nearest(_targets, except);

    private static Target? Nearest(Target[] targets, Target? except)
    {
        var now = Environment.TickCount64;
        for (var distance = 0; distance < 2; distance++)
        {
            if (Choose(targets, target => target.Distance == distance && target != except && !target.HasFailed(now)) is { } near) return near;
        }

        return Spread(targets, except);
    }

    private static Target? Choose(Target[] targets, Func<Target, bool> isWanted)
    {
        if (targets.Length == 0) return null;
        var one = From(targets, Random.Shared.Next(targets.Length), isWanted);
        if (one is null || targets.Length == 1) return one;
        var other = From(targets, Random.Shared.Next(targets.Length), isWanted)!;
        return (long)one.Open * other.Weight <= (long)other.Open * one.Weight ? one : other;
    }

    private static Target? From(Target[] targets, int start, Func<Target, bool> isWanted)
    {
        for (var i = 0; i < targets.Length; i++)
        {
            var target = targets[(start + i) % targets.Length];
            if (isWanted(target)) return target;
        }

        return null;
    }
}

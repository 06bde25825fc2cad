using System.Net;
using System.Text.Json;
using Actors.AkkaSupport;
using Actors.Client.Allocations.Hooks;
using Actors.Client.State;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Templates;
using Microsoft.Extensions.Logging;

namespace Actors.Client.Consul;

/// <summary>A node's use of Consul: its registrations, the queries of its templates, and its attributes.</summary>
internal sealed class NodeConsul : IAsyncDisposable
{
    public static readonly TimeSpan SyncInterval = TimeSpan.FromSeconds(5);

    private const string FoundFact = "consul_found";
    private const int DnsPort = 8600;
    private static readonly TimeSpan SyncPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LastSyncTimeout = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, ConsulQuery> _queries = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly ConsulClient _client;
    private readonly ConsulReader _reader;
    private readonly ClientStore _store;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Task _syncing;
    private volatile ConsulResponse? _self;
    private volatile string? _problem;
    private volatile bool _wasFound;

    public NodeConsul(ConsulClientOptions options, NodeId node, IEnumerable<AllocationId> remembered, ClientStore store, TimeProvider time, ILogger log)
    {
        // Registrations have their own client, so that queries never take their connection.
        _client = new ConsulClient(options);
        _reader = new ConsulReader(options);
        _store = store;
        _time = time;
        _log = log;
        _wasFound = store.ReadFact(FoundFact) is not null;
        Dns = options.Dns ?? new IPEndPoint(IPAddress.Loopback, DnsPort);
        Registrar = new ConsulRegistrar(_client, node, remembered);
        _syncing = BackgroundLoop.Repeat(SyncAsync, "register services in Consul", SyncPause, time, log, _stop.Token, e => e is ConsulException);
    }

    public ConsulRegistrar Registrar { get; }

    public IPEndPoint Dns { get; }

    /// <summary>
    /// Whether Consul has ever responded to this node. The <c>consul</c> block of Nomad's files may name an agent that is long gone.
    /// Service discovery must not wait for that one.
    /// </summary>
    public bool WasFound => _wasFound;

    /// <summary>The node's Consul, or null if it has none or the job may not use it.</summary>
    public static NodeConsul? For(AllocationScope scope) => MayUse(scope) ? scope.Client.Consul : null;

    /// <summary>Confined jobs must not use the agent's token or see other namespaces, and the names of applications are not unique in Consul.</summary>
    public static bool MayUse(AllocationScope scope) =>
        !AppJobs.IsGenerated(scope.Job) && !scope.Client.Confinement.IsConfined(scope.Allocation.JobId.Namespace);

    public ConsulQuery Watch(string path)
    {
        lock (_queries)
        {
            if (_queries.TryGetValue(path, out var running) && !running.HasEnded) return running;
            var query = _queries[path] = new ConsulQuery(path, _time);
            var stop = _stop.Token;
            _ = BackgroundLoop.Start(() => query.RunAsync(_reader, stop), "watch Consul", _log, stop);
            return query;
        }
    }

    public IReadOnlyDictionary<string, string> Fingerprint()
    {
        var attributes = new Dictionary<string, string> { [ConsulAttributes.Enabled] = "true" };
        if (_self?.Body.Member("Config") is { ValueKind: JsonValueKind.Object } config)
        {
            attributes[ConsulAttributes.Datacenter] = config.Text("Datacenter");
            attributes[ConsulAttributes.NodeName] = config.Text("NodeName");
        }

        lock (_queries)
        {
            var problem = _problem ?? _queries.Values.FirstOrDefault(query => query.IsStale)?.Problem;
            if (problem is not null) attributes[ConsulAttributes.Problem] = problem;
        }

        return attributes;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _syncing.ConfigureAwait(false);

        // Tasks may have stopped with the agent. If this fails, the next agent removes their services.
        using var timeout = new CancellationTokenSource(LastSyncTimeout);
        await Registrar.SyncAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _client.Dispose();
        _reader.Dispose();
    }

    private async Task SyncAsync(CancellationToken cancellation)
    {
        await Registrar.WaitForChangeAsync(SyncInterval, cancellation).ConfigureAwait(false);
        lock (_queries)
        {
            foreach (var ended in _queries.Where(query => query.Value.HasEnded).ToList()) _queries.Remove(ended.Key);
        }

        try
        {
            _self ??= await FindSelfAsync(cancellation).ConfigureAwait(false);
            if (!_wasFound) await _store.SaveFactAsync(FoundFact, "true").ConfigureAwait(false);
            _wasFound = true;
            await Registrar.SyncAsync(cancellation).ConfigureAwait(false);
            _problem = null;
        }
        catch (ConsulException e)
        {
            _problem = e.Message;
            throw;
        }
    }

    private async Task<ConsulResponse?> FindSelfAsync(CancellationToken cancellation)
    {
        try
        {
            return await _client.GetAsync("agent/self", cancellation).ConfigureAwait(false);
        }
        catch (ConsulException e) when (e.IsRefused)
        {
            // Only two attributes need the permission agent:read.
            return null;
        }
    }
}

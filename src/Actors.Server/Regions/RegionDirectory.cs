using System.Collections.Concurrent;
using System.Text.Json;
using System.Threading.Channels;
using Actors.AkkaSupport;
using Actors.Machine;
using Actors.Server.Hosting;
using Akka.Actor;
using Akka.Cluster;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Regions;

/// <summary>The server whose directory it is.</summary>
internal interface IDirectoryOwner
{
    ServerOptions Options { get; }

    ServerDirectory Directory { get; }

    /// <summary>Its part in the cluster of its region; null while it starts.</summary>
    ActorSystem? ActorSystem { get; }

    /// <summary>An operator had it leave: it is not to come back.</summary>
    bool HasLeft { get; }

    /// <summary>Done when it can answer everything for the first time.</summary>
    Task Ready { get; }
}

/// <summary>
/// The servers of all regions as this one knows them. It remembers them on disk: a server that is restarted finds the other regions again, and still lists those that are away.
/// </summary>
internal sealed class RegionDirectory(IDirectoryOwner node, TimeProvider time, ILoggerFactory loggers) : IRegions
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FindWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan LeaveWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>A leader that was not heard for so long has lost its leadership, or its region is away.</summary>
    private static readonly TimeSpan LeaderLasts = TimeSpan.FromSeconds(35);

    private readonly ILogger _log = loggers.CreateLogger<RegionDirectory>();
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentDictionary<string, RegionServer> _servers = [];
    private readonly ConcurrentDictionary<string, (string Server, bool SharesServices, long HeardAt)> _leaders = [];
    private readonly ConcurrentDictionary<string, string> _contacts = [];
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly Lock _lock = new();
    private Task? _running;
    private volatile DirectorySystem? _system;

    public string? Authoritative => node.Options.Regions.Authoritative;

    /// <summary>This server leads its region.</summary>
    public bool IsLeader => node.Directory.Leader?.Name == node.Options.Name;

    /// <summary>Other regions may use services of this one.</summary>
    public bool SharesServices { get; set; }

    /// <summary>The other regions that share services.</summary>
    public IReadOnlyList<string> SharingRegions => [.. _leaders.Where(l => l.Value.SharesServices && l.Key != node.Options.Region).Select(l => l.Key)];

    /// <summary>This server, as it describes itself.</summary>
    public RegionServer Self => field ??= new RegionServer(
        node.Options.Region,
        node.Options.Name,
        node.Options.Datacenter,
        node.Options.Version,
        $"{node.Options.AdvertisedHost}:{node.Options.HttpPort}",
        $"{node.Options.AdvertisedHost}:{node.Options.RpcPort}",
        AddressOf(node.ActorSystem!).ToString());

    public IReadOnlyList<RegionHealth> All
    {
        get
        {
            var leaders = _leaders.Where(l => time.GetElapsedTime(l.Value.HeardAt) < LeaderLasts).ToDictionary(l => l.Key, l => l.Value.Server);
            leaders[node.Options.Region] = node.Directory.Leader?.Name ?? "";

            // What this region's own cluster says is newer.
            var own = node.Directory.Members.Where(m => m.Status != "stopped").Select(m => new RegionServer(
                node.Options.Region, m.Name, m.Datacenter, m.Version, m.HttpAddress, m.RpcAddress, m.ClusterAddress,
                m.Status == "failed" ? _servers.GetValueOrDefault(m.ClusterAddress)?.FailedAt ?? time.GetUtcNow() : null));
            return DirectoryRules.HealthOf(own.DefaultIfEmpty(Self).Concat(Others), leaders);
        }
    }

    private IEnumerable<RegionServer> Others => _servers.Values.Where(s => s.Region != node.Options.Region);

    private string FilePath => Path.Combine(node.Options.DataDir, "server", "regions.json");

    /// <summary>Looks for the other regions, if there are any.</summary>
    public void Start()
    {
        if (File.Exists(FilePath))
        {
            foreach (var server in JsonSerializer.Deserialize(File.ReadAllBytes(FilePath), ServerJson.Default.ListRegionServer) ?? [])
                _servers[server.ClusterAddress] = server;
        }

        if (!_servers.IsEmpty || node.Options.Regions.Join.Count > 0)
            Begin(null);
    }

    public async Task StopAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        Task? running;
        lock (_lock)
            running = _running;
        await (running ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Takes part in the directory of all regions from now on.</summary>
    /// <param name="known">A server that has asked for it.</param>
    /// <returns>Null while it starts.</returns>
    public DirectorySystem? Begin(RegionServer? known)
    {
        if (known is not null)
            Learn(known);
        lock (_lock)
            _running ??= _stopping.IsCancellationRequested ? Task.CompletedTask : Task.WhenAll(
                BackgroundLoop.Start(RunAsync, "talk to other regions", _log, _stopping.Token),
                BackgroundLoop.Start(ResolveAsync, "look for other regions", _log, _stopping.Token),
                BackgroundLoop.Start(SaveAsync, "save the list of other regions", _log, _stopping.Token));
        return _system;
    }

    /// <summary>The cluster addresses of all servers that should be members.</summary>
    public IEnumerable<string> Contacts() => _servers.Keys.Concat(_contacts.Values).Concat(node.Directory.Members.Where(m => m.Status == "alive").Select(m => m.ClusterAddress)).Distinct();

    /// <summary>A server of another region that can be reached, or null.</summary>
    public RegionServer? ServerOf(string region) => Others.Where(s => s.Region == region && s.FailedAt is null).OrderBy(_ => Random.Shared.Next()).FirstOrDefault();

    /// <summary>A server has made itself known.</summary>
    public void Learn(RegionServer server)
    {
        if (_servers.TryAdd(server.ClusterAddress, server))
            _changes.Writer.TryWrite(true);
    }

    /// <summary>A server has left for good.</summary>
    public void Remove(string clusterAddress)
    {
        if (_servers.TryRemove(clusterAddress, out _))
            _changes.Writer.TryWrite(true);
    }

    public void Lead(string region, string server, bool sharesServices)
    {
        if (server.Length > 0)
            _leaders[region] = (server, sharesServices, time.GetTimestamp());
        else
            _leaders.TryRemove(region, out _);
    }

    /// <summary>The members of the directory's cluster have changed.</summary>
    /// <param name="isSettled">All members are known. Just after a start, those that are missing may only not have been found yet.</param>
    public void Update(IReadOnlyList<(RegionServer Server, bool IsReachable)> members, bool isSettled)
    {
        var before = DirectoryRules.HealthOf(Others, new Dictionary<string, string>()).ToDictionary(r => r.Name);
        var now = time.GetUtcNow();
        foreach (var (server, isReachable) in members)
            _servers.AddOrUpdate(server.ClusterAddress, server with { FailedAt = isReachable ? null : now }, (_, old) => server with { FailedAt = isReachable ? null : old.FailedAt ?? now });
        foreach (var (address, server) in _servers.Where(s => isSettled && s.Value.FailedAt is null && members.All(m => m.Server.ClusterAddress != s.Key)))
            _servers[address] = server with { FailedAt = now };
        foreach (var region in DirectoryRules.HealthOf(Others, new Dictionary<string, string>()))
        {
            var old = before.GetValueOrDefault(region.Name);
            if (region.UnreachableSince is null && old is not { UnreachableSince: null })
                _log.LogInformation("Region {Region} is connected, with {Count} servers", region.Name, region.Servers.Count);
            else if (region.UnreachableSince is not null && old is { UnreachableSince: null })
                _log.LogWarning("Region {Region} is unreachable. It may still work: check the network between the regions", region.Name);
        }

        _changes.Writer.TryWrite(true);
    }

    public async Task<string> JoinAsync(string address, CancellationToken cancellationToken)
    {
        var found = await FindAsync(address, cancellationToken).ConfigureAwait(false);
        if (found.Region == node.Options.Region)
            return found.Region;

        _contacts[address] = found.ClusterAddress;
        Begin(null);
        var start = time.GetTimestamp();
        while (!_servers.TryGetValue(found.ClusterAddress, out var server) || server.FailedAt is not null || _system is null)
        {
            if (time.GetElapsedTime(start) > JoinWithin)
                throw new TimeoutException($"Region {found.Region} answers, but could not be connected within {JoinWithin.TotalSeconds} s. Check that the servers of both regions reach each other's port {node.Options.Regions.Port}");
            await Task.Delay(PollInterval, time, cancellationToken).ConfigureAwait(false);
        }

        return found.Region;
    }

    public void Forget(string name)
    {
        foreach (var server in Others.Where(s => $"{s.Name}.{s.Region}" == name).ToList())
        {
            if (server.FailedAt is null)
                throw new ArgumentException($"{name} is alive. Stop it first, or remove it in its region: pbm server force-leave -region {server.Region} {server.Name}");
            Remove(server.ClusterAddress);
            _system?.Actor.Tell(new DirectoryActor.Forget(server.ClusterAddress));
        }
    }

    private static Address AddressOf(ActorSystem system) => ((ExtendedActorSystem)system).Provider.DefaultAddress;

    private async Task<RegionFound> FindAsync(string address, CancellationToken cancellationToken)
    {
        var system = node.ActorSystem ?? throw new RegionUnavailableException("this server is still starting");
        var target = await SeedAddresses.ResolveAsync(SeedAddresses.Parse(address, AddressOf(system)), AddressOf(system), cancellationToken).ConfigureAwait(false);
        try
        {
            return await system.ActorSelection(new RootActorPath(target) / "user" / GreetingActor.ActorName).Ask<RegionFound>(new FindRegion(), FindWithin, cancellationToken).ConfigureAwait(false);
        }
        catch (AskTimeoutException e)
        {
            var trust = node.Options.Tls is null ? "" : ". With TLS, the servers of both regions must trust each other's CA: the agents' logs name the certificates that were refused";
            throw new TimeoutException($"No server answered at {target.HostAndPort()} within {FindWithin.TotalSeconds} s. Expected the cluster address of a server, which has port 4648 by default{trust}", e);
        }
    }

    private async Task RunAsync()
    {
        // Two actor systems that start at the same time disturb each other while they read their configuration.
        await node.Ready.WaitAsync(_stopping.Token).ConfigureAwait(false);
        IReadOnlyList<string> next = [];
        var stopped = Task.Delay(Timeout.Infinite, _stopping.Token);
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                // Off the caller's thread: it may be an actor's.
                var first = next;
                var system = await Task.Run(() => new DirectorySystem(node.Options, Self, this, first, time, loggers)).ConfigureAwait(false);
                _system = system;
                await Task.WhenAny(system.Left, stopped).ConfigureAwait(false);
                _system = null;
                if (node.HasLeft)
                    await Cluster.Get(system.System).LeaveAsync().WaitAsync(LeaveWithin).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                var isReplaced = system.Left.IsCompleted;
                next = isReplaced ? await system.Left.ConfigureAwait(false) : [];
                await (isReplaced ? system.System.Terminate() : CoordinatedShutdown.Get(system.System).Run(CoordinatedShutdown.ActorSystemTerminateReason.Instance)).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                _log.LogWarning(e, "Port {Port} for the servers of other regions cannot be opened: {Error}. Retrying in {Pause}", node.Options.Regions.Port, e.GetBaseException().Message, RetryPause);
                await Task.Delay(RetryPause, time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Asks the configured servers until each has told where it is.</summary>
    private Task ResolveAsync() => Task.WhenAll(node.Options.Regions.Join.Select(async address =>
    {
        await node.Ready.WaitAsync(_stopping.Token).ConfigureAwait(false);
        while (!_contacts.ContainsKey(address) && !_stopping.IsCancellationRequested)
        {
            try
            {
                _contacts[address] = (await FindAsync(address, _stopping.Token).ConfigureAwait(false)).ClusterAddress;
            }
            catch (TimeoutException e)
            {
                _log.LogDebug(e, "Server {Address} of another region does not answer yet", address);
            }
        }
    }));

    private async Task SaveAsync()
    {
        await foreach (var _ in _changes.Reader.ReadAllAsync(_stopping.Token).ConfigureAwait(false))
        {
            try
            {
                Directory.CreateDirectory(Path.GetDirectoryName(FilePath)!);
                AtomicFile.Write(FilePath, JsonSerializer.SerializeToUtf8Bytes([.. Others], ServerJson.Default.ListRegionServer));
            }
            catch (IOException e)
            {
                _log.LogWarning(e, "The list of other regions cannot be saved to {Path}: {Error}", FilePath, e.Message);
            }
        }
    }
}

using Actors.AkkaSupport;
using Actors.Client.Agent;
using Actors.Client.Allocations;
using Actors.Client.Consul;
using Actors.Client.Csi;
using Actors.Client.Devices;
using Actors.Client.Dns;
using Actors.Client.Fingerprints;
using Actors.Client.Firewall;
using Actors.Client.Identity;
using Actors.Client.Images;
using Actors.Client.Ingress;
using Actors.Client.Mesh;
using Actors.Client.Networks;
using Actors.Client.Services;
using Actors.Client.State;
using Actors.Client.Streams;
using Actors.Client.TaskApi;
using Actors.Client.Tasks;
using Actors.Client.Telemetry;
using Actors.Client.Variables;
using Actors.Client.Vault;
using Actors.Client.Volumes;
using Actors.Client.Volumes.Unsaved;
using Actors.Contracts;
using Actors.Drivers;
using Actors.Drivers.Plugins;
using Actors.Machine;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Client.Hosting;

/// <summary>The client as part of a host. Its actors live in an actor system of their own, which talks to nobody: servers are reached over the link.</summary>
/// <param name="options">How it is set up.</param>
/// <param name="status">Told how it is.</param>
/// <param name="drivers">The drivers that it has itself; disposed with it, as its plugins are.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Where its words go.</param>
/// <param name="sockets">Through which tasks reach the agent's HTTP API; null: they do not.</param>
internal sealed class ClientService(
    ClientOptions options, ClientStatus status, IReadOnlyList<ITaskDriver> drivers, TimeProvider time, ILogger<ClientService> logger, TaskSockets? sockets = null) : IHostedService, IAsyncDisposable
{
    private const string NodeFact = "node_id";
    private const string SecretFact = "node_secret";

    private static readonly TimeSpan OfferLasts = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan SwitchTimeout = TimeSpan.FromMinutes(3);

    /// <summary>The time in which a load balancer can see that the node leaves, before its public ports close.</summary>
    private static readonly TimeSpan BalancerNotice = TimeSpan.FromSeconds(3);

    private ActorSystem? _system;
    private ClientStore? _store;
    private ClientMetrics? _metrics;
    private DnsServer? _dns;
    private VariableReader? _variables;
    private ProxySupervisor? _proxy;
    private VaultClient? _vault;
    private NodeConsul? _consul;
    private NodeCsi? _csi;
    private IReadOnlyList<PluginDriver> _plugins = [];
    private IActorRef _agent = ActorRefs.Nobody;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var data = Path.GetFullPath(options.DataDir);
        _store = ClientStore.Open(Path.Combine(data, "client", "state.db"));
        var remembered = _store.ReadAllocations();
        var peers = new PeerAddresses(_store);
        var firewall = ThisMachine.HasNamespaces ? options.Networks.Firewall : false;
        var isNewNode = _store.ReadFact(NodeFact) is null;
        var firewallMode = await Protection.LoadAsync(_store, "firewall", firewall, isNewNode).ConfigureAwait(false);
        var strictContainers = await Protection.LoadAsync(_store, "strict_containers", options.StrictContainers, isNewNode).ConfigureAwait(false);
        status.NodeId = NodeId.From(Guid.Parse(await RememberAsync(_store, NodeFact, options.FirstNodeId).ConfigureAwait(false)));
        var secret = await RememberAsync(_store, SecretFact).ConfigureAwait(false);
        var confinement = new NodeConfinement(options.Networks, _store);
        var mesh = new NodeMesh(options.Networks.Mesh, status.NodeId.Value, _store, peers, Path.Combine(data, "client", "wireguard.log"));
        await mesh.PrepareAsync(cancellationToken).ConfigureAwait(false);

        _plugins = await DriverPlugins.LoadAsync(options, time, logger, cancellationToken).ConfigureAwait(false);
        var offered = DriverPlugins.Offered(options, drivers, _plugins);
        foreach (var (setting, advice) in IneffectiveDriverOptions.Find(options, drivers, _plugins))
            logger.LogWarning("{Setting} has no effect. {Advice}", setting, advice);
        var registry = new AllocationRegistry();
        var volumesRoot = options.HostVolumesDir.Length > 0 ? Path.GetFullPath(options.HostVolumesDir) : Path.Combine(data, "host_volumes");
        var volumes = new NodeVolumes(options, new VolumeDirectories(volumesRoot, time), _store, registry, new RememberedUsers(remembered));
        volumes.RemoveUnremembered();
        volumes.Survey();
        var freezer = new Freezer(Path.Combine(data, "client", "frozen"));
        freezer.Thaw();
        var services = new ServiceTable(Path.Combine(data, "client", "services"));
        if (services.Load() is { } problem) logger.LogWarning("Cannot read the service table in {DataDir}, so it is fetched again: {Problem}", data, problem);
        status.Services = services;
        var networks = new NetworkManager(options.Networks, status.NodeId.Value, [.. offered]);
        if (options.Services is { Enabled: true, Ingress: { Command.Count: > 0 } ingress })
        {
            var settings = ingress.Proxy with { NodeId = status.NodeId.Value.ToString(), Datacenter = options.Datacenter, IsInternal = !ingress.Enabled };
            var groups = new GroupNetworks(networks, registry, remembered, confinement, peers);
            _proxy = new ProxySupervisor(ingress, settings, ProxySupervisor.DirectoryOf(options), services, groups, time, logger);
            _proxy.Load();
            volumes.EntrustLeases(_proxy);
            status.Ingress = () => _proxy?.Status;
        }

        if (UsesConsul())
            _consul = new NodeConsul(options.Consul, status.NodeId.Value, remembered.Select(record => record.Allocation.Id), _store, time, logger);
        var context = new ClientContext
        {
            Options = options,
            Log = logger,
            Drivers = offered.ToDictionary(d => d.Name),
            Store = _store,
            Directories = new AllocationDirectory(Path.Combine(data, "alloc")),
            KeptLogs = new KeptLogs(Path.Combine(data, "logs"), options.KeepLogsFor, options.KeepLogsBytes, time),
            KeptFiles = new KeptFiles(Path.Combine(data, "unsaved"), time, offered) { RestorePoints = volumes.Directories.ListRestorePoints },
            Registry = registry,
            Networks = networks,
            Firewall = new NodeFirewall(options.Networks, status.NodeId.Value, networks, firewallMode, peers, remembered) { Mesh = mesh },
            Confinement = confinement,
            Sidecars = new NodeSidecars(options.Networks, peers),
            StrictContainers = strictContainers,
            Proxy = _proxy,
            Services = services,
            Variables = _variables = new VariableReader(status, options, secret, FollowedHistory.OfVariables(_store)),
            Identities = new IdentityReader(_variables),
            Images = new ImageSource(options, status.NodeId.Value, secret, time),
            TaskSockets = ThisMachine.HasNamespaces ? sockets : null,
            Vault = _vault = options.Vault.Address is null ? null : new VaultClient(options.Vault),
            Consul = _consul,
            Volumes = volumes,
            Csi = _csi = new NodeCsi(data, _store, remembered.Select(record => record.Allocation.Id), time, logger),
            Devices = new NodeDevices(options.Devices, NodeDevices.SourcesOf(options, _plugins, time), _store, remembered),
            Freezer = freezer,
            Metadata = new NodeMetadata(options.Meta, _store),
            Time = time,
            HostEnvironment = HostEnvironment(),
        };
        var host = new HostStatistics(data, context.Devices);
        var streams = new StreamService(context, new TaskImages(context, status), host);
        _metrics = new ClientMetrics(context, status, host);
        _system = ActorSystem.Create("client", ConfigurationFactory.ParseString($"""
            akka.scheduler.implementation = "{typeof(QuietScheduler).AssemblyQualifiedName}"
            akka.loglevel = INFO
            akka.stdout-loglevel = OFF
            akka.log-dead-letters = off
            akka.coordinated-shutdown.run-by-clr-shutdown-hook = off
            akka.coordinated-shutdown.exit-clr = off
            akka.coordinated-shutdown.run-by-actor-system-terminate = off
            akka.loggers = []
            """));
        _system.ActorOf(Props.Create(() => new LogForwarder(logger)), "log");
        _agent = _system.ActorOf(Props.Create(() => new AgentActor(context, status, secret, streams, host, remembered)), "agent");
        if (options.Services is { Enabled: true, Dns: var dns })
        {
            IReadOnlyList<System.Net.IPEndPoint> listen = dns.OnBridge ? [.. dns.Listen, BridgeDns.Address(options)] : dns.Listen;
            _dns = new DnsServer(dns, listen, services, time, logger, _consul, options.Services.SharesNamespaces);
        }

        _proxy?.Start();
        _csi.Start();
        status.StopForShutdown = stop => StopForShutdownAsync(volumes, stop);
        logger.LogInformation("Client {NodeId} ({NodeName}) is starting with {Count} allocations from {DataDir}", status.NodeId, options.NodeName, remembered.Count, data);
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (_system is null) return;
        _metrics?.Dispose();
        if (options.StopTasksOnShutdown)
        {
            try
            {
                await _agent.Ask<Done>(new RemoveEverything(), options.ShutdownTimeout, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception e) when (e is AskTimeoutException or OperationCanceledException)
            {
                logger.LogWarning("Some tasks were not stopped within {Timeout}. They keep running until this client starts again", options.ShutdownTimeout);
            }
        }

        _variables?.Dispose();
        _vault?.Dispose();
        if (_proxy is { } proxy) await (options.StopTasksOnShutdown ? proxy.StopProxyAsync(cancellationToken) : proxy.DisposeAsync().AsTask()).ConfigureAwait(false);
        if (_dns is { } dns) await dns.DisposeAsync().ConfigureAwait(false);
        await _system.Terminate().ConfigureAwait(false);
        _system = null;
        _csi?.Dispose();
        if (_consul is { } consul) await consul.DisposeAsync().ConfigureAwait(false);
        if (_store is { } store) await store.DisposeAsync().ConfigureAwait(false);
        status.ConnectedServer = "";
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync(CancellationToken.None).ConfigureAwait(false);
        foreach (var driver in (IEnumerable<ITaskDriver>)[.. drivers, .. _plugins]) await driver.DisposeAsync().ConfigureAwait(false);
    }

    // Where the agent itself has taken the place of Consul's API, there is no Consul.
    private bool UsesConsul() => ConsulClientOptions.ParseAddress(options.Consul.Address) is { } url && url.Port != options.Services.Consul?.Port;

    private async Task StopForShutdownAsync(NodeVolumes volumes, CancellationToken cancellationToken)
    {
        _agent.Tell(new AnnounceShutdown());
        _proxy?.Withdraw();
        var balancersKnow = _proxy?.Status is null ? Task.CompletedTask : Task.Delay(BalancerNotice, time, cancellationToken);

        // The leader repeats its offer each second, until the volume has switched to its standby.
        var began = time.GetTimestamp();
        while (volumes.SwitchOfferedAt is { } at && time.GetElapsedTime(at) < OfferLasts && time.GetElapsedTime(began) < SwitchTimeout)
            await Task.Delay(TimeSpan.FromSeconds(1), time, cancellationToken).ConfigureAwait(false);

        // Clients try the next address when a port is closed, but a request that has arrived needs its response.
        await balancersKnow.ConfigureAwait(false);
        var draining = _proxy?.DrainAsync(cancellationToken) ?? Task.CompletedTask;
        logger.LogInformation("The machine is shutting down. Stopping {Count} allocations", status.Allocations);
        await _agent.Ask<Done>(new StopForShutdown(), Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false);
        await draining.ConfigureAwait(false);
        if (_proxy is { } proxy) await proxy.StopProxyAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The agent's own environment, without what hosting .NET left in it.</summary>
    private static Dictionary<string, string> HostEnvironment() => System.Environment.GetEnvironmentVariables()
        .Cast<System.Collections.DictionaryEntry>()
        .Select(e => ((string)e.Key, (string?)e.Value ?? ""))
        .Where(e => !e.Item1.StartsWith("DOTNET_", StringComparison.Ordinal) && !e.Item1.StartsWith("ASPNETCORE_", StringComparison.Ordinal) && !e.Item1.StartsWith("MSBuild", StringComparison.Ordinal))
        .ToDictionary(e => e.Item1, e => e.Item2, StringComparer.Ordinal);

    private static async Task<string> RememberAsync(ClientStore store, string fact, string? first = null)
    {
        if (store.ReadFact(fact) is { } known) return known;
        var made = first ?? Guid.NewGuid().ToString();
        await store.SaveFactAsync(fact, made).ConfigureAwait(false);
        return made;
    }
}

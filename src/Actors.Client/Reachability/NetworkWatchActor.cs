using Actors.Client.Agent;
using Actors.Client.Firewall;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Machine;
using Akka.Actor;
using Akka.Event;

namespace Actors.Client.Reachability;

/// <summary>Applies a change of the confinement, or of the right to start the tunnel, before the next check.</summary>
internal sealed record NetworkChanged : IAgentEvent;

/// <summary>Checks the node's tunnel, its rules and its connections to other nodes, and reports the results to its parent as attributes.</summary>
internal sealed class NetworkWatchActor : ReceiveActor, IWithTimers
{
    // A service is probed by all other nodes, so the rounds of a larger region are longer.
    private const double NodesPerInterval = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly ClientContext _context;
    private readonly NodeFirewall _firewall;
    private readonly NodeId _node;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _life = new();
    private ProbeHistory _history = ProbeHistory.Empty;
    private PathProbe _paths = PathProbe.Empty;
    private NetworkFound _reported;
    private bool _isUpdating;
    private bool _isOutdated;

    public NetworkWatchActor(ClientContext context, NodeId node)
    {
        (_context, _firewall, _node) = (context, context.Firewall, node);
        _reported = Describe(context);
        Receive<NodeAddresses>(frame =>
        {
            _firewall.Peers.ApplyAsync(frame).PipeTo(Self);
            Update();
        });
        Receive<NetworkChanged>(_ => Update());
        Receive<Updated>(_ =>
        {
            _isUpdating = false;
            Report();
            if (_isOutdated) Update();
        });
        Receive<CheckDue>(_ => ConvergeAsync(_firewall.CheckAsync).PipeTo(Self, success: () => new Checked()));
        Receive<ProbesDue>(_ => ProbeAsync(_history, _paths).PipeTo(Self));
        Receive<Checked>(_ =>
        {
            Report();
            Timers.StartSingleTimer(nameof(CheckDue), new CheckDue(), Interval);
        });
        Receive<Probed>(OnProbed);
        Receive<Status.Failure>(failure => _log.Warning("Cannot store the addresses of the region's nodes: {Problem}", failure.Cause.Message));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Timers.StartSingleTimer(nameof(CheckDue), new CheckDue(), Interval);
        Timers.StartSingleTimer(nameof(ProbesDue), new ProbesDue(), Interval);
    }

    protected override void PostStop() => _life.Cancel();

    /// <summary>What is known without probes.</summary>
    public static NetworkFound Describe(ClientContext context)
    {
        var mesh = context.Firewall.Mesh;
        var attributes = context.Firewall.Attributes;
        mesh.Describe(attributes);
        context.Confinement.Describe(attributes);
        NodeKeys.StrictContainers.Write(attributes, context.StrictContainers.Current);
        NodeKeys.Mtu.Write(attributes, mesh.IsEnabled ? mesh.Mtu : null);
        return new NetworkFound(attributes) { Mesh = mesh.Network };
    }

    private void Update()
    {
        _isOutdated = _isUpdating;
        if (_isUpdating) return;
        _isUpdating = true;
        ConvergeAsync(_firewall.UpdateAsync).PipeTo(Self, success: () => new Updated());
    }

    private Task ConvergeAsync(Func<CancellationToken, Task> writeFirewall) => Task.Run(async () =>
    {
        try
        {
            await _context.Confinement.UpdateAsync(_life.Token).ConfigureAwait(false);
            if (await _context.Sidecars.UpdateAsync(_life.Token).ConfigureAwait(false) is { } problem)
                _log.Warning("Cannot update the callers of Connect services. {Problem}", problem);
            await _firewall.Mesh.EnsureAsync(_life.Token).ConfigureAwait(false);
            await writeFirewall(_life.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // The next check must follow whatever went wrong.
            _log.Error(e, "Cannot check the tunnel and the firewall rules");
        }
    });

    private Task<Probed> ProbeAsync(ProbeHistory history, PathProbe paths) => Task.Run(async () =>
    {
        // Without root, each ping would be a process.
        var canPing = ThisMachine.HasNamespaces && Environment.IsPrivilegedProcess;
        var nodes = canPing ? PathProbe.TargetsOf(_firewall.Peers.Nodes, _node, _firewall.Mesh.IsEnabled) : new HashSet<ProbeTarget>();
        var pinging = paths.ProbeAsync(nodes, _life.Token);
        var targets = ProbeTarget.Of(_context.Services.Current.All, _node, _firewall.Peers.Current);
        var chosen = history.Choose(targets);
        var probes = chosen.Select(target => PortProbe.ProbeAsync(target.EndPoint, PortProbe.DefaultTimeout, _life.Token));
        var results = await Task.WhenAll(probes).ConfigureAwait(false);

        // A service that uses only UDP refuses connections.
        var ports = history.After(targets, chosen.Zip(results, (target, result) => (target, result != ProbeResult.Unreachable)));
        return new Probed(ports, await pinging.ConfigureAwait(false));
    });

    private void OnProbed(Probed probed)
    {
        foreach (var target in probed.Ports.Unreachable.Except(_history.Unreachable))
            _log.Warning("Cannot reach the service at {Address} on node {NodeId}. Run pbm doctor for the likely cause", target.EndPoint, target.Node);
        (_history, _paths) = probed;
        Report();
        Timers.StartSingleTimer(nameof(ProbesDue), new ProbesDue(), Interval * Math.Max(1, _firewall.Peers.Current.Count / NodesPerInterval));
    }

    private void Report()
    {
        var found = Describe(_context);
        var (attributes, before) = (new Dictionary<string, string>(found.Attributes), _reported.Attributes);
        _paths.Describe(attributes, _firewall.Mesh.IsEnabled);
        NodeKeys.NewlySilentPeers.Write(attributes, _paths.FindNewlySilent(_history, _firewall.Mesh.IsEnabled));
        var unreachable = NetworkAttributes.FormatUnreachable(_history.Unreachable.Select(target => (target.Node, target.EndPoint.Port)));
        if (unreachable.Length > 0) attributes[NetworkAttributes.Unreachable] = unreachable;
        if (found.Mesh == _reported.Mesh && attributes.Count == before.Count && !attributes.Except(before).Any()) return;

        if (NodeKeys.FirewallProblem.Read(attributes) is { } problem && problem != NodeKeys.FirewallProblem.Read(before))
            _log.Warning("Cannot write the firewall rules. {Problem}", problem);
        if (MeshKeys.Problem.Read(attributes) is { } ofMesh && ofMesh != MeshKeys.Problem.Read(before))
            _log.Warning("The tunnel is down. {Problem}", ofMesh);
        _reported = found with { Attributes = attributes };
        Context.Parent.Tell(_reported);
    }

    private sealed record CheckDue : IAgentEvent;

    private sealed record Checked : IAgentEvent;

    private sealed record Updated : IAgentEvent;

    private sealed record ProbesDue : IAgentEvent;

    private sealed record Probed(ProbeHistory Ports, PathProbe Paths) : IAgentEvent;
}

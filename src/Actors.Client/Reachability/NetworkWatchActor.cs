using Actors.Client.Agent;
using Actors.Client.Firewall;
using Actors.Client.Services;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Akka.Actor;
using Akka.Event;

namespace Actors.Client.Reachability;

/// <summary>Checks the node's firewall rules and its connections to the services of other nodes, and reports the results to its parent as attributes.</summary>
internal sealed class NetworkWatchActor : ReceiveActor, IWithTimers
{
    // A service is probed by all other nodes, so the rounds of a larger region are longer.
    private const double NodesPerInterval = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly NodeFirewall _firewall;
    private readonly ServiceTable _services;
    private readonly NodeId _node;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _life = new();
    private ProbeHistory _history = ProbeHistory.Empty;
    private Dictionary<string, string> _reported;

    public NetworkWatchActor(NodeFirewall firewall, ServiceTable services, NodeId node)
    {
        (_firewall, _services, _node, _reported) = (firewall, services, node, firewall.Attributes);
        Receive<NodeAddresses>(frame => Task.WhenAll(firewall.Peers.ApplyAsync(frame), firewall.UpdateAsync(_life.Token)).PipeTo(Self));
        Receive<CheckDue>(_ => CheckAsync().PipeTo(Self));
        Receive<ProbesDue>(_ => ProbeAsync(_history).PipeTo(Self));
        Receive<Checked>(_ =>
        {
            Report();
            Timers.StartSingleTimer(nameof(CheckDue), new CheckDue(), Interval);
        });
        Receive<ProbeHistory>(OnProbed);
        Receive<Status.Failure>(failure => _log.Warning("Cannot update the firewall for the region's nodes: {Problem}", failure.Cause.Message));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Timers.StartSingleTimer(nameof(CheckDue), new CheckDue(), Interval);
        Timers.StartSingleTimer(nameof(ProbesDue), new ProbesDue(), Interval);
    }

    protected override void PostStop() => _life.Cancel();

    private async Task<Checked> CheckAsync()
    {
        try
        {
            await Task.Run(() => _firewall.CheckAsync(_life.Token)).ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // The next check must follow whatever went wrong.
            _log.Error(e, "Cannot check the firewall rules");
        }

        return new Checked();
    }

    private Task<ProbeHistory> ProbeAsync(ProbeHistory history) => Task.Run(async () =>
    {
        var targets = ProbeTarget.Of(_services.Current.All, _node, _firewall.Peers.Current);
        var chosen = history.Choose(targets);
        var probes = chosen.Select(target => PortProbe.ProbeAsync(target.EndPoint, PortProbe.DefaultTimeout, _life.Token));
        var results = await Task.WhenAll(probes).ConfigureAwait(false);

        // A service that uses only UDP refuses connections.
        return history.After(targets, chosen.Zip(results, (target, result) => (target, result != ProbeResult.Unreachable)));
    });

    private void OnProbed(ProbeHistory history)
    {
        foreach (var target in history.Unreachable.Except(_history.Unreachable))
            _log.Warning("Cannot reach the service at {Address} on node {NodeId}. Run pbm doctor for the likely cause", target.EndPoint, target.Node);
        _history = history;
        Report();
        Timers.StartSingleTimer(nameof(ProbesDue), new ProbesDue(), Interval * Math.Max(1, _firewall.Peers.Current.Count / NodesPerInterval));
    }

    private void Report()
    {
        var attributes = _firewall.Attributes;
        var unreachable = NetworkAttributes.FormatUnreachable(_history.Unreachable.Select(target => (target.Node, target.EndPoint.Port)));
        if (unreachable.Length > 0) attributes[NetworkAttributes.Unreachable] = unreachable;
        if (attributes.Count == _reported.Count && !attributes.Except(_reported).Any()) return;

        if (NodeKeys.FirewallProblem.Read(attributes) is { } problem && problem != NodeKeys.FirewallProblem.Read(_reported))
            _log.Warning("Cannot write the firewall rules. {Problem}", problem);
        _reported = attributes;
        Context.Parent.Tell(new NetworkFound(attributes));
    }

    private sealed record CheckDue : IAgentEvent;

    private sealed record Checked : IAgentEvent;

    private sealed record ProbesDue : IAgentEvent;
}

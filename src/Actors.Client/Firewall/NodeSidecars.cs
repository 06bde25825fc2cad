using System.Collections.Concurrent;
using System.Net.Sockets;
using Actors.Client.Allocations.Hooks;
using Actors.Client.Networks;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Machine;

namespace Actors.Client.Firewall;

/// <summary>Keeps the <see cref="SidecarTable"/> of each group with Connect services in step with the region's nodes.</summary>
internal sealed class NodeSidecars(NetworkOptions options, PeerAddresses peers)
{
    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly ConcurrentDictionary<AllocationId, Group> _groups = [];

    public IReadOnlyList<SidecarPort> PortsOf(AllocationScope scope) => options.PrivateSidecars ? SidecarPort.Of(scope.Group, scope.Allocation.Resources) : [];

    public void Add(AllocationScope scope)
    {
        if (PortsOf(scope) is { Count: > 0 } ports) _groups[scope.Allocation.Id] = new Group(scope.Facts, ports);
    }

    public void Remove(AllocationId allocation) => _groups.TryRemove(allocation, out _);

    /// <summary>Writes the rules of a group before one of its tasks starts.</summary>
    /// <exception cref="IOException">They cannot be written.</exception>
    public Task EnsureAsync(AllocationId allocation, CancellationToken cancellationToken) =>
        _groups.TryGetValue(allocation, out var group) ? WriteAsync(group, FindCallers(), cancellationToken) : Task.CompletedTask;

    /// <returns>Why the rules of a group are out of date, or null.</returns>
    public async Task<string?> UpdateAsync(CancellationToken cancellationToken)
    {
        if (_groups.IsEmpty) return null;
        var callers = FindCallers();
        string? problem = null;
        foreach (var group in _groups.Values)
        {
            try
            {
                await WriteAsync(group, callers, cancellationToken).ConfigureAwait(false);
            }
            catch (IOException e)
            {
                // The network may have ended meanwhile.
                if (group.Network is not null) problem = e.Message;
            }
        }

        return problem;
    }

    private async Task WriteAsync(Group group, IReadOnlyList<string> callers, CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (group.Network is not { } network) return;
            var rules = new SidecarTable(group.Ports, callers).ToRules();

            // A new network can have the inode of the one that it replaces, but not its address.
            var wanted = (network.Inode, network.Status?.Address, rules);
            if (wanted == group.Written) return;
            var command = new HostCommand("nsenter", $"--net={network.Namespace}", "/bin/sh", "-c", SidecarTable.Script);
            (await command.RunAsync(rules, cancellationToken).ConfigureAwait(false)).Checked("iptables did not add the rules for Connect services");
            group.Written = wanted;
        }
        finally
        {
            _gate.Release();
        }
    }

    private List<string> FindCallers()
    {
        var own = HostInterfaces.List().SelectMany(card => card.GetIPProperties().UnicastAddresses).Select(unicast => unicast.Address);
        var addresses = peers.Current.Keys.Concat(own).Where(address => address.AddressFamily == AddressFamily.InterNetwork);
        return [.. addresses.Select(address => address.ToString()).Append(options.BridgeSubnet).Distinct().Order(StringComparer.Ordinal)];
    }

    private sealed class Group(AllocationFacts facts, IReadOnlyList<SidecarPort> ports)
    {
        public IReadOnlyList<SidecarPort> Ports => ports;

        public AllocationNetwork? Network => facts.Network is { } network && File.Exists(network.Namespace) ? network : null;

        public (ulong Inode, string? Address, string Rules) Written { get; set; }
    }
}

using System.Collections.Concurrent;
using System.Net;
using System.Text.RegularExpressions;
using Actors.Client.Allocations.Hooks;
using Actors.Client.Mesh;
using Actors.Client.Networks;
using Actors.Client.State;
using Actors.Contracts;
using Actors.Contracts.Nodes;
using Actors.Machine;

namespace Actors.Client.Firewall;

/// <summary>Keeps the machine's firewall rules in step with the allocations' ports, and writes them again when another program has removed them.</summary>
internal sealed partial class NodeFirewall
{
    private const int MaxProblemLength = 300;

    private readonly NetworkOptions _options;
    private readonly NetworkManager _networks;
    private readonly string _tableName;
    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly ConcurrentDictionary<AllocationId, IReadOnlyList<HostPort>> _ports = [];
    private readonly ConcurrentDictionary<AllocationId, AllocationScope> _bridged = [];
    private IReadOnlyList<string> _dockerBridges = [];
    private string? _writtenScript;
    private bool _hasForwarding;
    private volatile string? _problem;
    private volatile string? _inputFilter;

    /// <param name="remembered">Their ports stay closed while a restarted agent finds one allocation after the other.</param>
    public NodeFirewall(
        NetworkOptions options, NodeId node, NetworkManager networks, Protection mode, PeerAddresses peers, IEnumerable<AllocationRecord> remembered)
    {
        (_options, _networks, _tableName, Mode, Peers) = (options, networks, $"actors_{node.Short}", mode, peers);
        foreach (var record in remembered)
        {
            if (record.Job.TaskGroups.FirstOrDefault(group => group.Name == record.Allocation.TaskGroup) is { } group)
                _ports[record.Allocation.Id] = HostPort.Of(record.Allocation, group);
        }
    }

    public Protection Mode { get; }

    public PeerAddresses Peers { get; }

    public required NodeMesh Mesh { get; init; }

    public Dictionary<string, string> Attributes
    {
        get
        {
            var attributes = new Dictionary<string, string> { [NodeKeys.Firewall] = Mode.Current };
            NodeKeys.FirewallProblem.Write(attributes, _problem);
            NodeKeys.InputFilter.Write(attributes, _inputFilter);
            return attributes;
        }
    }

    /// <summary>Writes the rules for an allocation's ports. A failure becomes an attribute of the node, and the allocation starts all the same.</summary>
    public Task AddAsync(AllocationScope scope, CancellationToken cancellationToken)
    {
        var ports = _ports[scope.Allocation.Id] = HostPort.Of(scope.Allocation, scope.Group);
        if (scope.Group.Networks.FirstOrDefault()?.Mode == "bridge") _bridged[scope.Allocation.Id] = scope;
        return ports.Count == 0 ? Task.CompletedTask : UpdateAsync(cancellationToken);
    }

    public Task RemoveAsync(AllocationId allocation, CancellationToken cancellationToken)
    {
        _bridged.TryRemove(allocation, out _);
        return _ports.TryRemove(allocation, out var ports) && ports.Count > 0 ? UpdateAsync(cancellationToken) : Task.CompletedTask;
    }

    /// <summary>Writes what has changed since the last time.</summary>
    public Task UpdateAsync(CancellationToken cancellationToken) => RunAsync(isCheck: false, cancellationToken);

    /// <summary>Compares the machine's rules with what the allocations need, and repairs them.</summary>
    public Task CheckAsync(CancellationToken cancellationToken) => RunAsync(isCheck: true, cancellationToken);

    private async Task RunAsync(bool isCheck, CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            // The table comes first: a repaired port must not be open to everybody for a moment.
            var ofTable = await FindProblemAsync(() => WriteTableAsync(isCheck, cancellationToken)).ConfigureAwait(false);
            var ofBridge = await FindProblemAsync(() => WriteBridgeRulesAsync(isCheck, cancellationToken)).ConfigureAwait(false);
            _problem = ofTable ?? ofBridge ?? (isCheck ? null : _problem);
        }
        finally
        {
            _gate.Release();
        }
    }

    private static async Task<string?> FindProblemAsync(Func<Task> write)
    {
        try
        {
            await write().ConfigureAwait(false);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            var line = e.Message.Split('\n')[0].TrimEnd('.');
            var advice = Environment.IsPrivilegedProcess ? "The firewall needs the packages nftables and iptables" : "The firewall needs an agent that runs as root";
            return $"{advice} ({line[..Math.Min(line.Length, MaxProblemLength)]}).";
        }
    }

    private async Task WriteTableAsync(bool isCheck, CancellationToken cancellationToken)
    {
        var table = DescribeTable();
        if (!table.IsNeeded && _bridged.IsEmpty) _inputFilter = null;
        try
        {
            if (isCheck && (table.IsNeeded || !_bridged.IsEmpty))
            {
                await CheckChainsAsync(table, cancellationToken).ConfigureAwait(false);
                table = DescribeTable();
            }

            var script = table.ToScript();
            if (script == _writtenScript) return;
            (await new HostCommand("nft", "-f", "-").RunAsync(script, cancellationToken).ConfigureAwait(false)).Checked("nft cannot write the table");
            _writtenScript = script;
        }
        catch (IOException) when (!table.IsNeeded)
        {
            // Where nft does not work, there is no table to remove.
            _writtenScript = table.ToScript();
        }
    }

    private async Task CheckChainsAsync(FirewallTable table, CancellationToken cancellationToken)
    {
        var chains = await NftChain.ListAsync(cancellationToken).ConfigureAwait(false);
        _inputFilter = NftChain.FindInputFilter(chains);
        _dockerBridges = [.. HostInterfaces.List().Select(card => card.Name).Where(name => DockerBridge().IsMatch(name)).Order(StringComparer.Ordinal)];
        if (table.IsNeeded != chains.Any(chain => chain.Table == _tableName)) _writtenScript = null;
        if (!_bridged.IsEmpty) await Forwarding().EnsureNftablesAsync(chains, cancellationToken).ConfigureAwait(false);
    }

    private async Task WriteBridgeRulesAsync(bool isCheck, CancellationToken cancellationToken)
    {
        if (_bridged.IsEmpty) _hasForwarding = false;
        if (_bridged.IsEmpty || (_hasForwarding && !isCheck)) return;

        // Networks that are made while the rules are read must not count as damaged.
        var connected = _bridged.Values.Where(scope => scope.Facts.Network is not null).ToList();
        var saved = (await new HostCommand("iptables-save").RunAsync(cancellationToken).ConfigureAwait(false)).Checked("iptables cannot list the rules");
        var forwarding = Forwarding();
        await forwarding.EnsureIptablesAsync(saved, cancellationToken).ConfigureAwait(false);
        _hasForwarding = true;

        var damaged = connected.Where(scope => !_networks.HasRules(scope, saved)).ToList();
        if (damaged.Count > 0) await forwarding.EnsureMasqueradeAsync(saved, cancellationToken).ConfigureAwait(false);
        foreach (var scope in damaged) await _networks.RestoreRulesAsync(scope, cancellationToken).ConfigureAwait(false);
    }

    private BridgeForwarding Forwarding() => new(_options, admitsAll: Mode.Current == NetworkAttributes.FirewallOff);

    private FirewallTable DescribeTable()
    {
        List<HostPort> ports = [.. _ports.Values.SelectMany(ofAllocation => ofAllocation)];
        var peers = ports.Count == 0 ? [] : Peers.Current.Keys.Select(address => address.GetAddressBytes());
        var sources = peers.Select(bytes => new IPNetwork(new IPAddress(bytes), bytes.Length * 8)).Concat(_options.AllowFrom);
        return new FirewallTable(_tableName, Mode.Current, ports, [.. sources], ["lo", _options.BridgeName, "docker*", "podman*", "cni*", .. _dockerBridges])
        {
            Tunnel = Mesh.Address is { } address ? (_options.Mesh.Interface, address) : null,
            Listed = _options.AllowFrom,
        };
    }

    // Other names with "br-" may be the machine's uplink.
    [GeneratedRegex("^br-[0-9a-f]{12}$")]
    private static partial Regex DockerBridge();
}

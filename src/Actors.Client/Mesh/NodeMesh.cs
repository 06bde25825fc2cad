using System.Net;
using Actors.Client.Firewall;
using Actors.Client.State;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Machine;

namespace Actors.Client.Mesh;

/// <summary>Keeps the node in the mesh: it has a key and an address, and its tunnel has the peers that the servers name.</summary>
internal sealed class NodeMesh(MeshOptions options, NodeId node, ClientStore store, PeerAddresses peers, string log)
{
    private const string KeyFact = "mesh_key";
    private const string AddressFact = "mesh_address";
    private const int SpeedMbits = 1000;

    private readonly Tunnel _tunnel = new(options, log);
    private readonly SemaphoreSlim _gate = new(1, 1);
    private volatile string? _address = store.ReadFact(AddressFact) is { Length: > 0 } stored ? stored : null;
    private volatile string? _problem;
    private volatile bool _isUp;
    private volatile bool _mayStart;
    private volatile bool _isCopy;
    private (string Private, string Public)? _keys;

    public bool IsEnabled => options.Mode != MeshMode.Off;

    /// <summary>Null: it has none yet, or is not in the mesh.</summary>
    public string? Address => _address;

    public int Mtu => options.Mtu;

    /// <summary>Null until the tunnel is up, and the other nodes are told its address.</summary>
    public NodeNetwork? Network => _isUp && _address is { } address && Own?.MeshAddress == address
        ? new NodeNetwork("host", options.Interface, address, $"{address}/{options.Range.PrefixLength}", SpeedMbits, MeshKeys.NetworkAlias)
        : null;

    private NodePeer? Own => peers.Nodes.GetValueOrDefault(node.ToString());

    public void Describe(Dictionary<string, string> attributes)
    {
        if (!IsEnabled) return;
        MeshKeys.IsMember.Write(attributes, true);
        MeshKeys.HasPorts.Write(attributes, options.Mode == MeshMode.On);
        MeshKeys.PublicKey.Write(attributes, _keys?.Public ?? (Own?.MeshKey is { Length: > 0 } known ? known : null));
        MeshKeys.Address.Write(attributes, _address);
        MeshKeys.Port.Write(attributes, options.Port);
        MeshKeys.Interface.Write(attributes, options.Interface);
        MeshKeys.Problem.Write(attributes, _problem);
        MeshKeys.IsBehindNat.Write(attributes, Own is { } own && MeshRules.IsBehindNat(own, peers.Nodes.Values));
    }

    /// <summary>Before anything of this agent can connect to another node. It does not use the key, which a copied data directory has too.</summary>
    public Task PrepareAsync(CancellationToken cancellationToken) => RunAsync(async () =>
    {
        if (IsEnabled)
        {
            await CloseRangeAsync(cancellationToken).ConfigureAwait(false);
            _isUp = _tunnel.Find() is { } card && Tunnel.Has(card, _address);
        }
        else if (_address is not null)
        {
            await _tunnel.RemoveAsync(cancellationToken).ConfigureAwait(false);
            await SetAddressAsync(null).ConfigureAwait(false);
        }
    }, cancellationToken);

    /// <summary>The data directory is not a copy, as far as anybody knows.</summary>
    public void AllowStart() => _mayStart = true;

    /// <summary>A copy would take the tunnel from the original.</summary>
    public void Forbid() => _isCopy = true;

    /// <summary>Compares the tunnel with the peers, and repairs it. A failure becomes an attribute of the node.</summary>
    public Task EnsureAsync(CancellationToken cancellationToken) =>
        !IsEnabled || !(_mayStart || _isCopy) ? Task.CompletedTask : RunAsync(() => ConvergeAsync(cancellationToken), cancellationToken);

    private async Task ConvergeAsync(CancellationToken cancellationToken)
    {
        await CloseRangeAsync(cancellationToken).ConfigureAwait(false);
        if (_isCopy)
        {
            await _tunnel.RemoveAsync(cancellationToken).ConfigureAwait(false);
            return;
        }

        var keys = _keys ??= await LoadKeysAsync(cancellationToken).ConfigureAwait(false);
        List<NodePeer> all = [.. peers.Nodes.Values];
        if (all.Count == 0) return;

        var address = MeshRules.ChooseAddress(options.Range, node, _address, all) ?? throw new IOException($"No address of {options.Range} is free.");
        if (address != _address) await SetAddressAsync(address).ConfigureAwait(false);
        var wanted = MeshRules.PeersOf(node, options.Range, all, _tunnel.ListOtherNetworks());
        await _tunnel.EnsureAsync(keys.Private, keys.Public, address, wanted, cancellationToken).ConfigureAwait(false);
        if (wanted.Count >= MeshKeys.MaxNodes) throw new IOException($"The mesh has {MeshKeys.MaxNodes} nodes already, which is its limit.");
        _isUp = true;
    }

    private Task CloseRangeAsync(CancellationToken cancellationToken)
    {
        if (!ThisMachine.HasNamespaces || !Environment.IsPrivilegedProcess) throw new IOException("The mesh needs Linux, and an agent that runs as root.");
        foreach (var network in _tunnel.ListOtherNetworks().Where(Overlaps))
            throw new IOException($"The range {options.Range} overlaps the machine's network {network}. Set another client.mesh.range on all nodes.");
        return _tunnel.CloseRangeAsync(cancellationToken);

        bool Overlaps(IPNetwork network) => network.Contains(options.Range.BaseAddress) || options.Range.Contains(network.BaseAddress);
    }

    private async Task<(string, string)> LoadKeysAsync(CancellationToken cancellationToken)
    {
        if (store.ReadFact(KeyFact) is not { } key)
        {
            key = await Tunnel.CreateKeyAsync(cancellationToken).ConfigureAwait(false);
            await store.SaveFactAsync(KeyFact, key).ConfigureAwait(false);
        }

        return (key, await Tunnel.PublicKeyOfAsync(key, cancellationToken).ConfigureAwait(false));
    }

    private async Task SetAddressAsync(string? address)
    {
        await store.SaveFactAsync(AddressFact, address ?? "").ConfigureAwait(false);
        _address = address;
    }

    private async Task RunAsync(Func<Task> work, CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await work().ConfigureAwait(false);
            _problem = null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or System.ComponentModel.Win32Exception)
        {
            _problem = e.Message;
            _isUp = false;
        }
        finally
        {
            _gate.Release();
        }
    }
}

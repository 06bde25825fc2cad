using System.Globalization;
using System.Text.Json;
using Actors.Client.Csi;
using Actors.Client.Devices;
using Actors.Client.Fingerprints;
using Actors.Client.Hosting;
using Actors.Client.Volumes;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Nodes;
using Actors.Contracts.Serialization;
using Actors.Drivers;

namespace Actors.Client.Agent;

/// <summary>Gathers what is known of the node, and tells when that makes another node of it.</summary>
/// <param name="instance">See <see cref="MachineInstance"/>.</param>
/// <param name="options">How it is set up.</param>
/// <param name="volumes">Its host volumes.</param>
/// <param name="expectedDrivers">How many drivers will be heard of.</param>
internal sealed class NodeFacts(
    NodeId id, string secret, string instance, ClientOptions options, NodeVolumes volumes, NodeCsiRecords csi, NodeMetadata metadata, int expectedDrivers)
{
    private readonly Dictionary<string, (DriverFingerprint Found, DateTimeOffset At)> _drivers = [];
    private HostFacts? _host;
    private IReadOnlyDictionary<string, string> _cloud = new Dictionary<string, string>();
    private IReadOnlyDictionary<string, string> _ingress = new Dictionary<string, string>();
    private IReadOnlyDictionary<string, string> _consul = new Dictionary<string, string>();
    private NetworkFound _network = new(new Dictionary<string, string>());
    private DevicesFound _devices = new([], EquatableMap<string>.Empty);
    private readonly Dictionary<string, string> _own = new() { [NodeKeys.Instance] = instance };

    public required Volumes.Unsaved.KeptFiles KeptFiles { get; init; }

    public EmptyVolumes EmptyVolumes { get; } = new(volumes);

    /// <summary>The node as it was last composed, or null.</summary>
    public Node? Node { get; private set; }

    /// <summary>The machine was looked at.</summary>
    public void Take(HostFacts host) => _host = host;

    /// <summary>The machine's cloud told of it.</summary>
    public void Take(IReadOnlyDictionary<string, string> cloud) => _cloud = cloud;

    /// <summary>The machine's clock was compared with the servers'.</summary>
    public void Take(TimeSpan clockOffset) =>
        NodeKeys.ClockOffset.Write(_own, clockOffset == TimeSpan.Zero ? null : clockOffset.TotalSeconds.ToString("+0;-0", CultureInfo.InvariantCulture) + "s");

    public void Take(IngressFound found) => _ingress = found.Attributes;

    public void Take(NetworkFound found) => _network = found;

    public void Take(DevicesFound found) => _devices = found;

    /// <summary>Vault was asked. A node that had it keeps it while it is away: its tasks wait.</summary>
    public void Take(VaultFound found)
    {
        var version = found.Version ?? NodeKeys.VaultVersion.Read(_own);
        NodeKeys.VaultVersion.Write(_own, version);
        NodeKeys.VaultAccessible.Write(_own, version is null ? "false" : "true");
    }

    /// <returns>True if the attributes have changed.</returns>
    public bool TakeConsul(IReadOnlyDictionary<string, string> attributes)
    {
        var hasChanged = !attributes.SequenceEqual(_consul);
        _consul = attributes;
        return hasChanged;
    }

    /// <summary>Another agent runs on a copy of the data directory; null: none does any more.</summary>
    public void TakeCopy(string? agent) => NodeKeys.CopiedTo.Write(_own, agent);

    public void Take(StorageTested tested) => NodeKeys.StorageFault.Write(_own, tested.Fault);

    public void MarkShuttingDown() => NodeKeys.IsShuttingDown.Write(_own, true);

    /// <summary>A driver was looked at; true when its health changed.</summary>
    public bool Take(string driver, DriverFingerprint found, DateTimeOffset now)
    {
        var changed = !_drivers.TryGetValue(driver, out var before) || before.Found.Healthy != found.Healthy || before.Found.Detected != found.Detected;
        _drivers[driver] = (found, changed ? now : before.At);
        return changed;
    }

    /// <summary>Composes the node; true when it is another one than before.</summary>
    /// <param name="waitForDrivers">Not before all drivers were heard of once.</param>
    public bool Compose(bool waitForDrivers)
    {
        if (_host is null || (waitForDrivers && Node is null && _drivers.Count < expectedDrivers)) return false;
        var missing = volumes.Missing;
        NodeKeys.MissingVolumes.Write(_own, [.. missing]);
        NodeKeys.Standbys.Write(_own, volumes.Standbys);
        NodeKeys.LeasedVolumes.Write(_own, volumes.Leased);
        NodeKeys.EmptyVolumes.Write(_own, EmptyVolumes.Ids);
        NodeKeys.VaultAuthPath.Write(_own, options.Vault.Address is null ? null : options.Vault.AuthPath);
        NodeKeys.VaultRole.Write(_own, options.Vault.Role.Length == 0 ? null : options.Vault.Role);
        NodeKeys.SharesNamespaces.Write(_own, options.Services.SharesNamespaces);
        var attributes = _host.Attributes.Concat(_cloud).Concat(_network.Attributes).Concat(_ingress).Concat(_consul).Concat(_devices.Attributes).Concat(_own);
        var offered = volumes.Shown.Where(volume => !missing.Contains(volume.Value.Id)).ToDictionary();
        var host = _host with { Attributes = attributes.DistinctBy(attribute => attribute.Key).ToDictionary() };
        if (_network.Mesh is { } mesh) host = host with { Networks = [.. host.Networks, mesh] };
        var node = NodeComposer.Compose(id, secret, options, host, _drivers) with
        {
            HostVolumes = offered,
            VolumeCopies = volumes.Copies is { Count: > 0 } copies ? [.. copies] : null,
            KeptRuns = KeptFiles.Report() is { Count: > 0 } runs ? [.. runs] : null,
            CsiPlugins = csi.Plugins is { Count: > 0 } plugins ? [.. plugins.Select(plugin => plugin.Info)] : null,
            CsiMounts = csi.Mounts is { Count: > 0 } mounts ? [.. mounts.Select(mount => mount.Shown)] : null,
            Meta = metadata.Current,
        };
        if (_devices.Devices.Count > 0) node = node with { Resources = node.Resources with { Devices = _devices.Devices } };
        if (Node is not null && Json(Node).AsSpan().SequenceEqual(Json(node))) return false;
        Node = node;
        return true;
    }

    private static byte[] Json(Node node) => JsonSerializer.SerializeToUtf8Bytes(node, ContractsJson.Default.Node);
}

using Actors.Contracts.Collections;
using Actors.Contracts.Volumes;

namespace Actors.Contracts.Nodes;

/// <summary>Reads and writes the attributes through which a client informs the servers.</summary>
public static class NodeKeys
{
    /// <summary>The last step of <see cref="DiskFill"/>, in percent.</summary>
    public const int FullDisk = 99;

    /// <summary>In the <c>meta</c> of a node: the address at which visitors reach it, if that is not its own.</summary>
    public const string PublicAddress = "public-address";

    /// <inheritdoc cref="NodeAttributes.ClockOffset"/>
    public static TypedKey<string?> ClockOffset { get; } = TypedKey.Text(NodeAttributes.ClockOffset);

    /// <inheritdoc cref="NodeAttributes.Instance"/>
    public static TypedKey<string?> Instance { get; } = TypedKey.Text(NodeAttributes.Instance);

    /// <inheritdoc cref="NodeAttributes.CopiedTo"/>
    public static TypedKey<string?> CopiedTo { get; } = TypedKey.Text(NodeAttributes.CopiedTo);

    /// <inheritdoc cref="NodeAttributes.LostAddresses"/>
    public static TypedKey<IReadOnlyList<string>> LostAddresses { get; } = TypedKey.List(NodeAttributes.LostAddresses);

    /// <inheritdoc cref="NodeAttributes.Images"/>
    public static TypedKey<bool> HasImages { get; } = TypedKey.Flag(NodeAttributes.Images);

    /// <inheritdoc cref="VolumeData.MissingAttribute"/>
    public static TypedKey<IReadOnlyList<string>> MissingVolumes { get; } = TypedKey.List(VolumeData.MissingAttribute);

    /// <inheritdoc cref="VolumeData.NodeAttribute"/>
    public static TypedKey<bool> TransfersVolumes { get; } = TypedKey.Flag(VolumeData.NodeAttribute);

    /// <summary>The node keeps what containers write outside of their volumes, and can merge an image into a volume.</summary>
    public static TypedKey<bool> KeepsFiles { get; } = TypedKey.Flag("actors.keeps_files");

    /// <summary>The node answers <see cref="Link.VolumeMethods.Copy"/>.</summary>
    public static TypedKey<bool> CopiesVolumes { get; } = TypedKey.Flag("actors.copies_volumes");

    /// <summary>The node has the <see cref="Jobs.NodeTools"/>.</summary>
    internal static TypedKey<bool> HasTools { get; } = TypedKey.Flag("actors.tools");

    /// <summary>The machine was told to shut down or to reboot. Its next agent registers without this key.</summary>
    public static TypedKey<bool> IsShuttingDown { get; } = TypedKey.Flag("unique.os.shutting_down");

    /// <summary>The standbys of which the node has files, each as the ID of its volume, a dot and its generation.</summary>
    public static TypedKey<IReadOnlyList<string>> Standbys { get; } = TypedKey.List("unique.storage.standbys");

    /// <summary>The IDs of the volumes whose writers need a lease from a standby.</summary>
    public static TypedKey<IReadOnlyList<string>> LeasedVolumes { get; } = TypedKey.List("unique.storage.leased_volumes");

    /// <summary>The node has the plugin of host volumes, with the version that Nomad gives its own.</summary>
    public static TypedKey<bool> CreatesVolumes { get; } = TypedKey.Flag(HostVolume.MkdirAttribute, "0.0.1");

    /// <summary>The IDs of the host volumes without files.</summary>
    public static TypedKey<IReadOnlyList<string>> EmptyVolumes { get; } = TypedKey.List("unique.storage.empty_volumes");

    /// <summary>The percentage that the disk of the data directory has reached; only there from 90 on.</summary>
    public static TypedKey<int?> DiskFill { get; } = TypedKey.Number("unique.storage.full");

    /// <summary>The servers set it while they refuse the node, because it knows changes that they have lost.</summary>
    internal static TypedKey<bool> KnowsLostChanges { get; } = TypedKey.Flag("unique.history.newer");

    /// <summary>Why the node fails its test of writing to its disks; only there while it does.</summary>
    public static TypedKey<string?> StorageFault { get; } = TypedKey.Text("unique.storage.fault");

    /// <summary>The node's <c>client.max-kill-timeout</c>; only there if it is set.</summary>
    public static TypedKey<TimeSpan?> MaxKillTimeout { get; } = TypedKey.Duration("actors.max_kill_timeout");

    /// <summary>The machine has installed updates that take effect only at its next boot.</summary>
    public static TypedKey<bool> NeedsReboot { get; } = TypedKey.Flag("unique.os.reboot_required");

    /// <summary>The version of the machine's restic; only there if it is too old for backups.</summary>
    public static TypedKey<string?> OldRestic { get; } = TypedKey.Text("unique.backups.old_restic");

    /// <summary>The node's main address.</summary>
    public static TypedKey<string?> IpAddress { get; } = TypedKey.Text("unique.network.ip-address");

    /// <summary>The auth method with which the node's tasks log in to Vault.</summary>
    internal static TypedKey<string?> VaultAuthPath { get; } = TypedKey.Text("vault.auth_path");

    /// <summary>The role in Vault of tasks that name none.</summary>
    internal static TypedKey<string?> VaultRole { get; } = TypedKey.Text("vault.role");

    /// <summary>The node finds the services of other namespaces, as Consul does.</summary>
    internal static TypedKey<bool> SharesNamespaces { get; } = TypedKey.Flag("actors.share-namespaces");

    /// <summary>The release of the node's agent.</summary>
    public static TypedKey<string?> Version { get; } = TypedKey.Text("actors.version");

    /// <summary>Only there when the node has reached a Vault server.</summary>
    public static TypedKey<string?> VaultVersion { get; } = TypedKey.Text("vault.version");

    /// <summary>"false" on a node that has the address of a Vault server, but has never reached it.</summary>
    internal static TypedKey<string?> VaultAccessible { get; } = TypedKey.Text("vault.accessible");

    /// <summary>The ID of the EC2 instance.</summary>
    public static TypedKey<string?> AwsInstance { get; } = TypedKey.Text("unique.platform.aws.instance-id");

    /// <summary>When the agent's certificate expires.</summary>
    public static TypedKey<IReadOnlyList<DateTimeOffset>> AgentCertificateExpiry { get; } = Times("unique.tls.expires");

    /// <summary>When the certificates in the files of the ingress expire.</summary>
    public static TypedKey<IReadOnlyList<DateTimeOffset>> IngressCertificateExpiry { get; } = Times("unique.ingress.expires");

    /// <summary>The same files, each as a hash of its host, <c>=</c> and the Unix time at which it expires.</summary>
    public static TypedKey<IReadOnlyList<string>> IngressCertificateFiles { get; } = TypedKey.List("unique.ingress.files");

    /// <inheritdoc cref="NetworkAttributes.Firewall"/>
    public static TypedKey<string?> Firewall { get; } = TypedKey.Text(NetworkAttributes.Firewall);

    /// <inheritdoc cref="NetworkAttributes.FirewallProblem"/>
    public static TypedKey<string?> FirewallProblem { get; } = TypedKey.Text(NetworkAttributes.FirewallProblem);

    /// <inheritdoc cref="NetworkAttributes.InputFilter"/>
    public static TypedKey<string?> InputFilter { get; } = TypedKey.Text(NetworkAttributes.InputFilter);

    /// <summary>The node's <c>client.strict-containers</c>, with the values of <see cref="Firewall"/>.</summary>
    public static TypedKey<string?> StrictContainers { get; } = TypedKey.Text("unique.containers.strict");

    /// <summary>The node keeps the tasks of confined namespaces from others.</summary>
    public static TypedKey<bool> Confines { get; } = TypedKey.Flag("actors.confines");

    /// <summary>Why the node cannot write the rules of a confined group.</summary>
    public static TypedKey<string?> ConfinementProblem { get; } = TypedKey.Text("unique.network.confinement-problem");

    /// <summary>Recent connections that confinement refused, each as the ID of an allocation, <c>=</c> and the destination.</summary>
    public static TypedKey<IReadOnlyList<string>> RefusedConnections { get; } = TypedKey.List("unique.network.refused");

    /// <summary>The MTU of the interface by which other nodes reach this one.</summary>
    public static TypedKey<int?> Mtu { get; } = TypedKey.Number("unique.network.mtu");

    /// <summary>The IDs of the nodes that answer small pings of this one, but no large ones.</summary>
    public static TypedKey<IReadOnlyList<string>> LosesLargePacketsTo { get; } = TypedKey.List("unique.network.large-packets-lost");

    /// <summary>The nodes that answer only some pings of this one, each as its ID, <c>=</c> and the percentage that is lost.</summary>
    public static TypedKey<IReadOnlyList<string>> PacketLoss { get; } = TypedKey.List("unique.network.packet-loss");

    /// <summary>The IDs of the nodes that have answered neither pings nor connections of this one for less than about a minute.</summary>
    public static TypedKey<IReadOnlyList<string>> NewlySilentPeers { get; } = TypedKey.List("unique.network.newly-silent");

    private static TypedKey<IReadOnlyList<DateTimeOffset>> Times(string name) => new(
        name,
        text => [.. (text ?? "").Split(',').Select(SecondsOf).Where(seconds => seconds > 0).Select(DateTimeOffset.FromUnixTimeSeconds)],
        times => times.Count > 0 ? string.Join(',', times.Select(time => time.ToUnixTimeSeconds())) : null);

    private static long SecondsOf(string text) => uint.TryParse(text, out var seconds) ? seconds : 0;
}

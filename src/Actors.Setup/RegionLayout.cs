using Actors.Contracts.Nodes;
using Actors.Contracts.Text;

namespace Actors.Setup;

/// <param name="Link">The address at which the other machines reach it.</param>
public sealed record PlannedMachine(MachineFacts Facts, MachineAddress Link, bool IsServer)
{
    public bool NeedsToken => !Facts.HasCertificate || (IsServer && !Facts.CanSign);
}

/// <summary>Decides which machines are servers, over which network they talk, and what their configuration is.</summary>
/// <param name="Machines">The servers come first.</param>
public sealed record RegionLayout(IReadOnlyList<PlannedMachine> Machines)
{
    public const string SetupFile = "setup.hocon";

    private const int ServerCount = 3;
    private const string ServerLine = "server.enabled = true";

    public IReadOnlyList<PlannedMachine> Servers => [.. Machines.Where(machine => machine.IsServer)];

    public IReadOnlyList<string> ServerUrls => [.. Servers.Select(UrlOf)];

    public bool IsPrivate => Machines.All(machine => machine.Link.IsPrivate);

    /// <summary>The <see cref="MeshSettings"/> that new machines get; null: the region has no mesh.</summary>
    public string? Mesh { get; init; }

    /// <summary>Servers stay servers. One or two machines get one server, because two would stop when either fails. Those behind NAT do not count.</summary>
    /// <param name="machines">Each must have passed <see cref="MachineChecks.OfMachines"/>.</param>
    /// <param name="wantedInterface">The interface between the machines; null: a private network that they share.</param>
    /// <param name="wantsMesh">For a new region. Null: it gets the mesh unless its machines have a private network, or an interface is named.</param>
    public static RegionLayout Of(IReadOnlyList<MachineFacts> machines, string? wantedInterface, bool? wantsMesh = null)
    {
        var hasOnlyPublic = wantedInterface is null && machines.Any(machine => !machine.Addresses.Any(address => address.IsPrivate));
        var servers = Math.Max(machines.Count(IsServer), machines.Count(machine => !IsBehindNat(machine)) >= ServerCount ? ServerCount : 1);
        var used = machines.Select(FindUsedLink).OfType<MachineAddress>().ToList();
        var ordered = machines.OrderByDescending(IsServer).ThenBy(IsBehindNat);
        var layout = new RegionLayout([.. ordered.Select((machine, i) => new PlannedMachine(machine, ChooseLink(machine), i < servers))]);
        if (machines.FirstOrDefault(machine => machine.HasData) is { } member)
            return layout with { Mesh = member.Mesh };
        return layout with { Mesh = wantsMesh ?? (wantedInterface is null && !layout.IsPrivate) ? MeshSettings.On : null };

        bool IsBehindNat(MachineFacts machine) => hasOnlyPublic && machine.Addresses.All(address => address.IsPrivate);

        MachineAddress ChooseLink(MachineFacts machine) => FindUsedLink(machine) ?? machine.Addresses
            .OrderByDescending(own => own.Interface == wantedInterface)
            .ThenByDescending(own => used.Exists(other => other.Network.Contains(own.Address)))
            .ThenByDescending(own => used.Exists(other => other.Interface == own.Interface && other.IsPrivate == own.IsPrivate))
            .ThenByDescending(own => own.IsPrivate && machines.All(other => other.Addresses.Any(address => address.IsPrivate)))
            .ThenByDescending(own => machines.Count(other => other.Addresses.Any(address => IsNeighbor(own, address))))
            .First();
    }

    public static string UrlOf(PlannedMachine server) => $"https://{HostText.WithPort(server.Facts.Host, 4646)}";

    public string SetupOf(PlannedMachine machine) =>
        WriteSetup(machine.Facts.Name, machine.Link.Interface, machine.Link.Address.ToString(), machine.Facts.PublicAddress, machine.IsServer);

    /// <summary>The configuration of a client that fills in its own name and address.</summary>
    public string ClientTemplate => WriteSetup("@NAME@", "@INTERFACE@", "@ADDRESS@", publicAddress: null, isServer: false);

    private static bool IsServer(MachineFacts machine) => machine.HasData && machine.Setup?.Contains(ServerLine, StringComparison.Ordinal) == true;

    // Virtual machines behind NAT often have the same address, each in a network of its own.
    private static bool IsNeighbor(MachineAddress own, MachineAddress other) => own.Network.Contains(other.Address) && !own.Address.Equals(other.Address);

    private static MachineAddress? FindUsedLink(MachineFacts machine) => machine is { HasData: true, Setup: { } setup }
        ? machine.Addresses.FirstOrDefault(own => setup.Contains(AddressLine(own.Address.ToString()), StringComparison.Ordinal))
        : null;

    private static string AddressLine(string address) => $"advertise-addr = \"{address}\"";

    private string WriteSetup(string name, string networkInterface, string address, string? publicAddress, bool isServer)
    {
        List<string> lines =
        [
            $"name = \"{name}\"",
            "data-dir = /var/lib/actors",
            "bind-addr = \"0.0.0.0\"",
            AddressLine(address),
            "tls.auto = true",
            "acl { enabled = true, token-file = /var/lib/actors/management-token }",
            isServer ? ServerLine : "server.enabled = false",
            $"client {{ enabled = true, network-interface = \"{networkInterface}\", servers = {ListServers(4647)} }}",
        ];
        if (isServer && Servers.Count > 1)
            lines.Add($"server {{ bootstrap-expect = {ServerCount}, join = {ListServers(4648)} }}");
        if (publicAddress is not null && publicAddress != address)
            lines.Add($"client.meta.{NodeKeys.PublicAddress} = \"{publicAddress}\"");
        return $"# \"pbm machine\" replaces this file. Put your own settings into site.hocon.\nactors {{\n  {string.Join("\n  ", lines)}\n}}\n";
    }

    private string ListServers(int port) => $"[{string.Join(", ", Servers.Select(server => $"\"{server.Link.Address}:{port}\""))}]";
}

using Actors.Connection.Answers;
using Actors.Contracts.Nodes;

namespace Actors.Deploy.Deploying;

/// <summary>Reads what the nodes of a region can run.</summary>
/// <param name="All">The entries of the list of nodes.</param>
/// <param name="Details">Nodes that are ready, with their attributes and volumes.</param>
public sealed record RegionNodes(NodeSummary Summary, IReadOnlyList<ApiNode> All, IReadOnlyList<ApiNode> Details)
{
    // Each node costs a request.
    private const int Examined = 100;
    private const int AtOnce = 20;

    /// <param name="required">The architecture that a job file requires, or null.</param>
    /// <exception cref="DeployException">No node is ready, or none has the architecture.</exception>
    internal static async Task<RegionNodes> ReadAsync(DeployTarget target, string? required)
    {
        var all = await target.Region.Nodes.ListAsync(target.Cancellation).ConfigureAwait(false);
        var ready = all.Where(node => node.Status == "ready" && node.SchedulingEligibility == "eligible").ToList();
        if (ready.Count == 0)
            throw new DeployException("No node is ready. To see why: pbm node status");
        var details = new List<ApiNode>();
        foreach (var some in ready.Take(Examined).Chunk(AtOnce))
            details.AddRange(await Task.WhenAll(some.Select(node => target.Region.Nodes.GetAsync(node.Id, target.Cancellation))).ConfigureAwait(false));

        var nodes = ready.ConvertAll(node => ToReadyNode(node, details.Find(known => known.Id == node.Id)));
        var wanted = target.Options.Architecture ?? required;
        if (required is not null && wanted != required)
            throw new DeployException($"-arch {wanted}: a constraint of the job file requires {required}") { IsUsage = true };
        var architectures = nodes.Select(node => node.Architecture).Distinct().Order(StringComparer.Ordinal).ToList();
        if (wanted is not null && ready.Count <= Examined && !architectures.Contains(wanted))
            throw new DeployException($"No node that is ready has the architecture {wanted}. There are: {string.Join(", ", architectures)}");
        return new RegionNodes(new NodeSummary(nodes) { Architecture = wanted }, all, details);
    }

    /// <summary>Whether all nodes with a driver can give a group a network of its own.</summary>
    internal bool HaveBridge(string driver) => Details.Where(node => node.Drivers.Find(driver)?.Healthy == true)
        .All(node => node.NodeResources?.Networks.Any(network => network.Mode == "bridge") == true);

    /// <summary>For each node with a driver: its attributes <c>driver.&lt;name&gt;.*</c> without this prefix, and whether it is strict.</summary>
    internal List<IReadOnlyDictionary<string, string>> AttributesOf(string driver)
    {
        var prefix = $"driver.{driver}.";
        return [.. Details.Select(Read).Where(node => node.Count > 0)];

        Dictionary<string, string> Read(ApiNode node)
        {
            var own = node.Attributes.Where(attribute => attribute.Name.StartsWith(prefix, StringComparison.Ordinal))
                .ToDictionary(attribute => attribute.Name[prefix.Length..], attribute => attribute.Value);
            if (own.Count > 0) NodeKeys.StrictContainers.Write(own, node.Attributes[NodeKeys.StrictContainers]);
            return own;
        }
    }

    /// <summary>The address of a node that users know, for one of its ports. They cannot reach its address in the mesh.</summary>
    public static string OutsideAddressOf(ApiNode? node, string portAddress) =>
        node is not null && node.Attributes[MeshKeys.Address] == portAddress ? node.Attributes[NodeKeys.IpAddress] ?? portAddress : portAddress;

    internal string NameOf(string id) => All.Where(node => node.Id == id).Select(node => node.Name).FirstOrDefault(id);

    private static ReadyNode ToReadyNode(ApiNode node, ApiNode? details)
    {
        var drivers = node.Drivers.Where(driver => driver.Value.Healthy).Select(driver => driver.Name).ToHashSet(StringComparer.Ordinal);
        return new ReadyNode(node.Name, details?.Attributes["cpu.arch"] ?? "", drivers)
        {
            Kernel = details?.Attributes["kernel.name"] ?? "",
            HasDockerDesktop = details?.Attributes["driver.docker.desktop"] == "true",
        };
    }
}

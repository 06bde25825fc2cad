using Actors.Connection.Answers;
using Actors.Deploy;

namespace Actors.Aspire.Deploying;

internal static class RegionNodes
{
    // Enough to see which architectures a region has.
    private const int Examined = 20;
    private const string What = "read the nodes";

    /// <exception cref="DeployException">No node can run containers.</exception>
    public static async Task<NodeSummary> ReadAsync(RegionApi api, CancellationToken cancellation)
    {
        var listed = await api.FindAsync("/v1/nodes", What, cancellation).ConfigureAwait(false);
        List<ReadyNode> nodes = [];
        foreach (var node in listed.AsList<ApiNode>().Where(node => node.Status == "ready" && node.SchedulingEligibility == "eligible"))
        {
            var drivers = node.Drivers.Where(driver => driver.Value.Healthy).Select(driver => driver.Name).ToHashSet(StringComparer.Ordinal);
            if (!drivers.Any(NodeSummary.IsContainerDriver))
                continue;
            if ((await api.FindAsync($"/v1/node/{node.Id}", What, cancellation).ConfigureAwait(false)).As<ApiNode>() is { Exists: true } details)
                nodes.Add(new ReadyNode(node.Name, details.Attributes["cpu.arch"], drivers));
            if (nodes.Count == Examined)
                break;
        }

        return nodes.Count > 0 ? new NodeSummary(nodes) : throw new DeployException($"The region at {api.Address} has no ready node with Docker or Podman. To see why: pbm node status");
    }
}

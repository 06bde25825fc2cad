using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.Deploy;

namespace Actors.Cli.Commands.Deploy;

/// <summary>Reads what the nodes of a region can run.</summary>
/// <param name="All">The entries of the list of nodes.</param>
/// <param name="Details">Nodes that are ready, with their attributes and volumes.</param>
internal sealed record RegionNodes(NodeSummary Summary, IReadOnlyList<ApiNode> All, IReadOnlyList<ApiNode> Details)
{
    // Each node costs a request.
    private const int Examined = 100;
    private const int AtOnce = 20;

    /// <inheritdoc cref="ExamineAsync" />
    public static async Task<NodeSummary> ReadAsync(Invocation invocation, ApiClient api, string? required = null) => (await ExamineAsync(invocation, api, required).ConfigureAwait(false)).Summary;

    /// <param name="required">The architecture that a job file requires, or null.</param>
    /// <exception cref="CommandFailedException">No node is ready, or none has the architecture.</exception>
    public static async Task<RegionNodes> ExamineAsync(Invocation invocation, ApiClient api, string? required = null)
    {
        var list = (await api.GetAsync("/v1/nodes", invocation.Cancellation).ConfigureAwait(false)).AsList<ApiNode>();
        List<ApiNode> all = [.. list];
        var ready = all.FindAll(node => node.Status == "ready" && node.SchedulingEligibility == "eligible");
        if (ready.Count == 0)
            throw new CommandFailedException("No node is ready. To see why: pbm node status");
        var details = new List<ApiNode>();
        foreach (var some in ready.Take(Examined).Chunk(AtOnce))
            details.AddRange((await Task.WhenAll(some.Select(node => api.GetAsync($"/v1/node/{node.Id}", invocation.Cancellation))).ConfigureAwait(false))
                .Select(answer => answer.As<ApiNode>()));
        var architectures = details.ToDictionary(node => node.Id, node => node.Attributes["cpu.arch"], StringComparer.Ordinal);
        var wanted = invocation.Flags.Text("arch") ?? required;
        if (required is not null && wanted != required)
            throw new UsageException($"-arch {wanted}: a constraint of the job file requires {required}");
        if (wanted is not null && ready.Count <= Examined && !architectures.ContainsValue(wanted))
            throw new CommandFailedException($"No node that is ready has the architecture {wanted}. There are: {string.Join(", ", architectures.Values.Distinct().Order(StringComparer.Ordinal))}");
        var summary = new NodeSummary([.. ready.Select(node => new ReadyNode(
            node.Name,
            architectures.GetValueOrDefault(node.Id, ""),
            node.Drivers.Where(driver => driver.Value.Healthy).Select(driver => driver.Name).ToHashSet(StringComparer.Ordinal))
        {
            Kernel = details.Find(known => known.Id == node.Id)?.Attributes["kernel.name"] ?? "",
        })]);
        return new RegionNodes(summary with { Architecture = wanted }, all, details);
    }

    /// <summary>Whether all nodes with a driver can give a group a network of its own.</summary>
    public bool HaveBridge(string driver) => Details.Where(node => node.Drivers.Find(driver)?.Healthy == true)
        .All(node => node.NodeResources?.Networks.Any(network => network.Mode == "bridge") == true);

    public string NameOf(string id) => All.Where(node => node.Id == id).Select(node => node.Name).FirstOrDefault(id);
}

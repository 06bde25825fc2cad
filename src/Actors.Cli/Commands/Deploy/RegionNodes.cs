using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.Cli.Terminal;
using Actors.Deploy;

namespace Actors.Cli.Commands.Deploy;

/// <summary>Reads what the nodes of a region can run.</summary>
/// <param name="All">The entries of the list of nodes.</param>
/// <param name="Details">Nodes that are ready, with their attributes and volumes.</param>
internal sealed record RegionNodes(NodeSummary Summary, IReadOnlyList<JsonElement> All, IReadOnlyList<JsonElement> Details)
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
        var list = (await api.GetAsync("/v1/nodes", invocation.Cancellation).ConfigureAwait(false)).Body;
        List<JsonElement> all = list.ValueKind != JsonValueKind.Array ? [] : [.. list.EnumerateArray()];
        var ready = all.FindAll(node => node.Text("Status") == "ready" && node.Text("SchedulingEligibility") == "eligible");
        if (ready.Count == 0)
            throw new CommandFailedException("No node is ready. To see why: pbm node status");
        var details = new List<JsonElement>();
        foreach (var some in ready.Take(Examined).Chunk(AtOnce))
            details.AddRange((await Task.WhenAll(some.Select(node => api.GetAsync($"/v1/node/{node.Text("ID")}", invocation.Cancellation))).ConfigureAwait(false)).Select(answer => answer.Body));
        var architectures = details.ToDictionary(node => node.Text("ID"), node => node.Child("Attributes")?.Text("cpu.arch") ?? "", StringComparer.Ordinal);
        var wanted = invocation.Flags.Text("arch") ?? required;
        if (required is not null && wanted != required)
            throw new UsageException($"-arch {wanted}: a constraint of the job file requires {required}");
        if (wanted is not null && ready.Count <= Examined && !architectures.ContainsValue(wanted))
            throw new CommandFailedException($"No node that is ready has the architecture {wanted}. There are: {string.Join(", ", architectures.Values.Distinct().Order(StringComparer.Ordinal))}");
        var summary = new NodeSummary([.. ready.Select(node => new ReadyNode(
            node.Text("Name"),
            architectures.GetValueOrDefault(node.Text("ID"), ""),
            node.Members("Drivers").Where(driver => driver.Value.Flag("Healthy")).Select(driver => driver.Name).ToHashSet(StringComparer.Ordinal)))]);
        return new RegionNodes(summary with { Architecture = wanted }, all, details);
    }

    /// <summary>Whether all nodes with a driver can give a group a network of its own.</summary>
    public bool HaveBridge(string driver) => Details.Where(node => node.Child("Drivers")?.Child(driver)?.Flag("Healthy") == true)
        .All(node => node.Child("NodeResources")?.Items("Networks").Any(network => network.Text("Mode") == "bridge") == true);

    public string NameOf(string id) => All.Where(node => node.Text("ID") == id).Select(node => node.Text("Name")).FirstOrDefault(id);
}

using System.Globalization;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Jobs;
using Actors.Commands.Terminal;
using Actors.Contracts.Nodes;

namespace Actors.Commands.Nodes;

/// <summary><c>pbm node status</c>.</summary>
internal static class NodeStatusCommand
{
    public static Command Make() => new(
        "node status",
        "[node]",
        "List nodes, or show the drivers, resources and allocations of one.",
        [
            Output.Verbose,
            Output.Json,
            Output.Template,
            Flag.Switch("self", "Use the node of the agent."),
            Flag.Switch("allocs", "In the list: show the number of running allocations."),
            Flag.Switch("quiet", "In the list: show only IDs."),
            Flag.Switch("os", "In the list: show the operating system."),
            Flag.Text("filter", "expression", "In the list: show only nodes that match an expression, such as 'Status == \"ready\"'."),
            Flag.Number("per-page", "count", "Number of results per page."),
            Flag.Text("page-token", "token", "Page to show. Each page ends with the token of the next one."),
            Flag.Switch("short", "For a single node: show only basic information and allocations."),
            Flag.Switch("stats", "For a single node: show current resource usage."),
        ],
        0,
        1,
        RunAsync);

    public static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        if (invocation.Flags.Choice("self") == true)
            return await OneAsync(invocation, api, await SelfAsync(api, invocation.Cancellation).ConfigureAwait(false)).ConfigureAwait(false);
        if (invocation.Arguments.Count == 1)
            return await OneAsync(invocation, api, await Lookup.IdAsync(api, ThingKind.Node, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false)).ConfigureAwait(false);
        var nodes = await api.Nodes.ListAsync(invocation.Cancellation, Output.PageOf(invocation.Flags), invocation.Flags.IsOn("os")).ConfigureAwait(false);
        if (Output.TryRaw(invocation, nodes))
            return 0;
        if (invocation.Flags.IsOn("quiet"))
        {
            foreach (var node in nodes)
                await invocation.Cli.Out.WriteLineAsync(Output.Id(node.Id, invocation.Flags.IsOn("verbose"))).ConfigureAwait(false);
            return 0;
        }

        if (nodes.Count == 0)
        {
            await invocation.Cli.Out.WriteLineAsync("No nodes registered").ConfigureAwait(false);
            return 0;
        }

        var counts = invocation.Flags.IsOn("allocs") ? await RunningAsync(api, invocation.Cancellation).ConfigureAwait(false) : null;
        await invocation.Cli.Out.WriteLineAsync(List(nodes, invocation.Flags.IsOn("verbose"), counts, invocation.Flags.IsOn("os"))).ConfigureAwait(false);
        Output.ShowNextPage(invocation, "pbm node status", nodes.NextPage);
        foreach (var node in nodes)
        {
            await RegionWarnings.WriteClockAsync(invocation.Cli, node.Name, node.ClockOffset, "the servers").ConfigureAwait(false);
            await RegionWarnings.WriteCopyAsync(invocation.Cli, node.Name, node.CopiedTo).ConfigureAwait(false);
        }

        await RegionWarnings.WriteHealthAsync(api, invocation.Cli, invocation.Cancellation).ConfigureAwait(false);
        return 0;
    }

    /// <summary>The id of the node that the agent is.</summary>
    /// <exception cref="CommandFailedException">The agent is no client.</exception>
    public static async Task<string> SelfAsync(ApiClient api, CancellationToken cancellation)
    {
        var self = await api.Agent.GetSelfAsync(cancellation).ConfigureAwait(false);
        var id = self.Stats.Find("client")?["node_id"] ?? "";
        return id.Length > 0 ? id : throw new CommandFailedException($"the agent at {api.Address} is not a client, so it has no node");
    }

    public static string List(ApiList<ApiNode> nodes, bool whole, IReadOnlyDictionary<string, int>? running, bool withSystem = false)
    {
        List<string> header = ["ID", "Node Pool", "DC", "Name", "Class"];
        if (withSystem)
            header.Add("OS");
        if (whole)
            header.AddRange(["Address", "Version"]);
        header.AddRange(["Drain", "Eligibility", "Status"]);
        if (running is not null)
            header.Add("Running Allocs");
        List<IReadOnlyList<string>> rows = [header];
        foreach (var node in nodes)
        {
            List<string> row = [Output.Id(node.Id, whole), node.NodePool, node.Datacenter, node.Name, node.NodeClass];
            if (withSystem)
                row.Add(node.Attributes["os.name"]);
            if (whole)
                row.AddRange([node.Address, node.Version]);
            row.AddRange([node.Drain ? "true" : "false", node.SchedulingEligibility, node.Status]);
            if (running is not null)
                row.Add(running.GetValueOrDefault(node.Id).ToString(CultureInfo.InvariantCulture));
            rows.Add(row);
        }

        return Columns.Table(rows);
    }

    private static async Task<IReadOnlyDictionary<string, int>> RunningAsync(ApiClient api, CancellationToken cancellation)
    {
        var allocations = await api.Allocations.ListAsync("*", cancellation).ConfigureAwait(false);
        return allocations
            .Where(allocation => allocation.ClientStatus == "running")
            .GroupBy(allocation => allocation.NodeId)
            .ToDictionary(group => group.Key, group => group.Count());
    }

    private static async Task<int> OneAsync(Invocation invocation, ApiClient api, string id)
    {
        var node = await api.Nodes.GetAsync(id, invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, node))
            return 0;
        var allocations = await api.Nodes.ListAllocationsAsync(id, invocation.Cancellation).ConfigureAwait(false);
        var list = allocations.ToList();
        var (output, whole) = (invocation.Cli.Out, invocation.Flags.IsOn("verbose"));
        await output.WriteLineAsync(NodeView.Facts(node)).ConfigureAwait(false);
        await RegionWarnings.WriteClockAsync(invocation.Cli, node.Name, node.Attributes[NodeKeys.ClockOffset], "the servers").ConfigureAwait(false);
        await RegionWarnings.WriteCopyAsync(invocation.Cli, node.Name, node.Attributes[NodeKeys.CopiedTo]).ConfigureAwait(false);
        if (!invocation.Flags.IsOn("short"))
        {
            foreach (var (heading, text) in NodeView.Sections(node, list, whole, invocation.Cli.Time))
                await output.WriteLineAsync($"\n{Output.Heading(invocation, heading)}\n{text}").ConfigureAwait(false);
        }

        if (invocation.Flags.IsOn("stats"))
        {
            var usage = await api.Nodes.GetUsageAsync(id, invocation.Cancellation).ConfigureAwait(false);
            foreach (var (heading, text) in UsageView.Host(usage))
                await output.WriteLineAsync($"\n{Output.Heading(invocation, heading)}\n{text}").ConfigureAwait(false);
        }

        await output.WriteLineAsync($"\n{Output.Heading(invocation, "Allocations")}").ConfigureAwait(false);
        await output.WriteLineAsync(list.Count == 0 ? "No allocations placed" : JobStatusCommand.Allocations(list, whole, invocation.Cli.Time)).ConfigureAwait(false);
        return 0;
    }
}

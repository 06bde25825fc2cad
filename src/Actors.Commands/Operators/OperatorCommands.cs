using System.Globalization;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Operators;

/// <summary><c>pbm server members</c>.</summary>
internal static class ServerMembersCommand
{
    public static Command Make() => new(
        "server members",
        "",
        "List the servers that the agent knows, and the leader of each region.",
        [Output.Verbose, Output.Json, Output.Template, Flag.Switch("detailed", "Show all tags.")],
        0,
        0,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var members = await api.Agent.GetMembersAsync(invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, () => JsonText.Array(members.Members.Select(member => member.Json))))
            return 0;
        var leader = "";
        string? trouble = null;
        try
        {
            leader = await api.Agent.GetLeaderAsync(invocation.Cancellation).ConfigureAwait(false);
        }
        catch (ApiException e)
        {
            trouble = e.Message;
        }

        await invocation.Cli.Out.WriteLineAsync(Table(members, leader, invocation.Flags.IsOn("verbose") || invocation.Flags.IsOn("detailed"))).ConfigureAwait(false);
        if (new ServerReleases(members).DescribeDowngrade() is { } downgrade)
            await invocation.Cli.Error.WriteLineAsync($"\n{downgrade}").ConfigureAwait(false);
        foreach (var member in members.Members)
            await RegionWarnings.WriteClockAsync(invocation.Cli, member.Name, member.Tags["clock_offset"], members.ServerName).ConfigureAwait(false);
        if (leader.Length > 0)
            await RegionWarnings.WriteHealthAsync(api, invocation.Cli, invocation.Cancellation).ConfigureAwait(false);

        if (trouble is not null || leader.Length == 0)
            await invocation.Cli.Error.WriteLineAsync("\nError determining leaders: " + (trouble ?? "there is no leader")).ConfigureAwait(false);
        return 0;
    }

    /// <summary>The servers in a table. Where they replicate their log, it says how far each of them is.</summary>
    public static string Table(ApiServers members, string leader, bool detailed)
    {
        var last = members.Members.Select(LastEntry).DefaultIfEmpty(null).Max();
        var releases = new ServerReleases(members);
        string[] log = last is null ? [] : ["Role", "Term", "Last Entry", "Lag"];
        return Columns.Table([
        detailed ? ["Name", "Address", "Port", "Status", "Leader", "Tags"] : Output.Row(["Name", "Address", "Port", "Status", "Leader", "Raft Version", "Build", "Datacenter", "Region", .. log]),
        .. members.Members.OrderBy(member => member.Name, StringComparer.Ordinal).Select(member =>
        {
            var tags = member.Tags;
            var rpc = $"{tags["rpc_addr"] switch { { Length: > 0 } own => own, _ => member.Addr }}:{tags["port"]}";
            string[] row = [member.Name, member.Addr, $"{member.Port}", member.Status, (leader.Length > 0 && rpc == leader) || tags["leader"] == "true"
                ? "true"
                : "false"];
            return detailed
                ? Output.Row([.. row, string.Join(",", member.Tags.Select(tag => $"{tag.Name}={tag.Value}"))])
                : Output.Row([.. row, tags["raft_vsn"], releases.BuildOf(member), releases.DatacenterOf(member), tags["region"], .. LogOf(member, last)]);
        })]);
    }

    private static long? LastEntry(ApiServer member) => long.TryParse(member.Tags["log_last"], CultureInfo.InvariantCulture, out var last) ? last : null;

    private static string[] LogOf(ApiServer member, long? last) => last is null ? []
        : LastEntry(member) is { } own && member.Tags is var tags
            ? [tags["log_role"], tags["log_term"], own.ToString(CultureInfo.InvariantCulture), (last.Value - own).ToString(CultureInfo.InvariantCulture)]
            : ["", "", "", ""];
}

/// <summary><c>pbm server force-leave</c>.</summary>
internal static class ServerForceLeaveCommand
{
    public static Command Make() => new(
        "server force-leave",
        "<node>",
        "Remove a failed server from the list of servers. To remove a running one, use \"pbm <address> cluster leave\".",
        [],
        1,
        1,
        async invocation =>
        {
            using var api = new ApiClient(invocation);
            var members = await api.Agent.GetMembersAsync(invocation.Cancellation).ConfigureAwait(false);
            await api.Agent.ForceLeaveAsync(invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
            var names = members.Members.Select(member => member.Name).ToList();

            // Nomad's API accepts any name.
            return names.Contains(invocation.Arguments[0]) || names.Any(name => name.StartsWith(invocation.Arguments[0] + ".", StringComparison.Ordinal))
                ? 0
                : throw new CommandFailedException($"there is no server \"{invocation.Arguments[0]}\"; there are: {string.Join(", ", names)}");
        });
}

/// <summary>Commands that only ask the servers for something.</summary>
internal static class SystemCommands
{
    public static Command MakeGc() => Make(
        "system gc",
        "Run garbage collection now: delete jobs, evaluations and allocations that have ended, and nodes that are down.",
        (api, cancellation) => api.Operator.CollectGarbageAsync(cancellation));

    public static Command MakeReconcile() => Make(
        "system reconcile summaries",
        "No effect: allocation counts are always correct. Accepted for compatibility with Nomad.",
        (api, cancellation) => api.Operator.ReconcileSummariesAsync(cancellation));

    private static Command Make(string name, string summary, Func<ApiClient, CancellationToken, Task> send) => new(
        name,
        "",
        summary,
        [],
        0,
        0,
        async invocation =>
        {
            using var api = new ApiClient(invocation);
            await send(api, invocation.Cancellation).ConfigureAwait(false);
            return 0;
        });
}

internal static class OperatorMetricsCommand
{
    public static Command Make() => new(
        "operator metrics",
        "",
        "Show the current metrics of the agent as JSON.",
        [Flag.Switch("pretty", "No effect: the output is always indented."), Flag.Switch("json", "No effect: the output is always JSON."), Output.Template],
        0,
        0,
        async invocation =>
        {
            using var api = new ApiClient(invocation);
            var metrics = await api.Agent.GetMetricsAsync(invocation.Cancellation).ConfigureAwait(false);
            if (!Output.TryRaw(invocation, metrics))
                await invocation.Cli.Out.WriteLineAsync(metrics.Indented()).ConfigureAwait(false);
            return 0;
        });
}

using System.Globalization;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Contracts.Jobs;

namespace Actors.Commands.Operators;

/// <summary><c>pbm operator autopilot …</c>.</summary>
internal static class AutopilotCommands
{
    public static Command MakeGet() => new("operator autopilot get-config", "", "Show the autopilot configuration. Autopilot adds new servers and removes failed ones.", [Output.Json, Output.Template], 0, 0, GetAsync);

    public static Command MakeSet() => new(
        "operator autopilot set-config",
        "",
        "Change the autopilot configuration. Settings that are not given stay unchanged.",
        [
            Flag.Text("cleanup-dead-servers", "bool", "Remove failed servers automatically if enough healthy ones remain (true or false)."),
            Flag.Number("min-quorum", "count", "Minimum number of servers that must remain when a failed one is removed. 0: the number that the region started with."),
            Flag.Number("max-trailing-logs", "count", "Number of log entries that a healthy server may lag behind."),
            Flag.Duration("server-stabilization-time", "Time until a new server can vote, and until a failed one is removed."),
            Flag.Duration("last-contact-threshold", "No effect. Accepted for compatibility with Nomad."),
        ],
        0,
        0,
        SetAsync);

    public static Command MakeHealth() => new("operator autopilot health", "", "Show the health of the servers. The exit code is 2 if one is unhealthy.", [Output.Json, Output.Template], 0, 0, HealthAsync);

    private static async Task<int> GetAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var config = await api.Operator.GetAutopilotAsync(invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, config))
            return 0;
        invocation.Cli.Out.WriteLine($"CleanupDeadServers = {Output.Word(config.CleanupDeadServers)}");
        invocation.Cli.Out.WriteLine($"LastContactThreshold = {config.LastContactThreshold}");
        invocation.Cli.Out.WriteLine($"MaxTrailingLogs = {config.MaxTrailingLogs}");
        invocation.Cli.Out.WriteLine($"MinQuorum = {config.MinQuorum}");
        invocation.Cli.Out.WriteLine($"ServerStabilizationTime = {config.ServerStabilizationTime}");
        return 0;
    }

    private static async Task<int> SetAsync(Invocation invocation)
    {
        var flags = invocation.Flags;
        var cleanup = flags.Text("cleanup-dead-servers") switch
        {
            null => (bool?)null,
            "true" => true,
            "false" => false,
            var other => throw new UsageException($"flag -cleanup-dead-servers: found \"{other}\", expected true or false"),
        };
        using var api = new ApiClient(invocation);
        var config = await api.Operator.GetAutopilotAsync(invocation.Cancellation).ConfigureAwait(false);
        var request = new AutopilotRequest(
            cleanup ?? config.CleanupDeadServers,
            flags.Number("min-quorum") ?? config.MinQuorum,
            flags.Number("max-trailing-logs") ?? config.MaxTrailingLogs,
            DurationOf(flags, "server-stabilization-time") ?? config.ServerStabilizationTime,
            DurationOf(flags, "last-contact-threshold") ?? config.LastContactThreshold);
        if (!await api.Operator.TrySetAutopilotAsync(request, config.ModifyIndex, invocation.Cancellation).ConfigureAwait(false))
            throw new CommandFailedException("The configuration was changed at the same time. Try again.");
        await invocation.Cli.Out.WriteLineAsync("Configuration updated!").ConfigureAwait(false);
        return 0;
    }

    private static string? DurationOf(ParsedFlags flags, string name) => flags.Duration(name) is { } duration ? GoDuration.Format(duration) : null;

    private static async Task<int> HealthAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var health = await api.Operator.GetHealthAsync(invocation.Cancellation).ConfigureAwait(false);
        var isHealthy = health.Healthy;
        if (Output.TryRaw(invocation, health))
            return isHealthy ? 0 : 2;
        await invocation.Cli.Out.WriteLineAsync(Columns.Pairs([
            ("Healthy", isHealthy ? "true" : "false"),
            ("Failure Tolerance", health.FailureTolerance.ToString(CultureInfo.InvariantCulture)),
        ])).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync("\n" + Columns.Table([
            ["Name", "Address", "Status", "Healthy", "Leader", "Voter", "Last Entry"],
            .. health.Servers.Select(server => Output.Row(
                server.Id, server.Address, server.SerfStatus, Output.Word(server.Healthy), Output.Word(server.Leader), Output.Word(server.Voter),
                    $"{server.LastIndex}")),
        ])).ConfigureAwait(false);
        return isHealthy ? 0 : 2;
    }
}

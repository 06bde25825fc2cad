using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Text.Json;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Contracts.Jobs;
using Actors.Machine;

namespace Actors.Commands.Operators;

/// <summary><c>pbm operator debug</c>: collects the region's state, metrics and logs for support. Requests that fail are noted in the archive, so that it can be made during an outage.</summary>
internal sealed class OperatorDebugCommand
{
    private const int DefaultNodes = 10;

    private static readonly TimeSpan DefaultDuration = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan DefaultInterval = TimeSpan.FromSeconds(30);

    private readonly Invocation _invocation;
    private readonly ApiClient _api;
    private readonly string _folder;
    private int _failures;

    private OperatorDebugCommand(Invocation invocation, ApiClient api, string folder) => (_invocation, _api, _folder) = (invocation, api, folder);

    public static Command Make() => new(
        "operator debug",
        "",
        "Create an archive with the region's state, metrics and logs for support.\n\nThe archive contains no job files, variables or tokens. Check names and logs for confidential data before you send it.",
        [
            Flag.Duration("duration", "How long to collect logs. Default: 2m."),
            Flag.Duration("interval", "How often to save the state. Default: 30s."),
            Flag.Text("log-level", "level", "Minimum log level: trace, debug, info, warn or error. Default: debug."),
            Flag.Text("server-id", "server,...", "Servers to include: names, \"leader\" or \"all\". Default: all."),
            Flag.Text("node-id", "node,...", "Nodes to include: IDs, names or \"all\". Default: all."),
            Flag.Number("max-nodes", "count", "Maximum number of nodes. 0: no limit. Default: 10."),
            Flag.Text("output", "folder", "Write the files to a new directory at this path instead of an archive."),
        ],
        0,
        0,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var cli = invocation.Cli;
        var name = "nomad-debug-" + cli.Time.GetUtcNow().ToString("yyyy-MM-dd-HHmmss'Z'", CultureInfo.InvariantCulture);
        var output = invocation.Flags.Text("output") is { } given ? Path.Combine(cli.FullPath(given), name) : null;
        var temporary = output is null ? Directory.CreateTempSubdirectory("pbm-debug-").FullName : null;
        var folder = output ?? Path.Combine(temporary!, name);
        try
        {
            using var api = new ApiClient(invocation);
            var failures = await new OperatorDebugCommand(invocation, api, folder).CollectAsync().ConfigureAwait(false);
            if (output is null)
            {
                await using var archive = new GZipStream(PrivateFiles.Create(cli.FullPath(name + ".tar.gz"), FileMode.CreateNew), CompressionLevel.Optimal);
                await TarFile.CreateFromDirectoryAsync(temporary!, archive, includeBaseDirectory: false, CancellationToken.None).ConfigureAwait(false);
            }

            if (failures > 0)
                await cli.Out.WriteLineAsync($"{failures} requests failed. Their files end with .error.txt.").ConfigureAwait(false);
            await cli.Out.WriteLineAsync(output is null ? $"Created debug archive: {name}.tar.gz" : $"Created debug directory: {output}").ConfigureAwait(false);
            return 0;
        }
        finally
        {
            if (temporary is not null)
                Directory.Delete(temporary, recursive: true);
        }
    }

    /// <returns>How many requests failed.</returns>
    private async Task<int> CollectAsync()
    {
        var (flags, time) = (_invocation.Flags, _invocation.Cli.Time);
        var (duration, interval) = (flags.Duration("duration") ?? DefaultDuration, flags.Duration("interval") ?? DefaultInterval);
        if (interval <= TimeSpan.Zero)
            throw new UsageException("-interval must be longer than 0s");

        // An agent that does not answer at all has nothing to collect.
        var self = await _api.Agent.GetSelfAsync(_invocation.Cancellation).ConfigureAwait(false);
        await File.WriteAllTextAsync(NewFile("cluster/agent-self.json"), self.Json.Indented()).ConfigureAwait(false);
        foreach (var part in DebugPart.Settings)
            await SaveAsync("cluster", part).ConfigureAwait(false);
        var servers = await ServersAsync(self).ConfigureAwait(false);
        var nodes = await NodesAsync().ConfigureAwait(false);
        await _invocation.Cli.Out.WriteLineAsync($"Collecting logs for {GoDuration.Format(duration)} (servers: {servers.Count}, nodes: {nodes.Count}). Press Ctrl+C to stop earlier and keep what was collected.").ConfigureAwait(false);

        using var end = CancellationTokenSource.CreateLinkedTokenSource(_invocation.Cancellation);
        var monitor = new MonitorRequest(flags.Text("log-level") ?? "debug");
        var logs = Task.WhenAll(
        [
            .. servers.Select(server => FollowAsync($"server/{server}", monitor with { ServerId = server }, end.Token)),
            .. nodes.Select(node => FollowAsync($"client/{node}", monitor with { NodeId = node }, end.Token)),
            .. servers.Count + nodes.Count == 0 ? [FollowAsync("agent", monitor, end.Token)] : (Task[])[],
        ]);
        var started = time.GetTimestamp();
        for (var number = 0; !end.IsCancellationRequested; number++)
        {
            foreach (var part in DebugPart.State)
                await SaveAsync($"state/{number:0000}", part).ConfigureAwait(false);
            var left = duration - time.GetElapsedTime(started);
            if (left <= TimeSpan.Zero)
                break;
            await Task.Delay(left < interval ? left : interval, time, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await end.CancelAsync().ConfigureAwait(false);
        await logs.ConfigureAwait(false);
        return _failures;
    }

    /// <param name="self">What the agent says about itself.</param>
    private async Task<IReadOnlyList<string>> ServersAsync(ApiAgent self)
    {
        var named = Names("server-id");
        if (named is not ["all"])
            return named;
        var members = await SaveAsync("cluster", DebugPart.Members).ConfigureAwait(false);
        var region = self.Config?.Region;
        return [.. new ApiServers { Json = members ?? default }.Members.Where(member => member.Tags["region"] == region).Select(member => member.Name)];
    }

    private async Task<IReadOnlyList<string>> NodesAsync()
    {
        var (named, most) = (Names("node-id"), _invocation.Flags.Number("max-nodes") ?? DefaultNodes);
        if (named is not ["all"])
            return [.. await Task.WhenAll(named.Select(node => Lookup.IdAsync(_api, ThingKind.Node, node, _invocation.Cancellation))).ConfigureAwait(false)];
        var nodes = await SaveAsync("cluster", DebugPart.Nodes).ConfigureAwait(false);
        var ready = new ApiList<ApiNode>(nodes ?? default).Where(node => node.Status == "ready").Select(node => node.Id);
        return [.. most == 0 ? ready : ready.Take((int)most)];
    }

    private string[] Names(string flag) => (_invocation.Flags.Text(flag) ?? "all").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>Saves an answer of the API, or why there is none.</summary>
    private async Task<JsonElement?> SaveAsync(string folder, DebugPart part)
    {
        var file = $"{folder}/{part.Name}";
        try
        {
            var answer = await _api.Debug.ReadAsync(part, CancellationToken.None).ConfigureAwait(false);
            await File.WriteAllTextAsync(NewFile(file + ".json"), answer.Indented()).ConfigureAwait(false);
            return answer;
        }
        catch (Exception e) when (e is ApiException or CommandFailedException)
        {
            await NoteAsync(file, e).ConfigureAwait(false);
            return null;
        }
    }

    private async Task FollowAsync(string file, MonitorRequest request, CancellationToken end)
    {
        try
        {
            await using var lines = await _api.Agent.OpenLogAsync(request, end).ConfigureAwait(false);
            await using var log = new FileStream(NewFile(file + ".log"), FileMode.Create);
            await lines.CopyToAsync(log, end).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The time is over: that is how following ends.
        }
        catch (Exception e) when (e is ApiException or CommandFailedException or IOException)
        {
            await NoteAsync(file, e).ConfigureAwait(false);
        }
    }

    private async Task NoteAsync(string file, Exception error)
    {
        Interlocked.Increment(ref _failures);
        await File.WriteAllTextAsync(NewFile(file + ".error.txt"), error.Message).ConfigureAwait(false);
    }

    private string NewFile(string file)
    {
        var path = Path.Combine(_folder, file);
        PrivateFiles.CreateDirectory(Path.GetDirectoryName(path)!);
        return path;
    }
}

using System.Collections.Concurrent;
using System.Text;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Contracts.Link;

namespace Actors.Commands.Allocations;

/// <summary>The logs of all instances of a job, line by line, each with the name of its instance.</summary>
internal sealed class JobLogs(Invocation invocation, ApiClient api, string jobId, string ns)
{
    private const int DefaultLines = 10;
    private const long BytesPerLine = 1024;

    /// <summary>Room for an exception of ASP.NET Core with its inner exceptions.</summary>
    private const long EntryBytes = 64 * 1024;

    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(5);
    private static readonly Paint[] Colors = [Paint.Cyan, Paint.Green, Paint.Yellow, Paint.Bold];
    private readonly ConcurrentDictionary<string, Paint> _colors = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _unreachableNodes = new(StringComparer.Ordinal);
    private readonly Lock _output = new();
    private int _width;
    private bool _omitsLines;

    /// <summary>One log: a task's output of one kind.</summary>
    private sealed record Source(string Allocation, string Name, string Task, string Type, string Node);

    public async Task<int> ShowAsync()
    {
        var id = await LatestRunAsync().ConfigureAwait(false);
        var allocations = await api.Jobs.ListAllocationsAsync(id, ns, invocation.Cancellation).ConfigureAwait(false);
        foreach (var node in allocations.Where(IsLost).Select(allocation => allocation.NodeName).Distinct())
            invocation.Cli.Error.WriteLine($"Node {node} went down with instances of this job. Their logs are gone, unless it returns.");
        var sources = Sources(allocations);
        if (sources.Count == 0 && !invocation.Flags.IsOn("f"))
            throw new CommandFailedException($"job \"{id}\" has no logs");
        if (!invocation.Flags.IsOn("f"))
        {
            foreach (var source in sources)
                await ShowTailAsync(source).ConfigureAwait(false);
            if (_omitsLines && invocation.Cli.IsInteractive)
                invocation.Cli.Error.WriteLine("Earlier lines are not shown. To see more, add -n 200 or -search <text>.");
            return _unreachableNodes.IsEmpty ? 0 : 1;
        }

        try
        {
            await FollowAsync(id).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (invocation.Cancellation.IsCancellationRequested)
        {
            // Ctrl-C is how following ends.
        }

        return 0;
    }

    // A periodic or parameterized job runs nothing itself.
    private async Task<string> LatestRunAsync()
    {
        var job = await api.Jobs.GetAsync(jobId, ns, invocation.Cancellation).ConfigureAwait(false);
        if (job.Periodic is null && (job.ParameterizedJob is null || job.Dispatched))
            return jobId;
        var children = await api.Jobs.ListChildrenAsync(jobId, ns, invocation.Cancellation).ConfigureAwait(false);
        var latest = children
            .OrderByDescending(child => child.SubmitTime)
            .ThenByDescending(child => child.CreateIndex)
            .FirstOrDefault();
        return latest?.Id ?? throw new CommandFailedException($"job \"{jobId}\" has not run yet");
    }

    private async Task FollowAsync(string id)
    {
        var open = new ConcurrentDictionary<Source, Task>();
        var seen = new HashSet<Source>();
        BlockingQuery? after = null;
        while (true)
        {
            var allocations = await api.Jobs.ListAllocationsAsync(id, ns, invocation.Cancellation, after: after).ConfigureAwait(false);
            var isShown = after is null && LogHistory.IsAskedFor(invocation.Flags);
            after = new BlockingQuery(Math.Max(allocations.StateIndex, 1), Wait);
            foreach (var source in Sources(allocations).Where(source => !open.ContainsKey(source)))
            {
                var isFirst = seen.Add(source);
                if (isFirst || IsRunning(allocations, source.Allocation))
                    open[source] = FollowAsync(source, isFirst && !isShown).ContinueWith(_ => open.TryRemove(source, out var _), TaskScheduler.Default);
            }
        }
    }

    private async Task FollowAsync(Source source, bool withTail)
    {
        try
        {
            if (withTail)
                await ShowTailAsync(source).ConfigureAwait(false);
            using var reader = new StreamReader(await OpenAsync(source, new TextRange(0, Follows: true)).ConfigureAwait(false));
            var entries = FilterOf(source);
            while (await reader.ReadLineAsync(invocation.Cancellation).ConfigureAwait(false) is { } line)
                entries.Add(line, line);
        }
        catch (Exception e) when (e is ApiException or CommandFailedException or IOException)
        {
            // The task has not started yet, or its node went away. The next look at the allocations opens it again.
        }
    }

    private async Task ShowTailAsync(Source source)
    {
        try
        {
            var entries = FilterOf(source);
            foreach (var line in await ReadTailAsync(source).ConfigureAwait(false))
                entries.Add(line.TrimEnd('\r'), line);
        }
        catch (ApiException e) when (e.IsNodeUnreachable)
        {
            if (_unreachableNodes.TryAdd(source.Node, true))
                invocation.Cli.Error.WriteLine($"Node {source.Node} cannot be reached, so its logs are missing. To see why: pbm doctor");
        }
        catch (ApiException e) when (e.IsNotFound)
        {
            // It wrote nothing yet, or the node has removed its files.
        }
    }

    private async Task<string[]> ReadTailAsync(Source source)
    {
        var flags = invocation.Flags;
        var count = flags.Number("n") ?? DefaultLines;
        var isExact = flags.Has("n") || flags.Has("c") || flags.IsOn("tail");
        var bytes = flags.Number("c") ?? (isExact ? count * BytesPerLine : EntryBytes);
        await using var tail = await OpenAsync(source, new TextRange(bytes, Follows: false)).ConfigureAwait(false);
        var read = await tail.ReadToEndAsync(invocation.Cancellation).ConfigureAwait(false);
        if (isExact)
            return SplitLines(read.AsSpan(TextStream.LastLines(read, count)));

        var lines = SplitLines(read);
        var start = LogEntries.FindStart(lines, Math.Max(0, lines.Length - DefaultLines));
        _omitsLines |= start > 0;
        return lines[start..];
    }

    private static string[] SplitLines(ReadOnlySpan<byte> text)
    {
        var lines = Encoding.UTF8.GetString(text).Split('\n');
        return lines[^1].Length == 0 ? lines[..^1] : lines;
    }

    private Task<AnswerStream> OpenAsync(Source source, TextRange range) =>
        api.Allocations.OpenLogAsync(new TaskLog(source.Allocation, source.Task, source.Type), range, invocation.Cancellation);

    private static bool IsLost(ApiAllocation allocation) => allocation.ClientStatus is "lost" or "unknown";

    private static bool IsRunning(ApiList<ApiAllocation> allocations, string id) =>
        allocations.Any(allocation => allocation.Id == id && allocation.ClientStatus == "running");

    // The instances that run; when none does, the last of each name.
    private List<Source> Sources(ApiList<ApiAllocation> allocations)
    {
        var all = allocations.Where(allocation => invocation.Service is null || invocation.Service.Group == allocation.TaskGroup)
            .OrderByDescending(allocation => allocation.CreateIndex).ToList();
        var running = all.Where(allocation => allocation.ClientStatus == "running").ToList();
        var shown = running.Count > 0 ? running : all.DistinctBy(allocation => allocation.Name).ToList();
        var names = shown.CountBy(Instance).ToDictionary(StringComparer.Ordinal);
        var task = AllocationArgument.NamedTask(invocation);
        string[] types = invocation.Flags.IsOn("stderr") ? ["stderr"] : invocation.Flags.IsOn("stdout") ? ["stdout"] : ["stdout", "stderr"];
        return
        [
            .. from allocation in shown.OrderBy(Instance, StringComparer.Ordinal)
               let tasks = allocation.TaskStates.Select(state => state.Name).ToList()
               from name in tasks
               where task is null || task == name
               from type in types
               select new Source(
                   allocation.Id,
                   $"{Instance(allocation)}{(names[Instance(allocation)] > 1 ? " " + Output.Id(allocation.Id, false) : "")}"
                       + (tasks.Count > 1 ? "/" + name : ""),
                   name,
                   type,
                   allocation.NodeName),
        ];
    }

    // "shop.web[0]" is web[0].
    private static string Instance(ApiAllocation allocation) =>
        allocation.Name is var name && name.LastIndexOf('.') is > 0 and var dot ? name[(dot + 1)..] : name;

    private EntryFilter<string> FilterOf(Source source) => new(invocation.Flags.Text("search"), line => Write(source, line));

    private void Write(Source source, string line)
    {
        var stamp = LogHistory.Stamp(invocation, invocation.Cli.Time.GetUtcNow());
        lock (_output)
        {
            _width = Math.Max(_width, source.Name.Length);
            var color = _colors.GetOrAdd(source.Name, _ => Colors[_colors.Count % Colors.Length]);
            invocation.Cli.Out.WriteLine($"{stamp}{invocation.Cli.Paint(color, source.Name.PadRight(_width))} | {line}");
            invocation.Cli.Out.Flush();
        }
    }
}

using System.Net.WebSockets;
using System.Text.Json;
using System.Threading.Channels;
using Actors.Api.Http;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Link;
using Actors.Server;
using Actors.State;
using Microsoft.AspNetCore.Http;

namespace Actors.Web.Logs;

/// <summary>
/// <c>/ui/logs/stream</c>: sends the lines that follow those of a page. The output of tasks is followed, also of tasks that start later, and has the time
/// of its arrival. Requests and scheduled commands have no streams, so the nodes are searched for them at intervals.
/// </summary>
internal sealed class LogSocket(ApiRequest request, LogSelection selection, CancellationToken stop)
{
    /// <summary>The time that a line may need to reach its file, with the difference between the clocks of a node and a server.</summary>
    public static readonly TimeSpan WriteDelay = TimeSpan.FromSeconds(1);

    private const int MostTasks = 100;
    private const int MostLines = 500;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Gather = TimeSpan.FromMilliseconds(50);

    private readonly Channel<LogRow> _lines = Channel.CreateBounded<LogRow>(MostLines * 4);
    private readonly Dictionary<(AllocationId Allocation, string Task), Task> _followed = [];
    private readonly TaskCompletionSource _caughtUp = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="stopping">Cancelled when the agent stops, so that open tabs do not delay it.</param>
    public static async Task RunAsync(PageRequest visit, CancellationToken stopping)
    {
        var request = visit.Api;
        if (!request.Http.WebSockets.IsWebSocketRequest) throw ApiException.BadRequest("expected a WebSocket request");
        var after = LogChoices.ReadTime(visit.Query("after"), visit.Now);
        var selection = new LogSelection(visit, LogSource.Read(visit), LogChoices.Read(visit));
        var scopes = selection.Resolve(visit.State);
        using var socket = await request.Http.WebSockets.AcceptWebSocketAsync(new WebSocketAcceptContext { KeepAliveInterval = request.Options.StreamHeartbeat });
        using var over = CancellationTokenSource.CreateLinkedTokenSource(request.Aborted, stopping);
        var logs = new LogSocket(request, selection, over.Token);
        var reading = logs.ReadAsync(scopes, after);
        var sending = logs.SendAsync(socket);
        try
        {
            // The browser sends only the close message.
            var left = await socket.ReceiveAsync(new byte[128].AsMemory(), over.Token);
            if (left.MessageType == WebSocketMessageType.Close) await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, "", over.Token);
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException)
        {
            // The tab was closed, or the agent is stopping.
            request.Http.Abort();
        }
        finally
        {
            await over.CancelAsync();
            await Task.WhenAll(reading, sending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReadAsync(IReadOnlyList<LogScope> scopes, DateTimeOffset? after)
    {
        try
        {
            // The streams begin at the present ends of the logs. A search finds what was written between the page and that moment.
            var earlier = scopes.SelectMany(scope => scope.Allocations).SelectMany(ListStartedTasks).ToHashSet();
            Follow(scopes, earlier);
            var searched = request.Time.GetUtcNow();
            if (scopes.Any(scope => scope.Search.Type == LogSearch.Access)) await Task.Delay(WriteDelay, request.Time, stop);
            await SearchAsync(scopes, after, searched);
            _caughtUp.SetResult();
            while (true)
            {
                await Task.Delay(PollInterval, request.Time, stop);
                var state = request.Region.State;
                scopes = selection.Resolve(state);
                Follow(scopes, earlier);
                var until = request.Time.GetUtcNow() - WriteDelay;
                await SearchAsync(scopes.SelectMany(scope => ListPolled(state, scope)), searched, until);
                searched = until;
            }
        }
        catch (Exception e) when (e is ApiException or RegionUnavailableException)
        {
            // The browser says that the connection is lost, and continues after its last line.
            request.Http.Abort();
        }
        finally
        {
            await Task.WhenAll(_followed.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static IEnumerable<(AllocationId, string)> ListStartedTasks(Allocation allocation) =>
        allocation.TaskStates.Where(task => LogScope.HasStarted(task.Value)).Select(task => (allocation.Id, task.Key));

    private static IEnumerable<LogScope> ListPolled(RegionState state, LogScope scope)
    {
        var search = scope.Search;
        if (search.Type == LogSearch.Access) return [scope];
        if (state.FindJob(new JobId(search.Namespace, search.Job)) is not { } job) return [];
        var running = scope.Allocations.Where(allocation => !allocation.ClientTerminal).ToList();
        return from log in LogSelection.CommandLogsOf(job.Job, "")
               where (search.Task ?? log) == log
               select new LogScope(search with { Task = log }, running, AsksAllNodes: false);
    }

    private async Task SearchAsync(IEnumerable<LogScope> scopes, DateTimeOffset? after, DateTimeOffset until)
    {
        var open = scopes.Select(scope => scope.Between(after?.AddTicks(1), until)).Where(scope => !(scope.Search.Since > scope.Search.Until));
        var found = await selection.SearchAsync(open).WaitAsync(stop);
        if (found.Omitted > 0 && found.Lines.Count > 0)
            await _lines.Writer.WriteAsync(new LogRow(LogRow.Stamp(found.Lines[0].Time), "", false, $"[{found.Omitted} lines are left out here]"), stop);
        foreach (var line in found.Lines) await _lines.Writer.WriteAsync(LogRow.Of(line), stop);
    }

    /// <param name="earlier">The tasks whose first lines the search has found.</param>
    private void Follow(IEnumerable<LogScope> scopes, HashSet<(AllocationId, string)> earlier)
    {
        var room = MostTasks - _followed.Values.Count(stream => !stream.IsCompleted);
        foreach (var scope in scopes.Where(scope => scope.Search.Until is null))
        {
            foreach (var (allocation, task) in scope.ListTasks())
            {
                var isEarlier = earlier.Contains((allocation.Id, task));
                if (room == 0 || _followed.ContainsKey((allocation.Id, task)) || (isEarlier && allocation.ClientTerminal)) continue;
                var log = new LogsArguments { AllocationId = allocation.Id, Task = task, Follow = true, Plain = true, Origin = isEarlier ? "end" : "start" };
                _followed[(allocation.Id, task)] = Task.WhenAll(
                    FollowAsync(scope.Search, allocation, log with { Type = "stdout" }), FollowAsync(scope.Search, allocation, log with { Type = "stderr" }));
                room--;
            }
        }
    }

    private async Task FollowAsync(LogSearch search, Allocation allocation, LogsArguments log)
    {
        var filter = new LineFilter(search);
        var matches = new List<FoundLine>();
        var entries = new EntryFilter<FoundLine>(search.Text, matches.Add);
        try
        {
            var arguments = JsonSerializer.SerializeToUtf8Bytes(log, StreamJson.Default.LogsArguments);
            await using var call = await request.Region.CallClientAsync(allocation.NodeId, StreamMethods.Logs, arguments, stop);
            await call.CompleteAsync(stop);
            var lines = new LogLines();
            await foreach (var piece in call.ReadAllAsync(stop))
            {
                foreach (var text in lines.Add(piece)) await AddAsync(text);
            }

            if (lines.Finish() is { } last) await AddAsync(last);
        }
        catch (Exception e) when (e is ClientCallException or ClientUnreachableException or RegionUnavailableException)
        {
            // The error is the same for stdout, so it is reported once.
            if (log.Type == "stderr") await WriteAsync(ToLine($"[Cannot follow this log: {e.Message}]"));
        }

        FoundLine ToLine(string text) => new(request.Time.GetUtcNow(), allocation.Id.ToString(), LogRow.InstanceOf(allocation), log.Task, log.Type, text);

        async ValueTask AddAsync(string text)
        {
            entries.Add(ToLine(text), text);
            foreach (var line in matches.Where(filter.Accepts)) await WriteAsync(line);
            matches.Clear();
        }

        async ValueTask WriteAsync(FoundLine line)
        {
            await _caughtUp.Task.WaitAsync(stop);
            await _lines.Writer.WriteAsync(LogRow.Of(selection.WithJob(line, search)), stop);
        }
    }

    private async Task SendAsync(WebSocket socket)
    {
        while (await _lines.Reader.WaitToReadAsync(stop))
        {
            var batch = new List<LogRow>();
            while (batch.Count < MostLines && _lines.Reader.TryRead(out var line)) batch.Add(line);
            await socket.SendAsync(JsonSerializer.SerializeToUtf8Bytes(batch, JsonSerializerOptions.Web), WebSocketMessageType.Text, endOfMessage: true, stop);
            await Task.Delay(Gather, stop);
        }
    }
}

using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Actors.Api.Access;
using Actors.Api.Http;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Operations.Scaling;
using Actors.Server;
using Actors.State;
using Actors.State.Access;
using Actors.State.Jobs;
using Microsoft.AspNetCore.Http;

namespace Actors.Api.Endpoints;

/// <summary>
/// <c>/v1/client/allocation/:id/exec</c> and <c>/v1/job/:id/action</c>: a command inside a task, over a WebSocket with Nomad's frames. Its caller must be
/// heard of now and then (Nomad's tools send <c>{}</c> every 10 s), else the command is ended.
/// </summary>
internal sealed class ClientExecEndpoints(RequestAccess access)
{
    private const int LongestReason = 120;
    private const int MaxGreeting = 16 * 1024;
    private static readonly TimeSpan CloseWithin = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan KeepAwakeInterval = TimeSpan.FromSeconds(10);

    public static void Map(ApiRoutes routes, RequestAccess access)
    {
        var endpoints = new ClientExecEndpoints(access);
        routes.Group = "Client";
        routes.Socket("/v1/client/allocation/{id}/exec", "Runs a command inside a task, over a WebSocket", request => endpoints.ExecAsync(request, CommandOf));
        routes.Socket("/v1/client/allocation/{id}/forward", "Connects to a port of an allocation, over a WebSocket", endpoints.ForwardAsync);
        routes.Group = "Jobs";
        routes.Socket("/v1/job/{id}/action", "Runs an action of a job's task, over a WebSocket", request => endpoints.ExecAsync(request, ActionOf));
    }

    private Task ForwardAsync(ApiRequest request) => RelayAsync(request, allowed =>
    {
        var allocation = AllocationEndpoints.FindForClient(allowed);
        var port = allowed.Parameter("port") is { Length: > 0 } label ? label : throw ApiException.BadRequest("port must be given: the label of a port");
        var arguments = JsonSerializer.SerializeToUtf8Bytes(new ForwardArguments(allocation.Id, port), StreamJson.Default.ForwardArguments);
        return (allocation, StreamMethods.Forward, arguments);
    });

    private Task ExecAsync(ApiRequest request, Func<ApiRequest, (Allocation, ExecArguments)> read) => RelayAsync(request, allowed =>
    {
        var (allocation, arguments) = read(allowed);
        if (allowed.Http.WebSockets.IsWebSocketRequest) DemandNode(allowed, allocation, arguments.Task);
        var mayEnterNode = Requirement.InNamespace(allocation.JobId.Namespace, Capabilities.AllocNodeExec).IsMetBy(allowed.Caller.Rights);

        // A new container uses memory besides that of the allocation.
        if (allowed.Flag("new")) allowed.Demand(Requirement.InNamespace(allocation.JobId.Namespace, Capabilities.SubmitJob));
        var method = allowed.Flag("new") ? StreamMethods.ExecInNew : StreamMethods.Exec;
        return (allocation, method, JsonSerializer.SerializeToUtf8Bytes(arguments with { OnlyIsolated = !mayEnterNode }, StreamJson.Default.ExecArguments));
    });

    private async Task RelayAsync(ApiRequest request, Func<ApiRequest, (Allocation Allocation, string Method, byte[] Arguments)> read)
    {
        // Nomad's tools read the reason of a refusal from the close frame, so a WebSocket is accepted first.
        if (!request.Http.WebSockets.IsWebSocketRequest)
        {
            read(request);
            throw ApiException.BadRequest("expected a WebSocket request");
        }

        using var socket = await request.Http.WebSockets.AcceptWebSocketAsync(new WebSocketAcceptContext { KeepAliveInterval = request.Options.StreamHeartbeat });
        // Ended only after the socket's close was sent: a receive that is given up takes the socket with it.
        using var receiving = CancellationTokenSource.CreateLinkedTokenSource(request.Aborted);
        var (status, reason, heard) = (WebSocketCloseStatus.NormalClosure, "", Task.CompletedTask);
        try
        {
            if (request.Need.Deferred is { } need)
            {
                if (await ReadGreetingAsync(request, socket) is { Length: > 0 } token) request.Http.Request.Headers[RequestAccess.TokenHeader] = token;
                await access.RunAsync(request, need, TalkToTaskAsync);
            }
            else
            {
                await TalkToTaskAsync(request);
            }
        }
        catch (Exception e) when (e is ClientCallException or ClientUnreachableException or RegionUnavailableException or ApiException or WebSocketException or FormatException)
        {
            (status, reason) = (StatusOf(e), e.Message);
        }
        catch (OperationCanceledException) when (!request.Aborted.IsCancellationRequested)
        {
            (status, reason) = (WebSocketCloseStatus.PolicyViolation, $"the caller sent nothing for {request.Options.ExecSilence.TotalSeconds:0} s");
        }

        await CloseAsync(request, socket, status, reason);
        await Task.WhenAny(heard, Task.Delay(CloseWithin, request.Time));
        await receiving.CancelAsync();
        await heard.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task TalkToTaskAsync(ApiRequest allowed)
        {
            var (allocation, method, arguments) = read(allowed);
            await using var call = await allowed.Region.CallClientAsync(allocation.NodeId, method, arguments, allowed.Aborted);
            using var silence = CancellationTokenSource.CreateLinkedTokenSource(allowed.Aborted);
            heard = ReceiveAsync(call, socket, silence, allowed.Options.ExecSilence, receiving.Token);
            await using var awake = KeepAwake(allowed, allocation);
            await TalkAsync(allowed, call, socket, heard, silence.Token);
        }
    }

    /// <returns>Null: its group does not scale to zero.</returns>
    private static ITimer? KeepAwake(ApiRequest request, Allocation allocation)
    {
        if (request.Region.Usage is not { } usage || GroupOf(request.Region.State, allocation) is not { } group || !ScaledCounts.MaySleep(group)) return null;
        var need = new GroupNeed(allocation.JobId, group.Name, "somebody is connected to it");
        return request.Time.CreateTimer(_ => usage.KeepAwake(need), null, TimeSpan.Zero, KeepAwakeInterval);
    }

    // A raw_exec task sees the files of its node, and so does a command inside it.
    private static void DemandNode(ApiRequest request, Allocation allocation, string task)
    {
        if (GroupOf(request.Region.State, allocation) is not { } group || group.Tasks.Any(t => t.Driver == "raw_exec" && t.Name == task))
            request.Demand(Requirement.InNamespace(allocation.JobId.Namespace, Capabilities.AllocNodeExec));
    }

    private static async Task TalkAsync(ApiRequest request, IClientCall call, WebSocket socket, Task heard, CancellationToken silence)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(request.Aborted);
        var sending = SendAsync(call, socket, over.Token);
        try
        {
            // A caller that closes has lost its interest; so has one that says nothing.
            await await Task.WhenAny(sending, heard, Task.Delay(Timeout.InfiniteTimeSpan, silence));
        }
        finally
        {
            await over.CancelAsync();
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task CloseAsync(ApiRequest request, WebSocket socket, WebSocketCloseStatus status, string reason)
    {
        if (socket.State is not (WebSocketState.Open or WebSocketState.CloseReceived))
            return;
        using var patience = new CancellationTokenSource(CloseWithin);
        try
        {
            await socket.CloseOutputAsync(status, Short(reason), patience.Token);
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException)
        {
            // The caller is gone already: there is nobody to take leave of.
            request.Http.Abort();
        }
    }

    /// <summary>One message for each line that the client sends.</summary>
    private static async Task SendAsync(IClientCall call, WebSocket socket, CancellationToken cancellationToken)
    {
        var lines = new LineSplitter(ExecArguments.MaxLine);
        await foreach (var piece in call.ReadAllAsync(cancellationToken))
        {
            foreach (var line in lines.Add(piece))
                await socket.SendAsync(line, WebSocketMessageType.Text, endOfMessage: true, cancellationToken);
        }
    }

    /// <summary>One line for each message that the caller sends.</summary>
    private static async Task ReceiveAsync(
        IClientCall call, WebSocket socket, CancellationTokenSource silence, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var buffer = new byte[16 * 1024];
        var message = new MemoryStream();
        while (true)
        {
            silence.CancelAfter(timeout);
            var received = await socket.ReceiveAsync(buffer.AsMemory(), cancellationToken);
            if (received.MessageType == WebSocketMessageType.Close)
                return;

            // While the command reads no input, as psql during a long statement, the caller cannot be heard.
            silence.CancelAfter(Timeout.InfiniteTimeSpan);
            message.Write(buffer, 0, received.Count);
            if (message.Length >= ExecArguments.MaxLine)
                throw new ApiException(400, $"a message is larger than {ExecArguments.MaxLine} bytes");
            if (!received.EndOfMessage)
                continue;
            try
            {
                await call.WriteAsync(OneLine(message.ToArray()), cancellationToken);
            }
            catch (ClientCallException)
            {
                // The command has ended, and nobody reads its input. What it wrote and how it ended may still be under way: SendAsync tells the caller.
            }

            message.SetLength(0);
        }
    }

    // JSON has no line breaks but between its parts, where a space is as good.
    private static byte[] OneLine(byte[] json) => [.. json.Select(b => b is (byte)'\n' or (byte)'\r' ? (byte)' ' : b), (byte)'\n'];

    /// <summary>Reads the first message of a caller that cannot send headers, such as a browser: <c>{"version": 1, "auth_token": "…"}</c>.</summary>
    /// <returns>The token, or "".</returns>
    private static async Task<string> ReadGreetingAsync(ApiRequest request, WebSocket socket)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(request.Aborted);
        silence.CancelAfter(request.Options.ExecSilence);
        var buffer = new byte[MaxGreeting];
        var length = 0;
        while (true)
        {
            var received = await socket.ReceiveAsync(buffer.AsMemory(length), silence.Token);
            length += received.Count;
            if (received.EndOfMessage) break;
            if (length == buffer.Length) throw ApiException.BadRequest($"handshake: longer than {MaxGreeting} bytes");
        }

        try
        {
            using var greeting = JsonDocument.Parse(buffer.AsMemory(0, length));
            if (!greeting.RootElement.TryGetProperty("version", out var version) || !version.TryGetInt32(out var number) || number != 1) throw ApiException.BadRequest("handshake: expected version 1");
            return greeting.RootElement.TryGetProperty("auth_token", out var token) && token.ValueKind == JsonValueKind.String ? token.GetString()! : "";
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw ApiException.BadRequest($"handshake: {e.Message}");
        }
    }

    private static TaskGroup? GroupOf(RegionState state, Allocation allocation) =>
        state.FindJobVersion(allocation.JobId, allocation.JobVersion)?.TaskGroups.FirstOrDefault(g => g.Name == allocation.TaskGroup);

    private static (Allocation Allocation, ExecArguments Arguments) CommandOf(ApiRequest request)
    {
        var allocation = AllocationEndpoints.FindForClient(request);
        var task = request.Parameter("task");
        return task.Length > 0
            ? (allocation, new ExecArguments { AllocationId = allocation.Id, Task = task, Command = Command(request.Parameter("command")), Tty = request.Flag("tty") })
            : throw ApiException.BadRequest("task must be given: the name of the allocation's task to run the command in");
    }

    /// <summary>The action by its name. Without <c>allocID</c>, it runs in the latest running allocation that has it.</summary>
    private static (Allocation Allocation, ExecArguments Arguments) ActionOf(ApiRequest request)
    {
        var (state, job) = (request.Region.State, request.JobId);
        var name = request.Parameter("action");
        if (name.Length == 0)
            throw ApiException.BadRequest("action must be given: the name of an action of the job");
        var actions = state.FindJob(job)?.Job.TaskGroups.SelectMany(g => g.Tasks).SelectMany(t => t.Actions).Select(a => a.Name).Distinct().ToList() ?? throw ApiException.NotFound("job not found");

        // The caller's rights were checked for the job's namespace, so an allocation of another job is none.
        var (allocation, group, task) = (request.Parameter("allocID"), request.Parameter("group"), request.Parameter("task"));
        IEnumerable<Allocation> candidates = allocation.Length > 0
            ? [AllocationEndpoints.Find(state, allocation) is var named && named.JobId == job ? named : throw ApiException.NotFound($"allocation {allocation} is not one of job \"{job.Id}\"")]
            : state.AllocationsOfJob(job).Where(a => a.ClientStatus == AllocationClientStatus.Running && (group.Length == 0 || a.TaskGroup == group)).OrderByDescending(a => a.CreateIndex);
        foreach (var candidate in candidates)
        {
            if (GroupOf(state, candidate)?.Tasks.FirstOrDefault(t => (task.Length == 0 || t.Name == task) && t.Actions.Any(a => a.Name == name)) is { } found)
            {
                var action = found.Actions.First(a => a.Name == name);
                return (candidate, new ExecArguments { AllocationId = candidate.Id, Task = found.Name, Command = [action.Command, .. action.Args], Tty = request.Flag("tty") });
            }
        }

        throw ApiException.NotFound(
            actions.Contains(name) ? $"no running allocation has the action \"{name}\" of job \"{job.Id}\""
            : actions.Count == 0 ? $"job \"{job.Id}\" has no actions"
            : $"job \"{job.Id}\" has no action \"{name}\"; there are: {string.Join(", ", actions)}");
    }

    private static List<string> Command(string json)
    {
        if (json.Length == 0)
            throw ApiException.BadRequest("command must be given: a JSON array of the program and its arguments");
        try
        {
            using var command = JsonDocument.Parse(json);
            var words = command.RootElement.EnumerateArray().Select(w => w.GetString() ?? throw new InvalidOperationException("found null")).ToList();
            return words.Count > 0 ? words : throw new InvalidOperationException("found an empty one");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw ApiException.BadRequest($"command must be a JSON array of strings, such as [\"/bin/sh\"]: {e.Message}");
        }
    }

    // Codes of HTTP have no place among a WebSocket's: 4000 and more are free for applications.
    private static WebSocketCloseStatus StatusOf(Exception error) => error switch
    {
        ClientCallException { Status: >= 400 and < 500 and var status } => (WebSocketCloseStatus)(4000 + status - 400),
        ApiException { Status: >= 400 and < 500 and var status } => (WebSocketCloseStatus)(4000 + status - 400),
        FormatException => WebSocketCloseStatus.InvalidPayloadData,
        _ => WebSocketCloseStatus.InternalServerError,
    };

    // The reason must fit into a control frame: 123 bytes.
    private static string Short(string reason)
    {
        while (Encoding.UTF8.GetByteCount(reason) > LongestReason)
            reason = reason[..^1];
        return reason;
    }
}

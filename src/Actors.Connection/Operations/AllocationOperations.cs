using System.Net.WebSockets;
using System.Text;
using Actors.Connection.Answers;

namespace Actors.Connection.Operations;

/// <param name="LastBytes">Null: from the beginning.</param>
/// <param name="Follows">The stream stays open, and delivers what is written later.</param>
public sealed record TextRange(long? LastBytes, bool Follows);

/// <param name="Type">"stdout" or "stderr".</param>
/// <param name="NodeId">The node that keeps the log of an allocation that the servers have forgotten, or null.</param>
public sealed record TaskLog(string AllocationId, string Task, string Type, string? NodeId = null);

/// <param name="InNewContainer">Run it beside the task, in a container with the same settings.</param>
public sealed record ExecRequest(string Task, IEnumerable<string> Command, bool InNewContainer, bool HasTerminal);

public sealed class AllocationOperations(RegionClient client) : ApiArea(client)
{
    public Task<ApiList<ApiAllocation>> ListAsync(string? jobNamespace, CancellationToken cancellation, ListOptions? options = null) =>
        Get("/v1/allocations").With(options).In(jobNamespace).ListAsync<ApiAllocation>(cancellation);

    public Task<ApiAllocation> GetAsync(string id, CancellationToken cancellation, string? jobNamespace = null) =>
        Get($"/v1/allocation/{id}").In(jobNamespace).ReadAsync<ApiAllocation>(cancellation);

    public Task<ApiExplanation> ExplainAsync(string id, CancellationToken cancellation, bool withNodes = false) =>
        Get($"/v1/allocation/{id}/explain").With("nodes", withNodes).ReadAsync<ApiExplanation>(cancellation);

    public Task<ApiChange> StopAsync(string id, bool noShutdownDelay, CancellationToken cancellation) =>
        Put($"/v1/allocation/{id}/stop").With("no_shutdown_delay", noShutdownDelay).NoMembers().ReadAsync<ApiChange>(cancellation);

    /// <summary>Replaces an allocation as a drain would.</summary>
    public Task<ApiChange> MigrateAsync(string id, CancellationToken cancellation) =>
        Put($"/v1/allocation/{id}/stop").With("migrate", true).NoMembers().ReadAsync<ApiChange>(cancellation);

    /// <param name="task">Null: the running tasks.</param>
    /// <param name="allTasks">Also those that have finished.</param>
    public Task RestartAsync(string id, string? task, bool allTasks, CancellationToken cancellation) =>
        Put($"/v1/client/allocation/{id}/restart").Members(json => json.Add("TaskName", task).Add("AllTasks", allTasks)).SendAsync(cancellation);

    /// <param name="task">Null: the running tasks.</param>
    public Task SignalAsync(string id, string? task, string signal, CancellationToken cancellation) =>
        Put($"/v1/client/allocation/{id}/signal").Members(json => json.Add("Signal", signal).Add("Task", task)).SendAsync(cancellation);

    public async Task<ApiMap<ApiCheckResult>> GetChecksAsync(string id, CancellationToken cancellation) =>
        (await Get($"/v1/client/allocation/{id}/checks").SendAsync(cancellation).ConfigureAwait(false)).AsMap<ApiCheckResult>();

    public Task<ApiAllocationUsage> GetUsageAsync(string id, CancellationToken cancellation) =>
        Get($"/v1/client/allocation/{id}/stats").ReadAsync<ApiAllocationUsage>(cancellation);

    /// <summary>Where the logs of an allocation are that the servers have forgotten.</summary>
    public Task<ApiKeptLogs> GetKeptLogsAsync(string id, CancellationToken cancellation) =>
        Get($"/v1/client/allocation/{id}/kept-logs").ReadAsync<ApiKeptLogs>(cancellation);

    public Task<ApiFile> GetFileAsync(string id, string path, CancellationToken cancellation) =>
        Get($"/v1/client/fs/stat/{id}").With("path", path).ReadAsync<ApiFile>(cancellation);

    public Task<ApiList<ApiFile>> ListFilesAsync(string id, string path, CancellationToken cancellation) =>
        Get($"/v1/client/fs/ls/{id}").With("path", path).ListAsync<ApiFile>(cancellation);

    public Task<AnswerStream> OpenFileAsync(string id, string path, TextRange range, CancellationToken cancellation) =>
        OpenAsync(Get($"/v1/client/fs/stream/{id}").With("path", path), range, cancellation);

    public Task<AnswerStream> OpenLogAsync(TaskLog log, TextRange range, CancellationToken cancellation)
    {
        var request = Get($"/v1/client/fs/logs/{log.AllocationId}").With("task", log.Task).With("node_id", log.NodeId).With("type", log.Type);
        return OpenAsync(request, range, cancellation);
    }

    public Task<WebSocket> OpenExecAsync(string id, ExecRequest request, CancellationToken cancellation)
    {
        var command = JsonText.Write(json =>
        {
            json.WriteStartArray();
            foreach (var word in request.Command)
                json.WriteStringValue(word);
            json.WriteEndArray();
        });
        return Get($"/v1/client/allocation/{id}/exec")
            .With("tty", request.HasTerminal ? "true" : "false")
            .With("task", request.Task)
            .With("command", Encoding.UTF8.GetString(command))
            .With("new", request.InNewContainer)
            .OpenSocketAsync(cancellation);
    }

    /// <summary>Connects to a port of the allocation, through the servers.</summary>
    public Task<WebSocket> OpenPortAsync(string id, string portLabel, string? jobNamespace, CancellationToken cancellation) =>
        Get($"/v1/client/allocation/{id}/forward").With("port", portLabel).In(jobNamespace).OpenSocketAsync(cancellation);

    private static Task<AnswerStream> OpenAsync(ApiRequest request, TextRange range, CancellationToken cancellation) => request
        .With("plain", true)
        .With("follow", range.Follows ? "true" : "false")
        .With("origin", range.LastBytes is null ? "start" : "end")
        .With("offset", range.LastBytes ?? 0)
        .OpenAsync(cancellation);
}

using System.Collections.Concurrent;
using System.Text.Json;
using Actors.Client.Agent;
using Actors.Client.Hosting;
using Actors.Client.Link;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Serialization;
using Actors.Contracts.Variables;
using Actors.Tls;
using Grpc.Core;
using Grpc.Net.Client;

namespace Actors.Client.Variables;

/// <summary>Asks the servers for variables and identities, on behalf of tasks.</summary>
internal sealed class VariableReader(ClientStatus status, ClientOptions options, string nodeSecret, FollowedHistory history) : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, GrpcChannel> _channels = new(StringComparer.Ordinal);

    public FollowedHistory History => history;

    /// <summary>Reads variables from a server that knows all values that this node has read before.</summary>
    /// <returns>The variables, or null when no server answers; and whether the task may not read them.</returns>
    public async Task<(IReadOnlyList<TaskVariable>? Found, bool IsForbidden)> ReadAsync(VariablesQuery query, CancellationToken cancellationToken)
    {
        var marked = new VariablesQuery(query) { HistoryMark = history.Mark };
        var (answer, _) = await AskAsync(Send, cancellationToken).ConfigureAwait(false);
        if (answer is null) return (null, false);

        // The store writes in the background, so a task still starts if the disk is full.
        if (answer.HistoryMark.Length > 0) _ = history.FollowAsync(answer.HistoryMark, marked.HistoryMark);
        return (JsonSerializer.Deserialize(answer.VariablesJson.Span, ContractsJson.Default.IReadOnlyListTaskVariable), answer.IsForbidden);

        AsyncUnaryCall<VariablesAnswer> Send(ClientLink.ClientLinkClient client, string node, string secret, CallOptions call) =>
            client.ReadVariablesAsync(new VariablesQuery(marked) { NodeId = node, SecretId = secret }, call);
    }

    /// <summary>Reads variables for a task that is about to start. If no server is ready, outdated values are better than no task.</summary>
    /// <inheritdoc cref="ReadAsync" path="/returns"/>
    public async Task<(IReadOnlyList<TaskVariable>? Found, bool IsForbidden)> ReadForStartAsync(VariablesQuery query, CancellationToken cancellationToken)
    {
        var current = await ReadAsync(query, cancellationToken).ConfigureAwait(false);
        if (current.Found is not null) return current;
        return await ReadAsync(new VariablesQuery(query) { AllowStale = true }, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Why a task waits for a variable that it may not read, and what to do.</summary>
    public static string Refusal(VariablesQuery query, JobId job) =>
        $"This task may not read the variable \"{query.Path}\" in namespace \"{(query.Namespace.Length > 0 ? query.Namespace : job.Namespace)}\". A policy for its job can allow that: pbm acl policy apply{(job.Namespace == JobId.DefaultNamespace ? "" : $" -namespace {job.Namespace}")} -job {job.Id} <name> <file>";

    /// <summary>Asks the servers one after the other.</summary>
    /// <param name="ask">Sends a request with the node's ID and secret.</param>
    /// <returns>The first answer; null with the last problem when no server answers.</returns>
    public async Task<(T? Answer, string Problem)> AskAsync<T>(Func<ClientLink.ClientLinkClient, string, string, CallOptions, AsyncUnaryCall<T>> ask, CancellationToken cancellationToken)
        where T : class
    {
        var problem = "no server is known";
        foreach (var server in status.Servers.Count > 0 ? status.Servers : options.Servers)
        {
            try
            {
                var channel = _channels.GetOrAdd(server, address => GrpcChannel.ForAddress(
                    LinkConnection.ServerUrl(address, options.Tls), new GrpcChannelOptions { HttpHandler = new AgentHttpHandler(options.Tls, PeerRoles.Server, tls => new SocketsHttpHandler { UseProxy = false, SslOptions = tls }), DisposeHttpClient = true }));
                var call = new CallOptions(deadline: DateTime.UtcNow + Deadline, cancellationToken: cancellationToken);
                return (await ask(new ClientLink.ClientLinkClient(channel), status.NodeId?.ToString() ?? "", nodeSecret, call).ConfigureAwait(false), "");
            }
            catch (RpcException e) when (!cancellationToken.IsCancellationRequested && e.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Internal or StatusCode.Unknown or StatusCode.PermissionDenied or StatusCode.FailedPrecondition or StatusCode.Unimplemented)
            {
                // A server that does not know the allocation yet, or lacks the master key, is not the only one.
                problem = $"{server}: {e.Status.Detail}";
            }
        }

        cancellationToken.ThrowIfCancellationRequested();
        return (null, problem);
    }

    public void Dispose()
    {
        foreach (var channel in _channels.Values) channel.Dispose();
    }
}

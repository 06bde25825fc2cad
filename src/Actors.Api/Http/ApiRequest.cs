using System.Buffers;
using System.Globalization;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json.Serialization.Metadata;
using Actors.Api.Access;
using Actors.Api.Hosting;
using Actors.Api.Models;
using Actors.Api.Telemetry;
using Actors.Contracts;
using Actors.Contracts.Tracing;
using Actors.Server;
using Actors.Server.Access;
using Actors.Server.Admission;
using Actors.State;
using Actors.State.Access;
using Actors.State.Operators;
using Microsoft.AspNetCore.Http;

namespace Actors.Api.Http;

/// <summary>One request under way: what it asks, the region it asks, and how it is answered.</summary>
internal sealed class ApiRequest(HttpContext http, IRegion region, ApiOptions options, JobAdmission admission, TimeProvider time)
{
    private const int CompressFrom = 1024;
    private const int GuidBytes = 16;

    /// <summary>How soon a blocking query notices a change of what a replica does not watch.</summary>
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(500);

    private QueryOptions? _query;

    public HttpContext Http => http;

    public IRegion Region => region;

    public ApiOptions Options => options;

    /// <summary>Checks jobs that are not to be registered yet.</summary>
    public JobAdmission Admission => admission;

    public TimeProvider Time => time;

    /// <summary>The body as far as it was read.</summary>
    public ReadOnlyMemory<byte> Body { get; set; }

    public CancellationToken Aborted => http.RequestAborted;

    /// <summary>The id in the path, unescaped; it may contain slashes for jobs.</summary>
    public string Id { get; init; } = "";

    /// <summary>The id in the path as that of an object with a UUID. What is no UUID names nothing: there is no such object.</summary>
    public T IdAs<T>() where T : struct, IUuid<T> => Guid.TryParseExact(Id, "D", out var id) ? T.From(id) : default;

    /// <summary>What the path names within it, unescaped: a version's tag; "" when nothing.</summary>
    public string Part { get; init; } = "";

    /// <summary>Who asks, and what they may do.</summary>
    public Caller Caller { get; set; } = Caller.Unrestricted;

    /// <summary>What the request is about, for the audit log, where its path does not say it; null: the path does.</summary>
    public string? Subject { get; set; }

    /// <summary>Checks the caller's rights in a state that is newer than the one by which the caller was identified.</summary>
    public Action<RegionState>? CheckCaller { get; set; }

    /// <summary>Whether its method is one that changes something. A WebSocket over HTTP/2 begins with CONNECT.</summary>
    public bool IsChange => http.Request.Method is not ("GET" or "HEAD" or "OPTIONS" or "CONNECT");

    /// <summary>Whether it has sent a command that was not refused.</summary>
    public bool MayHaveEffect { get; private set; }

    /// <summary>What the route declares.</summary>
    public Need Need { get; set; } = Need.Filtered;

    /// <summary>Whether the caller has one of the route's capabilities in a namespace. Lists leave out what the caller does not see.</summary>
    public bool Sees(string ofNamespace) => Caller.Rights.IsManagement || Requirement.InNamespace(ofNamespace, Need.AnyOf).IsMetBy(Caller.Rights);

    /// <summary>Requires one of the route's capabilities in a namespace that only the body names.</summary>
    /// <exception cref="ApiException">The caller has none: 403.</exception>
    public void Demand(string ofNamespace) => Demand(Requirement.InNamespace(ofNamespace, Need.AnyOf));

    /// <exception cref="ApiException">The caller does not meet the requirement: 403.</exception>
    public void Demand(Requirement requirement)
    {
        if (!requirement.IsMetBy(Caller.Rights)) throw ApiException.Denied(Caller, requirement);
    }

    /// <summary>Checks the route's need once more, because it depends on a state that may have changed while the request waited.</summary>
    /// <exception cref="ApiException">The caller does not meet it: 403.</exception>
    public void DemandAgain() => Demand(Need.Of(this));

    /// <summary>The common query parameters.</summary>
    /// <exception cref="ApiException">One of them can't be read.</exception>
    public QueryOptions Query => _query ??= QueryOptions.From(http.Request.Query);

    /// <summary>A parameter of the query by name, "" when it is not given.</summary>
    public string Parameter(string name) => http.Request.Query[name].ToString();

    public bool Flag(string name) => QueryOptions.Flag(http.Request.Query, name);

    /// <summary>The index of a check-and-set, or null for an unconditional write.</summary>
    /// <exception cref="ApiException">It is no number. An empty one mostly comes from an unset variable of a script.</exception>
    public ulong? ExpectedIndex
    {
        get
        {
            if (!http.Request.Query.TryGetValue("cas", out var text)) return null;
            return ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
                ? index
                : throw ApiException.BadRequest($"can not parse cas: found \"{text}\", expected a number");
        }
    }

    /// <summary>The job that a path's id means, in the namespace of the query.</summary>
    /// <exception cref="ApiException">All namespaces were asked for: one job lives in one.</exception>
    public JobId JobId => new(SingleNamespace, Id);

    /// <exception cref="ApiException">All namespaces were asked for.</exception>
    public string SingleNamespace => Query.AllNamespaces
        ? throw ApiException.BadRequest("namespace \"*\" is for lists: name one namespace")
        : Query.Namespace;

    public CommandContext NewCommand() => ContextOf(Guid.NewGuid());

    /// <summary>
    /// A context whose request ID is the same when the caller repeats this request with its <c>idempotency_token</c>. The owner then answers as it did before.
    /// So a handler may use it for one command only, and must derive the IDs that it creates from the request ID.
    /// </summary>
    public CommandContext NewRepeatableCommand()
    {
        if (Parameter("idempotency_token").Length == 0) return NewCommand();

        // Another request with the same token must not be acknowledged in place of the first one.
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var sent = http.Request;
        hash.AppendData(System.Text.Encoding.UTF8.GetBytes($"{RequestAccess.SecretOf(sent)}\n{sent.Method} {sent.Path}{sent.QueryString}\n"));
        hash.AppendData(Body.Span);
        return ContextOf(new Guid(hash.GetHashAndReset().AsSpan(0, GuidBytes)));
    }

    private CommandContext ContextOf(Guid requestId) =>
        new(requestId.ToString("D"), time.GetUtcNow() + options.WriteTimeout, Tracer.Current) { SeenIndex = region.State.Index };

    /// <summary>Sends a command and gives its reply.</summary>
    /// <exception cref="ApiException">It was refused.</exception>
    public async Task<TReply> SendAsync<TReply>(IRegionCommand command) where TReply : class, ICommandReply =>
        await SendAnyAsync(command) is TReply reply
            ? reply
            : throw new InvalidOperationException($"{command.GetType().Name} was not answered with {typeof(TReply).Name}");

    /// <summary>Sends a command that may be answered in several ways, if the caller may do what it does.</summary>
    /// <exception cref="ApiException">It was refused.</exception>
    public Task<ICommandReply> SendAnyAsync(IRegionCommand command)
    {
        if (!Caller.Rights.IsManagement)
        {
            foreach (var requirement in MessageRequirements.Of(command, region.State))
                Demand(requirement);
        }

        return SendAuthorizedAsync(command);
    }

    /// <summary>Sends a command that enforces an index.</summary>
    /// <returns>Null: the index was another one.</returns>
    /// <exception cref="ApiException">It was refused for another reason.</exception>
    public async Task<CommandAccepted?> SendOrConflictAsync(IRegionCommand command)
    {
        try
        {
            return await SendAsync<CommandAccepted>(command);
        }
        catch (ApiException e) when (e.Status == 409)
        {
            return null;
        }
    }

    /// <summary>Sends a command that deletes something. What does not exist is deleted: scripts that clean up run more than once.</summary>
    /// <exception cref="ApiException">It was refused for another reason.</exception>
    public async Task DeleteAsync(IRegionCommand command)
    {
        try
        {
            SetIndex((await SendAsync<CommandAccepted>(command)).Index);
        }
        catch (ApiException e) when (e.Status == 404)
        {
            SetIndex(region.State.Index);
        }
    }

    /// <summary>Sends a command for which the handler itself has checked that the caller may do it.</summary>
    /// <exception cref="ApiException">It was refused.</exception>
    public async Task<ICommandReply> SendAuthorizedAsync(IRegionCommand command)
    {
        // The region answers by the command's own deadline: this is for a region that doesn't.
        using var patience = Within(options.WriteTimeout + TimeSpan.FromSeconds(5));
        var hadEffect = MayHaveEffect;
        MayHaveEffect = true;
        var reply = await region.SendAsync(command, patience.Token);
        if (reply is not CommandRefused refused) return reply;
        MayHaveEffect = hadEffect || refused.Kind == RefusalKind.Timeout;
        throw Refusal(refused);
    }

    /// <summary>The region's state as it is now, without waiting for a change: all of which anybody was told, for a consistent read all that is committed, or, for a stale one, what this server has.</summary>
    /// <exception cref="RegionUnavailableException">There is no leader, and the read isn't stale.</exception>
    public Task<RegionState> ReadOnceAsync() => Query.Stale ? Task.FromResult(region.State) : ReadCurrentAsync(Query.Consistent);

    /// <summary>The state with all acknowledged changes, whatever the query says.</summary>
    /// <param name="isConsistent">Also with those that are committed, but not acknowledged yet.</param>
    /// <exception cref="RegionUnavailableException">There is no leader.</exception>
    public async Task<RegionState> ReadCurrentAsync(bool isConsistent = false)
    {
        using var patience = Within(options.ReadTimeout);
        var state = isConsistent ? await region.Replica.ReadConsistentAsync(patience.Token) : await region.Replica.ReadAcknowledgedAsync(patience.Token);
        CheckCaller?.Invoke(state);
        return state;
    }

    /// <summary>Views work without a leader, even for a revoked token. So they ask this before they fetch more than statistics from a node.</summary>
    /// <returns>False if no leader answers in time.</returns>
    public async Task<bool> TryConfirmCallerAsync()
    {
        if (CheckCaller is null) return true;
        using var patience = Within(TimeSpan.FromSeconds(2));
        try
        {
            CheckCaller(await region.Replica.ReadAcknowledgedAsync(patience.Token));
            return true;
        }
        catch (Exception e) when (e is RegionUnavailableException or OperationCanceledException && !Aborted.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>
    /// Waits for what is committed when this server does not know what the request names: it may be behind, or still be reading its log, and must not
    /// say that there is no such object.
    /// </summary>
    /// <exception cref="RegionUnavailableException">There is no leader to ask.</exception>
    public async Task CatchUpAsync()
    {
        if (!IsKnown(Id) || !IsKnown(Parameter("node_id")))
            await ReadOnceAsync();
    }

    private bool IsKnown(string named)
    {
        var state = region.State;
        return !Guid.TryParseExact(named, "D", out var id)
            || state.FindAllocation(AllocationId.From(id)) is not null
            || state.FindNode(NodeId.From(id)) is not null
            || state.FindDeployment(DeploymentId.From(id)) is not null
            || state.FindEvaluation(EvaluationId.From(id)) is not null
            || state.Operator.HostVolumes.ContainsKey(named);
    }

    /// <summary>The state that a read sees: after a change of one of the targets (blocking), this server's own (stale), or the leader's latest.</summary>
    /// <returns>The state, and the index of the targets' last change in it, which is the answer's. An answer that there is no such object has it, too, so that callers can wait for it.</returns>
    /// <exception cref="RegionUnavailableException">There is no leader, and the read isn't stale.</exception>
    public async Task<(RegionState State, ulong Index)> ReadAsync(params WatchTarget[] targets)
    {
        var state = await ReadStateAsync(targets);
        var index = targets.Max(state.IndexOf);
        SetIndex(index);
        return (state, index);
    }

    /// <summary>
    /// The same for objects that a replica does not watch, because they change rarely and few callers wait for them: variables, namespaces, access control.
    /// A blocking query looks at them regularly.
    /// </summary>
    /// <param name="indexOf">The index of the last change of what is read; of something that does not exist, that of all its kind.</param>
    /// <exception cref="RegionUnavailableException">There is no leader, and the read isn't stale.</exception>
    public async Task<(RegionState State, ulong Index)> ReadPolledAsync(Func<RegionState, ulong> indexOf)
    {
        var state = await ReadOnceAsync();
        var began = time.GetTimestamp();
        while (Query.Index > 0 && FindIndex() <= Query.Index && time.GetElapsedTime(began) < Query.Wait)
        {
            await Task.Delay(Look, time, Aborted);
            state = region.State;
            CheckCaller?.Invoke(state);
        }

        // Before the first change Nomad says 1, with which a client can wait.
        var index = Math.Max(1, FindIndex());
        SetIndex(index);
        return (state, index);

        // A restore changes everything, and the index must not go back with it.
        ulong FindIndex() => Math.Max(state.RestoredIndex, indexOf(state));
    }

    /// <inheritdoc cref="ReadPolledAsync"/>
    public async Task<(OperatorState State, ulong Index)> ReadOperatorsAsync(Func<OperatorState, ulong> indexOf)
    {
        var (state, index) = await ReadPolledAsync(state => indexOf(state.Operator));
        return (state.Operator, index);
    }

    private async Task<RegionState> ReadStateAsync(WatchTarget[] targets)
    {
        if (Query.Index == 0)
            return await ReadOnceAsync();

        // Many callers that wait equally long would all come back at once: each waits up to a sixteenth longer.
        var wait = Query.Wait + TimeSpan.FromTicks(Random.Shared.NextInt64((Query.Wait.Ticks / 16) + 1));
        using var waiting = Within(wait + options.ReadTimeout);
        ApiMetrics.BlockingQueries.Add(1);
        try
        {
            var state = await region.Replica.WaitForAnyChangeAsync(targets, Query.Index, wait, waiting.Token);
            CheckCaller?.Invoke(state);
            return state;
        }
        finally
        {
            ApiMetrics.BlockingQueries.Add(-1);
        }
    }

    /// <summary>Answers with JSON, and with Nomad's headers when the answer has an index.</summary>
    public async Task WriteJsonAsync<T>(T value, ulong? index = null, int status = 200)
    {
        if (index is { } known)
            SetIndex(known);
        using var json = JsonPieces.Of(value, JsonTypeOf<T>());
        await WriteBytesAsync(json.Text, "application/json", status);
    }

    /// <summary>Answers with an array whose items are made while it is sent. An error after the first items ends the connection.</summary>
    public async Task WriteLongJsonArrayAsync<T>(IEnumerable<T> items, ulong index)
    {
        using var parts = JsonArrayParts.Of(items, JsonTypeOf<T>()).GetEnumerator();
        parts.MoveNext();
        SetIndex(index);
        await using var gzip = BeginBody("application/json", 200, isLong: true) ? Gzip() : null;
        do
        {
            await (gzip ?? http.Response.Body).WriteAsync(parts.Current, Aborted);
        }
        while (parts.MoveNext());
    }

    /// <summary>Answers with text.</summary>
    public Task WriteTextAsync(string text, int status = 200) =>
        WriteBytesAsync(System.Text.Encoding.UTF8.GetBytes(text), "text/plain; charset=utf-8", status);

    /// <summary>Answers with bytes, compressed when the caller takes gzip and it is worth it.</summary>
    /// <param name="compressed">The same with gzip, for bytes that many callers get; null: they are compressed for this one.</param>
    public Task WriteBytesAsync(ReadOnlyMemory<byte> body, string contentType, int status = 200, Func<ReadOnlyMemory<byte>>? compressed = null) =>
        WriteBytesAsync(new ReadOnlySequence<byte>(body), contentType, status, compressed);

    private async Task WriteBytesAsync(ReadOnlySequence<byte> body, string contentType, int status, Func<ReadOnlyMemory<byte>>? compressed = null)
    {
        var response = http.Response;
        if (BeginBody(contentType, status, isLong: body.Length >= CompressFrom))
        {
            if (compressed is not null)
            {
                var bytes = compressed();
                response.ContentLength = bytes.Length;
                await response.Body.WriteAsync(bytes, Aborted);
                return;
            }

            await using var gzip = Gzip();
            foreach (var piece in body)
                await gzip.WriteAsync(piece, Aborted);
            return;
        }

        response.ContentLength = body.Length;
        foreach (var piece in body)
            await response.Body.WriteAsync(piece, Aborted);
    }

    /// <returns>Whether the body is to be compressed.</returns>
    private bool BeginBody(string contentType, int status, bool isLong)
    {
        var response = http.Response;
        (response.StatusCode, response.ContentType, response.Headers.Vary) = (status, contentType, "Accept-Encoding");
        if (!isLong || !AcceptsGzip(http.Request))
            return false;

        response.Headers.ContentEncoding = "gzip";
        return true;
    }

    private GZipStream Gzip() => new(http.Response.Body, CompressionLevel.Fastest, leaveOpen: true);

    private JsonTypeInfo<T> JsonTypeOf<T>() => (JsonTypeInfo<T>)(Query.Pretty ? ApiJson.Indented : ApiJson.Compact).GetTypeInfo(typeof(T))!;

    /// <summary>Sets Nomad's headers: the answer's index, whether there is a leader, and how old the answer may be.</summary>
    public void SetIndex(ulong index)
    {
        var headers = http.Response.Headers;
        headers["X-Nomad-Index"] = index.ToString(CultureInfo.InvariantCulture);
        headers["X-Nomad-KnownLeader"] = region.Leader is null ? "false" : "true";
        // Any other answer waited until this server had what the leader has.
        headers["X-Nomad-LastContact"] = (Query.Stale ? (long)region.Replica.LastContact.TotalMilliseconds : 0).ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>The page after this one begins here.</summary>
    public void SetNextToken(string token)
    {
        if (token.Length > 0)
            http.Response.Headers["X-Nomad-NextToken"] = token;
    }

    /// <summary>Ends with the request, or after a time.</summary>
    public CancellationTokenSource Within(TimeSpan time)
    {
        var source = CancellationTokenSource.CreateLinkedTokenSource(Aborted);
        source.CancelAfter(time);
        return source;
    }

    private static bool AcceptsGzip(HttpRequest request)
    {
        foreach (var value in request.GetTypedHeaders().AcceptEncoding)
        {
            if (value.Value.Equals("gzip", StringComparison.OrdinalIgnoreCase) && value.Quality is not 0)
                return true;
        }

        return false;
    }

    /// <summary>What a refusal is answered with.</summary>
    public static ApiException Refusal(CommandRefused refused) => new(Server.Gateway.RegionGateway.StatusOf(refused.Kind), refused.Message);
}

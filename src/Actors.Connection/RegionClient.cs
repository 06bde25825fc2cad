using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text.Json;
using System.Web;
using Actors.Connection.Answers;
using Actors.Connection.Operations;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Serialization;
using Actors.Contracts.Tracing;

namespace Actors.Connection;

/// <summary>The typed client of the HTTP API, for <c>pbm</c> and Aspire. Every request has a deadline, and every answer a size limit.</summary>
public abstract class RegionClient : IDisposable
{
    private const long MaxAnswerBytes = 512L * 1024 * 1024;
    private const int AskFirstFrom = 1024 * 1024;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    /// <summary>How long a busy region is asked again before the command fails.</summary>
    private static readonly TimeSpan BusyLimit = TimeSpan.FromMinutes(5);

    private readonly HttpClient _http;
    private int _rejections;
    private string? _advice;

    protected RegionClient(AgentConnection connection)
    {
        (Connection, _http) = (connection, connection.Http);
        _http.Timeout = Timeout.InfiniteTimeSpan;
        _http.MaxResponseContentBufferSize = MaxAnswerBytes;
    }

    public JobOperations Jobs => new(this);

    public KeptFileOperations KeptFiles => new(this);

    public ReleaseOperations Releases => new(this);
    public ChangeOperations Changes => new(this);

    public EvaluationOperations Evaluations => new(this);

    public DeploymentOperations Deployments => new(this);

    public AllocationOperations Allocations => new(this);

    public NodeOperations Nodes => new(this);

    public VolumeOperations Volumes => new(this);

    public CsiOperations Csi => new(this);

    public VariableOperations Variables => new(this);

    public ServiceOperations Services => new(this);

    public IngressOperations Ingress => new(this);

    public ImageOperations Images => new(this);

    public FollowOperations Follows => new(this);

    public AlertOperations Alerts => new(this);

    public AccessOperations Access => new(this);

    public QuotaOperations Quotas => new(this);

    public AgentOperations Agent => new(this);

    public OperatorOperations Operator => new(this);

    public DebugOperations Debug => new(this);

    public MessageOperations Messages => new(this);

    public ObjectOperations<ApiNamedThing, NamedThingRequest> Namespaces => new(this, "namespace");

    public ObjectOperations<ApiNamedThing, NamedThingRequest> NodePools => new(this, "node/pool");

    public Uri Address => Connection.Address;

    /// <summary>The namespace that requests name unless they have their own; null: the default one.</summary>
    public string? Namespace { get; protected init; }

    /// <summary>The namespace of what the caller has looked up, for changes whose URL has only an ID; null for none.</summary>
    public string? NamespaceOfSubject { get; set; }

    /// <summary>How many requests the agent rejected because the region was busy. They were sent again.</summary>
    public int Rejections => Volatile.Read(ref _rejections);

    /// <summary>Null: the agent's own.</summary>
    protected string? Region { get; init; }

    /// <summary>A server responds from its own state, without asking the leader.</summary>
    protected bool AcceptsStale { get; init; }

    protected AgentConnection Connection { get; }

    /// <summary>Reads something.</summary>
    /// <param name="path">Such as <c>/v1/jobs</c>; ids in it already escaped.</param>
    /// <param name="query">Further parameters.</param>
    /// <param name="cancellation">Nobody waits any more.</param>
    /// <exception cref="ApiException">The agent answered with an error.</exception>
    public Task<Answer> GetAsync(string path, CancellationToken cancellation, params (string Name, string? Value)[] query) =>
        SendAsync(HttpMethod.Get, path, null, query, cancellation);

    /// <summary>Changes something.</summary>
    public Task<Answer> PutAsync(string path, ReadOnlyMemory<byte> json, CancellationToken cancellation, params (string Name, string? Value)[] query) =>
        SendAsync(HttpMethod.Put, path, json, query, cancellation);

    /// <summary>Changes something, with a body written by hand.</summary>
    public Task<Answer> PutAsync(string path, Action<Utf8JsonWriter> body, CancellationToken cancellation, params (string Name, string? Value)[] query) =>
        PutAsync(path, JsonText.Write(body), cancellation, query);

    /// <summary>Removes something.</summary>
    public Task<Answer> DeleteAsync(string path, CancellationToken cancellation, params (string Name, string? Value)[] query) =>
        SendAsync(HttpMethod.Delete, path, null, query, cancellation);

    /// <summary>Sends a request, and gives its answer as it is.</summary>
    public async Task<HttpResponseMessage> SendRawAsync(HttpRequestMessage request, CancellationToken cancellation, TimeSpan? within = null)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(within ?? Deadline);
        return await TrySendAsync(request, deadline, within ?? Deadline, cancellation).ConfigureAwait(false);
    }

    /// <summary>Opens a stream; the deadline is for its beginning only.</summary>
    /// <exception cref="ApiException">The agent answered with an error.</exception>
    public async Task<AnswerStream> OpenAsync(HttpRequestMessage request, TimeSpan? within, CancellationToken cancellation)
    {
        var response = await SendRawAsync(request, cancellation, within).ConfigureAwait(false);
        var body = await AnswerStream.OpenAsync(response, Address, cancellation).ConfigureAwait(false);
        if (response.IsSuccessStatusCode)
            return body;
        await using (body)
            throw Refusal(response, await body.ReadToEndAsync(cancellation).ConfigureAwait(false));
    }

    /// <summary>Opens a WebSocket.</summary>
    public async Task<WebSocket> OpenSocketAsync(string path, CancellationToken cancellation, params (string Name, string? Value)[] query)
    {
        var agent = _http.BaseAddress!;
        var target = new Uri((agent.Scheme == "https" ? "wss" : "ws") + agent.GetLeftPart(UriPartial.Authority)[agent.Scheme.Length..] + Url(path, query));
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Deadline);
        using var handshake = new SocketHandshake(_http);
        using var invoker = new HttpMessageInvoker(handshake, disposeHandler: false);
        var socket = new ClientWebSocket();
        try
        {
            if (_http.DefaultRequestHeaders.TryGetValues(AgentConnection.TokenHeader, out var tokens))
                socket.Options.SetRequestHeader(AgentConnection.TokenHeader, tokens.First());
            await socket.ConnectAsync(target, invoker, deadline.Token).ConfigureAwait(false);
            return socket;
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException)
        {
            socket.Dispose();
            cancellation.ThrowIfCancellationRequested();
            if (handshake.Status is not { } status)
                throw Failure($"cannot reach an agent at {Address} ({e.Message})", e);
            var reason = handshake.Reason.Length > 0 ? $": {handshake.Reason}" : "";
            throw Failure($"the agent at {Address} answered {(int)status} to {path}{reason}", e);
        }
    }

    /// <summary>A path with its parameters, region and namespace included.</summary>
    public string Url(string path, params (string Name, string? Value)[] query)
    {
        var all = query.Where(parameter => parameter.Value is not null).ToList();
        if (Region is not null && !IsGiven("region"))
            all.Add(("region", Region));
        if (Namespace is not null && !IsGiven("namespace"))
            all.Add(("namespace", Namespace));
        if (AcceptsStale)
            all.Add(("stale", "true"));
        if (all.Count == 0)
            return path;
        var separator = path.Contains('?') ? '&' : '?';
        return path + separator + string.Join('&', all.Select(parameter => $"{Uri.EscapeDataString(parameter.Name)}={Uri.EscapeDataString(parameter.Value!)}"));

        // The path of "pbm operator api" may have a query of its own.
        bool IsGiven(string name) =>
            all.Exists(parameter => parameter.Name == name) || path.Replace('?', '&').Contains($"&{name}=", StringComparison.Ordinal);
    }

    public void Dispose() => Connection.Dispose();

    /// <inheritdoc cref="AgentConnection.UseMachineToken"/>
    protected void UseMachineToken(string file) => _advice = Connection.UseMachineToken(file);

    /// <summary>Creates the exception for a request that no agent answered.</summary>
    protected internal abstract Exception Failure(string message, Exception? cause = null);

    /// <summary>Says why a connection failed, and which setting of the program would help.</summary>
    protected abstract string Describe(HttpRequestException e);

    /// <summary>Sends a request that changes nothing, and so may be repeated.</summary>
    protected internal virtual Task<Answer> SendReadAsync(Func<Task<Answer>> read, CancellationToken cancellation) => read();

    /// <summary>Called before each request that may change something.</summary>
    /// <param name="jobNamespace">The namespace of the change, or null for none.</param>
    protected virtual Task OnChangingAsync(string? jobNamespace, CancellationToken cancellation) => Task.CompletedTask;

    protected virtual void OnFirstRejection()
    {
    }

    internal async Task<Answer> SendAsync(
        HttpMethod method, string path, ReadOnlyMemory<byte>? body, (string Name, string? Value)[] query,
        CancellationToken cancellation, TimeSpan wait = default, (string Name, string Value)? header = null)
    {
        var begun = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                return await SendOnceAsync(method, path, body, query, header, wait, cancellation).ConfigureAwait(false);
            }
            catch (ApiException e)
                when (e is { Status: HttpStatusCode.TooManyRequests, RetryAfter: { } retryAfter } && Stopwatch.GetElapsedTime(begun) + retryAfter < BusyLimit)
            {
                if (Interlocked.Increment(ref _rejections) == 1)
                    OnFirstRejection();

                // All callers that were rejected together would come back together.
                await Task.Delay(retryAfter * (1 + Random.Shared.NextDouble()), cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task<Answer> SendOnceAsync(
        HttpMethod method, string path, ReadOnlyMemory<byte>? body, (string Name, string? Value)[] query, (string Name, string Value)? header,
        TimeSpan wait, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(method, Url(path, query));
        if (header is var (name, value))
            request.Headers.TryAddWithoutValidation(name, value);
        if (body is { } json)
        {
            request.Content = new ReadOnlyMemoryContent(json) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };

            // The agent refuses what is too large before it is sent. Otherwise it would end the connection, and its reason would be lost.
            request.Headers.ExpectContinue = json.Length > AskFirstFrom;
        }

        // A blocking query may take its wait and a sixteenth more before the agent answers.
        var limit = Deadline + (wait * 1.0625);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(limit);
        using var response = await TrySendAsync(request, deadline, limit, cancellation).ConfigureAwait(false);
        var bytes = await ReadBodyAsync(response, deadline, limit, cancellation).ConfigureAwait(false);
        if (response.Content.Headers.ContentType?.MediaType == "text/html")
            throw Failure($"{Address} is another web server, not an agent. By default, agents listen on port 4646.");
        if (response.StatusCode == HttpStatusCode.BadRequest && bytes.AsSpan().IndexOf("HTTP/2 only endpoint"u8) >= 0)
            throw Failure($"{Address} is the port for clients (RPC) of an agent. Use the port of its HTTP API instead. Default: 4646.");
        if (!response.IsSuccessStatusCode)
            throw Refusal(response, bytes);
        var index = response.Headers.TryGetValues("X-Nomad-Index", out var values) && ulong.TryParse(values.First(), CultureInfo.InvariantCulture, out var parsed)
            ? parsed
            : 0;
        if (bytes.Length == 0)
            return new Answer(default, index);
        try
        {
            using var document = JsonDocument.Parse(bytes);
            return new Answer(document.RootElement.Clone(), index)
            {
                NextPage = response.Headers.TryGetValues("X-Nomad-NextToken", out var next) ? next.First() : "",
                MessageType = response.Headers.TryGetValues(GatewayProtocol.HttpTypeHeader, out var types) ? types.First() : null,
            };
        }
        catch (JsonException e)
        {
            throw Failure($"{Address} answered {method} {path} with invalid JSON ({e.Message}). Check that it is the address of an agent", e);
        }
    }

    private async Task<byte[]> ReadBodyAsync(HttpResponseMessage response, CancellationTokenSource deadline, TimeSpan limit, CancellationToken cancellation)
    {
        try
        {
            return await response.Content.ReadAsByteArrayAsync(deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            throw Failure($"The agent at {Address} did not complete its answer within {GoDuration.Format(limit)}. Try again.", e);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or InvalidDataException)
        {
            throw Failure(AnswerStream.DescribeBreak(Address), e);
        }
    }

    private string? NamespaceOf(HttpRequestMessage request)
    {
        var url = new Uri(Address, request.RequestUri!);
        return url.AbsolutePath.Split('/') switch
        {
            // Commands that only look into a service wake it too.
            [_, "v1", "job", _, "wake"] => null,
            [_, "v1", "volume", "host", "create" or "register"] or [_, "v1", "allocation" or "client" or "deployment", ..] => NamespaceOfSubject,
            [_, "v1", "job" or "jobs" or "var" or "volume" or "volumes" or "service" or "ingress", ..] =>
                HttpUtility.ParseQueryString(url.Query)["namespace"] ?? JobId.DefaultNamespace,
            _ => null,
        };
    }

    private ApiException Refusal(HttpResponseMessage response, byte[] body) => new(response.StatusCode, System.Text.Encoding.UTF8.GetString(body).Trim())
    {
        Code = ApiException.CodeOf(response),
        Server = Address,
        RetryAfter = response.Headers.RetryAfter?.Delta,
        Advice = _advice,
    };

    private async Task<HttpResponseMessage> TrySendAsync(HttpRequestMessage request, CancellationTokenSource deadline, TimeSpan limit, CancellationToken cancellation)
    {
        if (request.Method != HttpMethod.Get)
            await OnChangingAsync(NamespaceOf(request), cancellation).ConfigureAwait(false);

        // Otherwise HttpClient names a step of its own as the parent, which is not exported.
        if (Tracer.Current is { } trace)
            request.Headers.TryAddWithoutValidation("traceparent", trace);
        try
        {
            return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            var waited = deadline.IsCancellationRequested ? limit : AgentConnection.ConnectWithin;
            throw Failure($"no answer from {Address} within {GoDuration.Format(waited)}", e);
        }
        catch (SocketException e)
        {
            // HttpClient does not wrap the error of a connection that is reset at once.
            throw Failure($"The agent at {Address} closed the connection. Try again.", e);
        }
        catch (HttpRequestException e)
        {
            throw Failure(Describe(e), e);
        }
    }
}

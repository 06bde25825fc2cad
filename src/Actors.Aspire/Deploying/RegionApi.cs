using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Connection;
using Actors.Contracts;
using Actors.Contracts.Serialization;
using Actors.Deploy;
using Microsoft.Extensions.Configuration;

namespace Actors.Aspire.Deploying;

/// <summary>The HTTP API of the agent that the variables or the context of <c>pbm</c> name, for one namespace.</summary>
internal sealed class RegionApi : IDisposable
{
    private const int Attempts = 10;
    private const int MaxAnswerBytes = 32 * 1024 * 1024;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly AgentConnection _connection;
    private readonly HttpClient _http;
    private readonly string _place;
    private bool _hasAnswered;

    /// <exception cref="DeployException">A setting is invalid.</exception>
    public RegionApi(IConfiguration settings, string ns)
    {
        try
        {
            var context = new ContextStore(name => settings[name]).Choose();
            _connection = new AgentConnection(name => settings[name], context, Environment.CurrentDirectory, TimeProvider.System);
        }
        catch (ConnectionException e)
        {
            throw new DeployException($"Cannot use the context or the NOMAD_* variables: {e.Message}", e);
        }

        _connection.UseMachineToken(MachineToken.DefaultFile);
        _connection.Handler.AllowAutoRedirect = false;
        _http = _connection.Http;
        (_http.Timeout, _http.MaxResponseContentBufferSize) = (Deadline, MaxAnswerBytes);
        _place = $"namespace={Uri.EscapeDataString(ns)}{(settings["NOMAD_REGION"] is { Length: > 0 } region ? $"&region={Uri.EscapeDataString(region)}" : "")}";
    }

    public Uri Address => _connection.Address;

    public static CommandContext NewContext() => new(Guid.NewGuid().ToString("D"), TimeProvider.System.GetUtcNow() + Deadline, null);

    /// <summary>Sends a request of the image store as it is.</summary>
    public Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellation) => _http.SendAsync(request, cancellation);

    /// <param name="what">Completes "Cannot …" in an error.</param>
    /// <returns>Null: there is no such object.</returns>
    public async Task<JsonNode?> FindAsync(string path, string what, CancellationToken cancellation)
    {
        using var answer = await SendAsync(HttpMethod.Get, path, null, isRepeatable: true, cancellation).ConfigureAwait(false);
        return answer.StatusCode == HttpStatusCode.NotFound ? null : await ReadJsonAsync(answer, what, cancellation).ConfigureAwait(false);
    }

    /// <returns>Null: the object has changed since it was read.</returns>
    public async Task<JsonNode?> PutAsync(string path, JsonNode body, string what, CancellationToken cancellation)
    {
        using var answer = await SendAsync(HttpMethod.Put, path, Encoding.UTF8.GetBytes(body.ToJsonString()), isRepeatable: false, cancellation).ConfigureAwait(false);
        return answer.StatusCode == HttpStatusCode.Conflict && path.Contains("cas=", StringComparison.Ordinal) ? null : await ReadJsonAsync(answer, what, cancellation).ConfigureAwait(false);
    }

    /// <summary>Sends a command or a query. The region carries out a repeated command only once.</summary>
    public async Task<TAnswer> AskAsync<TAnswer>(object message, string what, CancellationToken cancellation)
    {
        byte[] body;
        using (WireClock.By(TimeProvider.System))
            body = Manifests.Write(message);
        using var answer = await SendAsync(HttpMethod.Put, $"/v1/message?type={Uri.EscapeDataString(Manifests.Of(message))}", body, isRepeatable: true, cancellation).ConfigureAwait(false);
        var bytes = await ReadAsync(answer, what, cancellation).ConfigureAwait(false);
        return answer.Headers.TryGetValues(GatewayProtocol.HttpTypeHeader, out var types) ? (TAnswer)GatewayProtocol.ReadAnswer(types.First(), bytes) : throw NoAgent(null);
    }

    public void Dispose() => _connection.Dispose();

    // An agent that has answered before may be restarting, or its region may be electing a leader.
    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path, byte[]? body, bool isRepeatable, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            var mayRepeat = attempt < Attempts && isRepeatable;
            using var request = new HttpRequestMessage(method, $"{path}{(path.Contains('?', StringComparison.Ordinal) ? '&' : '?')}{_place}");
            if (body is not null)
                request.Content = new ByteArrayContent(body) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
            try
            {
                var answer = await _http.SendAsync(request, cancellation).ConfigureAwait(false);
                _hasAnswered = true;
                if (!(answer.StatusCode == HttpStatusCode.TooManyRequests ? attempt < Attempts : answer.StatusCode > HttpStatusCode.NotImplemented && mayRepeat))
                    return answer;
                answer.Dispose();
            }
            catch (Exception e) when (e is HttpRequestException or SocketException or TaskCanceledException && !cancellation.IsCancellationRequested)
            {
                if (!mayRepeat || !_hasAnswered || e is TaskCanceledException)
                    throw new DeployException($"Cannot reach the agent at {Address}: {ReasonOf(e)}. {AdviceFor(e)}", e);
            }

            await Task.Delay(Pause, cancellation).ConfigureAwait(false);
        }
    }

    private string ReasonOf(Exception failure) => (_connection.CertificateProblem ?? failure.GetBaseException().Message).TrimEnd('.');

    private static string AdviceFor(Exception failure) => (failure as HttpRequestException)?.HttpRequestError switch
    {
        HttpRequestError.SecureConnectionError => "Set NOMAD_CACERT to the region's CA certificate, or use http:// in NOMAD_ADDR if the region is not encrypted.",
        HttpRequestError.ResponseEnded => "If the region is encrypted, use https:// in NOMAD_ADDR.",
        _ => "Set NOMAD_ADDR to the address of an agent.",
    };

    private async Task<JsonNode> ReadJsonAsync(HttpResponseMessage answer, string what, CancellationToken cancellation)
    {
        try
        {
            return JsonNode.Parse(await ReadAsync(answer, what, cancellation).ConfigureAwait(false)) ?? throw NoAgent(null);
        }
        catch (JsonException e)
        {
            throw NoAgent(e);
        }
    }

    private async Task<byte[]> ReadAsync(HttpResponseMessage answer, string what, CancellationToken cancellation)
    {
        var bytes = await answer.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false);
        if (answer.Content.Headers.ContentType?.MediaType == "text/html")
            throw NoAgent(null);
        var advice = answer.StatusCode is HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized ? " Set NOMAD_TOKEN to a token with this right." : "";
        if (answer.IsSuccessStatusCode)
            return bytes;
        var problem = $"Cannot {what}: {Encoding.UTF8.GetString(bytes).Trim().TrimEnd('.')}.{advice}";
        throw new DeployException(problem, new HttpRequestException(problem, null, answer.StatusCode));
    }

    private DeployException NoAgent(Exception? cause) => new($"{Address} is not an agent. Set NOMAD_ADDR to the address of one. By default, agents listen on port 4646.", cause);
}

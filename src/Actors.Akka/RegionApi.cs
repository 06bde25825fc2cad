using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Actors.Clustering;

/// <summary>The HTTP API through the task's socket, with the task's identity.</summary>
internal sealed class RegionApi : IRegion, IDisposable
{
    private const int MaxAnswerBytes = 8 * 1024 * 1024;
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(4);

    private readonly HttpClient _http;
    private readonly string _namespace;

    public RegionApi(TaskEnvironment task)
    {
        var socket = task.Socket;
        _namespace = Uri.EscapeDataString(task.Namespace);
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, cancellation) => ConnectAsync(socket, cancellation) })
        {
            BaseAddress = new Uri("http://localhost"),
            Timeout = AnswerLimit,
            MaxResponseContentBufferSize = MaxAnswerBytes,
            DefaultRequestHeaders = { Authorization = new AuthenticationHeaderValue("Bearer", task.Token) },
        };
    }

    public async Task<IReadOnlyList<ServiceInstance>> FindInstancesAsync(string service, CancellationToken cancellation)
    {
        var found = await SendAsync(HttpMethod.Get, $"/v1/service/{Uri.EscapeDataString(service)}", "", null, cancellation).ConfigureAwait(false);
        return [.. (found as JsonArray ?? []).Select(InstanceOf)];
    }

    public Task<bool> LockAsync(string path, string id, TimeSpan ttl)
    {
        // Without a delay the region would add its default of 15 s.
        var held = new JsonObject { ["ID"] = id, ["TTL"] = string.Create(CultureInfo.InvariantCulture, $"{(long)ttl.TotalSeconds}s"), ["LockDelay"] = "1ms" };
        return ChangeAsync(HttpMethod.Put, path, "&lock-acquire", new JsonObject { ["Lock"] = held });
    }

    public Task<bool> RenewAsync(string path, string id) => ChangeAsync(HttpMethod.Put, path, "&lock-renew", LockBody(id));

    public Task UnlockAsync(string path, string id) => ChangeAsync(HttpMethod.Put, path, "&lock-release", LockBody(id));

    public async Task<IReadOnlyList<string>> ListAsync(string prefix)
    {
        var found = await SendAsync(HttpMethod.Get, "/v1/vars", $"&prefix={prefix}", null, CancellationToken.None).ConfigureAwait(false);
        return [.. (found as JsonArray ?? []).Select(variable => (string)variable!["Path"]!)];
    }

    public async Task<LeaseRecord?> ReadAsync(string path) =>
        await SendAsync(HttpMethod.Get, $"/v1/var/{path}", "", null, CancellationToken.None).ConfigureAwait(false) is { } variable
            ? new LeaseRecord((string?)variable["Items"]?["session"] ?? "", (ulong)variable["ModifyIndex"]!)
            : null;

    public Task<bool> WriteAsync(string path, string session, string owner, ulong index)
    {
        // The region ignores a write that changes nothing. The index must move, so that a release that arrives late is refused.
        var items = new JsonObject { ["session"] = session, ["owner"] = owner, ["write"] = Guid.NewGuid().ToString("N") };
        return ChangeAsync(HttpMethod.Put, path, $"&cas={index}", new JsonObject { ["Items"] = items });
    }

    public Task<bool> DeleteAsync(string path, ulong? index = null) => ChangeAsync(HttpMethod.Delete, path, index is null ? "" : $"&cas={index}", null);

    public void Dispose() => _http.Dispose();

    private static ServiceInstance InstanceOf(JsonNode? node) => new((string)node!["JobID"]!, (string)node["Address"]!, (int)node["Port"]!);

    private static JsonObject LockBody(string id) => new() { ["Lock"] = new JsonObject { ["ID"] = id } };

    private static async ValueTask<Stream> ConnectAsync(string path, CancellationToken cancellation)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task<bool> ChangeAsync(HttpMethod method, string path, string query, JsonNode? body) =>
        await SendAsync(method, $"/v1/var/{path}", query, body, CancellationToken.None).ConfigureAwait(false) is not null;

    /// <returns>Null for "not found" and for a conflict.</returns>
    private async Task<JsonNode?> SendAsync(HttpMethod method, string path, string query, JsonNode? body, CancellationToken cancellation)
    {
        try
        {
            using var request = new HttpRequestMessage(method, $"{path}?namespace={_namespace}{query}");
            request.Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
            using var answer = await _http.SendAsync(request, cancellation).ConfigureAwait(false);
            var text = await answer.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false);
            if (answer.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
                return null;
            return answer.IsSuccessStatusCode
                ? JsonNode.Parse(text.Length == 0 ? "{}" : text)
                : throw new IOException($"The region answered {method} {path} with {(int)answer.StatusCode}: {text.Trim()}");
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or JsonException or ObjectDisposedException)
        {
            throw new IOException($"The region did not answer {method} {path}: {e.Message}", e);
        }
    }
}

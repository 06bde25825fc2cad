using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Server.Following;

namespace Actors.Server.Entrance;

/// <summary>The provider of DNS has refused a request, or has not answered. The message is a sentence without a full stop.</summary>
public sealed class DnsException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>The records of one name and type. Texts have no quotes.</summary>
/// <param name="Ttl">Null if there are none, or the provider chooses it.</param>
public sealed record RecordSet(IReadOnlyList<string> Values, TimeSpan? Ttl);

/// <summary>Reads and replaces records. All methods throw a <see cref="DnsException"/>.</summary>
public interface IDnsProvider
{
    static IReadOnlyList<string> Names { get; } = [CloudflareDns.Name, HetznerDns.Name, CommandDns.Name];

    static IDnsProvider For(ManagedDns settings, DnsProviderOptions options, TimeProvider time) => settings.Provider switch
    {
        CloudflareDns.Name => new CloudflareDns(new DnsApi(options.Url ?? new Uri("https://api.cloudflare.com/client/v4"), settings.Token)),
        HetznerDns.Name => new HetznerDns(new DnsApi(options.Url ?? new Uri("https://api.hetzner.cloud/v1"), settings.Token), time),
        _ => new CommandDns(options.Command, settings.Token, time),
    };

    Task<RecordSet> ReadAsync(string name, string type, CancellationToken cancellationToken);

    /// <summary>Adds values before it deletes others.</summary>
    Task ReplaceAsync(string name, string type, IReadOnlyList<string> values, TimeSpan ttl, CancellationToken cancellationToken);
}

/// <summary>An API with JSON and a bearer token, whose list of zones can be searched by name.</summary>
internal sealed class DnsApi(Uri root, string token)
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { AllowAutoRedirect = false, PooledConnectionLifetime = TimeSpan.FromMinutes(5) })
    {
        Timeout = TimeSpan.FromSeconds(10),
        MaxResponseContentBufferSize = 1 << 20,
    };

    private readonly Dictionary<string, JsonNode?> _zones = [];

    public static string Quote(string type, string value) => type == "TXT" ? $"\"{value}\"" : value;

    public static string Unquote(string value) => value.Trim('"');

    public static JsonNode? Member(JsonNode? parent, string name) => (parent as JsonObject)?[name];

    public static string Text(JsonNode? parent, string name) => Member(parent, name)?.ToString() ?? "";

    public static TimeSpan? Seconds(JsonNode? parent) => int.TryParse(Text(parent, "ttl"), out var ttl) ? TimeSpan.FromSeconds(ttl) : null;

    public JsonArray List(JsonNode? parent, string name) =>
        Member(parent, name) as JsonArray ?? throw new DnsException($"The answer of {root.Authority} lacks the list \"{name}\"");

    /// <summary>The zone with the longest name that contains a host.</summary>
    /// <param name="list">The member of the answer that has the zones.</param>
    public async Task<JsonNode> FindZoneAsync(string host, string list, CancellationToken cancellationToken)
    {
        for (var labels = host.Split('.').SkipWhile(label => label is ['*' or '_', ..]).ToArray(); labels.Length > 1; labels = labels[1..])
        {
            var name = string.Join('.', labels);
            if (!_zones.TryGetValue(name, out var zone))
            {
                var found = await SendAsync(HttpMethod.Get, $"/zones?name={Uri.EscapeDataString(name)}", null, cancellationToken).ConfigureAwait(false);
                _zones[name] = zone = List(found, list).FirstOrDefault();
            }

            if (zone is not null) return zone;
        }

        throw new DnsException($"The token has no zone for {host} at {root.Authority}");
    }

    /// <returns>Null: what a GET asks for does not exist.</returns>
    public async Task<JsonNode?> SendAsync(HttpMethod method, string path, JsonObject? body, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, root.AbsoluteUri.TrimEnd('/') + path);
        request.Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        request.Headers.UserAgent.ParseAdd("Actors");
        try
        {
            using var response = await Http.SendAsync(request, cancellationToken).ConfigureAwait(false);
            var answer = Parse(await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false));
            if (response.IsSuccessStatusCode) return answer ?? throw new DnsException($"{root.Authority} did not answer with JSON");
            if (response.StatusCode == HttpStatusCode.NotFound && method == HttpMethod.Get) return null;
            var error = Member(answer, "error") ?? (Member(answer, "errors") as JsonArray)?.FirstOrDefault();
            var reason = Text(error, "message") is { Length: > 0 } message ? ForeignText.Line(message) : response.StatusCode.ToString();
            throw new DnsException($"{root.Authority} answered with status {(int)response.StatusCode} ({reason})");
        }
        catch (HttpRequestException e)
        {
            throw new DnsException($"Cannot reach {root.Authority}: {ForeignText.Line(e.GetBaseException().Message).TrimEnd('.')}", e);
        }
        catch (OperationCanceledException e) when (!cancellationToken.IsCancellationRequested)
        {
            throw new DnsException($"{root.Authority} did not answer within {Http.Timeout.TotalSeconds:0} s", e);
        }
    }

    private static JsonNode? Parse(byte[] json)
    {
        try
        {
            return JsonNode.Parse(json);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Actors.Operations.Scaling;

namespace Actors.Server.Scaling;

/// <summary>Equal checks of several groups make one request.</summary>
internal sealed record ExternalQuery(CheckSource Source, string Text, string Path, TimeSpan Window, TimeSpan Offset)
{
    public static ExternalQuery Of(ScalingCheck check) => new(check.Source, check.Query, check.Path, check.Window, check.WindowOffset);
}

/// <summary>Asks Prometheus and HTTP servers. A job file must not make a server call an address that its operator has not listed.</summary>
internal sealed class ExternalSources(ScalingOptions options) : IDisposable
{
    private const int MaxAnswerBytes = 1 << 20;
    private const int MaxConnections = 16;

    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(5);

    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        MaxConnectionsPerServer = MaxConnections,
        PooledConnectionLifetime = TimeSpan.FromMinutes(5),
    })
    { Timeout = AnswerWithin, MaxResponseContentBufferSize = MaxAnswerBytes };

    public async Task<IReadOnlyDictionary<ExternalQuery, Reading>> ReadAsync(IEnumerable<ExternalQuery> queries, DateTimeOffset now)
    {
        var readings = new ConcurrentDictionary<ExternalQuery, Reading>();
        await Task.WhenAll(queries.Distinct().Select(async query => readings[query] = await ReadAsync(query, now).ConfigureAwait(false))).ConfigureAwait(false);
        return readings;
    }

    public void Dispose() => _http.Dispose();

    private async Task<Reading> ReadAsync(ExternalQuery query, DateTimeOffset now)
    {
        try
        {
            var points = await (query.Source == CheckSource.Http ? ReadHttpAsync(query) : ReadPrometheusAsync(query, now)).ConfigureAwait(false);
            return new Reading(points, Instances: 0);
        }
        catch (OperationCanceledException)
        {
            return Reading.Missing($"no answer within {AnswerWithin.TotalSeconds} s");
        }
        catch (JsonException)
        {
            return Reading.Missing("the answer is neither a number nor JSON");
        }
        catch (Exception e) when (e is HttpRequestException or IOException or System.Net.Sockets.SocketException or InvalidDataException or UriFormatException)
        {
            return Reading.Missing(e.Message.TrimEnd('.'));
        }
    }

    private async Task<double[]> ReadHttpAsync(ExternalQuery query)
    {
        var url = new Uri(query.Text);
        var listed = options.HttpSources.Select(source => new Uri(source)).FirstOrDefault(source => Covers(source, url))
            ?? throw new InvalidDataException("its URL is not in the servers' setting server.scaling.http-sources");
        using var answer = await GetAsync(url, listed.UserInfo).ConfigureAwait(false);
        return [NumberOf(Find(answer.RootElement, query.Path)) ?? throw new InvalidDataException($"the answer has no number at the path \"{query.Path}\"")];
    }

    private async Task<double[]> ReadPrometheusAsync(ExternalQuery query, DateTimeOffset now)
    {
        var server = options.Prometheus ?? throw new InvalidDataException("the servers have no setting server.scaling.prometheus");
        var end = (now - query.Offset).ToUnixTimeSeconds();
        var parameters = $"query={Uri.EscapeDataString(query.Text)}&start={end - (long)query.Window.TotalSeconds}&end={end}&step=1";
        using var answer = await GetAsync(new Uri($"{server.AbsoluteUri.TrimEnd('/')}/api/v1/query_range?{parameters}"), server.UserInfo).ConfigureAwait(false);
        var series = ItemsOf(Find(answer.RootElement, "data.result"));
        if (series.Count != 1) throw new InvalidDataException($"the query has {series.Count} series instead of one");

        var points = ItemsOf(Find(series[0], "values")).ConvertAll(point => NumberOf(Find(point, "1")));
        return points is [.., not null] ? [.. points.OfType<double>()] : throw new InvalidDataException("the latest value of the query is not a number");
    }

    // Some servers decode slashes before they resolve "..".
    private static bool Covers(Uri source, Uri url) => (source.Scheme, source.IdnHost, source.Port) == (url.Scheme, url.IdnHost, url.Port)
        && (url.AbsolutePath + "/").StartsWith(source.AbsolutePath.TrimEnd('/') + "/", StringComparison.Ordinal)
        && !Uri.UnescapeDataString(url.AbsolutePath).Contains("..", StringComparison.Ordinal);

    private async Task<JsonDocument> GetAsync(Uri url, string userInfo)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        if (userInfo.Length > 0)
            request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(Uri.UnescapeDataString(userInfo))));
        using var response = await _http.SendAsync(request).ConfigureAwait(false);
        if (!response.IsSuccessStatusCode) throw new InvalidDataException($"{url.Authority} answered with status {(int)response.StatusCode}");
        return await JsonDocument.ParseAsync(await response.Content.ReadAsStreamAsync().ConfigureAwait(false)).ConfigureAwait(false);
    }

    private static JsonElement Find(JsonElement root, string path) => path.Split('.', StringSplitOptions.RemoveEmptyEntries).Aggregate(root, (parent, key) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(key, out var child) ? child
        : int.TryParse(key, CultureInfo.InvariantCulture, out var index) ? ItemsOf(parent).ElementAtOrDefault(index)
        : default);

    private static List<JsonElement> ItemsOf(JsonElement array) => array.ValueKind == JsonValueKind.Array ? [.. array.EnumerateArray()] : [];

    private static double? NumberOf(JsonElement value) =>
        double.TryParse(value.ToString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number) ? number : null;
}

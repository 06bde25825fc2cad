using System.Globalization;
using System.Net;
using System.Net.WebSockets;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Actors.Connection.Answers;
using Actors.Contracts.Jobs;

namespace Actors.Connection.Operations;

/// <summary>The agent answers when its state is newer than <paramref name="Index"/>, or when <paramref name="Wait"/> has passed.</summary>
/// <param name="Index">The <see cref="ApiValue.StateIndex"/> of the previous answer, or 0.</param>
public sealed record BlockingQuery(ulong Index, TimeSpan Wait);

/// <summary>Selects the entries of a list.</summary>
public sealed record ListOptions
{
    /// <summary>The beginning of an ID.</summary>
    public string? Prefix { get; init; }

    /// <summary>A filter expression.</summary>
    public string? Filter { get; init; }

    public long? PerPage { get; init; }

    /// <summary>The <see cref="ApiList{T}.NextPage"/> of the previous answer.</summary>
    public string? PageToken { get; init; }

    public bool IsNewestFirst { get; init; }
}

/// <summary>A path whose interpolated values are escaped. A value with the format <c>path</c> keeps its slashes.</summary>
[InterpolatedStringHandler]
internal readonly struct Route(int literalLength, int formattedCount)
{
    private readonly StringBuilder _path = new(literalLength + (formattedCount * 36));

    public static implicit operator Route(string constant)
    {
        var route = new Route(constant.Length, 0);
        route.AppendLiteral(constant);
        return route;
    }

    public void AppendLiteral(string text) => _path.Append(text);

    public void AppendFormatted(string value, string? format = null)
    {
        var escaped = Uri.EscapeDataString(value);
        _path.Append(format == "path" ? escaped.Replace("%2F", "/", StringComparison.Ordinal) : escaped);
    }

    public override string ToString() => _path.ToString();
}

/// <summary>Collects the parts of one request, sends it, and gives the answer its type. A parameter that is null or false is not sent.</summary>
internal sealed class ApiRequest(RegionClient client, HttpMethod method, string path)
{
    private readonly List<(string Name, string? Value)> _query = [];
    private ReadOnlyMemory<byte>? _body;
    private (string Name, string Value)? _header;
    private TimeSpan _wait;
    private bool _isOptional;
    private HttpStatusCode? _unhealthyStatus;

    public ApiRequest In(string? jobNamespace) => With("namespace", jobNamespace);

    public ApiRequest With(string name, string? value)
    {
        _query.Add((name, value));
        return this;
    }

    public ApiRequest With(string name, bool isOn) => With(name, isOn ? "true" : null);

    public ApiRequest With(string name, long? number) => With(name, number?.ToString(CultureInfo.InvariantCulture));

    public ApiRequest With(string name, IEnumerable<string> values)
    {
        foreach (var value in values)
            With(name, value);
        return this;
    }

    public ApiRequest With(ListOptions? list) => list is null ? this : With("prefix", list.Prefix)
        .With("filter", list.Filter)
        .With("per_page", list.PerPage)
        .With("next_token", list.PageToken)
        .With("reverse", list.IsNewestFirst);

    public ApiRequest After(BlockingQuery? query)
    {
        if (query is null)
            return this;
        _wait = query.Wait;
        return With("index", query.Index.ToString(CultureInfo.InvariantCulture)).With("wait", GoDuration.Format(query.Wait));
    }

    /// <summary>Gives the agent this much more time to answer.</summary>
    public ApiRequest Allow(TimeSpan time)
    {
        _wait = time;
        return this;
    }

    public ApiRequest Header(string name, string value)
    {
        _header = (name, value);
        return this;
    }

    public ApiRequest Body(ReadOnlyMemory<byte> json)
    {
        _body = json;
        return this;
    }

    /// <summary>Sends an object with these members.</summary>
    public ApiRequest Members(Action<Utf8JsonWriter> write) => Body(JsonText.Write(writer =>
    {
        writer.WriteStartObject();
        write(writer);
        writer.WriteEndObject();
    }));

    public ApiRequest NoMembers() => Body("{}"u8.ToArray());

    /// <summary>Takes an error with this status for an answer if it has a JSON object. Health routes answer so when something is unhealthy.</summary>
    public ApiRequest OrUnhealthy(HttpStatusCode status)
    {
        _unhealthyStatus = status;
        return this;
    }

    /// <summary>Takes 404 for an empty answer.</summary>
    public ApiRequest OrEmpty()
    {
        _isOptional = true;
        return this;
    }

    public async Task<Answer> SendAsync(CancellationToken cancellation)
    {
        try
        {
            Task<Answer> Send() => client.SendAsync(method, path, _body, [.. _query], cancellation, _wait, _header);
            return await (method == HttpMethod.Get ? client.SendReadAsync(Send, cancellation) : Send()).ConfigureAwait(false);
        }
        catch (ApiException e) when (_isOptional && e.IsNotFound)
        {
            return new Answer(default, 0);
        }
        catch (ApiException e) when (e.Status == _unhealthyStatus && e.Body.StartsWith('{'))
        {
            return new Answer(JsonElement.Parse(e.Body), 0);
        }
    }

    /// <param name="content">What to upload, or null.</param>
    /// <param name="within">How long the answer may take to begin; null: as long as other answers.</param>
    public async Task<AnswerStream> OpenAsync(CancellationToken cancellation, HttpContent? content = null, TimeSpan? within = null)
    {
        using var request = new HttpRequestMessage(method, client.Url(path, [.. _query])) { Content = content };

        // The agent refuses an upload before it is sent. Otherwise it would end the connection, and its reason would be lost.
        if (content is StreamContent)
            request.Headers.ExpectContinue = true;
        return await client.OpenAsync(request, within, cancellation).ConfigureAwait(false);
    }

    public Task<WebSocket> OpenSocketAsync(CancellationToken cancellation) => client.OpenSocketAsync(path, cancellation, [.. _query]);

    public async Task<T> ReadAsync<T>(CancellationToken cancellation) where T : ApiObject, new() =>
        (await SendAsync(cancellation).ConfigureAwait(false)).As<T>();

    public async Task<T?> FindAsync<T>(CancellationToken cancellation) where T : ApiObject, new()
    {
        var found = await OrEmpty().ReadAsync<T>(cancellation).ConfigureAwait(false);
        return found.Exists ? found : null;
    }

    public async Task<ApiList<T>> ListAsync<T>(CancellationToken cancellation) where T : ApiObject, new() =>
        (await SendAsync(cancellation).ConfigureAwait(false)).AsList<T>();

    public async Task<IReadOnlyList<string>> ListTextsAsync(CancellationToken cancellation) =>
        [.. (await SendAsync(cancellation).ConfigureAwait(false)).Body.Entries().Select(entry => entry.Show())];
}

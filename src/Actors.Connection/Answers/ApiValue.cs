using System.Collections;
using System.Text.Json;

namespace Actors.Connection.Answers;

/// <summary>
/// A part of an answer, with typed properties that read its JSON when they are used. So a command needs no serializer to start,
/// and <c>-json</c> prints also what this release does not know.
/// </summary>
public abstract class ApiValue
{
    public JsonElement Json { get; init; }

    /// <summary>The index of the state that a whole answer was read from, for the next blocking query. 0 for a part of an answer.</summary>
    public ulong StateIndex { get; init; }
}

/// <summary>A member that the agent did not send is empty, zero, false or null, because Nomad and the last release lack some.</summary>
public abstract class ApiObject : ApiValue
{
    /// <summary>False if the agent answered with <c>null</c> or with nothing.</summary>
    public bool Exists => Json.ValueKind == JsonValueKind.Object;

    // A list of jobs has true or false where a single job has a block or null.
    protected T? Child<T>(string name) where T : ApiObject, new() =>
        Json.Child(name) is { ValueKind: not JsonValueKind.False } child ? new T { Json = child } : null;

    protected ApiList<T> List<T>(string name) where T : ApiObject, new() => new(Member(name));

    protected ApiMap<T> Map<T>(string name) where T : ApiObject, new() => new(Member(name), value => new T { Json = value });

    protected ApiMap<double> Numbers(string name) => new(Member(name), value => value.ValueKind == JsonValueKind.Number ? value.GetDouble() : 0);

    protected TextMap TextMap(string name) => new(Member(name));

    protected IReadOnlyList<string> Texts(string name) => [.. Json.Items(name).Select(item => item.Show())];

    /// <summary>The items of a text that is a list in Markdown.</summary>
    protected IEnumerable<string> Bullets(string name) =>
        Json.Text(name).Split('\n').Where(line => line.StartsWith("* ", StringComparison.Ordinal)).Select(line => line[2..]);

    protected long? OptionalNumber(string name) => Json.Child(name) is null ? null : Json.Number(name);

    protected JsonElement Member(string name) => Json.Child(name) ?? default;
}

public sealed class ApiList<T> : ApiValue, IReadOnlyList<T> where T : ApiObject, new()
{
    private readonly List<T> _items = [];

    public ApiList(JsonElement json)
    {
        Json = json;
        foreach (var item in json.Entries())
            _items.Add(new T { Json = item });
    }

    /// <summary>Where the next page begins; "": this is the last.</summary>
    public string NextPage { get; init; } = "";

    public int Count => _items.Count;

    public T this[int index] => _items[index];

    public IEnumerator<T> GetEnumerator() => _items.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

public sealed record Named<T>(string Name, T Value);

/// <summary>Values by name, in the order of their names.</summary>
public class ApiMap<T> : ApiValue, IReadOnlyCollection<Named<T>>
{
    private readonly Func<JsonElement, T> _read;

    public ApiMap(JsonElement json, Func<JsonElement, T> read) => (Json, _read) = (json, read);

    public int Count => Json.ValueKind == JsonValueKind.Object ? Json.GetPropertyCount() : 0;

    public T? Find(string name) => Json.Child(name) is { } value ? _read(value) : default;

    public IEnumerator<Named<T>> GetEnumerator()
    {
        List<Named<T>> members = [];
        if (Count > 0)
        {
            foreach (var member in Json.EnumerateObject())
                members.Add(new Named<T>(member.Name, _read(member.Value)));
        }

        return members.OrderBy(member => member.Name, StringComparer.Ordinal).GetEnumerator();
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

public sealed class TextMap(JsonElement json) : ApiMap<string>(json, JsonAccess.Show)
{
    /// <summary>The value, or "" if there is none.</summary>
    public string this[string name] => Find(name) ?? "";
}

using System.Text.Json;
using Actors.Contracts.Jobs;

namespace Actors.Connection.Operations;

/// <summary>Writes the members of a request without a serializer. A member whose value is null is left out.</summary>
internal static class JsonMembers
{
    public static Utf8JsonWriter Add(this Utf8JsonWriter json, string name, string? text)
    {
        if (text is not null)
            json.WriteString(name, text);
        return json;
    }

    public static Utf8JsonWriter Add(this Utf8JsonWriter json, string name, long? number)
    {
        if (number is { } value)
            json.WriteNumber(name, value);
        return json;
    }

    public static Utf8JsonWriter Add(this Utf8JsonWriter json, string name, bool? flag)
    {
        if (flag is { } value)
            json.WriteBoolean(name, value);
        return json;
    }

    public static Utf8JsonWriter Add(this Utf8JsonWriter json, string name, TimeSpan? duration) =>
        json.Add(name, duration is { } value ? GoDuration.Format(value) : null);

    public static Utf8JsonWriter Add(this Utf8JsonWriter json, string name, JsonElement? element)
    {
        if (element is not { } value)
            return json;
        json.WritePropertyName(name);
        value.WriteTo(json);
        return json;
    }

    public static Utf8JsonWriter Add(this Utf8JsonWriter json, string name, IEnumerable<string>? texts)
    {
        if (texts is null)
            return json;
        json.WriteStartArray(name);
        foreach (var text in texts)
            json.WriteStringValue(text);
        json.WriteEndArray();
        return json;
    }

    public static Utf8JsonWriter Add(this Utf8JsonWriter json, string name, IEnumerable<KeyValuePair<string, string>>? map)
    {
        if (map is null)
            return json;
        json.WriteStartObject(name);
        foreach (var (key, value) in map)
            json.WriteString(key, value);
        json.WriteEndObject();
        return json;
    }

    public static Utf8JsonWriter AddObject(this Utf8JsonWriter json, string name, Action<Utf8JsonWriter> members)
    {
        json.WriteStartObject(name);
        members(json);
        json.WriteEndObject();
        return json;
    }

    /// <summary>Adds a list of objects that have one member each, such as <c>[{"Name": "admin"}]</c>.</summary>
    public static Utf8JsonWriter AddLinks(this Utf8JsonWriter json, string name, IEnumerable<(string Key, string Value)>? links)
    {
        if (links is null)
            return json;
        json.WriteStartArray(name);
        foreach (var (key, value) in links)
        {
            json.WriteStartObject();
            json.WriteString(key, value);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        return json;
    }
}

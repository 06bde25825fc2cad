using System.Text.Json;

namespace Actors.Connection.Answers;

/// <summary>JSON that is written by hand.</summary>
public static class JsonText
{
    /// <summary>What is written, compact, in UTF-8.</summary>
    public static byte[] Write(Action<Utf8JsonWriter> body)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer))
            body(writer);
        return buffer.ToArray();
    }

    /// <summary>What is written, as an element.</summary>
    public static JsonElement Element(Action<Utf8JsonWriter> body)
    {
        using var document = JsonDocument.Parse(Write(body));
        return document.RootElement.Clone();
    }

    public static JsonElement Array(IEnumerable<JsonElement> items) => Element(writer =>
    {
        writer.WriteStartArray();
        foreach (var item in items)
            item.WriteTo(writer);
        writer.WriteEndArray();
    });

    public static void WriteOptional(this Utf8JsonWriter writer, string name, string? text)
    {
        if (text is not null)
            writer.WriteString(name, text);
    }

    public static void WriteOptional(this Utf8JsonWriter writer, string name, long? number)
    {
        if (number is { } value)
            writer.WriteNumber(name, value);
    }

    public static void WriteOptional(this Utf8JsonWriter writer, string name, bool? flag)
    {
        if (flag is { } value)
            writer.WriteBoolean(name, value);
    }

    public static void WriteMap(this Utf8JsonWriter writer, string name, IEnumerable<KeyValuePair<string, string>> members)
    {
        writer.WriteStartObject(name);
        foreach (var (key, value) in members)
            writer.WriteString(key, value);
        writer.WriteEndObject();
    }
}

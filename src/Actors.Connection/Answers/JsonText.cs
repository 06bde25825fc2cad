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
}

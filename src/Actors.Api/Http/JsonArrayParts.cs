using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Actors.Api.Models;

namespace Actors.Api.Http;

/// <summary>Makes a long JSON array while it is sent. The text for 200,000 allocations has hundreds of megabytes, and their models as much again.</summary>
internal static class JsonArrayParts
{
    private const int PartBytes = 64 * 1024;

    /// <returns>The text as UTF-8. Each part is valid until the next one is asked for.</returns>
    public static IEnumerable<ReadOnlyMemory<byte>> Of<T>(IEnumerable<T> items, JsonTypeInfo<T> type)
    {
        var generated = LongListJson.Default.GetTypeInfo(typeof(T)) as JsonTypeInfo<T>;
        var buffer = new ArrayBufferWriter<byte>(2 * PartBytes);
        using var writer = JsonPieces.WriterFor(buffer, type.Options);
        writer.WriteStartArray();
        foreach (var item in items)
        {
            // It flushes the writer.
            JsonSerializer.Serialize(writer, item, generated ?? type);
            if (buffer.WrittenCount < PartBytes) continue;
            yield return buffer.WrittenMemory;
            buffer.ResetWrittenCount();
        }

        writer.WriteEndArray();
        writer.Flush();
        yield return buffer.WrittenMemory;
    }
}

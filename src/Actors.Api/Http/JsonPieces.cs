using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Actors.Api.Http;

/// <summary>
/// A JSON text in pieces of moderate size. One array for a long text, and those in which it would grow, are kept by the process for a long time: reading a list of
/// 8 MB now and then took 300 MB.
/// </summary>
internal sealed class JsonPieces : IDisposable
{
    private const int PieceBytes = 32 * 1024;

    private static readonly PipeOptions Whole = new(pauseWriterThreshold: 0, resumeWriterThreshold: 0, minimumSegmentSize: PieceBytes, useSynchronizationContext: false);

    private readonly Pipe _pipe = new(Whole);

    private JsonPieces()
    {
    }

    /// <summary>The text as UTF-8. Valid until this is disposed.</summary>
    public ReadOnlySequence<byte> Text { get; private set; }

    public static JsonPieces Of<T>(T value, JsonTypeInfo<T> type)
    {
        var json = new JsonPieces();
        try
        {
            using (var writer = WriterFor(json._pipe.Writer, type.Options))
                JsonSerializer.Serialize(writer, value, type);
            json._pipe.Writer.Complete();
            json.Text = json._pipe.Reader.TryRead(out var written) ? written.Buffer : default;
            return json;
        }
        catch
        {
            json.Dispose();
            throw;
        }
    }

    public static Utf8JsonWriter WriterFor(IBufferWriter<byte> output, JsonSerializerOptions options) =>
        new(output, new JsonWriterOptions { Encoder = options.Encoder, Indented = options.WriteIndented, IndentSize = options.IndentSize, MaxDepth = options.MaxDepth, SkipValidation = true });

    public void Dispose()
    {
        _pipe.Writer.Complete();
        _pipe.Reader.Complete();
    }
}

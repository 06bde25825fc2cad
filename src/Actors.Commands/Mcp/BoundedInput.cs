using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ModelContextProtocol.Protocol;

namespace Actors.Commands.Mcp;

/// <summary>Passes on an assistant's messages, one per line, and skips those that are too long. The protocol's library reads a line of any length into memory.</summary>
internal static partial class BoundedInput
{
    /// <summary>Enough for a job file of 1 MiB in which JSON escapes every character.</summary>
    public const int MaxBytes = 8 << 20;

    /// <summary>How much of a skipped message's end is kept, for clients that write its ID last.</summary>
    private const int TailBytes = 256;

    /// <summary>Copies messages until the input ends, and then completes the output.</summary>
    /// <param name="refuse">Answers a skipped request.</param>
    public static async Task CopyAsync(Stream input, PipeWriter output, Func<RequestId, Task> refuse, CancellationToken cancellationToken)
    {
        var buffer = new byte[64 << 10];
        var line = new ArrayBufferWriter<byte>();
        byte[]? tail = null;
        try
        {
            while (await input.ReadAsync(buffer, cancellationToken).ConfigureAwait(false) is var read and > 0)
            {
                for (var rest = buffer.AsMemory(0, read); !rest.IsEmpty;)
                {
                    var end = rest.Span.IndexOf((byte)'\n');
                    var piece = end < 0 ? rest : rest[..(end + 1)];
                    rest = rest[piece.Length..];
                    Append(piece.Span);
                    if (end >= 0)
                        await EndLineAsync().ConfigureAwait(false);
                }
            }

            await EndLineAsync().ConfigureAwait(false);
        }
        finally
        {
            await output.CompleteAsync().ConfigureAwait(false);
        }

        void Append(ReadOnlySpan<byte> piece)
        {
            if (tail is null && line.WrittenCount + piece.Length <= MaxBytes)
                line.Write(piece);
            else
                tail = [.. Last(tail ?? line.WrittenSpan), .. Last(piece)];
        }

        async Task EndLineAsync()
        {
            if (tail is null)
                await output.WriteAsync(line.WrittenMemory, cancellationToken).ConfigureAwait(false);
            else
                await refuse(FindId(line.WrittenSpan) ?? FindId(Encoding.UTF8.GetBytes("{" + LastId().Match(Encoding.UTF8.GetString(tail)).Value)) ?? default).ConfigureAwait(false);
            line.ResetWrittenCount();
            tail = null;
        }
    }

    private static ReadOnlySpan<byte> Last(ReadOnlySpan<byte> bytes) => bytes[Math.Max(0, bytes.Length - TailBytes)..];

    private static RequestId? FindId(ReadOnlySpan<byte> start)
    {
        try
        {
            var reader = new Utf8JsonReader(start, isFinalBlock: false, default);
            while (reader.Read())
            {
                if (reader is { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 } && reader.ValueTextEquals("id"u8) && reader.Read())
                    return reader.TokenType == JsonTokenType.String ? new RequestId(reader.GetString()!) : new RequestId(reader.GetInt64());
            }

            return null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FormatException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"""id""\s*:[^{}]*\}\s*$")]
    private static partial Regex LastId();
}

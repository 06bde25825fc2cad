using Actors.Commands.CommandLine;

namespace Actors.Commands.Allocations;

/// <summary>A text that an allocation has, shown whole, from somewhere near its end, or as it grows: the flags for that, and what they do.</summary>
internal static class TextStream
{
    private const long DefaultTailLines = 10;

    // Lines differ in length: enough bytes that the wanted lines are surely among them in nearly all texts, as Nomad reckons.
    private const long BytesPerLine = 1024;

    /// <summary>The flags of a command that shows one.</summary>
    public static IReadOnlyList<Flag> Flags { get; } =
    [
        Flag.Switch("f", "Follow the output until Ctrl-C."),
        Flag.Switch("tail", "Show only the last 10 lines, or the amount set by -n or -c."),
        Flag.Number("n", "lines", "Number of lines to show from the end."),
        Flag.Number("c", "bytes", "Number of bytes to show from the end."),
    ];

    /// <summary>Refuses flags that can't be, before anything is asked.</summary>
    /// <exception cref="UsageException">One is below 0.</exception>
    public static void Check(ParsedFlags flags)
    {
        if (flags.Number("n") < 0 || flags.Number("c") < 0)
            throw new UsageException("-n and -c must be 0 or more");
    }

    /// <summary>Shows it as the flags say.</summary>
    public static async Task ShowAsync(Invocation invocation, Func<TextRange, Task<AnswerStream>> open)
    {
        var flags = invocation.Flags;
        var (follow, bytes) = (flags.IsOn("f"), flags.Number("c"));
        var lines = flags.Number("n") ?? (flags.IsOn("tail") && bytes is null ? DefaultTailLines : null);
        var fromEnd = bytes ?? lines * BytesPerLine;
        if (lines is { } count && bytes is null)
        {
            // Only whole lines, so the end is read first and cut, and following begins where it ended.
            await using var tail = await open(new TextRange(fromEnd, Follows: false)).ConfigureAwait(false);
            var read = await tail.ReadToEndAsync(invocation.Cancellation).ConfigureAwait(false);
            var begin = LastLines(read, count);
            using var last = new MemoryStream(read, begin, read.Length - begin);
            await PlainOutput.CopyAsync(last, invocation.Cli, invocation.Cancellation).ConfigureAwait(false);
            if (!follow)
                return;
            fromEnd = 0;
        }

        await using var stream = await open(new TextRange(fromEnd, follow)).ConfigureAwait(false);
        try
        {
            await PlainOutput.CopyAsync(stream, invocation.Cli, invocation.Cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (follow)
        {
            // Ctrl-C is how following ends.
        }
    }

    /// <summary>Finds where the last lines of a text begin; a last line without a line break counts.</summary>
    public static int LastLines(ReadOnlySpan<byte> text, long count)
    {
        if (count <= 0)
            return text.Length;
        var position = text.EndsWith("\n"u8) ? text.Length - 1 : text.Length;
        for (long i = 0; i < count; i++)
        {
            position = text[..position].LastIndexOf((byte)'\n');
            if (position < 0)
                return 0;
        }

        return position + 1;
    }
}

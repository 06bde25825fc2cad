using System.Text;

namespace Actors.Commands.Terminal;

/// <summary>Keeps the texts of jobs, nodes and people from acting on the terminal.</summary>
internal static class Printable
{
    /// <summary>The text with U+FFFD for each control character except line breaks and tabs.</summary>
    /// <param name="keepsColors">Sequences that only set a colour stay.</param>
    public static string Of(string text, bool keepsColors = false)
    {
        StringBuilder? safe = null;
        for (var i = 0; i < text.Length; i++)
        {
            var rest = text.AsSpan(i);
            if (char.IsControl(rest[0]) && rest is not (['\n' or '\t', ..] or ['\r', '\n', ..]) && !(keepsColors && IsColor(rest)))
                (safe ??= new StringBuilder(text))[i] = '\uFFFD';
        }

        return safe?.ToString() ?? text;
    }

    /// <summary>A writer that passes on printable text and colours.</summary>
    public static TextWriter Guard(TextWriter terminal) => TextWriter.Synchronized(new Writer(terminal));

    private static bool IsColor(ReadOnlySpan<char> text) => text is ['\e', '[', .. var rest] && rest.TrimStart("0123456789;") is ['m', ..];

    private sealed class Writer(TextWriter terminal) : TextWriter
    {
        public override Encoding Encoding => terminal.Encoding;

        public override void Write(char value) => Write(value.ToString());

        public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

        public override void Write(string? value) => terminal.Write(Of(value ?? "", keepsColors: true));

        public override void WriteLine(string? value) => Write(value + NewLine);

        public override void Flush() => terminal.Flush();
    }
}

using System.Text.Json;
using System.Text.RegularExpressions;
using Actors.JobSpec.Decoding;
using Actors.JobSpec.Diagnostics;
using Actors.JobSpec.Syntax;

namespace Actors.JobSpec;

/// <param name="Volume">The volume in the JSON of the HTTP API, with its secrets in clear text; null if there are errors.</param>
public sealed record CsiVolumeFileResult(JsonElement? Volume, IReadOnlyList<Diagnostic> Diagnostics);

/// <summary>Reads the files of CSI volumes. They are JSON or the first version of HCL, so <c>${…}</c> in them is plain text.</summary>
public static partial class CsiVolumeFile
{
    private const int MaxCharacters = 1024 * 1024;

    /// <summary>Whether a file describes a CSI volume. It may have mistakes.</summary>
    public static bool IsCsi(string text)
    {
        var root = ReadSyntax(new DiagnosticBag(new SourceText("", text)));
        return root is null ? TypeLine().IsMatch(text) : CsiVolumeDecoder.Accepts(root);
    }

    /// <summary>Reads and checks a volume. Never throws: whatever is wrong is among the diagnostics.</summary>
    /// <param name="registers">The provider has the volume already.</param>
    public static CsiVolumeFileResult Parse(string text, string fileName, bool registers)
    {
        var diagnostics = new DiagnosticBag(new SourceText(fileName, text));
        JsonElement? volume = ReadSyntax(diagnostics) is { } root ? CsiVolumeDecoder.Decode(root, registers, diagnostics) : null;
        return new CsiVolumeFileResult(diagnostics.ErrorCount > 0 ? null : volume, diagnostics.InOrder());
    }

    private static JsonObject? ReadSyntax(DiagnosticBag diagnostics)
    {
        var text = diagnostics.Source.Text;
        if (text.Length > MaxCharacters)
        {
            diagnostics.Error(DiagnosticCodes.TooLarge, default, $"the file has {text.Length} characters, more than {MaxCharacters}");
            return null;
        }

        var isJson = text.AsSpan().TrimStart("\uFEFF \t\r\n").StartsWith("{");
        return isJson ? JsonReader.Read(diagnostics) as JsonObject : OldHclReader.Read(diagnostics, onlyPlainTexts: false);
    }

    [GeneratedRegex("""^[ \t]*"?type"?[ \t]*[=:][ \t]*"csi" """, RegexOptions.Multiline | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex TypeLine();
}

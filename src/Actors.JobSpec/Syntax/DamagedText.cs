using Actors.JobSpec.Diagnostics;

namespace Actors.JobSpec.Syntax;

/// <summary>Texts whose real fault no reader of the language would name: unresolved merge conflicts, and lines that do not end.</summary>
internal static class DamagedText
{
    /// <summary>Reports lines that do not end; false: they do. JSON needs no lines.</summary>
    public static bool ReportOneLine(DiagnosticBag diagnostics)
    {
        if (!diagnostics.Source.Text.TrimEnd().Contains('\r', StringComparison.Ordinal) || diagnostics.Source.Text.Contains('\n', StringComparison.Ordinal)) return false;
        diagnostics.Error(DiagnosticCodes.InvalidCharacter, default, "the file is one line, because its lines end with carriage returns only", "save it with Unix line ends (LF)");
        return true;
    }

    /// <summary>Reports an unresolved merge conflict; false: there is none.</summary>
    public static bool ReportConflict(DiagnosticBag diagnostics)
    {
        var text = diagnostics.Source.Text;
        if (MergeConflict.Find(text) is not (>= 0 and var start)) return false;
        var end = text.AsSpan(start).IndexOfAny('\r', '\n');
        diagnostics.Error(DiagnosticCodes.UnexpectedToken, new TextRange(start, end), "a merge conflict is not resolved", "keep one of the two versions, and remove the lines with <<<<<<<, ======= and >>>>>>>");
        return true;
    }
}

using Actors.JobSpec.Syntax;

namespace Actors.Hocon;

internal static class MergeMarks
{
    /// <exception cref="HoconException">The text has an unresolved merge conflict.</exception>
    public static void Refuse(string text, string file)
    {
        if (MergeConflict.Find(text) is >= 0 and var at)
            throw new HoconException(new Place(file, text.AsSpan(0, at).Count('\n') + 1, 1), "a merge conflict is not resolved. Keep one of the two versions, and remove the lines with <<<<<<<, ======= and >>>>>>>");
    }
}

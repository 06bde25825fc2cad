namespace Actors.JobSpec.Validation;

/// <summary>Paths inside a task's directory.</summary>
internal static class Paths
{
    /// <summary>Whether a path relative to the task's directory leaves the directory of its allocation, which the tasks share.</summary>
    public static bool EscapeAllocation(string path) => Escape("task/" + path);

    /// <summary>Whether a path is a directory itself, or is below it.</summary>
    public static bool IsWithin(string path, string directory) =>
        $"{path.TrimEnd('/')}/".StartsWith($"{directory.TrimEnd('/')}/", StringComparison.Ordinal);

    /// <summary>Whether a relative path climbs out of where it starts. A reference is resolved at run time and checked there.</summary>
    public static bool Escape(string path)
    {
        var depth = 0;
        foreach (var part in path.Replace('\\', '/').Split('/'))
        {
            switch (part)
            {
                case "" or ".": continue;
                case "..":
                    if (--depth < 0) return true;
                    break;
                default:
                    depth++;
                    break;
            }
        }

        return false;
    }
}

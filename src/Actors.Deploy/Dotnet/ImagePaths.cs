namespace Actors.Deploy.Dotnet;

/// <summary>Paths inside of a task. They have slashes and no drive, whatever the system of this machine is.</summary>
internal static class ImagePaths
{
    /// <summary>The absolute path without <c>.</c> and <c>..</c>.</summary>
    public static string Resolve(string folder, string path)
    {
        var parts = new List<string>();
        foreach (var part in (path.StartsWith('/') ? path : $"{folder}/{path}").Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (part == ".." && parts.Count > 0)
                parts.RemoveAt(parts.Count - 1);
            else if (part is not ("." or ".."))
                parts.Add(part);
        }

        return "/" + string.Join('/', parts);
    }

    /// <summary>The rest of a path that is a folder or lies below it; null: it lies elsewhere.</summary>
    public static string? Below(string folder, string path)
    {
        var start = folder.TrimEnd('/') + "/";
        return path == folder ? "" : path.StartsWith(start, StringComparison.Ordinal) ? path[start.Length..] : null;
    }
}

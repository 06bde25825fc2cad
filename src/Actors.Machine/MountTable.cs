using System.Text.RegularExpressions;

namespace Actors.Machine;

/// <summary>What the kernel says is mounted where.</summary>
public static partial class MountTable
{
    private const string Escaped = " \t\n\\";

    /// <summary>What is mounted on a path or beneath it, the deepest first.</summary>
    public static IReadOnlyList<string> Beneath(string path) => ThisMachine.HasNamespaces ? Beneath(path, File.ReadLines("/proc/self/mountinfo")) : [];

    /// <summary>The same, from lines of <c>/proc/self/mountinfo</c>.</summary>
    public static IReadOnlyList<string> Beneath(string path, IEnumerable<string> lines) =>
    [
        // Each of many allocations has mounts of its own: only the lines that can be meant are taken apart.
        .. lines
            .Where(line => line.Contains(path, StringComparison.Ordinal) || path.AsSpan().ContainsAny(Escaped))
            .Select(line => Plain(line.Split(' ')[4]))
            .Where(at => at == path || at.StartsWith(path + "/", StringComparison.Ordinal))
            .OrderByDescending(at => at.Length),
    ];

    /// <summary>The file system that an existing directory is on. If it is a link, that of its target.</summary>
    public static MountedFileSystem Of(string path) => Of(Directory.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path, File.ReadLines("/proc/self/mountinfo"));

    /// <summary>The same, from lines of <c>/proc/self/mountinfo</c>.</summary>
    public static MountedFileSystem Of(string path, IEnumerable<string> lines) => lines
        .Select(line => line.Split(' '))
        // A lone "-" separates the optional fields from the type and the device.
        .Select(fields => new MountedFileSystem(Plain(fields[Array.IndexOf(fields, "-") + 2]), Plain(fields[4]))
        {
            IsShared = fields.Skip(6).TakeWhile(field => field != "-").Any(field => field.StartsWith("shared:", StringComparison.Ordinal)),
        })
        .Where(mounted => mounted.Point is "/" || path == mounted.Point || path.StartsWith(mounted.Point + "/", StringComparison.Ordinal))
        // Later mounts hide earlier ones on the same directory.
        .Aggregate((found, next) => next.Point.Length >= found.Point.Length ? next : found);

    private static string Plain(string escaped) => Octal().Replace(escaped, m => ((char)Convert.ToInt32(m.Groups[1].Value, 8)).ToString());

    [GeneratedRegex(@"\\([0-7]{3})")]
    private static partial Regex Octal();
}

/// <summary>A file system and where it is mounted.</summary>
/// <param name="Device">Such as <c>/dev/sda1</c>, or <c>tmpfs</c>.</param>
/// <param name="Point">The directory on which it is mounted.</param>
public sealed record MountedFileSystem(string Device, string Point)
{
    /// <summary>Whether mounts beneath it reach other mount namespaces, and come from them.</summary>
    public bool IsShared { get; init; }
}

using System.Reflection;

namespace Actors.Cli.Tests.Manual;

/// <summary>The checkout from which the tests were built.</summary>
internal static class Repository
{
    private static readonly string Root =
        typeof(Repository).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(attribute => attribute.Key == "Repository").Value!;

    /// <summary>The Markdown files that users and contributors read.</summary>
    public static IEnumerable<string> Pages => ((string[])["src", "samples", ".github"])
        .SelectMany(folder => Directory.EnumerateFiles(At(folder), "*.md", SearchOption.AllDirectories))
        .Where(page => !Path.GetRelativePath(Root, page).Split(Path.DirectorySeparatorChar).Any(part => part is "bin" or "obj"))
        .Append(At("README.md"));

    public static string At(string path) => Path.Combine(Root, path);
}

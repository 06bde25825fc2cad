using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Xunit;

namespace Actors.Contracts.Tests;

public sealed partial class ReleaseRuleTests
{
    private static readonly string[] Unsearched = ["bin", "obj", "node_modules"];
    private static readonly string[] Searched = ["", ".cs", ".razor", ".proto", ".js", ".sh", ".hocon", ".csproj", ".props", ".targets"];

    [Theory]
    [InlineData("0.1.0")]
    [InlineData("0.4.1548")]
    [InlineData("0.4.1548+ee61e63d")]
    public void A_program_before_the_last_release_is_refused_with_both_versions_and_the_way_to_upgrade(string version)
    {
        var refusal = ReleaseRule.FindRefusal("Node a", version, "9.1.7");

        Assert.StartsWith($"Node a has version {version}, but Actors 9.1.7 ", refusal, StringComparison.Ordinal);
        Assert.EndsWith("through each release in turn, or with all servers stopped", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public void The_last_release_later_ones_and_unknown_versions_are_accepted()
    {
        var last = ReleaseRule.LastRelease;
        string?[] versions = [$"{last}", $"{last}.0", $"{last}.1719+29e8d244", $"{last.Major}.{last.Minor + 10}.1", null, "", "unknown", "0.99999999999"];

        Assert.All(versions, version => Assert.Null(ReleaseRule.FindRefusal("Node a", version, "9.1.7")));
    }

    [Fact]
    public void The_last_release_is_at_most_one_behind_this_version()
    {
        var own = typeof(ReleaseRule).Assembly.GetName().Version!;

        Assert.Equal(own.Major, ReleaseRule.LastRelease.Major);
        Assert.InRange(own.Minor - ReleaseRule.LastRelease.Minor, 0, 1);
    }

    /// <summary>A mark names the release whose rolling upgrade needs the code. After the next release, delete that code.</summary>
    [Fact]
    public void No_code_is_marked_for_a_release_before_the_last_one()
    {
        var root = RepositoryRoot();
        var files = FindSources(Path.Combine(root, "src")).Concat(FindSources(Path.Combine(root, "tests"))).ToList();

        var expired =
            from file in files
            from line in File.ReadLines(file).Index()
            where HasExpiredMark(line.Item)
            select $"{Path.GetRelativePath(root, file)}:{line.Index + 1}";

        Assert.Contains(Path.Combine(root, "src", "Actors.Contracts", "ReleaseRule.cs"), files);
        Assert.Equal([], expired);
    }

    [Theory]
    [InlineData("0.4", true)]
    [InlineData("soon", true)]
    [InlineData("9.1", false)]
    public void A_mark_expires_unless_it_names_the_last_release_or_a_later_one(string release, bool isExpired) =>
        Assert.Equal(isExpired, HasExpiredMark($"// {"COMPAT"}({release}): reason"));

    private static bool HasExpiredMark(string line) =>
        Mark().Matches(line).Any(mark => ReleaseRule.Parse(mark.Groups[1].Value) is not { } release || release < ReleaseRule.LastRelease);

    private static IEnumerable<string> FindSources(string folder)
    {
        var files = Directory.EnumerateFiles(folder).Where(file => Searched.Contains(Path.GetExtension(file)));
        var folders = Directory.EnumerateDirectories(folder).Where(inner => !Unsearched.Contains(Path.GetFileName(inner)));
        return files.Concat(folders.SelectMany(FindSources));
    }

    private static string RepositoryRoot([CallerFilePath] string source = "") => Path.GetFullPath(Path.Combine(source, "..", "..", ".."));

    [GeneratedRegex(@"COMPAT\(([^)]*)\)")]
    private static partial Regex Mark();
}

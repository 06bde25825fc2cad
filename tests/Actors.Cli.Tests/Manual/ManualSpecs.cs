using System.Text.RegularExpressions;
using Actors.Commands;

namespace Actors.Cli.Tests.Manual;

/// <summary>What README and the manual refer to exists.</summary>
public sealed partial class ManualSpecs
{
    [Fact]
    public void Every_link_leads_to_a_file_and_to_its_heading()
    {
        var links = Repository.Pages.SelectMany(page => Link().Matches(Prose(page)), (page, link) => (Page: page, Target: link.Groups[1].Value)).ToList();

        Assert.NotEmpty(links);
        Assert.All(links, link => Assert.True(Exists(link.Page, link.Target)));
    }

    [Fact]
    public void Every_page_of_the_manual_is_linked_from_README()
    {
        var readme = File.ReadAllText(Repository.At("README.md"));

        Assert.All(Directory.GetFiles(Repository.At("src/docs"), "*.md"), page => Assert.Contains($"(src/docs/{Path.GetFileName(page)}", readme));
    }

    [Fact]
    public void Every_command_that_a_page_shows_exists_with_its_flags()
    {
        var calls = Repository.Pages
            .SelectMany(page => Call().Matches(File.ReadAllText(page)), (page, call) => (Page: Path.GetFileName(page), Line: call.Groups[1].Value.Trim()))
            .ToList();

        Assert.NotEmpty(calls);
        Assert.All(calls, call => Assert.True(IsKnown(call.Line.Split(' ', StringSplitOptions.RemoveEmptyEntries))));
    }

    [Fact]
    public void The_table_of_projects_has_their_dependencies()
    {
        var referenced = Directory.GetDirectories(Repository.At("src"), "Actors.*").SelectMany(folder => Directory.GetFiles(folder, "*.csproj")).ToDictionary(
            file => Path.GetFileName(file).Split('.')[1],
            file => Regex.Matches(File.ReadAllText(file), @"(\w+)\.csproj").Select(reference => reference.Groups[1].Value));
        var listed = Regex.Matches(File.ReadAllText(Repository.At("src/README.md")), @"^\| `Actors\.(\w+)` \|.*\| (.*) \|$", RegexOptions.Multiline)
            .ToDictionary(row => row.Groups[1].Value, row => row.Groups[2].Value.Split(", ").Where(referenced.ContainsKey));

        Assert.Equal(referenced.Keys.Order(), listed.Keys.Order());
        Assert.All(referenced.Keys, project => Assert.Equal(Reachable(referenced, project), Reachable(listed, project)));
    }

    private static SortedSet<string> Reachable(Dictionary<string, IEnumerable<string>> dependencies, string project) =>
        [project, .. dependencies[project].SelectMany(other => Reachable(dependencies, other))];

    private static bool IsKnown(string[] words)
    {
        if (Catalogue.Find(words) is not ({ } entry, var used))
            return words is ["help", ..] || words[0].Contains(':') || Catalogue.Within(string.Join(' ', words)).Count > 0;

        var command = entry.Make(new AgentCode());
        var own = words.Skip(used).TakeWhile(word => word != "--");
        var flags = own.Select(word => FlagName().Match(word)).Where(flag => flag.Success).Select(flag => flag.Groups[1].Value);
        return command.FlagsFirst || flags.All(name => command.AllFlags.Any(flag => flag.Name == name));
    }

    private static bool Exists(string page, string target)
    {
        var parts = target.Split('#');
        var file = parts[0].Length == 0 ? page : Path.GetFullPath(parts[0], Path.GetDirectoryName(page)!);
        return Path.Exists(file) && (parts.Length == 1 || Heading().Matches(Prose(file)).Any(heading => AnchorOf(heading.Groups[1].Value) == parts[1]));
    }

    private static string AnchorOf(string heading) => Punctuation().Replace(heading.Trim().ToLowerInvariant(), "").Replace(' ', '-');

    private static string Prose(string page) => CodeBlock().Replace(File.ReadAllText(page), "");

    [GeneratedRegex(@"\]\((?!https?:|mailto:)([^)\s]+)\)")]
    private static partial Regex Link();

    // At the start of a line or of inline code, up to a comment or the next command.
    [GeneratedRegex(@"(?:^|`)(?:\$ |sudo )?pbm ([a-z][^`#|;&>\n]*)", RegexOptions.Multiline)]
    private static partial Regex Call();

    [GeneratedRegex("^--?([a-z][a-z-]*)")]
    private static partial Regex FlagName();

    [GeneratedRegex("^#+ (.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();

    [GeneratedRegex("^```.*?^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CodeBlock();
}

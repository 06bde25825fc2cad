using System.Text;
using System.Text.RegularExpressions;
using Actors.Agent.Configuration;
using Actors.Commands;
using Actors.Commands.CommandLine;
using Actors.Drivers.Config;
using Actors.Drivers.Docker;
using Actors.Drivers.Exec;
using Actors.Drivers.Java;
using Actors.Drivers.Podman;
using Actors.Drivers.Qemu;
using Actors.Drivers.RawExec;

namespace Actors.Cli.Tests.Manual;

/// <summary>The references are made from the declarations in the code. With <c>MANUAL_WRITE=1</c>, these tests write them anew.</summary>
public sealed class ReferenceSpecs
{
    [Fact]
    public void The_reference_of_commands_is_current()
    {
        var page = new StringBuilder("# Commands\n\n`pbm <command> -help` prints the same.\n\n");
        foreach (var (title, commands) in HelpTopics.All)
            page.Append($"- {title}: {string.Join(", ", commands.Select(command => $"[{command.Name}](#pbm-{command.Name})"))}\n");

        var general = Catalogue.Find(["status"]).Entry!.Make(new AgentCode()).GeneralFlags.Where(flag => flag.Name != "h");
        page.Append("\n## General options\n\nAll commands that talk to an agent have these.\n").Append(Table(general));
        foreach (var (name, summary) in HelpTopics.All.SelectMany(topic => topic.Commands))
        {
            var own = Catalogue.Find([name]).Entry;
            page.Append($"\n## pbm {name}\n").Append(own is null ? $"\n{summary}.\n" : Describe(own.Make(new AgentCode()), name));
            foreach (var entry in Catalogue.All.Where(entry => entry.Name.StartsWith($"{name} ", StringComparison.Ordinal)))
                page.Append($"\n### pbm {entry.Name}\n").Append(Describe(entry.Make(new AgentCode()), entry.Name));
        }

        AssertCurrent("commands.md", page.ToString());
    }

    [Fact]
    public void The_reference_of_settings_is_current_and_a_sample_file_has_each_of_them()
    {
        var page = new StringBuilder("""
            # Configuration

            An agent reads HOCON files (`pbm agent -config <file or folder>`), with all keys inside `actors { … }`. `*` stands for a name that you choose.
            The linked files explain each key and name its default. Later files override earlier ones, and flags override files.

            | key | value | explained in |
            |---|---|---|

            """);
        var samples = Directory.GetFiles(Repository.At("hocon"), "*.hocon").Order(StringComparer.Ordinal).ToDictionary(file => file, File.ReadAllText);
        var unexplained = new List<string>();
        foreach (var key in SettingsSchema.Keys.OrderBy(key => key.Path, StringComparer.Ordinal))
        {
            var files = samples.Where(sample => Mentions(sample.Value, key.Path)).Select(sample => Path.GetFileName(sample.Key)).ToList();
            if (files.Count == 0) unexplained.Add(key.Path);
            page.Append($"| `{key.Path}` | {Escape(key.Expected)} | {string.Join(", ", files.Select(file => $"[{file}](../../hocon/{file})"))} |\n");
        }

        AssertCurrent("configuration.md", page.ToString());
        Assert.Empty(unexplained);
    }

    [Fact]
    public void The_reference_of_drivers_is_current()
    {
        (string Name, ConfigSchema Schema)[] drivers =
        [
            ("docker", DockerSchema.Task), ("podman", PodmanSchema.Task), ("exec", ExecDriver.TaskSchema), ("raw_exec", RawExecDriver.TaskSchema),
            ("java", JavaDriver.TaskSchema), ("qemu", QemuDriver.TaskSchema),
        ];
        var page = new StringBuilder("# Drivers\n\nThe keys in the `config` of a [task](job-reference.md#task). They are Nomad's. A dot leads into a block.\n");
        foreach (var (name, schema) in drivers)
            page.Append($"\n## {name}\n\n| key | value |\n|---|---|\n").AppendJoin("", RowsOf(schema, ""));

        AssertCurrent("drivers.md", page.ToString());
    }

    private static IEnumerable<string> RowsOf(ConfigSchema schema, string prefix)
    {
        foreach (var field in schema.Fields.OrderBy(field => field.Name, StringComparer.Ordinal))
        {
            var value = field.Kind switch
            {
                _ when field.OneOf.Count > 0 => string.Join(", ", field.OneOf.Select(word => $"`\"{word}\"`")),
                ConfigKind.Flag => "bool",
                ConfigKind.Text => "string",
                ConfigKind.TextList => "list of strings",
                ConfigKind.TextMap => "map of strings",
                ConfigKind.IntegerMap => "map of integers",
                _ => field.Kind.ToString().ToLowerInvariant(),
            };
            yield return $"| `{prefix}{field.Name}` | {value}{(field.Required ? ", required" : "")} |\n";
            foreach (var row in RowsOf(field.Fields ?? new ConfigSchema(), $"{prefix}{field.Name}."))
                yield return row;
        }
    }

    // The parts of the key follow each other in the text, as blocks or with dots. A key may be commented out.
    private static bool Mentions(string sample, string key)
    {
        var parts = key.Split('.').Where(part => part != "*").Select(part => $@"(?<![\w-]){Regex.Escape(part)}(?:\.|\s*[={{])");
        return Regex.IsMatch(sample, string.Join(".*?", parts), RegexOptions.Singleline);
    }

    private static string Describe(Command command, string name)
    {
        // An indented line is an example.
        var help = command.Help.Split('\n').Select(line => line.StartsWith(' ') ? $"    {line.Trim()}" : Escape(line));
        return $"\n`{$"pbm {name} [options] {command.ArgumentNames}".TrimEnd()}`\n\n{string.Join('\n', help)}\n{Table(command.Flags)}";
    }

    private static string Table(IEnumerable<Flag> flags)
    {
        var rows = flags.Select(flag =>
        {
            var value = flag.ValueName.Length > 0 ? $"=<{flag.ValueName.Replace("|", "\\|", StringComparison.Ordinal)}>" : "";
            return $"| `-{flag.Name}{value}`{(flag.Variable is null ? "" : $", `{flag.Variable}`")} | {Escape(flag.Help).ReplaceLineEndings(" ")} |\n";
        });
        return string.Concat(rows) is { Length: > 0 } text ? $"\n| option | meaning |\n|---|---|\n{text}" : "";
    }

    private static string Escape(string text) => Regex.Replace(text, "[<*|]", @"\$0");

    private static void AssertCurrent(string name, string expected)
    {
        var file = Repository.At($"src/docs/{name}");
        if (Environment.GetEnvironmentVariable("MANUAL_WRITE") == "1") File.WriteAllText(file, expected);
        Assert.True(File.ReadAllText(file) == expected, $"{name} is outdated. Run: MANUAL_WRITE=1 tests/run -edit Cli ReferenceSpecs");
    }
}

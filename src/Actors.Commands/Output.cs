using System.Text.Json;
using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;
using Actors.Contracts.Text;
using Actors.Templates;

namespace Actors.Commands;

/// <summary>What many commands print alike.</summary>
internal static class Output
{
    /// <summary>How many characters of an id are shown unless all are asked for.</summary>
    private const int ShortId = 8;

    /// <summary>The flag for whole ids.</summary>
    public static Flag Verbose { get; } = Flag.Switch("verbose", "Show full IDs and more details.");

    public static Flag Json { get; } = Flag.Switch("json", "Show the API response as JSON.");

    public static Flag Template { get; } = Flag.Text("t", "template", "Format the API response with a Go template, such as '{{range .}}{{.ID}}{{\"\\n\"}}{{end}}'.");

    /// <summary>A job as a command's argument, with its namespace where that is needed.</summary>
    public static string JobArgument(string ns, string id) => ShellWord.InNamespace(ns, id);

    public static void Note(CliContext cli, string text) => cli.Out.WriteLine($"{cli.Paint(Paint.Yellow, "Note")}     {cli.QualifyHints(text)}");

    /// <summary>An id as long as wanted.</summary>
    public static string Id(string id, bool whole) => whole || id.Length <= ShortId ? id : id[..ShortId];

    /// <summary>Prints the answer as JSON or by the template, if the flags ask for one of them.</summary>
    /// <returns>True when it was printed.</returns>
    /// <exception cref="UsageException">Both are asked for.</exception>
    public static bool TryRaw(Invocation invocation, JsonElement body)
    {
        var template = invocation.Flags.Text("t");
        if (invocation.Flags.IsOn("json"))
        {
            if (template is not null)
                throw new UsageException("-json and -t cannot be combined");
            invocation.Cli.Out.WriteLine(body.Indented());
            return true;
        }

        if (template is null)
            return false;
        invocation.Cli.Out.WriteLine(Render(template, body));
        return true;
    }

    /// <summary>Formats an answer with a Go template, which finds fields only in JSON.</summary>
    public static string Render(string template, JsonElement body) => GoTemplate.Parse(template).Render(body);

    public static bool TryRaw(Invocation invocation, ApiValue value) => TryRaw(invocation, value.Json);

    /// <summary>The same for an answer that takes work to make.</summary>
    public static bool TryRaw(Invocation invocation, Func<JsonElement> body) => IsRaw(invocation) && TryRaw(invocation, body());

    /// <summary>Whether -json or -t ask for data.</summary>
    public static bool IsRaw(Invocation invocation) => invocation.Flags.IsOn("json") || invocation.Flags.Text("t") is not null;

    /// <summary>A list as Nomad's client has it: what was created last comes first.</summary>
    public static JsonElement NewestFirst(JsonElement list) =>
        list.ValueKind == JsonValueKind.Array ? JsonText.Array(list.EnumerateArray().OrderByDescending(item => item.Number("CreateIndex"))) : list;

    /// <summary>What <c>-filter</c>, <c>-per-page</c> and <c>-page-token</c> select.</summary>
    public static ListOptions PageOf(ParsedFlags flags) =>
        new() { Filter = flags.Text("filter"), PerPage = flags.Number("per-page"), PageToken = flags.Text("page-token") };

    /// <summary>Says how to get the rest of a list that was asked for in pages.</summary>
    public static void ShowNextPage(Invocation invocation, string command, string token)
    {
        if (token.Length == 0)
            return;
        var next = $"{command} -per-page {invocation.Flags.Text("per-page")} -page-token {token}";
        invocation.Cli.Out.WriteLine($"\nThere is more. To see the next page:\n\n{next}");
    }

    /// <summary>Tells a change: on a terminal as it is, elsewhere with its time, as in a log.</summary>
    public static void Say(CliContext cli, string text)
    {
        text = cli.QualifyHints(text);
        cli.Out.WriteLine(cli.IsTerminal ? text : $"{Times.Show(cli.Time.GetUtcNow(), cli.Time)}: {text}");
        cli.Out.Flush();
    }

    /// <summary>A heading, in bold where that can be shown.</summary>
    public static string Heading(Invocation invocation, string text) => invocation.Cli.Paint(Paint.Bold, text);

    public static string Word(bool flag) => flag ? "true" : "false";

    /// <summary>A row of a table.</summary>
    public static IReadOnlyList<string> Row(params string[] cells) => cells;
}

using System.Text;
using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;

namespace Actors.Commands.Variables;

/// <summary>Prints variables in the formats of Nomad's tools.</summary>
internal static class VariableView
{
    public static Flag Template { get; } = Flag.Text("template", "template", "Go template for -out go-template.");

    public static Flag[] Flags { get; } =
    [
        Flag.Text("out", "format", "Output format: table, json, hcl, go-template or none. Default: table on a terminal, otherwise json."),
        Template,
    ];

    /// <param name="forPeople">The format on a terminal.</param>
    public static async Task WriteAsync(Invocation invocation, ApiVariable variable, string forPeople)
    {
        var text = FormatOf(invocation, invocation.Cli.IsTerminal ? forPeople : "json") switch
        {
            "none" => null,
            "json" => variable.Json.Indented(),
            "hcl" => Hcl(variable),
            "table" => Table(invocation, variable),
            "go-template" => Render(invocation, variable),
            var format => throw new UsageException($"-out: found \"{format}\", expected table, json, hcl, go-template or none"),
        };
        if (text is not null) await invocation.Cli.Out.WriteLineAsync(text).ConfigureAwait(false);
    }

    public static string FormatOf(Invocation invocation, string otherwise) =>
        invocation.Flags.Text("out") ?? (invocation.Flags.Has(Template.Name) ? "go-template" : otherwise);

    public static string Render(Invocation invocation, ApiValue answer) =>
        Output.Render(invocation.Flags.Text(Template.Name) ?? throw new UsageException("-out go-template needs -template"), answer.Json);

    private static string Table(Invocation invocation, ApiVariable variable)
    {
        List<(string, string)> times = [("Create Time", Times.Show(variable.CreateTime, invocation.Cli.Time))];
        if (variable.ModifyTime != variable.CreateTime)
            times.Add(("Modify Time", Times.Show(variable.ModifyTime, invocation.Cli.Time)));
        var head = Columns.Pairs(
        [
            ("Namespace", variable.Namespace),
            ("Path", variable.Path),
            .. times,
            ("Check Index", $"{variable.ModifyIndex}"),
        ]);
        return $"{head}\n\n{Output.Heading(invocation, "Items")}\n{Columns.Pairs(variable.Items.Select(item => (item.Name, item.Value)))}";
    }

    private static string Hcl(ApiVariable variable)
    {
        var text = new StringBuilder();
        text.Append($"namespace    = {Quoted(variable.Namespace)}\npath         = {Quoted(variable.Path)}\n");
        text.Append($"create_index = {variable.CreateIndex}\nmodify_index = {variable.ModifyIndex}\n\nitems = {{\n");
        foreach (var item in variable.Items) text.Append($"  {Quoted(item.Name)} = {Quoted(item.Value)}\n");
        return text.Append('}').ToString();
    }

    private static string Quoted(string text) => $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal).Replace("\n", "\\n", StringComparison.Ordinal).Replace("\r", "\\r", StringComparison.Ordinal).Replace("\t", "\\t", StringComparison.Ordinal)}\"";
}

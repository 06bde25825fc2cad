using System.Text.Json;
using Actors.Commands.Access;
using Actors.Commands.CommandLine;
using Actors.Hocon;

namespace Actors.Commands.Variables;

/// <summary>A variable as a file or the command line describes it.</summary>
internal sealed record VariableSpec(string Path, string? Namespace, ulong ModifyIndex, SortedDictionary<string, string> Items)
{
    private static readonly KnownKeys Keys = new("path", "namespace", "items", "lock", "create_index", "modify_index", "create_time", "modify_time");
    private static readonly KnownKeys Fields = new("Path", "Namespace", "Items", "Lock", "CreateIndex", "ModifyIndex", "CreateTime", "ModifyTime");

    /// <summary>Reads <c>&lt;path|@file|-&gt; [@file] key=value …</c>.</summary>
    /// <exception cref="UsageException">The arguments do not describe a variable.</exception>
    public static async Task<VariableSpec> ReadAsync(Invocation invocation)
    {
        var first = invocation.Arguments[0];
        var isFile = first is "-" or ['@', ..];
        var spec = isFile
            ? await ReadFileAsync(invocation, first).ConfigureAwait(false)
            : new VariableSpec(first, null, 0, new SortedDictionary<string, string>(StringComparer.Ordinal));
        foreach (var argument in invocation.Arguments.Skip(1))
        {
            if (argument is ['@', ..])
            {
                var more = await ReadFileAsync(invocation, argument).ConfigureAwait(false);
                foreach (var (name, text) in more.Items) spec.Items[name] = text;
                spec = spec with { Namespace = more.Namespace ?? spec.Namespace, ModifyIndex = more.ModifyIndex };
                continue;
            }

            var equals = argument.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0) throw new UsageException($"found \"{argument}\", expected key=value");
            var (key, value) = (argument[..equals], argument[(equals + 1)..]);
            if (value.Length == 0) spec.Items.Remove(key);
            else spec.Items[key] = value is "-" or ['@', ..] ? await AclFiles.ReadAsync(invocation, value.TrimStart('@')).ConfigureAwait(false) : value;
        }

        return spec.Path.Length > 0 ? spec : throw new UsageException("the variable has no path");
    }

    private static async Task<VariableSpec> ReadFileAsync(Invocation invocation, string argument)
    {
        var file = argument.TrimStart('@');
        var text = await AclFiles.ReadAsync(invocation, file, hasComments: true).ConfigureAwait(false);
        List<string> ignored = [];
        var spec = Parse(text, invocation.Flags.Text("in"), argument, ignored);
        await KnownKeys.WarnAsync(invocation, file, ignored).ConfigureAwait(false);
        return spec;
    }

    private static VariableSpec Parse(string text, string? format, string name, List<string> ignored)
    {
        try
        {
            return (format ?? (text.AsSpan().TrimStart().StartsWith("{") ? "json" : "hcl")) == "json" ? OfJson(text, ignored) : OfHcl(text, name, ignored);
        }
        catch (Exception e) when (e is JsonException or HoconException or FormatException)
        {
            throw new CommandFailedException($"{name} is not a variable: {e.Message}", 1, e);
        }
    }

    private static VariableSpec OfJson(string text, List<string> ignored)
    {
        using var document = JsonDocument.Parse(text);
        var root = document.RootElement;
        ignored.AddRange(Fields.FindIgnored(root));
        return new VariableSpec(root.Text("Path"), root.Text("Namespace") is { Length: > 0 } home ? home : null, (ulong)root.Number("ModifyIndex"), Sorted(root.Members("Items").Select(item => (item.Name, item.Value.Show()))));
    }

    private static VariableSpec OfHcl(string text, string name, List<string> ignored)
    {
        var root = HclSettings.ReadText(text, name);
        ignored.AddRange(Keys.FindIgnored(root));
        string Text(string key) => root.Members.TryGetValue(key, out var member) && member.Value is HoconScalar scalar ? scalar.Text : "";
        var items = root.Members.TryGetValue("items", out var block) && block.Value is HoconObject body ? body.Members.Select(item => (item.Key, item.Value.Value is HoconScalar scalar ? scalar.Text : "")) : [];
        return new VariableSpec(Text("path"), Text("namespace") is { Length: > 0 } home ? home : null, ulong.TryParse(Text("modify_index"), out var index) ? index : 0, Sorted(items));
    }

    private static SortedDictionary<string, string> Sorted(IEnumerable<(string Name, string Text)> items) => new(items.ToDictionary(item => item.Name, item => item.Text), StringComparer.Ordinal);
}

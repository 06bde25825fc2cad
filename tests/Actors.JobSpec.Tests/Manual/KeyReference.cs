using System.Reflection;
using System.Text;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.JobSpec.Decoding;
using Actors.JobSpec.Diagnostics;
using Actors.JobSpec.Evaluation;
using Xunit;

namespace Actors.JobSpec.Tests.Manual;

/// <summary>Writes a table for each block. The decoder gives the keys, and the properties that they fill give their types and meanings.</summary>
/// <param name="remarks">Value and meaning of the keys that fill no property of their own, by <c>block.key</c>.</param>
internal sealed class KeyReference(IReadOnlyDictionary<string, (string Value, string Meaning)> remarks)
{
    private const int MaxKeys = 10_000;

    private static readonly Dictionary<string, XElement> Comments = new[] { typeof(Job), typeof(DeployFile) }
        .SelectMany(type => XDocument.Load(Path.ChangeExtension(type.Assembly.Location, "xml")).Descendants("member"))
        .DistinctBy(member => member.Attribute("name")!.Value)
        .ToDictionary(member => member.Attribute("name")!.Value);

    private static readonly string[] Elements = ["[0]", "[1]", $"[{ProbeBody.Label}]", ""];

    private readonly List<Block> _blocks = [];
    private readonly Dictionary<string, string> _keysOfProperties = [];
    private readonly List<string> _unexplained = [];

    public string Write<T>(string root, Func<BlockReader, T> decode)
    {
        var keys = 0;
        var body = new ProbeBody(() => new TextRange(++keys, 1));
        var diagnostics = new DiagnosticBag(new SourceText(root, new string(' ', MaxKeys)));
        var host = new FunctionHost(false, "", TimeProvider.System, Guid.NewGuid);
        var context = new DecodeContext(new Evaluator(diagnostics, new FileReferences(), host, new Budget()));
        new BlockReader(context, body, null, root, default, PlaceMap.Root).Read(decode);

        var page = new StringBuilder();
        _blocks.Add(new Block(root, typeof(T), body, ""));
        for (var i = 0; i < _blocks.Count; i++)
        {
            page.Append($"\n## {_blocks[i].Title}\n\n| key | value | meaning |\n|---|---|---|\n");
            foreach (var key in _blocks[i].Body.Keys.Values)
            {
                var (value, meaning) = Describe(_blocks[i], key, context.Places);
                if (meaning.Length == 0) _unexplained.Add($"{_blocks[i].Title}.{key.Name}");
                page.Append($"| `{key.Name}{(key.HasLabel ? " \"<name>\"" : "")}` | {value} | {meaning} |\n");
            }
        }

        Assert.True(_unexplained.Count == 0, $"These keys need a property with a summary, or a remark: {string.Join(", ", _unexplained)}");
        var tables = Regex.Replace(page.ToString(), @"[PT]:[\w.]+\.(\w+)", found => _keysOfProperties.GetValueOrDefault(found.Value, found.Groups[1].Value));
        return $"\nBlocks: {string.Join(", ", _blocks.Select(block => block.Link(block.Title)).Order(StringComparer.Ordinal))}.\n{tables}";
    }

    private (string Value, string Meaning) Describe(Block block, ProbedKey key, PlaceMap places)
    {
        if (remarks.TryGetValue($"{block.Title}.{key.Name}", out var remark)) return remark;

        // The decoder divides ports between two properties.
        if (block.Type == typeof(NetworkResource) && key.Name == "port")
            return (Register(block, key, typeof(Port), $"{block.Path}Port[{ProbeBody.Label}]").Link("blocks"), "A port of the node for the group.");

        var (property, path) = block.Type.GetProperties()
            .SelectMany(candidate => Elements, (candidate, element) => (Property: candidate, Path: block.Path + JsonNameOf(candidate) + element))
            .LastOrDefault(candidate => places.Find(candidate.Path) == key.Range);
        if (property is null) return ("", "");

        var type = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
        var value = key.Body is { Keys.Count: > 0 }
            ? Register(block, key, type.GenericTypeArguments.FirstOrDefault() ?? type, path).Link(type.IsGenericType ? "blocks" : "block")
            : NameOf(type);
        var id = $"P:{block.Type.FullName}.{property.Name}";
        _keysOfProperties[id] = key.Name;
        var summary = Comments.GetValueOrDefault(id)?.Element("summary");
        return (value, Regex.Replace(string.Concat(summary?.Nodes().Select(ToMarkdown) ?? []), @"\s+", " ").Trim().Replace("|", "\\|"));
    }

    private Block Register(Block parent, ProbedKey key, Type type, string path)
    {
        if (_blocks.Find(block => block.Type == type) is { } known) return known;
        var title = _blocks.Exists(block => block.Title == key.Name) ? $"{key.Name} in {parent.Title}" : key.Name;
        _blocks.Add(new Block(title, type, key.Body!, path + "."));
        return _blocks[^1];
    }

    private static string JsonNameOf(PropertyInfo property) => property.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? property.Name;

    private static string NameOf(Type type) => type switch
    {
        _ when type == typeof(string) => "string",
        _ when type == typeof(bool) => "bool",
        _ when type == typeof(TimeSpan) => "duration",
        { IsPrimitive: true } => "number",
        { GenericTypeArguments: [var item] } => type.GetGenericTypeDefinition() == typeof(EquatableList<>) ? $"list of {NameOf(item)}s" : "map",
        _ when type == typeof(ScaleSettings) => "map",
        _ when type == typeof(GpuSetting) => "number or string",
        _ when type == typeof(StandbySetting) => "bool or duration",
        _ when type.GetProperties().Length == 0 => "empty block",
        _ => throw new NotSupportedException($"The reference has no name for values of type {type.Name}."),
    };

    private static string ToMarkdown(XNode node) => node switch
    {
        XElement element when element.Attribute("cref") is { } target => Resolve(target.Value),
        XElement element when element.Attribute("href") is { } target => $"[{element.Value}]({target.Value})",
        XElement element => $"`{element.Value}`",
        _ => Regex.Replace(((XText)node).Value, "[<*]", @"\$0"),
    };

    // Constants are shown by their values. A property stays marked until the keys of all blocks are known.
    private static string Resolve(string reference)
    {
        var dot = reference.LastIndexOf('.');
        var constants = reference[0] switch
        {
            'F' => [typeof(Job).Assembly.GetType(reference[2..dot])!.GetField(reference[(dot + 1)..])!],
            'T' => typeof(Job).Assembly.GetType(reference[2..])!.GetFields(),
            _ => [],
        };
        return constants.Length == 0 ? $"`{reference}`" : string.Join(", ", constants.Select(constant => $"`{constant.GetValue(null)}`"));
    }

    private sealed record Block(string Title, Type Type, ProbeBody Body, string Path)
    {
        public string Link(string text) => $"[{text}](#{Title.Replace(' ', '-')})";
    }
}

using Actors.JobSpec.Diagnostics;
using Actors.JobSpec.Syntax;

namespace Actors.JobSpec;

/// <param name="Label">Null: the block has none.</param>
public sealed record BlockName(string Type, string? Label);

/// <summary>Changes single values of a valid HCL file, and keeps its comments and expressions. Blocks on the way are added if they are missing.</summary>
/// <remarks>Values are HCL, so a text needs its quotes.</remarks>
public sealed class HclEditor(string text)
{
    private readonly string _lineEnd = text.Contains("\r\n", StringComparison.Ordinal) ? "\r\n" : "\n";
    private readonly bool _isFormatted = JobFormatter.Format(text.ReplaceLineEndings("\n")) == text.ReplaceLineEndings("\n");
    private string _text = text.Replace("\r\n", "\n", StringComparison.Ordinal);

    /// <summary>A file that was formatted stays so.</summary>
    public string Text => (_isFormatted ? JobFormatter.Format(_text) : _text).Replace("\n", _lineEnd, StringComparison.Ordinal);

    public void Set(IReadOnlyList<BlockName> block, string key, string value)
    {
        if (FindValue(block, key) is { } old)
            Replace(old.Range, value);
        else
            Append(block, $"{key} = {value}");
    }

    public void AddItem(IReadOnlyList<BlockName> block, string key, string item)
    {
        var old = FindValue(block, key);
        if (old is TupleSyntax { Items: [.., var last] })
            Replace(new TextRange(last.Range.End, 0), $", {item}");
        else
            Set(block, key, old is null or TupleSyntax ? $"[{item}]" : $"concat({SourceOf(old)}, [{item}])");
    }

    /// <summary>Sets an entry of a map, which may be written as an attribute or as a block.</summary>
    public void SetEntry(IReadOnlyList<BlockName> block, string key, string name, string value)
    {
        var map = new BlockName(key, null);
        var old = FindValue(block, key);
        var entry = $"\"{name}\" = {value}";
        if (old is null && Array.Exists(Open(block).Blocks, inner => Is(inner, map)))
            Set([.. block, map], name, value);
        else if (old is not ObjectSyntax { Items.Count: > 0 } written)
            Set(block, key, old is null or ObjectSyntax ? $"{{ {entry} }}" : $"merge({SourceOf(old)}, {{ {entry} }})");
        else if (written.Items.FirstOrDefault(item => SourceOf(item.Key).Trim('"') == name).Value is { } known)
            Replace(known.Range, value);
        else
            Replace(new TextRange(written.Items[^1].Value.Range.End, 0), $", {entry}");
    }

    private ExpressionSyntax? FindValue(IReadOnlyList<BlockName> block, string key) =>
        Open(block).Attributes.Where(attribute => attribute.Name == key).Select(attribute => attribute.Value).FirstOrDefault();

    private BodySyntax Open(IReadOnlyList<BlockName> path)
    {
        if (path.Count == 0)
            return Parser.ParseFile(new DiagnosticBag(new SourceText("", _text)));
        List<BlockName> outer = [.. path.SkipLast(1)];
        if (!Array.Exists(Open(outer).Blocks, block => Is(block, path[^1])))
            Append(outer, $"\n{path[^1].Type} \"{path[^1].Label}\" {{\n}}");
        return Open(outer).Blocks.First(block => Is(block, path[^1])).Body;
    }

    private bool Is(BlockSyntax block, BlockName name) =>
        block.Type == name.Type && block.Labels.Select(label => SourceOf(label).Trim('"')).FirstOrDefault() == name.Label;

    private void Append(IReadOnlyList<BlockName> path, string lines)
    {
        if (path.Count == 0)
        {
            _text = $"{_text.TrimEnd()}\n{lines}\n".TrimStart('\n');
            return;
        }

        // The range of a body includes its braces. One on a single line may have only one attribute.
        var range = Open(path).Range;
        var content = _text[(range.Start + 1)..(range.End - 1)];
        var indent = new string(' ', 2 * path.Count);
        var kept = content.Contains('\n') || content.Trim().Length == 0 ? content.TrimEnd() : $"\n{indent}{content.Trim()}";
        var added = string.Join('\n', lines.Split('\n').Select(line => (indent + line).TrimEnd()));
        Replace(range, $"{{{kept}\n{added}\n{indent[2..]}}}");
    }

    private string SourceOf(ExpressionSyntax expression) => _text[expression.Range.Start..expression.Range.End];

    private void Replace(TextRange range, string replacement) => _text = _text[..range.Start] + replacement + _text[range.End..];
}

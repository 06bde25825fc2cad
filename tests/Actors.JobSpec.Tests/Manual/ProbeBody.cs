using Actors.JobSpec.Decoding;
using Actors.JobSpec.Diagnostics;
using Actors.JobSpec.Syntax;
using Actors.JobSpec.Values;

namespace Actors.JobSpec.Tests.Manual;

/// <summary>A block that has every key for which a decoder asks, and remembers these keys. Each has a range of its own.</summary>
internal sealed class ProbeBody(Func<TextRange> nextRange) : IBody
{
    public const string Label = "name";

    public SortedDictionary<string, ProbedKey> Keys { get; } = new(StringComparer.Ordinal);

    public TextRange Range => default;

    public IEnumerable<(string Name, TextRange Range, bool IsBlock)> Names => Keys.Values.Select(key => (key.Name, key.Range, key.Body is not null));

    public bool Holds(string type) => type != "dynamic";

    public AttributeSyntax? Attribute(string name)
    {
        Keys.TryAdd(name, new ProbedKey(name, nextRange(), null, HasLabel: false));
        return new AttributeSyntax(name, Keys[name].Range, new LiteralSyntax(Keys[name].Range, HclValue.Null));
    }

    public BodyBlock[] Blocks(string type, int labels)
    {
        if (!Holds(type)) return [];
        var key = Keys[type] = new ProbedKey(type, nextRange(), new ProbeBody(nextRange), labels > 0);
        return [new BodyBlock(type, key.Range, key.HasLabel ? [new LiteralSyntax(key.Range, HclValue.Of(Label))] : [], key.Body!)];
    }
}

/// <param name="Body">Null for an attribute.</param>
internal sealed record ProbedKey(string Name, TextRange Range, ProbeBody? Body, bool HasLabel);

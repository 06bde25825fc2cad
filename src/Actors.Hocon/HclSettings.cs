using Actors.JobSpec.Diagnostics;
using Actors.JobSpec.Syntax;

namespace Actors.Hocon;

/// <summary>Gives a file in the first version of HCL the form of a HOCON file. Blocks of the same name are merged.</summary>
internal static class HclSettings
{
    /// <exception cref="HoconException">The text is not HCL.</exception>
    public static HoconObject ReadText(string text, string file)
    {
        MergeMarks.Refuse(text, file);
        var source = new SourceText(file, text);
        try
        {
            return ToObject(OldHclReader.Read(text), source);
        }
        catch (OldHclException e)
        {
            throw new HoconException(PlaceOf(e.Range, source), e.Message);
        }
    }

    private static HoconObject ToObject(JsonObject block, SourceText source)
    {
        var result = new HoconObject(PlaceOf(block.Range, source));
        foreach (var member in block.Members)
        {
            var value = ToNode(member.Value, source);
            if (result.Members.TryGetValue(member.Name, out var earlier) && earlier.Value is HoconObject lower && value is HoconObject upper)
                value = HoconObject.Merge(lower, upper);
            result.Members[member.Name] = new HoconMember(PlaceOf(member.NameRange, source), value);
        }

        return result;
    }

    private static HoconNode ToNode(JsonSyntax value, SourceText source) => value switch
    {
        JsonScalar text => new HoconScalar(PlaceOf(value.Range, source), text.Value.Text, IsQuoted: true),
        BareWord word => new HoconScalar(PlaceOf(value.Range, source), word.Text, IsQuoted: false),
        JsonArray list => new HoconArray(PlaceOf(value.Range, source), [.. list.Items.Select(item => ToNode(item, source))]),
        _ => ToObject((JsonObject)value, source),
    };

    private static Place PlaceOf(TextRange range, SourceText source) => new(source.File, source.Span(range).Line, 1);
}

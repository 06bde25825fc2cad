using System.Text;
using System.Text.Json;

namespace Actors.Hocon;

/// <summary>Writes a tree as a HOCON file for people.</summary>
internal static class HoconWriter
{
    /// <summary>The members of an object, one a line, without braces around them.</summary>
    public static string Write(HoconObject root)
    {
        var text = new StringBuilder();
        Members(text, root, "");
        return text.ToString();
    }

    private static void Members(StringBuilder text, HoconObject body, string indent)
    {
        foreach (var (key, member) in body.Members)
        {
            var name = key.Length > 0 && key.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_') ? key : Quoted(key);
            if (member.Value is HoconObject nested)
            {
                text.Append(indent).Append(name).Append(" {\n");
                Members(text, nested, indent + "  ");
                text.Append(indent).Append("}\n");
            }
            else
            {
                text.Append(indent).Append(name).Append(" = ").Append(Value(member.Value)).Append('\n');
            }
        }
    }

    private static string Value(HoconNode node) => node switch
    {
        HoconScalar { IsQuoted: false } scalar => scalar.Text,
        HoconScalar text => Quoted(text.Text),
        HoconArray list => $"[{string.Join(", ", list.Items.Select(Value))}]",
        HoconObject nested => $"{{ {string.Join(", ", nested.Members.Select(member => $"{Quoted(member.Key)} = {Value(member.Value.Value)}"))} }}",
        _ => "null",
    };

    private static string Quoted(string text) => $"\"{JsonEncodedText.Encode(text, System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";
}

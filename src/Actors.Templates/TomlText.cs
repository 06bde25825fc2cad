using System.Text;
using Table = System.Collections.Generic.Dictionary<string, object?>;

namespace Actors.Templates;

/// <summary>Writes TOML with the layout of consul-template: sorted keys, values before tables, and two spaces per level.</summary>
internal static class TomlText
{
    public static string Write(Table table)
    {
        var text = new StringBuilder();
        WriteTable(table, [], text);
        return text.ToString().Trim();
    }

    private static void WriteTable(Table table, string[] path, StringBuilder text)
    {
        var entries = table.Where(entry => entry.Value is not null).OrderBy(entry => entry.Value is Table).ThenBy(entry => entry.Key, StringComparer.Ordinal);
        foreach (var (key, value) in entries)
        {
            if (value is Table && path.Length == 0) text.Append('\n');
            text.Append(' ', 2 * path.Length);
            if (value is Table inner)
            {
                string[] innerPath = [.. path, FormatKey(key)];
                text.Append('[').AppendJoin('.', innerPath).Append("]\n");
                WriteTable(inner, innerPath, text);
            }
            else
            {
                text.Append(FormatEntry(key, value)).Append('\n');
            }
        }
    }

    private static string FormatEntry(string key, object? value) => $"{FormatKey(key)} = {FormatValue(value)}";

    private static string FormatKey(string key) => key.Length > 0 && key.All(IsBareLetter) ? key : TextFunctions.Json(key);

    private static bool IsBareLetter(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '-';

    private static string FormatValue(object? value) => value switch
    {
        Table table => $"{{{string.Join(", ", table.Select(entry => FormatEntry(entry.Key, entry.Value)))}}}",
        List<object?> list => $"[{string.Join(", ", list.Select(FormatValue))}]",
        _ => TextFunctions.Json(value),
    };
}

namespace Actors.Hocon;

/// <summary>HOCON knows only double quotes. Others are part of the text, which changes a label, but turns an absolute path into a relative one.</summary>
internal static class StrayQuotes
{
    public static bool IsQuote(char character) => character is '\'' or '\u2018' or '\u2019' or '\u201C' or '\u201D' or '\u201E';

    /// <summary>Warns of values in such quotes. A warning does not show the value, which may be a secret.</summary>
    /// <exception cref="HoconException">An absolute path has them.</exception>
    public static void Check(HoconObject root, Action<string> warn) => Check(root, [], warn);

    private static void Check(HoconNode node, string[] path, Action<string> warn)
    {
        switch (node)
        {
            case HoconObject section:
                foreach (var (key, member) in section.Members) Check(member.Value, [.. path, key], warn);
                break;
            case HoconArray list:
                foreach (var item in list.Items) Check(item, path, warn);
                break;
            case HoconScalar { HasStrayQuote: true } value:
                var kind = value.Text[0] == '\'' ? "single" : "typographic";
                if (value.Text is [_, '/', ..] && !path.Contains("meta"))
                    throw new HoconException(value.Place, $"found {value.Text}: use double quotes, {kind} ones would be part of the text");
                warn($"{value.Place}: the {kind} quotes are part of the value of \"{string.Join('.', path)}\". Use double quotes if they are not meant so");
                break;
        }
    }
}

using System.Globalization;

namespace Actors.JobSpec.Decoding;

/// <summary>The sizes in volume files. "20G" and "20GB" are decimal; "20Gi" and "20GiB" are binary.</summary>
internal static class ByteSizes
{
    public const string Expected = "a size such as \"10GiB\", \"500MB\" or a number of bytes";

    private static readonly (string Prefix, long Factor)[] Prefixes =
    [
        ("Ki", 1L << 10), ("Mi", 1L << 20), ("Gi", 1L << 30), ("Ti", 1L << 40), ("Pi", 1L << 50),
        ("K", 1_000), ("M", 1_000_000), ("G", 1_000_000_000), ("T", 1_000_000_000_000), ("P", 1_000_000_000_000_000),
    ];

    public static bool TryParse(string text, out long bytes)
    {
        var amount = text.EndsWith("B", StringComparison.OrdinalIgnoreCase) ? text[..^1] : text;
        var (prefix, factor) = Prefixes.FirstOrDefault(unit => amount.EndsWith(unit.Prefix, StringComparison.OrdinalIgnoreCase), ("", 1));
        var digits = amount[..^prefix.Length].Trim();
        bytes = 0;
        if (!decimal.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) || number > long.MaxValue / factor)
            return false;
        bytes = (long)(number * factor);
        return true;
    }
}

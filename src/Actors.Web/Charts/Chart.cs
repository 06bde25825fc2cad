using System.Globalization;
using System.Text;

namespace Actors.Web.Charts;

/// <param name="Style">Its CSS class.</param>
/// <param name="Values">One for each column; null: a gap.</param>
public sealed record ChartLine(string Label, string Style, IReadOnlyList<double?> Values);

/// <summary>Lines in a box that is one unit wide for each column, and <see cref="Height"/> high.</summary>
/// <param name="Format">Writes a value with its unit.</param>
public sealed record Chart(string Title, Func<double, string> Format, IReadOnlyList<ChartLine> Lines)
{
    public const int Height = 100;

    public double LeastTop { get; init; } = 1;

    public double Top => Math.Max(LeastTop, Lines.Max(line => line.Values.Max()) ?? 0);

    /// <summary>What each column shows, for a pointer that rests on it.</summary>
    public IReadOnlyList<string> Texts { get; } = [.. Enumerable.Range(0, Lines[0].Values.Count).Select(column => string.Join(", ",
        from line in Lines
        where line.Values[column] is not null
        select $"{Format(line.Values[column]!.Value)} {line.Label}".TrimEnd()))];

    /// <summary>Default: the present. The last column is empty until its first sample.</summary>
    public string Summary { get => field ?? Texts.TakeLast(2).LastOrDefault(text => text.Length > 0, "no recent data"); init; }

    /// <summary>An SVG path through the middle of each column. It ends at a gap.</summary>
    /// <param name="isArea">Each part is closed along the bottom.</param>
    public string PathOf(ChartLine line, bool isArea)
    {
        var (path, top) = (new StringBuilder(), Top);
        for (var column = 0; column < line.Values.Count; column++)
        {
            if (line.Values[column] is not { } value) continue;
            var y = (int)Math.Round(Height * (1 - (value / top)));
            if (line.Values.ElementAtOrDefault(column - 1) is null) path.Append(CultureInfo.InvariantCulture, $"M{column} {(isArea ? Height : y)}V{y}");
            path.Append(CultureInfo.InvariantCulture, $"L{column}.5 {y}");
            if (line.Values.ElementAtOrDefault(column + 1) is null) path.Append(CultureInfo.InvariantCulture, $"h.5V{(isArea ? Height : y)}");
        }

        return path.ToString();
    }
}

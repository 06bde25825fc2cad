using System.Globalization;
using System.Text.RegularExpressions;

namespace Actors.Templates;

/// <summary>Formats a time in UTC by Go's reference time, <c>Mon Jan 2 15:04:05 MST 2006</c>.</summary>
internal static partial class GoTimeLayout
{
    private static readonly Dictionary<string, string> Formats = new()
    {
        ["January"] = "MMMM",
        ["Jan"] = "MMM",
        ["Monday"] = "dddd",
        ["Mon"] = "ddd",
        ["2006"] = "yyyy",
        ["06"] = "yy",
        ["01"] = "MM",
        ["02"] = "dd",
        ["15"] = "HH",
        ["03"] = "hh",
        ["04"] = "mm",
        ["05"] = "ss",
        ["1"] = "%M",
        ["2"] = "%d",
        ["3"] = "%h",
        ["4"] = "%m",
        ["5"] = "%s",
        [".000"] = ".fff",
        ["PM"] = "tt",
        ["MST"] = "'UTC'",
        ["Z07:00"] = "'Z'",
        ["Z0700"] = "'Z'",
        ["-07:00"] = "'+00:00'",
        ["-0700"] = "'+0000'",
    };

    public static string Format(DateTime time, string layout) =>
        Element().Replace(layout, element => time.ToString(Formats[element.Value], CultureInfo.InvariantCulture));

    [GeneratedRegex(@"January|Jan|Monday|Mon|MST|PM|2006|[Z-]07:?00|\.000|15|0[1-6]|[1-5]")]
    private static partial Regex Element();
}

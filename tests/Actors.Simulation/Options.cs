using System.Text.RegularExpressions;

namespace Actors.Simulation;

internal sealed partial class Options(string[] arguments)
{
    private const string Minutes = "-minutes=";

    public bool PrintsTrace => arguments.Contains("-trace");

    public bool HasCsi => arguments.Contains("-csi");

    public DateTime Deadline { get; } = arguments.Where(argument => argument.StartsWith(Minutes, StringComparison.Ordinal))
        .Select(argument => DateTime.UtcNow.AddMinutes(int.Parse(argument[Minutes.Length..])))
        .FirstOrDefault(DateTime.MaxValue);

    public IEnumerable<int> Seeds =>
        from argument in arguments
        where !argument.StartsWith('-')
        let ends = argument.Split('-').Select(int.Parse).ToList()
        from seed in Enumerable.Range(ends.Min(), ends.Max() - ends.Min() + 1)
        select seed;

    [GeneratedRegex("^(-trace|-csi|-minutes=[0-9]{1,5}|[0-9]{1,9}(-[0-9]{1,9})?)$")]
    public static partial Regex Pattern();
}

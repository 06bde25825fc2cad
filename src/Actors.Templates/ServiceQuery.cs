using System.Text.RegularExpressions;

namespace Actors.Templates;

/// <summary>The argument of the template functions that find services: <c>[tag.]name[@where][~near][|filter]</c>.</summary>
/// <param name="Where">A region or datacenter, or "".</param>
public sealed partial record ServiceQuery(string Tag, string Name, string Where)
{
    /// <returns>Null if the text has another form.</returns>
    public static ServiceQuery? TryParse(string text)
    {
        var match = Syntax().Match(text);
        return match.Success ? new(match.Groups["tag"].Value, match.Groups["name"].Value, match.Groups["where"].Value) : null;
    }

    [GeneratedRegex(@"^(?:(?<tag>[^@|~]+)\.)?(?<name>[^.@|~]+)(?:@(?<where>[^|~]+))?(?:[~|].*)?$")]
    private static partial Regex Syntax();
}

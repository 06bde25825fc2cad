using System.Text.RegularExpressions;
using Actors.Contracts.Access;
using Actors.Contracts.Text;

namespace Actors.State.Access;

/// <summary>Checks the rules of a policy before it is stored.</summary>
internal static partial class RulesCheck
{
    private const int MaxRules = 10_000;

    /// <summary>Returns what is wrong, or null.</summary>
    public static string? Problem(AccessRules rules)
    {
        if (rules.ByKind.IsEmpty) return "Invalid policy: it has no rules";
        if (rules.ByKind.Values.Sum(same => same.Count + same.Sum(rule => rule.Variables?.Count ?? 0)) > MaxRules) return $"Invalid policy: it has more than {MaxRules} rules";
        return rules.ByKind.SelectMany(kind => kind.Value.Select(rule => Problem(kind.Key, rule))).FirstOrDefault(problem => problem is not null);
    }

    private static string? Problem(string kind, AccessRule rule)
    {
        // Nomad's Enterprise knows more of it; here it has no effect.
        if (kind == "sentinel") return null;
        if (!Capabilities.Kinds.Contains(kind)) return $"Invalid policy: unknown rule \"{kind}\"{Hint(kind, Capabilities.Kinds)}";
        var header = rule.Name.Length == 0 ? kind : $"{kind} \"{rule.Name}\"";
        if (NameProblem(kind, header, rule.Name) is { } wrongName) return wrongName;
        if (rule.Policy.Length > 0 && rule.Policy != Capabilities.Deny && !Capabilities.LevelsOf(kind).Contains(rule.Policy))
            return $"Invalid policy: {header} has the unknown level \"{rule.Policy}\": expected deny, {string.Join(", ", Capabilities.LevelsOf(kind).Order(StringComparer.Ordinal))}";
        if (rule.Policy.Length == 0 && rule.Capabilities.IsEmpty && rule.Variables is null) return $"Invalid policy: {header} grants and denies nothing";
        return Unknown(kind, header, rule) ?? (rule.Variables is { } variables ? Variables(header, variables) : null);
    }

    // Rules can name everything that can be created. Nomad refuses _ here, which leaves only patterns that grant too much.
    private static string? NameProblem(string kind, string header, string name) => kind switch
    {
        AccessKinds.Namespace or AccessKinds.NodePool => Name().IsMatch(name) ? null : $"Invalid policy: {header} needs a name of 1 to 128 letters, digits, -, _ and *",
        AccessKinds.HostVolume => VolumeName().IsMatch(name) ? null : $"Invalid policy: {header} needs a name of 1 to 128 characters, none of them a blank",
        _ => name.Length == 0 ? null : $"Invalid policy: {kind} has no names",
    };

    private static string? Variables(string header, IReadOnlyList<AccessRule> paths)
    {
        if (paths.Count == 0) return $"Invalid policy: {header} has a variables block without a path";
        foreach (var path in paths)
        {
            if (path.Name.Length is 0 or > 128 || path.Name[0] == '/') return $"Invalid policy: {header} has the variable path \"{path.Name}\": expected 1 to 128 characters, not beginning with /";
            if (path.Capabilities.IsEmpty || path.Policy.Length > 0) return $"Invalid policy: path \"{path.Name}\" of {header} needs capabilities";
            if (Unknown(AccessKinds.Variable, $"path \"{path.Name}\" of {header}", path) is { } problem) return problem;
        }

        return null;
    }

    private static string? Unknown(string kind, string header, AccessRule rule) =>
        rule.Capabilities.FirstOrDefault(capability => !Capabilities.Of(kind).Contains(capability)) is { } unknown
            ? $"Invalid policy: {header} has the unknown capability \"{unknown}\"{Hint(unknown, Capabilities.Of(kind))}"
            : null;

    private static string Hint(string written, IEnumerable<string> known) => NearestName.Suggest(written, known) is { } hint ? $": {hint}" : "";

    [GeneratedRegex("^[a-zA-Z0-9_*-]{1,128}$", RegexOptions.NonBacktracking)]
    private static partial Regex Name();

    [GeneratedRegex(@"\A[^\s\p{Cc}]{1,128}\z", RegexOptions.NonBacktracking)]
    private static partial Regex VolumeName();
}

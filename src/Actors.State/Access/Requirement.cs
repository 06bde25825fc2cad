using System.Collections.Frozen;

namespace Actors.State.Access;

/// <summary>What a request needs: one of several capabilities for one thing.</summary>
/// <param name="Kind">One of <see cref="AccessKinds"/>; "" when no rule can grant it.</param>
/// <param name="Name">The name of the thing; "" for kinds without names.</param>
/// <param name="AnyOf">The capabilities of which one is enough; empty: any capability.</param>
public sealed record Requirement(string Kind, string Name, IReadOnlyList<string> AnyOf)
{
    private static readonly FrozenSet<string> ViewingCapabilities =
    [
        Capabilities.Read, Capabilities.List, Capabilities.ListJobs, Capabilities.ReadJob,
        Capabilities.HostVolumeRead, Capabilities.CsiListVolume, Capabilities.CsiReadVolume,
    ];

    /// <summary>Everybody may do it, also without a token.</summary>
    public static Requirement Nothing { get; } = new("", "nothing", []);

    /// <summary>Only management tokens may do it.</summary>
    public static Requirement Management { get; } = new("", "management", []);

    /// <summary>The caller may not know the namespace: texts do not name it.</summary>
    public bool IsUnnamed { get; init; }

    /// <summary>Each allocation has its own volume, such as <c>data[0]</c>, so rules for such names must grant it too.</summary>
    public bool IsPerAllocation { get; init; }

    /// <summary>Whether a right to view the region's state is enough. Tasks, their data, and secrets that give further access need more.</summary>
    public bool IsView => this != Management && (AnyOf.Count == 0 || AnyOf.Any(ViewingCapabilities.Contains));

    /// <summary>With the name of a namespace only if the caller has a right in it.</summary>
    public Requirement For(Rights rights) => IsUnnamed && rights.AllowsAny(Kind, Name) ? this with { IsUnnamed = false } : this;

    public static Requirement InNamespace(string name, params IReadOnlyList<string> anyOf) => new(AccessKinds.Namespace, name, anyOf);

    public static Requirement OfVariable(string ofNamespace, string path, string capability) =>
        Variables.ReservedVariables.NeedsManagement(path) ? Management : new(AccessKinds.Variable, Rights.VariableName(ofNamespace, path), [capability]);

    public static Requirement Of(string kind, string capability) => new(kind, "", [capability]);

    public bool IsMetBy(Rights rights) => rights.IsManagement
        || this == Nothing
        || (Kind.Length > 0 && (AnyOf.Count == 0 ? rights.AllowsAny(Kind, Name) : AnyOf.Any(capability => rights.Allows(Kind, Name, capability)))
            && FindNarrowerRefusal(rights) is null);

    /// <summary>In words, such as <c>submit-job or register-job in namespace "prod"</c>.</summary>
    public override string ToString() => this == Nothing ? "nothing"
        : Kind.Length == 0 ? "a management token"
        : $"{(AnyOf.Count == 0 ? "any capability" : string.Join(" or ", AnyOf))} {Subject}";

    /// <summary>The rule that decided, in words.</summary>
    public string ExplainDecision(Rights rights) => this == Nothing ? "No token is needed."
        : rights.IsManagement ? "Management tokens may do everything."
        : Kind.Length == 0 ? "Only management tokens may do this. No policy can grant it."
        : (FindNarrowerRefusal(rights) ?? rights.Decisive(Kind, Name)) is { } rule
            ? $"The rule {Header(rule.Pattern)} of {string.Join(", ", rule.Policies.Select(policy => $"policy \"{policy}\""))} decides. It grants {(rule.Capabilities.Count == 0 ? "nothing" : string.Join(", ", rule.Capabilities.Order(StringComparer.Ordinal)))}."
            : IsUnnamed ? "No rule of the caller's policies matches its namespace." : $"No rule of the caller's policies matches {Header(Name)}.";

    /// <summary>A rule that would meet this requirement, as it is written in a policy; "" when there is none.</summary>
    public string Suggestion
    {
        get
        {
            if (Kind.Length == 0) return "";
            if (IsUnnamed) return "";
            if (AnyOf.Count == 0) return $"{Header(Name)} {{ policy = \"read\" }}";
            if (Kind == AccessKinds.Variable) return $"namespace \"{Name[..Name.IndexOf('\0', StringComparison.Ordinal)]}\" {{ variables {{ {Header(Name)} {{ capabilities = [\"{AnyOf[0]}\"] }} }} }}";
            return Capabilities.Of(Kind).Contains(AnyOf[0])
                ? $"{Header(Name)} {{ capabilities = [\"{AnyOf[0]}\"] }}"
                : $"{Header(Name)} {{ policy = \"{Capabilities.LevelsWith(Kind, AnyOf[0]).First()}\" }}";
        }
    }

    private MergedRule? FindNarrowerRefusal(Rights rights) => IsPerAllocation
        ? rights.RulesOf(Kind).FirstOrDefault(rule => rule.Pattern.StartsWith(Name + "[", StringComparison.Ordinal) && !AnyOf.Any(rule.Capabilities.Contains))
        : null;

    private string Subject => Kind switch
    {
        AccessKinds.Variable => $"for {Header(Name)}",
        _ when Name.Length == 0 => $"for {Kind}",
        AccessKinds.Namespace when IsUnnamed => "in its namespace",
        AccessKinds.Namespace when Name == Rights.AllNamespaces => "in any namespace",
        AccessKinds.Namespace => $"in namespace \"{Name}\"",
        _ => $"for {Header(Name)}",
    };

    private string Header(string name) => Kind == AccessKinds.Variable ? $"path \"{name[(name.IndexOf('\0', StringComparison.Ordinal) + 1)..]}\"" : name.Length == 0 ? Kind : $"{Kind} \"{name}\"";
}

using Actors.Contracts.Access;
using Actors.State.Variables;

namespace Actors.State.Access;

/// <summary>What a caller may do: the rules of all its policies, ready to be asked.</summary>
public sealed class Rights
{
    /// <summary>Stands for all namespaces in queries.</summary>
    public const string AllNamespaces = "*";

    private static readonly HashSet<string> LockCapabilities = [Capabilities.Read, Capabilities.List, Capabilities.Write, Capabilities.Destroy];

    private readonly Dictionary<string, RuleSet> _kinds = [];

    private Rights(bool isManagement) => IsManagement = isManagement;

    /// <summary>Everything is allowed.</summary>
    public static Rights Management { get; } = new(isManagement: true);

    /// <summary>Nothing is allowed.</summary>
    public static Rights None { get; } = new(isManagement: false);

    public bool IsManagement { get; }

    /// <summary>The workload that asks: it may read its own variables.</summary>
    public PolicyWorkload? Workload { get; private init; }

    /// <summary>Merges policies.</summary>
    public static Rights Of(IEnumerable<AccessPolicy> policies, PolicyWorkload? workload = null)
    {
        var rights = new Rights(isManagement: false) { Workload = workload };
        var rules = policies.SelectMany(policy => policy.Rules.ByKind.SelectMany(kind => kind.Value.Select(rule => (Kind: kind.Key, Rule: rule, Policy: policy.Name)))).ToList();
        foreach (var kind in rules.GroupBy(rule => rule.Kind))
            rights._kinds.Add(kind.Key, new RuleSet(kind.Select(r => (r.Rule.Name, Capabilities.Granted(r.Kind, r.Rule.Policy, r.Rule.Capabilities), r.Policy))));
        rights._kinds.Add(AccessKinds.Variable, new RuleSet(rules.SelectMany(r => (r.Rule.Variables ?? []).Select(path =>
            (VariableName(r.Rule.Name, path.Name), Capabilities.Granted(AccessKinds.Variable, path.Policy, path.Capabilities), r.Policy)))));
        return rights;
    }

    /// <summary>The name under which rules for a variable are found.</summary>
    public static string VariableName(string ofNamespace, string path) => $"{ofNamespace}\0{path}";

    /// <summary>Whether a capability is granted.</summary>
    /// <param name="kind">One of <see cref="AccessKinds"/>.</param>
    /// <param name="name">The name of the thing; "" for kinds without names. <see cref="AllNamespaces"/>: in any namespace.</param>
    public bool Allows(string kind, string name, string capability) => IsManagement
        || (name == AllNamespaces && kind == AccessKinds.Namespace && RulesOf(kind).Any(rule => rule.Capabilities.Contains(capability)))
        || Decisive(kind, name)?.Capabilities.Contains(capability) == true;

    /// <summary>Whether any capability is granted for a thing.</summary>
    public bool AllowsAny(string kind, string name) => IsManagement
        || (name == AllNamespaces && kind == AccessKinds.Namespace && RulesOf(kind).Any(GrantsSomething))
        || (Decisive(kind, name) is { } rule && GrantsSomething(rule));

    /// <summary>The rule that decides about a thing; null: there is none, so nothing is granted.</summary>
    public MergedRule? Decisive(string kind, string name)
    {
        if (!_kinds.TryGetValue(kind, out var rules)) return OwnVariable(kind, name) ?? SharedKeys(kind, name);
        if (kind != AccessKinds.Variable) return rules.Find(name);
        return rules.FindExact(name) ?? OwnVariable(kind, name) ?? rules.FindPattern(name) ?? SharedKeys(kind, name);
    }

    /// <summary>All rules of a kind.</summary>
    public IEnumerable<MergedRule> RulesOf(string kind) => _kinds.TryGetValue(kind, out var rules) ? rules.All : [];

    private static bool GrantsSomething(MergedRule rule) => rule.Capabilities.Count > 0 && !rule.Capabilities.Contains(Capabilities.Deny);

    // A policy that denies a pattern wins: it was written before tasks could write anything.
    private MergedRule OwnLock(string name) => _kinds[AccessKinds.Variable].FindPattern(name) is { } rule && rule.Capabilities.Contains(Capabilities.Deny)
        ? rule
        : new MergedRule(name, LockCapabilities, ["(workload identity)"]);

    // These variables replace Consul's keys, which all tasks could read.
    private MergedRule? SharedKeys(string kind, string name)
    {
        if (kind != AccessKinds.Variable || Workload is null) return null;
        if (!$"{name}/".StartsWith(VariableName(Workload.Namespace, "nomad/consul/"), StringComparison.Ordinal)) return null;
        return new MergedRule(name, new HashSet<string> { Capabilities.Read, Capabilities.List }, ["(workload identity)"]);
    }

    // A workload reads the variables of its job, group and task, but not what is below them.
    private MergedRule? OwnVariable(string kind, string name)
    {
        if (kind != AccessKinds.Variable || Workload is not { } own) return null;
        if (name.StartsWith(VariableName(own.Namespace, JobLocks.FolderOf(own.JobId)), StringComparison.Ordinal)) return OwnLock(name);
        string[] paths = ["nomad/jobs", $"nomad/jobs/{own.JobId}", $"nomad/jobs/{own.JobId}/{own.Group}", $"nomad/jobs/{own.JobId}/{own.Group}/{own.Task}"];
        return paths.Any(path => name == VariableName(own.Namespace, path))
            ? new MergedRule(name, new HashSet<string> { Capabilities.Read, Capabilities.List }, ["(workload identity)"])
            : null;
    }
}

namespace Actors.Deploy.Compose;

/// <summary>
/// The items of the job's variable, which win over the variables of this machine: one <c>.env</c> serves all environments, and they serve one.
/// Only secrets are taken, because other values, such as the tag of an image, are written into the job and change with each release.
/// </summary>
internal sealed class EnvironmentSecrets(IReadOnlyDictionary<string, string> items)
{
    /// <summary>The secrets that the project has asked for, whether or not the region has them.</summary>
    public SortedSet<string> Asked { get; } = new(StringComparer.Ordinal);

    /// <summary>The secrets for which this machine has another value.</summary>
    public SortedSet<string> Replaced { get; } = new(StringComparer.Ordinal);

    /// <summary>The items with a reference such as <c>${NAME}</c>, which an import has left as it was written.</summary>
    public IEnumerable<string> Unexpanded => Replaced.Where(name => items[name].Contains("${", StringComparison.Ordinal));

    /// <param name="local">The value on this machine, or null.</param>
    public Expanded? Choose(string name, Expanded? local)
    {
        var stored = items.GetValueOrDefault(name, "");
        if (local?.IsSecret != true && !SecretRules.IsSecret(name, stored)) return local;
        Asked.Add(name);
        if (stored.Length == 0) return local;
        if (local is not null && local.Text != stored) Replaced.Add(name);
        return new Expanded(stored, IsSecret: true);
    }
}

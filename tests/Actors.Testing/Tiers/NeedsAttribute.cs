using Xunit.Abstractions;
using Xunit.Sdk;

namespace Actors.Testing.Tiers;

/// <summary>Declares what tests need, and so chooses their tier. A test also has the needs of its class and its assembly.</summary>
[TraitDiscoverer("Actors.Testing.Tiers.NeedsDiscoverer", "Actors.Testing")]
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method, AllowMultiple = true)]
public sealed class NeedsAttribute(params Need[] needs) : Attribute, ITraitAttribute
{
    public IReadOnlyList<Need> Needs => needs;
}

/// <summary>Gives a test the traits by which filters choose it: <c>Needs</c> with each need, and <c>Needs=More</c> if it has any.</summary>
public sealed class NeedsDiscoverer : ITraitDiscoverer
{
    public IEnumerable<KeyValuePair<string, string>> GetTraits(IAttributeInfo traitAttribute) => traitAttribute
        .GetNamedArgument<IReadOnlyList<Need>>(nameof(NeedsAttribute.Needs))
        .Select(need => need.ToString())
        .Append("More")
        .Select(value => KeyValuePair.Create("Needs", value));
}

using Actors.Contracts.Services;

namespace Actors.Ingress;

/// <summary>The rule of a service whose instances may say different things, as during a deployment.</summary>
public static class IngressRules
{
    /// <summary>
    /// All addresses of all instances count, and else what the newest instance says that asks for something. Canaries often say nothing but their share.
    /// </summary>
    public static IngressRule Of(IReadOnlyCollection<ServiceRegistration> instances, bool withTags)
    {
        var rules = instances.Where(i => RuleReader.Asks(i.Service, withTags))
            .OrderByDescending(i => i.Service.CreateIndex).ThenBy(i => i.Id, StringComparer.Ordinal)
            .DistinctBy(i => (i.Service.Meta, withTags ? i.Service.Tags : null))
            .Select(i => RuleReader.Read(i.Service, withTags))
            .ToList();
        return rules.Count == 0 ? new IngressRule() : rules[0] with { Addresses = [.. rules.SelectMany(rule => rule.Addresses).Distinct()] };
    }

    /// <summary>The routes of all services.</summary>
    /// <param name="claims">What their jobs ask for; null: only instances count.</param>
    public static RouteTable Routes(IEnumerable<ServiceRegistration> registrations, bool withTags, IEnumerable<JobClaim>? claims = null) =>
        RouteTable.Of(ServiceOffer.Of(registrations, withTags).Concat((claims ?? []).SelectMany(claim => ServiceOffer.Of(claim, withTags))));
}

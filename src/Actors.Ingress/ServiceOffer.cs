using Actors.Contracts.Services;

namespace Actors.Ingress;

/// <summary>The instances of a job's service that ask for the same.</summary>
/// <param name="Job">The ID of the job, in the namespace of the service.</param>
/// <param name="Instances">Empty: it is the job itself that asks.</param>
public sealed record ServiceOffer(ServiceId Service, string Job, IngressRule Rule, IReadOnlyList<ServiceRegistration> Instances)
{
    /// <summary>When its newest instance was registered.</summary>
    public ulong Index { get; init; }

    public MaintenancePage? Maintenance { get; init; }

    /// <summary>The offers of registered instances.</summary>
    /// <param name="withTags">Tags for Traefik and Fabio count.</param>
    public static IEnumerable<ServiceOffer> Of(IEnumerable<ServiceRegistration> instances, bool withTags) =>
        instances.GroupBy(i => (i.JobId, i.Service.Name)).SelectMany(service => OfService([.. service], withTags));

    /// <summary>The offers of a job.</summary>
    /// <inheritdoc cref="Of(IEnumerable{ServiceRegistration}, bool)"/>
    public static IEnumerable<ServiceOffer> Of(JobClaim claim, bool withTags)
    {
        ArgumentNullException.ThrowIfNull(claim);
        return claim.Services.Select(service =>
            new ServiceOffer(new ServiceId(claim.Namespace, service.Name), claim.Job, RuleReader.Read(service.Meta, service.Tags, withTags), []) { Maintenance = claim.Maintenance });
    }

    private static IEnumerable<ServiceOffer> OfService(List<ServiceRegistration> instances, bool withTags)
    {
        // "canary_meta" replaces "meta", so canaries often name no address, or only their share of the others' requests.
        var followers = instances.Where(i => !RuleReader.Asks(i.Service, withTags) || RuleReader.WeightOf(i.Service) is not null).ToList();
        var asking = instances.Where(i => RuleReader.Asks(i.Service, withTags)).GroupBy(i => (i.Service.Meta, withTags ? i.Service.Tags : null));
        foreach (var alike in asking)
        {
            var first = alike.First();
            var blocks = alike.Select(BlockOf).ToHashSet();
            List<ServiceRegistration> members = [.. alike.UnionBy(followers.Where(i => blocks.Contains(BlockOf(i))), i => (i.AllocationId, BlockOf(i)))];
            yield return new ServiceOffer(new ServiceId(first.JobId.Namespace, first.Service.Name), first.JobId.Id, RuleReader.Read(first.Service, withTags), members)
            {
                Index = alike.Max(i => i.Service.CreateIndex),
            };
        }
    }

    private static (string Owner, string PortLabel) BlockOf(ServiceRegistration instance) => (instance.Service.Owner, instance.Service.PortLabel);
}

/// <summary>Where an address or a stable port leads.</summary>
/// <param name="offers">All that ask for it; at least one.</param>
public sealed class Destination(IReadOnlyList<ServiceOffer> offers)
{
    public IReadOnlyList<ServiceOffer> Offers => offers;

    /// <summary>The offer whose settings count: that with the newest instance, else that of the job.</summary>
    public ServiceOffer Newest { get; } = offers.MaxBy(offer => (offer.Instances.Count > 0, offer.Index))!;

    public MaintenancePage? Maintenance { get; } = offers.Select(offer => offer.Maintenance).FirstOrDefault(page => page is not null);

    public JobService JobService => new(Newest.Service.Namespace, Newest.Job, Newest.Service.Name);

    public IEnumerable<string> Jobs => offers.Select(offer => offer.Job).Distinct().Order(StringComparer.Ordinal);

    public IEnumerable<ServiceRegistration> Instances => offers.SelectMany(offer => offer.Instances).DistinctBy(instance => instance.Id);
}

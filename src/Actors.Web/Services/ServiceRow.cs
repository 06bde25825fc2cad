using Actors.Contracts;
using Actors.Contracts.Services;
using Actors.Ingress;
using Actors.State;

namespace Actors.Web.Services;

/// <summary>A service, and where it is reached.</summary>
/// <param name="Job">The job of its first instance.</param>
/// <param name="Urls">Its public addresses.</param>
/// <param name="StablePort">Its port on every node's localhost; 0 if it has none.</param>
/// <param name="Addresses">The first addresses of its instances.</param>
public sealed record ServiceRow(string Name, JobId Job, IReadOnlyList<string> Urls, int StablePort, int Ready, int Instances, IReadOnlyList<string> Addresses)
{
    private const int ShownAddresses = 3;

    public string Key => Job.Namespace == JobId.DefaultNamespace ? Name : $"{Name}@{Job.Namespace}";

    /// <param name="withTags">Tags for Traefik and Fabio give services public addresses.</param>
    internal static IReadOnlyList<ServiceRow> Of(RegionState state, JobId id, bool withTags) =>
    [
        .. state.AllocationsOfJob(id).SelectMany(RegionState.ServicesOf)
            .GroupBy(instance => instance.Service.Name)
            .OrderBy(service => service.Key, StringComparer.Ordinal)
            .Select(service => Of(state, [.. service.OrderBy(instance => instance.Id, StringComparer.Ordinal)], withTags)),
    ];

    /// <param name="instances">All instances of one service.</param>
    /// <inheritdoc cref="Of(RegionState, JobId, bool)"/>
    internal static ServiceRow Of(RegionState state, IReadOnlyList<ServiceRegistration> instances, bool withTags)
    {
        var (rule, settings) = (IngressRules.Of(instances, withTags), IngressPorts.Of(state.FindNode(instances[0].NodeId)));
        var anyHost = state.FindNode(instances[0].NodeId)?.Resources.Networks.FirstOrDefault()?.Ip ?? "localhost";
        return new ServiceRow(
            instances[0].Service.Name,
            instances[0].JobId,
            [.. rule.Addresses.Select(address => address.ToUrl(settings, anyHost)).OfType<string>()],
            rule.StablePort,
            instances.Count(instance => instance.Service.Ready),
            instances.Count,
            [.. instances.Where(instance => instance.Service.Port > 0).Take(ShownAddresses).Select(instance => $"{instance.Service.Address}:{instance.Service.Port}")]);
    }
}

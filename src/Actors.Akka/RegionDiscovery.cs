using System.Net;
using Akka.Actor;
using Akka.Discovery;

namespace Actors.Clustering;

/// <summary>Finds the instances of a service in the task's namespace, ready or not. A service has one port, so port names are ignored.</summary>
public sealed class RegionDiscovery : ServiceDiscovery
{
    private readonly RegionApi _region = new(TaskEnvironment.OfProcess);

    public RegionDiscovery(ExtendedActorSystem system) => system.RegisterOnTermination(_region.Dispose);

    public override async Task<Resolved> Lookup(Lookup lookup, TimeSpan resolveTimeout)
    {
        using var limit = new CancellationTokenSource(resolveTimeout);
        var instances = await _region.FindInstancesAsync(lookup.ServiceName, limit.Token).ConfigureAwait(false);
        return new Resolved(lookup.ServiceName, instances.Select(TargetOf));
    }

    private static ResolvedTarget TargetOf(ServiceInstance instance) =>
        new(instance.Host, instance.Port, IPAddress.TryParse(instance.Host, out var address) ? address : null);
}

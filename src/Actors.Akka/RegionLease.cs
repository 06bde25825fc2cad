using Akka.Actor;
using Akka.Coordination;

namespace Actors.Clustering;

/// <summary>A lease from the variables of the region. Its configuration path is <c>akka.coordination.lease.actors</c>.</summary>
public sealed class RegionLease(LeaseSettings settings, ExtendedActorSystem system) : Lease(settings)
{
    private readonly Leases _leases = ClusterMember.Of(system).Leases;

    public override Task<bool> Acquire() => _leases.AcquireAsync(Settings.LeaseName, null);

    public override Task<bool> Acquire(Action<Exception> leaseLostCallback) => _leases.AcquireAsync(Settings.LeaseName, leaseLostCallback);

    public override Task<bool> Release() => _leases.ReleaseAsync(Settings.LeaseName);

    public override bool CheckLease() => _leases.IsHeld(Settings.LeaseName);
}

namespace Actors.Client.Allocations.Hooks;

/// <summary>Writes the firewall rules for the allocation's ports before anything listens on them.</summary>
internal sealed class FirewallHook : IAllocationHook
{
    public string Name => "firewall";

    public Task PrerunAsync(AllocationScope scope, CancellationToken cancellationToken) => scope.Client.Firewall.AddAsync(scope, cancellationToken);

    public Task PostrunAsync(AllocationScope scope, CancellationToken cancellationToken) => DestroyAsync(scope, cancellationToken);

    public Task DestroyAsync(AllocationScope scope, CancellationToken cancellationToken) => scope.Client.Firewall.RemoveAsync(scope.Allocation.Id, cancellationToken);
}

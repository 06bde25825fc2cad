using Actors.Contracts;

namespace Actors.Client.Allocations;

/// <summary>The claims of all allocations on this node: an allocation starts when those that hold what it needs have ended.</summary>
internal sealed class ResourceClaims
{
    private readonly Lock _gate = new();
    private readonly Dictionary<AllocationId, (ResourceClaim Claim, TaskCompletionSource Released)> _claims = [];

    public void Add(ResourceClaim claim)
    {
        lock (_gate) _claims.TryAdd(claim.Allocation.Id, (claim, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)));
    }

    /// <summary>The allocation is being stopped, or its tasks have ended.</summary>
    public void Leave(AllocationId id, bool isPreempted = false)
    {
        lock (_gate)
        {
            if (!_claims.TryGetValue(id, out var entry)) return;
            _claims[id] = entry with { Claim = entry.Claim with { Leaving = true, IsPreempted = isPreempted || entry.Claim.IsPreempted } };
        }
    }

    /// <summary>Nothing of the allocation uses the node's resources any more.</summary>
    public void Release(AllocationId id)
    {
        lock (_gate)
        {
            if (_claims.Remove(id, out var entry)) entry.Released.SetResult();
        }
    }

    /// <summary>Waits until an allocation may start, and marks it as started.</summary>
    /// <param name="waits">Told what it waits for.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task StartAsync(AllocationId id, Action<string> waits, CancellationToken cancellationToken)
    {
        while (Obstacle(id) is var (reason, released))
        {
            waits(reason);
            await released.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private (string Reason, Task Released)? Obstacle(AllocationId id)
    {
        lock (_gate)
        {
            if (!_claims.TryGetValue(id, out var own) || own.Claim.Started) return null;
            foreach (var (claim, released) in _claims.Values)
            {
                if (own.Claim.WaitsFor(claim) is { } reason) return (reason, released.Task);
            }

            _claims[id] = own with { Claim = own.Claim with { Started = true } };
            return null;
        }
    }
}

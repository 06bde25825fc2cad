using System.Collections.Concurrent;
using Actors.Client.Networks;
using Actors.Client.Tasks.Hooks;
using Actors.Client.Volumes.Unsaved;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Drivers;
using Akka.Actor;

namespace Actors.Client.Allocations;

/// <summary>An allocation as questions about it see it.</summary>
/// <param name="HostVolumes">The names of the host volumes that it uses.</param>
/// <param name="Runner">Its actor.</param>
internal sealed record RegisteredAllocation(string Directory, TaskGroup Group, IReadOnlyList<string> HostVolumes, IActorRef Runner)
{
    /// <summary>As the servers wanted it at first.</summary>
    public required Allocation Allocation { get; init; }

    /// <summary>Its running tasks, by name.</summary>
    public ConcurrentDictionary<string, IDriverTask> Running { get; } = new(StringComparer.Ordinal);

    /// <summary>The last start of each task, by name.</summary>
    public ConcurrentDictionary<string, TaskStart> Starts { get; } = new(StringComparer.Ordinal);

    /// <summary>Starts a new container like the last one of a task, by the task's name.</summary>
    public ConcurrentDictionary<string, Func<ExecRequest, CancellationToken, Task<IDriverExec>>> OneOffs { get; } = new(StringComparer.Ordinal);

    /// <summary>Those of the last containers, by the task's name.</summary>
    public ConcurrentDictionary<string, FileWatch> FileWatches { get; } = new(StringComparer.Ordinal);

    /// <summary>The bytes in each directory and container of a preview, as last measured.</summary>
    public ConcurrentDictionary<string, long> DiskUse { get; } = new(StringComparer.Ordinal);

    /// <summary>Cancelled when the allocation ends. Its one-off containers must not use its volumes any longer.</summary>
    public CancellationTokenSource Lifetime { get; } = new();

    /// <summary>The host names in its network.</summary>
    public GroupNames? Names { get; init; }

    /// <summary>Carries out its checks; null: it has none, or they have not begun.</summary>
    public CheckMonitor? Checks { get; set; }

    /// <summary>What <see cref="GuessedPort"/> has found out; null: nothing yet.</summary>
    public bool? OpensPort { get; set; }

    /// <summary>It waits until others have ended.</summary>
    public bool IsBlocked { get; set; }

    /// <summary>It fetches the data of the allocation that it replaces from another node.</summary>
    public bool IsMigrating { get; set; }

    /// <summary>Tells whether the allocation is over: nothing will be written any more.</summary>
    public bool Ended { get; set; }
}

/// <summary>The allocations that this client has: read by the answers to questions from outside the actors.</summary>
internal sealed class AllocationRegistry
{
    private readonly ConcurrentDictionary<AllocationId, RegisteredAllocation> _allocations = new();

    /// <summary>A copy. Only <c>ToArray</c> of the dictionary itself makes one while others change it.</summary>
    public IReadOnlyCollection<KeyValuePair<AllocationId, RegisteredAllocation>> All => _allocations.ToArray();

    /// <summary>One of them, or null.</summary>
    public RegisteredAllocation? Find(AllocationId id) => _allocations.GetValueOrDefault(id);

    /// <summary>Adds or replaces one.</summary>
    public void Set(AllocationId id, RegisteredAllocation allocation) => _allocations[id] = allocation;

    public void Remove(AllocationId id) => _allocations.TryRemove(id, out _);
}

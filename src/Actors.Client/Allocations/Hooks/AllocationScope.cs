using System.Collections.Concurrent;
using Actors.Client.Csi;
using Actors.Client.Networks;
using Actors.Client.Tasks;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;

namespace Actors.Client.Allocations.Hooks;

/// <summary>An allocation as its hooks and its tasks see it; a changed allocation is another scope with the same facts.</summary>
/// <param name="Allocation">As the servers want it.</param>
/// <param name="Job">The version of the job it runs.</param>
internal sealed record AllocationScope(ClientContext Client, Allocation Allocation, Job Job, TaskGroup Group, Node Node, string Region)
{
    /// <summary>What the hooks found or made.</summary>
    public AllocationFacts Facts { get; init; } = new();

    /// <summary>The W3C trace context of its start; null when it is not traced.</summary>
    public string? Trace { get; init; }

    public string Directory => Client.Directories.PathOf(Allocation.Id);

    /// <summary>The servers have stopped it or given it up, so only its poststop tasks start any more.</summary>
    public bool IsGivenUp => (Facts.Updated ?? Allocation).Terminal;

    /// <summary>Puts something into the story of each of its tasks.</summary>
    public Action<TaskEvent> Tell { get; init; } = _ => { };

    /// <summary>Stops the allocation for good.</summary>
    public Action<KillTask> Stop { get; init; } = _ => { };

    /// <summary>Says what holds the allocation up before its tasks can start.</summary>
    public Action<string> Waits { get; init; } = _ => { };

    /// <summary>Cancelled when the allocation is to stop before its tasks could start: no need to wait any longer.</summary>
    public CancellationToken Unwanted { get; init; }
}

/// <summary>What an allocation's hooks hand on to later hooks and to its tasks. Written before the first task starts, read afterwards; only the addresses come later.</summary>
internal sealed class AllocationFacts
{
    /// <summary>The allocation had a directory already: something of it may still run.</summary>
    public bool Existed { get; set; }

    /// <summary>An earlier agent has got as far as its tasks.</summary>
    public bool HasTasks { get; set; }

    /// <summary>Null unless it is the only writer of a CSI volume.</summary>
    public CsiLease? CsiLease { get; set; }

    /// <summary>The allocation as the servers last sent it; null: unchanged.</summary>
    public Allocation? Updated { get; set; }

    /// <summary>What the hooks have to say before there are tasks to tell it.</summary>
    public List<TaskEvent> Notes { get; } = [];

    /// <summary>Its logs are kept when its directory goes.</summary>
    public bool KeepLogs { get; set; } = true;

    /// <summary>The machine was started anew since: nothing of it runs.</summary>
    public bool Rebooted { get; set; }

    /// <summary>The machine is about to go off, so no task starts any more.</summary>
    public bool IsShuttingDown { get; set; }

    /// <summary>Its network, or null when it has the host's.</summary>
    public AllocationNetwork? Network { get; set; }

    /// <summary>The host names of the job in that network.</summary>
    public GroupNames Names { get; } = new();

    /// <summary>The addresses that drivers gave running tasks, by the task's name. Only known for tasks with a service or a check that needs it.</summary>
    public ConcurrentDictionary<string, string> DriverAddresses { get; } = [];

    /// <summary>Held while the network is looked after.</summary>
    public SemaphoreSlim NetworkGate { get; } = new(1, 1);

    /// <summary>When this machine began with it.</summary>
    public DateTimeOffset BeganAt { get; set; }
}

using Actors.Client.State;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Akka.Actor;
using Akka.Event;

namespace Actors.Client.Allocations;

/// <summary>What an allocation's actor begins with.</summary>
/// <param name="Allocation">As the servers want it.</param>
/// <param name="Job">The version of the job it runs.</param>
/// <param name="Remembered">What an earlier agent knew of it, or null.</param>
internal sealed record AllocationOrigin(Allocation Allocation, Job Job, Node Node, string Region, AllocationRecord? Remembered)
{
    /// <summary>The W3C trace context of the request that led to it, or "".</summary>
    public string Traceparent { get; init; } = "";
}

/// <summary>The servers have told a restarted agent which allocations they still want, or have not answered in time.</summary>
internal sealed record WritersMayStart;

/// <summary>The servers want something else of the allocation.</summary>
/// <param name="Allocation">As it should be.</param>
/// <param name="Job">The version of the job it runs.</param>
internal sealed record UpdateAllocation(Allocation Allocation, Job Job);

/// <summary>Stop the allocation if it runs, remove all of it from this machine, and end. Followed by <see cref="AllocationRemoved"/>.</summary>
/// <param name="KeepLogs">But its logs, for as long as logs are kept.</param>
internal sealed record RemoveAllocation(bool KeepLogs);

/// <summary>Restart tasks. Answered with <see cref="Tasks.Done"/>, or <see cref="Status.Failure"/>.</summary>
/// <param name="Task">One of them; "": all that run, in their order.</param>
/// <param name="All">Those that have ended too: everything begins anew, in its order.</param>
/// <param name="InTurn">The whole group restarts, and <see cref="RestartTurn"/> decides when this allocation does. The answer comes before.</param>
internal sealed record RestartAllocation(string Task, bool All = false, bool InTurn = false);

/// <summary>The machine shuts down. Tasks stop in their order, and the next agent starts them again. Answered with <see cref="Tasks.Done"/>.</summary>
internal sealed record StopForShutdown;

/// <summary>Send a signal to tasks. Answered with <see cref="Tasks.Done"/>, or <see cref="Status.Failure"/>.</summary>
/// <param name="Task">One of them; "": all that run.</param>
/// <param name="Signal">Its name.</param>
internal sealed record SignalAllocation(string Task, string Signal);

/// <summary>To the agent: the allocation's state changed.</summary>
/// <param name="Report">What the servers should hear.</param>
/// <param name="Terminal">It is over; only its directory is left.</param>
internal sealed record AllocationChanged(AllocationReport Report, bool Terminal);

/// <summary>To the agent: nothing of the allocation is left on this machine.</summary>
internal sealed record AllocationRemoved(AllocationId Id);

/// <summary>What an allocation runner tells itself.</summary>
internal interface IAllocationRunnerEvent : INoSerializationVerificationNeeded, IDeadLetterSuppression;

/// <summary>The directories are there and the allocation is on disk.</summary>
internal sealed record AllocationReady : IAllocationRunnerEvent;

internal sealed record AllocationWaits(string Reason) : IAllocationRunnerEvent;

/// <summary>The directories could not be made.</summary>
internal sealed record AllocationNotReady(Exception Cause) : IAllocationRunnerEvent;

/// <summary>Look at the health again.</summary>
internal sealed record JudgeHealth : IAllocationRunnerEvent;

/// <summary>The results of the allocation's checks changed.</summary>
/// <param name="AllPass">All of them pass now.</param>
internal sealed record ChecksChanged(bool AllPass) : IAllocationRunnerEvent;

/// <summary>A task's driver gave it an address of its own.</summary>
internal sealed record TaskAddressFound(string Task, string Address) : IAllocationRunnerEvent;

/// <summary>A check with a <c>check_restart</c> block was answered.</summary>
internal sealed record CheckProbed(ResolvedCheck Check, ProbeAnswer Answer) : IAllocationRunnerEvent;

/// <summary>A check that the allocation's health depends on keeps failing.</summary>
internal sealed record CheckFails(string Problem) : IAllocationRunnerEvent;

/// <summary>The longest time that the allocation may run is over.</summary>
internal sealed record RunTimeIsUp : IAllocationRunnerEvent;

/// <summary>The directory is gone, or could not be removed.</summary>
internal sealed record DirectoryRemoved(string? Problem) : IAllocationRunnerEvent;

/// <summary>The group's shutdown delay is over.</summary>
internal sealed record StopTasksNow : IAllocationRunnerEvent;

/// <summary>No server has been reachable for as long as the group may run without one. Sent again until the tasks have ended.</summary>
internal sealed record StopCutOff(TimeSpan After) : IAllocationRunnerEvent;

/// <summary>The group's shutdown delay before a restart is over.</summary>
internal sealed record HoldTasksNow : IAllocationRunnerEvent;

/// <summary>A hook puts something into the story of every task.</summary>
internal sealed record AllocationTold(TaskEvent Event) : IAllocationRunnerEvent;

/// <summary>The hooks did their part after the tasks' end.</summary>
/// <param name="Problem">Why one of them could not, or null.</param>
internal sealed record PostrunEnded(string? Problem) : IAllocationRunnerEvent;

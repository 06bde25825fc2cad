using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Devices;
using Actors.State.Jobs;
using Actors.State.Nodes;

namespace Actors.Scheduling.Reconciliation;

/// <summary>Why allocations stop, for people.</summary>
internal static class StopReasons
{
    public const string JobStopped = "the job is stopped";
    public const string GroupRemoved = "the job no longer has this group";
    public const string NotNeeded = "no longer needed: the group's count is reached without it";
    public const string Updated = "replaced by a newer version of the job";
    public const string Migrating = "moved to another node";
    public const string Lost = "its node is down";
    public const string LostLater = "its node is down; replaced when its client must have stopped it";
    public const string NodeGone = "its node was removed";
    public const string DisconnectedTooLong = "its node was disconnected for too long";
    public const string Disconnected = "its node is disconnected; it may come back";
    public const string Rescheduled = "failed and rescheduled";
    public const string RescheduledLater = "failed; rescheduled later";
    public const string EndedLater = "ended by itself; rescheduled later";
    public const string Ended = "ended by itself and rescheduled";
    public const string CanaryNotNeeded = "canary of a deployment that ended";
    public const string Reconnected = "not kept when its node came back";
    public const string NodeNotFeasible = "its node no longer fits the job";
    public const string Requested = "stopped by a user";

    public const string NodeDraining = "its node is being drained";

    public static string OfMigration(Node? node, Allocation allocation)
    {
        if (allocation.CurrentMove() is { } move) return $"moved to {move.TargetName}, because {move.Reason}";
        var failed = node is null ? [] : UnhealthyDevices.FindHeld(node, allocation);
        return failed.Select(device => $"its device {device} is unhealthy").FirstOrDefault(Migrating);
    }

    /// <summary>Why an allocation must leave a node that stays, if that is because of its address; else null.</summary>
    public static string? OfAddress(Node? node, Allocation allocation) => LostAddresses.Find(node, allocation) is { } address ? $"its node no longer has the address {address}" : null;
}

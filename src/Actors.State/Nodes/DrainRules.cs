using Actors.Contracts.Allocations;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State.Csi;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.State.Nodes;

/// <summary>In what order a draining node is emptied.</summary>
public static class DrainRules
{
    private static readonly TimeSpan PluginGracePeriod = TimeSpan.FromMinutes(2);

    /// <summary>When a drain has to be looked at although nothing happens: at its deadline, from which on it waits for nobody; null: never.</summary>
    public static DateTimeOffset? Deadline(DrainStrategy drain) => drain.StartedAt + drain.Deadline;

    /// <summary>Whether the allocations of a group must leave a draining node now. Storage plugins get more time, to unmount the volumes of the others.</summary>
    public static bool IsOverdue(DrainStrategy? drain, TaskGroup? group, DateTimeOffset now) =>
        drain is not null && Deadline(drain) + (PluginsOf(group).Any() ? PluginGracePeriod : TimeSpan.Zero) <= now;

    /// <summary>The next step of a drain.</summary>
    /// <remarks>
    /// Nomad's order: allocations of services move as their <see cref="DisruptionBudget"/> allows, batch allocations may go on until the deadline, and
    /// system jobs go last. At the deadline all go.
    /// </remarks>
    public static DrainStep Next(RegionState region, NodeId node, DrainStrategy drain, DateTimeOffset now)
    {
        var remaining = region.AllocationsOfNode(node).Where(a => !a.ClientTerminal).Select(a => (Allocation: a, Job: region.FindJobVersion(a.JobId, a.JobVersion))).ToList();
        if (drain.IgnoreSystemJobs) remaining.RemoveAll(r => IsSystem(r.Job));

        // The move of a volume stops its groups by itself, and the machine is needed until it is over. Only -force does not wait for that.
        var leaving = region.VolumesOn(node).Where(v => v.Data?.Operation?.Kind == VolumeOperationKind.Move && drain.Deadline != TimeSpan.Zero).ToList();
        if (remaining.Count == 0) return new DrainStep([], Complete: leaving.Count == 0);
        var waiting = leaving.SelectMany(region.ClaimsOf).Select(a => a.Id).ToHashSet();
        if (Deadline(drain) <= now) remaining.RemoveAll(r => waiting.Contains(r.Allocation.Id));

        remaining.RemoveAll(r => IsPluginNeeded(region, node, drain, r.Job?.GroupNamed(r.Allocation.TaskGroup), now));

        var movable = remaining.Where(r => r.Allocation is { Terminal: false, Migrate: false }).ToList();
        if (Deadline(drain) <= now) return new DrainStep([.. remaining.Select(r => r.Allocation).Where(a => !a.Terminal && !IsAboutToStop(region, a))], Complete: false);
        if (remaining.TrueForAll(r => IsSystem(r.Job))) return new DrainStep([.. movable.Select(m => m.Allocation)], Complete: false);

        var services = movable.Where(m => m.Job?.Type == JobTypes.Service).Select(m => m.Allocation).Where(a => !WaitsForDeadline(region, a));
        return new DrainStep(DisruptionBudget.Choose(region, Disruption.Move, services, now), Complete: false);
    }

    /// <summary>A storage plugin stays while its node has one of its volumes, or is about to mount one.</summary>
    private static bool IsPluginNeeded(RegionState region, NodeId node, DrainStrategy drain, TaskGroup? group, DateTimeOffset now)
    {
        var plugins = PluginsOf(group).ToList();
        if (plugins.Count == 0 || IsOverdue(drain, group, now)) return false;
        var attached = region.Operator.CsiVolumes.Values.Where(volume => volume.AttachmentTo(node) is not null);
        var claimed = region.AllocationsOfNode(node).Where(allocation => !allocation.ClientTerminal).SelectMany(region.CsiVolumesOf);
        var mounted = region.FindNode(node)?.CsiMounts?.Select(mount => mount.PluginId) ?? [];
        return attached.Concat(claimed).Select(volume => volume.PluginId).Concat(mounted).Any(plugins.Contains);
    }

    private static IEnumerable<string> PluginsOf(TaskGroup? group) => group?.Tasks.Select(task => task.CsiPluginConfig?.Id).OfType<string>() ?? [];

    // Until the deadline what is to move waits for a place elsewhere, and the evaluation that looked for one is over: a later one has to stop it.
    private static bool IsAboutToStop(RegionState region, Allocation allocation) => allocation.Migrate
        && (allocation.ClientStatus == AllocationClientStatus.Unknown || region.EvaluationsOfJob(allocation.JobId).Any(e => e is { Status: EvaluationStatus.Pending, WaitUntil: null }));

    private static bool IsSystem(Job? job) => job?.Type is JobTypes.System or JobTypes.SysBatch;

    private static bool WaitsForDeadline(RegionState region, Allocation allocation)
    {
        var job = region.FindJob(allocation.JobId)?.Job;
        return DisruptionBudget.FindProtectedGroup(job, allocation.TaskGroup) is { } group && DisruptionBudget.ParallelMovesOf(job!, group) == 0;
    }
}

/// <summary>What a drain does next.</summary>
/// <param name="Migrating">Allocations that are to be moved now.</param>
/// <param name="Complete">The node is empty: the drain is over.</param>
public sealed record DrainStep(IReadOnlyList<Allocation> Migrating, bool Complete);

using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.JobSpec;
using Actors.State;

namespace Actors.Server.Admission;

/// <summary>Warns of tasks that a node would kill before their <c>kill_timeout</c> is over.</summary>
internal static class KillTimeoutRules
{
    // Most tasks have this, and a large region has many nodes to look at.
    private static readonly TimeSpan Default = TimeSpan.FromSeconds(5);

    public static IEnumerable<Diagnostic> Check(RegionState state, Job job)
    {
        var settings = state.Nodes.Where(node => node.Status == NodeStatus.Ready).Select(node => NodeKeys.MaxKillTimeout.Read(node.Attributes));
        var limits = new Lazy<List<TimeSpan?>>(() => [.. settings.Distinct()]);
        return from @group in job.TaskGroups
               from task in @group.Tasks
               where task.KillTimeout > Default
               let limit = limits.Value.Min(configured => (TimeSpan?)GroupMeta.MaxKillTimeout(@group, configured))
               where task.KillTimeout > limit
               select new Diagnostic(
                   DiagnosticSeverity.Warning,
                   DiagnosticCodes.Doubtful,
                   $"task \"{task.Name}\" asks for {GoDuration.Format(task.KillTimeout!.Value)} to stop, but nodes kill it after "
                   + $"{GoDuration.Format(limit!.Value)}. Raise client.max-kill-timeout on them");
    }
}

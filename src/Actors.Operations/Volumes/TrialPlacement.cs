using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Scheduling;
using Actors.Scheduling.Explaining;
using Actors.Scheduling.Nodes;
using Actors.State;

namespace Actors.Operations.Volumes;

/// <summary>Asks the scheduler what would fit, on a table of its own. What was placed keeps its room for later questions.</summary>
internal sealed class TrialPlacement(RegionState state, DateTimeOffset now)
{
    private int _ids;

    public NodeTable Table { get; } = NodeTable.Build(state);

    /// <returns>Why the instance finds no node; null: it finds one.</returns>
    public string? Place(Job job, string group, PlacementSlot slot)
    {
        var (evaluation, id) = (EvaluationId.From(NextId()), new JobId(job.Namespace, job.Id));
        var stopping = state.AllocationsOfJob(id).Where(a => !a.Terminal && a.TaskGroup == group && a.NameIndex == slot.NameIndex).Select(a => a.Id);
        var request = new PlaceRequest(evaluation, id, job.Version, state.Index, [new GroupPlacement(group, [slot])], [.. stopping], false, now.AddHours(1));
        var result = Table.Place(request, job, state, now, NextId);
        if (result.Placed.Count > 0) return null;
        return result.Failed.GetValueOrDefault(group)?.Verdicts is [var verdict, ..] ? Shortfalls.Describe(verdict) : "No node can run it";
    }

    private Guid NextId() => new(++_ids, 0, 0, new byte[8]);
}

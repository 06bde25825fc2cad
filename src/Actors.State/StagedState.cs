using Actors.Contracts.Log;
using Actors.State.Drafts;

namespace Actors.State;

/// <summary>
/// The state in which the next event takes effect, while it is not stored yet: events are applied before they are written, and what can't be applied is refused.
/// So is an event that exceeds a <see cref="Jobs.DisruptionBudget"/>.
/// </summary>
/// <param name="before">The state after all that is stored.</param>
public sealed class StagedState(RegionState before)
{
    private readonly List<LogEntry> _applied = [];
    private StateChanges? _changes;
    private RegionDraft? _draft;

    /// <summary>Applies events that are to be stored together.</summary>
    /// <returns>Null; or what they contradict, and nothing has changed.</returns>
    public string? Apply(IReadOnlyList<LogEntry> entries)
    {
        try
        {
            var draft = _draft ??= Draft();
            for (var i = 0; i < entries.Count; i++)
            {
                if (draft.FindExceededBudget(entries[i].Event) is { } exceeded)
                {
                    if (i > 0) _draft = null;
                    return exceeded;
                }

                draft.Apply(entries[i]);
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // It may have changed something before it failed.
            _draft = null;
            return e.GetBaseException().Message;
        }

        _applied.AddRange(entries);
        return null;
    }

    /// <summary>The state after the events that were applied, and what they changed.</summary>
    public (RegionState State, StateChanges Changes) Finish()
    {
        var draft = _draft ?? Draft();
        _changes!.To = before.Index + (ulong)_applied.Count;
        return (draft.Finish(), _changes);
    }

    private RegionDraft Draft()
    {
        _changes = new StateChanges(before.Index, before.Index, _applied);
        var draft = new RegionDraft(before, _changes);
        foreach (var entry in _applied)
            draft.Apply(entry);
        return draft;
    }
}

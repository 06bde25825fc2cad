using Actors.Contracts.Log;
using Actors.Server.RegionLog;
using Actors.State;

namespace Actors.Server.Leader.Writing;

/// <summary>Creates the event with which the log skips the indexes of a restored state.</summary>
internal sealed class IndexAdvance(RegionLogOptions options)
{
    /// <summary>Whether the state with which the term began needs it.</summary>
    public bool IsNeeded { get; set; }

    /// <summary>The event to write now, or null. It is returned once, because a new term follows whether it is stored or not.</summary>
    public SerializedEvent? Take(RegionState state)
    {
        if (!IsNeeded)
            return null;

        IsNeeded = false;
        return RegionLogExtension.OwnEvent(new IndexAdvanced(state.ChooseAdvancedIndex(), options.Time.GetUtcNow()));
    }
}

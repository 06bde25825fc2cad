using Actors.Client.State;

namespace Actors.Client.Agent;

/// <summary>The servers' mark for the history that this node's allocations or variables come from. Servers that have lost it must not give orders.</summary>
internal sealed class FollowedHistory
{
    private readonly ClientStore _store;
    private readonly string _fact;
    private readonly Lock _gate = new();

    private FollowedHistory(ClientStore store, string fact)
    {
        _store = store;
        _fact = fact;
        Mark = store.ReadFact(fact) ?? "";
    }

    public string Mark { get; private set; }

    public static FollowedHistory OfAllocations(ClientStore store) => new(store, "history_mark");

    public static FollowedHistory OfVariables(ClientStore store) => new(store, "variables_mark");

    /// <summary>Call it before the allocations of the same frame are saved, so that no stored allocation is newer than the stored mark.</summary>
    /// <param name="replaced">The mark that the server has seen, or null for any. An answer that was overtaken must not move the mark back.</param>
    public Task FollowAsync(string mark, string? replaced = null)
    {
        lock (_gate)
        {
            var isOvertaken = replaced is not null && replaced != Mark;
            if (isOvertaken || mark == Mark) return Task.CompletedTask;
            Mark = mark;
            return _store.SaveAllocationFactAsync(_fact, mark);
        }
    }
}

using Actors.Client.State;

namespace Actors.Client.Agent;

/// <summary>The servers' mark for the history that this node's allocations come from. Servers that have lost it must not give orders.</summary>
internal sealed class FollowedHistory(ClientStore store)
{
    private const string Fact = "history_mark";

    public string Mark { get; private set; } = store.ReadFact(Fact) ?? "";

    /// <summary>Call it before the allocations of the same frame are saved, so that no stored allocation is newer than the stored mark.</summary>
    public Task FollowAsync(string mark)
    {
        if (mark == Mark) return Task.CompletedTask;
        Mark = mark;
        return store.SaveAllocationFactAsync(Fact, mark);
    }
}

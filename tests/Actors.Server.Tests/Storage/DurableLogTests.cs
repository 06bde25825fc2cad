using Actors.Server.Storage.Raft;
using Actors.Testing;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Xunit;

namespace Actors.Server.Tests.Storage;

public sealed class DurableLogTests
{
    /// <summary>Raft takes two entries with the same index and term for equal, so the successor would never replace such an entry.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public async Task A_leader_that_has_heard_of_a_later_term_appends_nothing(long entryTerm)
    {
        using var folder = new TemporaryFolder();
        await using var log = new DurableLog(new WriteAheadLog.Options { Location = folder.Path }, IStateMachine.CreateNoOp());
        IPersistentState state = log;
        await state.UpdateTermAsync(3, resetLastVote: true, CancellationToken.None);
        await state.AppendAsync(new EmptyLogEntry { Term = 3 }, CancellationToken.None);
        var last = await AppendAsync(state, 3);

        await state.UpdateTermAsync(4, resetLastVote: true, CancellationToken.None);

        await Assert.ThrowsAsync<NotLeaderException>(() => AppendAsync(state, entryTerm));
        Assert.Equal(last, log.LastEntryIndex);
    }

    private static async Task<long> AppendAsync(IPersistentState state, long term) =>
        await state.AppendAsync(new BinaryLogEntry { Term = term, Content = new byte[] { 1 } }, CancellationToken.None);
}

using System.Buffers.Binary;
using DotNext.IO;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Actors.Server.Storage.Raft;

/// <summary>
/// The library's write-ahead log, with three rules of Raft that it leaves to others. Each is a fault that lost acknowledged entries, or could.
/// </summary>
internal sealed class DurableLog(WriteAheadLog.Options options, IStateMachine region) : WriteAheadLog(options, region), IAuditTrail<IRaftLogEntry>
{
    private const int CheckpointBytes = sizeof(uint) + (2 * sizeof(long));

    private readonly IStateMachine _region = region;

    /// <summary>The last term in which this server was elected. The log's own term can be later, because a leader stores its successor's term before it steps down.</summary>
    public long ElectedTerm
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// The file has a version and two indexes, but no checksum. The library takes a negative index, zeros or no file for an empty log, and the server would
    /// then vote as if it had never acknowledged an entry.
    /// </summary>
    /// <exception cref="InvalidDataException">The checkpoint hides the entries of its log.</exception>
    public static void ValidateCheckpoint(string path)
    {
        var content = File.Exists(path) ? File.ReadAllBytes(path) : [];
        var indexes = content.Length < CheckpointBytes ? [] : content[sizeof(uint)..];
        if (indexes.All(value => value == 0))
        {
            if (LogChunks.HaveEntries(Path.GetDirectoryName(path)!)) throw new InvalidDataException("it is blank, but the log has entries");
            return;
        }

        var index = BinaryPrimitives.ReadInt64LittleEndian(indexes);
        if (index < 0) throw new InvalidDataException($"it has the index {index}");
    }

    /// <summary>A follower answers only when the entries are on its disk. Without this, up to 7 of 778 acknowledged entries were lost when processes were killed.</summary>
    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(ILogEntryProducer<TEntry> entries, long startIndex, bool skipCommitted, CancellationToken token)
    {
        var any = entries.RemainingCount > 0;
        await AppendAsync(entries, startIndex, skipCommitted, token).ConfigureAwait(false);
        if (any)
            await FlushAsync(token).ConfigureAwait(false);
    }

    /// <summary>
    /// A server appends its own entries only in the current term, and only if it was elected in it. Elections compare the order of terms, and
    /// followers take entries with the same index and term for equal.
    /// </summary>
    ValueTask<long> IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, CancellationToken token)
    {
        var isCurrent = entry.Term == ((IPersistentState)this).Term;

        // The winner of an election appends an empty entry before it leads.
        if (isCurrent && entry is EmptyLogEntry) ElectedTerm = entry.Term;
        var isLeading = isCurrent && entry.Term == ElectedTerm;
        return isLeading ? AppendAsync(entry, token) : ValueTask.FromException<long>(new NotLeaderException());
    }

    /// <summary>
    /// The answer to a snapshot must not complete a quorum: with four or more servers the library would count entries after the snapshot as stored
    /// by a server that has only the snapshot. It doesn't count the answer when the snapshot seems to be of another term than the leader's.
    /// </summary>
    ValueTask<TResult> IAuditTrail<IRaftLogEntry>.ReadAsync<TResult>(ILogEntryConsumer<IRaftLogEntry, TResult> reader, long startIndex, long endIndex, CancellationToken token) =>
        !reader.LogEntryMetadataOnly && _region.Snapshot is { } snapshot && snapshot.Index >= startIndex
            ? reader.ReadAsync<UncountedSnapshot, UncountedSnapshot[]>([new UncountedSnapshot(snapshot)], snapshot.Index, token)
            : ReadAsync(reader, startIndex, endIndex, token);

    private sealed class UncountedSnapshot(ISnapshot snapshot) : IRaftLogEntry
    {
        public long Term => 0;

        public long? Length => snapshot.Length;

        public bool IsReusable => snapshot.IsReusable;

        bool ILogEntry.IsSnapshot => true;

        public ValueTask WriteToAsync<TWriter>(TWriter writer, CancellationToken token)
            where TWriter : IAsyncBinaryWriter => snapshot.WriteToAsync(writer, token);
    }
}

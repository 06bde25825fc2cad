using System.Collections.Concurrent;

namespace Actors.Server.RegionLog;

/// <summary>What the journal, the snapshot store and the entities of a server tell each other about positions in the log.</summary>
internal sealed class EventIndexes
{
    public const int Capacity = 1 << 17;

    private readonly ConcurrentDictionary<(string PersistenceId, long SequenceNr), ulong> _indexes = new();
    private readonly ConcurrentQueue<(string PersistenceId, long SequenceNr)> _order = new();
    private readonly ConcurrentDictionary<string, long> _recovered = new();

    /// <summary>The index of one of the last <see cref="Capacity"/> events that this server wrote.</summary>
    public bool TryFind(string persistenceId, long sequenceNr, out ulong index) => _indexes.TryGetValue((persistenceId, sequenceNr), out index);

    public void Remember(string persistenceId, long firstSequenceNr, int count, ulong firstIndex)
    {
        for (var i = 0; i < count; i++)
        {
            var key = (persistenceId, firstSequenceNr + i);
            _indexes[key] = firstIndex + (ulong)i;
            _order.Enqueue(key);
        }

        while (_order.Count > Capacity && _order.TryDequeue(out var oldest))
            _indexes.TryRemove(oldest, out _);
    }

    public void RememberRecovered(string persistenceId, long sequenceNr) => _recovered[persistenceId] = sequenceNr;

    public long? TakeRecovered(string persistenceId) => _recovered.TryRemove(persistenceId, out var sequenceNr) ? sequenceNr : null;
}

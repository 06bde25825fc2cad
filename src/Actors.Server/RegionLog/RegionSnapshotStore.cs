using Actors.Contracts;
using Akka.Persistence;
using Akka.Persistence.Snapshot;

namespace Actors.Server.RegionLog;

/// <summary>Offered to an entity in place of its state when the log can't say where the entity stands: it must refuse its commands, and stop.</summary>
/// <param name="Message">For people: what failed.</param>
internal sealed record RecoveryRefused(RefusalKind Kind, string Message);

/// <summary>
/// What jobs, nodes and evaluations recover from: their state in this server's replica, once that has their last event.
/// Nothing can be saved: a region's state is its log.
/// </summary>
public sealed class RegionSnapshotStore : SnapshotStore
{
    private readonly RegionLogExtension _extension = RegionLogExtension.For(Context.System);

    protected override async Task<SelectedSnapshot> LoadAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        (long SequenceNr, ulong Index) position;
        try
        {
            position = await _extension.Client.PositionAsync(persistenceId).ConfigureAwait(false);
        }
        catch (RegionLogException e)
        {
            // A recovery that fails stops the entity, and its commands would never be answered.
            _extension.Indexes.RememberRecovered(persistenceId, 0);
            return new SelectedSnapshot(new SnapshotMetadata(persistenceId, 0, _extension.Options.Time.GetUtcNow().UtcDateTime), new RecoveryRefused(e.Kind, e.Message));
        }

        var state = await _extension.Replica.WaitForIndexAsync(position.Index, cancellationToken).ConfigureAwait(false);
        var (sequenceNr, _) = state.PositionOf(persistenceId);
        _extension.Indexes.RememberRecovered(persistenceId, sequenceNr);
        return sequenceNr > 0 && _extension.Options.Resolver.Resolve(state, persistenceId) is { } found
            ? new SelectedSnapshot(new SnapshotMetadata(persistenceId, sequenceNr, _extension.Options.Time.GetUtcNow().UtcDateTime), found)
            : null!;
    }

    /// <inheritdoc/>
    /// <exception cref="NotSupportedException">Always.</exception>
    protected override Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken) => throw ReadOnly(metadata.PersistenceId);

    /// <summary>Nothing was ever saved: there is nothing to delete. (Akka.Persistence asks for it after a save that was refused.)</summary>
    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    /// <exception cref="NotSupportedException">Always.</exception>
    protected override Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) => throw ReadOnly(persistenceId);

    private static NotSupportedException ReadOnly(string persistenceId) =>
        new($"{persistenceId} must not save or delete snapshots: its state is part of the region's, which the region's log keeps");
}

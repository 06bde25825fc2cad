using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Images;
using Actors.Server.Leader.Controllers;
using Actors.Server.Variables;
using Actors.State.Images;

namespace Actors.Server.Images;

/// <summary>Decides which images the region forgets, and deletes their parts from the bucket.</summary>
internal sealed class ImageCollector(IRegion region, RegionRecords records, FileTransfers transfers, TimeProvider time)
    : PollingController("clean up the images of the region", TimeSpan.FromMinutes(1))
{
    public static readonly TimeSpan Interval = TimeSpan.FromHours(1);

    // Counted across terms: frequent elections must not put it off for ever.
    private long _collected = time.GetTimestamp();

    public override async Task StepAsync(CancellationToken cancellationToken)
    {
        if (time.GetElapsedTime(_collected) < Interval) return;
        _collected = time.GetTimestamp();

        // An older state may lack images that were pushed meanwhile.
        var state = await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
        if (ImageGc.Collectable(state, time.GetUtcNow()) is { Count: > 0 } unused)
        {
            var command = new CollectImages(records.NewCommand() with { SeenIndex = state.Index }, unused.ToEquatableList());
            if (await region.SendAsync(command, cancellationToken).ConfigureAwait(false) is CommandRefused refused)
                throw RegionUnavailableException.Of(refused);
            state = await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
        }

        if (transfers.Bucket is { } bucket)
            await bucket.RemoveUnusedAsync(state.Operator.Images, cancellationToken).ConfigureAwait(false);
    }
}

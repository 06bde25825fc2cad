using Actors.Server.Hosting;
using Actors.State.Images;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Images;

/// <summary>Copies what this server or the bucket lacks of the region's images, and deletes the files that nothing needs.</summary>
internal sealed partial class ImageKeeper(
    IRegion region, IServerReadiness readiness, ImageStore store, FileTransfers transfers, TimeProvider time, ILogger<ImageKeeper> log) : BackgroundService
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(5);

    /// <summary>The pause before parts are looked for again that no server had, and after an error.</summary>
    private static readonly TimeSpan PauseAfterMissing = TimeSpan.FromMinutes(1);

    private readonly HashSet<string> _reported = [];
    private ImageState? _complete;
    private SeenNamespaces? _seen;
    private DateTimeOffset _nextLook;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await readiness.WaitUntilReadyAsync(stoppingToken).ConfigureAwait(false);
            var collected = time.GetTimestamp();
            using var timer = new PeriodicTimer(LookInterval, time);
            do
            {
                try
                {
                    if (time.GetUtcNow() < _nextLook)
                        continue;
                    await RemoveDeletedNamespacesAsync(stoppingToken).ConfigureAwait(false);
                    await CopyMissingAsync(stoppingToken).ConfigureAwait(false);
                    if (transfers.Bucket is { } bucket)
                        await bucket.TrimCacheAsync(region.State.Operator.Images, stoppingToken).ConfigureAwait(false);
                    if (time.GetElapsedTime(collected) < ImageCollector.Interval)
                        continue;
                    collected = time.GetTimestamp();
                    await CollectAsync(stoppingToken).ConfigureAwait(false);
                }
                catch (Exception e) when (e is ImageException or UnauthorizedAccessException
                    || (FileTransfers.IsOutage(e) && !stoppingToken.IsCancellationRequested))
                {
                    _nextLook = time.GetUtcNow() + PauseAfterMissing;
                    LogProblem(e.Message);
                }
            }
            while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false));
        }
        catch (Exception e) when (stoppingToken.IsCancellationRequested || e is OperationCanceledException or RegionUnavailableException)
        {
            // The server stops, or could not start.
        }
    }

    internal async Task RemoveDeletedNamespacesAsync(CancellationToken cancellationToken)
    {
        var seen = new SeenNamespaces(region.State);
        var deleted = _seen?.DeletedIn(seen).Intersect(store.Namespaces()).ToList() ?? [];
        if (deleted.Count > 0)
        {
            // This replica may not know yet that a namespace of the same name was created.
            var state = (await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false)).Operator;
            foreach (var name in deleted.Where(name => state.FindNamespace(name) is null))
                store.RemoveNamespace(name, state.Images.Digests());
        }

        _seen = seen;
    }

    private async Task CopyMissingAsync(CancellationToken cancellationToken)
    {
        var images = region.State.Operator.Images;
        if (ReferenceEquals(images, _complete) || images.Images.Count == 0)
            return;
        var inBucket = transfers.Bucket is { } bucket ? await bucket.ListAsync(images, cancellationToken).ConfigureAwait(false) : null;
        var missing = new HashSet<string>();
        foreach (var image in images.Images.Values)
        {
            foreach (var blob in image.Blobs)
            {
                if (inBucket?.Contains(blob.Digest) == true)
                    continue;
                if (await transfers.FetchAsync(image.Namespace, blob.Digest, cancellationToken).ConfigureAwait(false))
                {
                    if (inBucket is not null)
                        await transfers.SpreadAsync(image.Namespace, [blob.Digest], cancellationToken).ConfigureAwait(false);
                    continue;
                }

                missing.Add(blob.Digest);
                if (_reported.Add($"{ImageState.KeyOf(image)} {blob.Digest}"))
                    LogMissing(ImageState.KeyOf(image), blob.Digest);
            }
        }

        store.Missing = missing;
        if (missing.Count == 0)
            _complete = images;
        else
            _nextLook = time.GetUtcNow() + PauseAfterMissing;
    }

    private async Task CollectAsync(CancellationToken cancellationToken)
    {
        // An older state may lack images that were pushed meanwhile.
        var state = await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
        store.RemoveUnused(state.Operator.Images.Digests());
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Image {Image} is incomplete: no server that answers has its part {Digest}. Push the image again")]
    private partial void LogMissing(string image, string digest);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot copy or clean up the images of the region: {Reason}")]
    private partial void LogProblem(string reason);
}

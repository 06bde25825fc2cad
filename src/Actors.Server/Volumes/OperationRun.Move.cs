using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.State.Volumes;

namespace Actors.Server.Volumes;

/// <summary>A move: by a transfer of the files, or by a switch to the standby.</summary>
internal sealed partial class OperationRun
{
    private async Task MoveAsync()
    {
        await PullImagesAsync().ConfigureAwait(false);
        var standby = await FindStandbyAsync().ConfigureAwait(false);
        await (standby is null ? TransferAsync() : SwitchOverAsync(standby)).ConfigureAwait(false);
    }

    /// <returns>Null: the destination has no standby with all the data of the volumes.</returns>
    private async Task<StandbyPlace?> FindStandbyAsync()
    {
        if (_volumes is not [var volume] || volume.SyncedStandby() is not { } place || place.NodeId != Operation.NodeId) return null;
        return await TryAskSourceAsync(VolumeMethods.CheckStandby).ConfigureAwait(false) ? place : null;
    }

    // The phase of a standby does not change while the operation is exclusive.
    private async Task SwitchOverAsync(StandbyPlace place)
    {
        await StopWritersAsync().ConfigureAwait(false);
        await ChangeAsync((_, volume, operation) => volume.SyncedStandby()?.Generation == place.Generation
            ? volume.With(operation.From(place))
            : throw new VolumeException("The standby has fallen behind meanwhile")).ConfigureAwait(false);
        await _region.DetachStandbyAsync(_volumes[0], place, cancellationToken).ConfigureAwait(false);
        await SwitchAsync().ConfigureAwait(false);
    }

    private async Task TransferAsync()
    {
        var work = new VolumeWork(_volumes);
        await using var receiver = await _region.OpenAsync(Worker, VolumeMethods.Receive, work, cancellationToken).ConfigureAwait(false);
        await using var sender = await _region.OpenAsync(Source, VolumeMethods.Send, work, cancellationToken).ConfigureAwait(false);
        await using var transfer = new VolumeTransfer(sender, receiver);

        var expected = await transfer.CatchUpAsync(services.Time, cancellationToken).ConfigureAwait(false);
        await ChangeAsync((_, volume, operation) => volume.With(operation with { ExpectedPause = expected })).ConfigureAwait(false);
        if (expected > Operation.MaxPause)
            throw new VolumeException($"The last pass would take about {expected.TotalSeconds:0.000} s, which is more than -max-pause. Nothing was stopped");

        await StopWritersAsync().ConfigureAwait(false);
        await transfer.PassAsync(isLast: true, cancellationToken).WaitAsync(StopWithin + (10 * expected), services.Time, cancellationToken)
            .ConfigureAwait(false);
        await transfer.Received.WaitAsync(CleanWithin, services.Time, cancellationToken).ConfigureAwait(false);
        await SwitchAsync().ConfigureAwait(false);
    }

    private async Task PullImagesAsync()
    {
        using var limit = new CancellationTokenSource(PullWithin, services.Time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        var claims = _volumes.SelectMany(_region.State.ClaimsOf).DistinctBy(claim => claim.Id);
        await Task.WhenAll(claims.Select(claim => _region.PullImagesAsync(Worker, claim, next: null, deadline.Token))).ConfigureAwait(false);
    }
}

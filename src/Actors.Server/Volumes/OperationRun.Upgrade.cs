using Actors.Contracts.Collections;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.State.Volumes;

namespace Actors.Server.Volumes;

/// <summary>
/// An upgrade. The node converts a copy, so the present files never change. The change then registers the job with the new image, and only that leads
/// to the switch. Without it, the database starts again as it was.
/// </summary>
internal sealed partial class OperationRun
{
    private static readonly TimeSpan RegisterWithin = TimeSpan.FromSeconds(30);

    private async Task UpgradeAsync()
    {
        // An earlier leader may have come this far.
        if (Operation.CurrentPhase() != VolumeOperationPhase.Staged)
        {
            var conversion = await PrepareConversionAsync().ConfigureAwait(false);
            await StopWritersAsync().ConfigureAwait(false);
            await _region.AskAsync(Worker, VolumeMethods.Convert, conversion, cancellationToken).ConfigureAwait(false);
            await EnterAsync(VolumeOperationPhase.Staged).ConfigureAwait(false);
        }

        await WaitForJobAsync().ConfigureAwait(false);
        await SwitchAsync().ConfigureAwait(false);
    }

    private async Task RehearseAsync()
    {
        var conversion = await PrepareConversionAsync().ConfigureAwait(false);
        var began = services.Time.GetTimestamp();
        await _region.AskAsync(Worker, VolumeMethods.Convert, conversion, cancellationToken).ConfigureAwait(false);
        var took = services.Time.GetElapsedTime(began);
        await _region.AskAsync(Worker, VolumeMethods.Discard, new VolumeWork(_volumes), cancellationToken).ConfigureAwait(false);
        await ChangeAsync((_, volume, operation) => volume.With(operation with { ExpectedPause = took }).End(null, Now)).ConfigureAwait(false);
    }

    private async Task<VolumeWork> PrepareConversionAsync()
    {
        var volume = _volumes[0];
        var server = _region.State.ServerOf(volume) ?? throw new VolumeException($"The job of volume {volume.Name} was removed");
        var next = server.Task with { Config = server.Task.Config.SetItem("image", ConfigValue.Of(Operation.Upgrade!.Image)) };
        var images = new ConversionImages(_region.DescribeTask(server), _region.DescribeTask(server.Job, server.Group, next));
        await _region.PullImageAsync(Worker, images.After, cancellationToken).ConfigureAwait(false);
        var settings = volume.Backup is { } backup ? backup with { Before = [], After = [], Dump = [] } : null;
        return new VolumeWork([volume with { Backup = settings }]) { Images = images };
    }

    // A recorded change registers the job or ends the operation. Without a change, the caller who would register it may be gone.
    private async Task WaitForJobAsync()
    {
        for (var began = services.Time.GetTimestamp(); Operation.ChangeId is not null || services.Time.GetElapsedTime(began) < RegisterWithin;)
        {
            var state = _region.State;
            if (OwnVolumes(state).Any(volume => UpgradeRules.IsRegistered(state, volume))) return;
            await Task.Delay(LookInterval / 5, services.Time, cancellationToken).ConfigureAwait(false);
        }

        throw new VolumeException("The version with the new image was not registered");
    }
}

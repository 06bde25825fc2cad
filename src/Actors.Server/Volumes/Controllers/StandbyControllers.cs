using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Server.Leader.Controllers;
using Actors.State;
using Actors.State.Volumes;

namespace Actors.Server.Volumes.Controllers;

/// <summary>Starts a <see cref="StandbyRun"/> for each volume that has or needs a standby.</summary>
internal sealed class StandbyController(VolumeServices services, long term) : VolumeController<string>(services, term)
{
    public override ControllerOptions Options => UsualOptions;

    public override string Describe(string volumeId) => $"keep the standby of volume {NameOf(volumeId)}";

    protected override IEnumerable<string> ListKeys(ReplicaUpdate update) => update.State.Operator.HostVolumes.Keys;

    protected override async Task<TimeSpan?> ReconcileAsync(RegionState state, string volumeId, CancellationToken cancellationToken)
    {
        if (state.FindVolume(volumeId) is not { } volume) return null;
        if (volume.Data?.Standby is null && !state.WantsStandby(volume) && !state.IsLeased(volume)) return PollInterval;
        await new StandbyRun(Services, volumeId, Term, cancellationToken).RunAsync().ConfigureAwait(false);
        return NextStepDelay;
    }
}

internal sealed record StrayKey(NodeId Node, string VolumeId, long Generation);

/// <summary>Ends the standbys that nodes have and the region does not know.</summary>
internal sealed class StrayStandbyController(VolumeServices services, long term) : VolumeController<StrayKey>(services, term)
{
    public override ControllerOptions Options { get; } = UsualOptions with { RunTimeout = TransferTimeout };

    public override string Describe(StrayKey key) =>
        $"end a standby of volume {NameOf(key.VolumeId)} on node {Services.Region.State.FindNode(key.Node)?.Name ?? key.Node.Short}";

    protected override IEnumerable<StrayKey> ListKeys(ReplicaUpdate update) =>
        ListChangedNodes(update).SelectMany(node => Standbys.StraysOn(update.State, node)).Select(KeyOf);

    protected override async Task<TimeSpan?> ReconcileAsync(RegionState state, StrayKey key, CancellationToken cancellationToken)
    {
        if (Standbys.StraysOn(state, key.Node).FirstOrDefault(found => KeyOf(found) == key) is not { } stray) return null;
        if (!stray.MayMatter && MayStillConfirmCommits(state, key.VolumeId)) return PollInterval;
        var method = stray.MayMatter ? VolumeMethods.DetachStandby : VolumeMethods.DeleteStandby;
        await Services.Region.AskAsync(key.Node, method, new VolumeWork([stray.Volume]), cancellationToken).ConfigureAwait(false);
        return NextStepDelay;
    }

    private static StrayKey KeyOf(StrayStandby stray) => new(stray.Node.Id, stray.Volume.Id, stray.Volume.Generation);

    // Commits wait for a replaced standby until the primary has got its next order.
    private bool MayStillConfirmCommits(RegionState state, string volumeId)
    {
        var standby = state.FindVolume(volumeId)?.Data?.Standby;
        return standby is { Files: null, Phase: StandbyPhase.Behind } && Now < standby.Since.AddSeconds(5);
    }
}

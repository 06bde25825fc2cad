using System.Collections.Concurrent;
using Actors.Contracts.Nodes;
using Actors.Server.Leader.Controllers;
using Actors.State;
using Actors.State.Volumes;

namespace Actors.Server.Volumes.Controllers;

/// <summary>Collects and tidies the WAL archive of a volume. Both have one key, so that a comparison with the target never hides a segment that is being stored.</summary>
internal sealed class ArchiveController(VolumeServices services, long term) : VolumeController<string>(services, term)
{
    private static readonly TimeSpan TidyInterval = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<string, DateTimeOffset> _tidyAt = [];

    public override ControllerOptions Options { get; } = UsualOptions with { Cooldown = PollInterval / 2, RunTimeout = TransferTimeout };

    public override string Describe(string volumeId) => $"archive the log of volume {NameOf(volumeId)}";

    protected override IEnumerable<string> ListKeys(ReplicaUpdate update) => Services.Region.HasBackupTarget ? update.State.Operator.HostVolumes.Keys : [];

    protected override async Task<TimeSpan?> ReconcileAsync(RegionState state, string volumeId, CancellationToken cancellationToken)
    {
        if (state.FindVolume(volumeId) is not { } volume)
        {
            _tidyAt.TryRemove(volumeId, out _);
            return null;
        }

        var isCollected = state.IsCollected(volume);
        if (volume.Data?.Archive is not null && _tidyAt.GetValueOrDefault(volumeId) <= Now)
        {
            _tidyAt[volumeId] = Now + TidyInterval;
            await Services.Archiver.TidyAsync(volume, isCollected, cancellationToken).ConfigureAwait(false);
        }
        else if (isCollected && state.NodeOf(volume)?.Status == NodeStatus.Ready)
        {
            await Services.Archiver.CollectAsync(volume, cancellationToken).ConfigureAwait(false);
        }

        return PollInterval;
    }
}

/// <summary>Records how the database of a volume is set up.</summary>
internal sealed class DatabaseSetupController(VolumeServices services, long term) : VolumeController<string>(services, term)
{
    public override ControllerOptions Options { get; } = UsualOptions with { Cooldown = PollInterval, RunTimeout = StepTimeout };

    public override string Describe(string volumeId) => $"ask the database of volume {NameOf(volumeId)}";

    protected override IEnumerable<string> ListKeys(ReplicaUpdate update) => update.State.Operator.HostVolumes.Keys;

    protected override async Task<TimeSpan?> ReconcileAsync(RegionState state, string volumeId, CancellationToken cancellationToken)
    {
        if (state.FindVolume(volumeId) is not { } volume) return null;
        var canAsk = state.NodeOf(volume).AsksDatabases() && state.StatusOf(volume) == HostVolumes.Ready;
        if (canAsk && !state.IsIdle(volume)) await DatabaseCheck.RecordAsync(Services, volume, cancellationToken).ConfigureAwait(false);
        return PollInterval;
    }
}

using Actors.Server.Leader;
using Actors.Server.Leader.Controllers;
using Actors.State;
using Actors.State.Volumes;

namespace Actors.Server.Volumes.Controllers;

/// <param name="OperationId">The operation to run, or null for the short steps of the volume.</param>
internal sealed record VolumeKey(string VolumeId, string? OperationId = null);

/// <summary>Runs the operations on volumes, and the short steps of <see cref="VolumeUpkeep"/>. An operation excludes most steps on all of its volumes.</summary>
internal sealed class OperationController(VolumeServices services, long term) : VolumeController<VolumeKey>(services, term)
{
    /// <summary>Scheduled backups and verifications at a time. What people and drains ask for does not wait for them.</summary>
    private const int MostScheduled = 2;

    private readonly Lock _lock = new();
    private readonly long _termBeganAt = services.Time.GetTimestamp();
    private readonly VolumeUpkeep _upkeep = new(services, term);
    private readonly Dictionary<string, VolumeStep> _runningSteps = [];

    /// <summary>The volumes of running operations. One that has ended in the log may still be cleaning up.</summary>
    private readonly HashSet<string> _operatedVolumes = [];

    public override ControllerOptions Options { get; } = UsualOptions with { RunTimeout = OperationTimeout };

    public override string Describe(VolumeKey key) =>
        key.OperationId is null ? $"update volume {NameOf(key.VolumeId)}" : $"finish the operation on volume {NameOf(key.VolumeId)}";

    // Only its own run ends an operation with success, and still has to archive the last segments then.
    public override bool IsObsolete(VolumeKey key)
    {
        if (key.OperationId is not { } id) return false;
        var state = Services.Region.State;
        var hasSucceeded = state.FindVolume(key.VolumeId)?.Data?.Ended.Any(ended => ended.Id == id && ended.Problem is null) == true;
        return !hasSucceeded && !VolumeRecords.Of(state, id).Any();
    }

    protected override IEnumerable<VolumeKey> ListKeys(ReplicaUpdate update)
    {
        var volumes = update.State.Operator.HostVolumes;
        var operations = volumes.Values.Where(volume => volume.Data?.Operation is not null)
            .Select(volume => new VolumeKey(volume.Id, volume.Data!.Operation!.Id))
            .DistinctBy(key => key.OperationId);
        var onNodes = ListChangedNodes(update).SelectMany(node => update.State.FindNode(node)?.HostVolumes.Values ?? []).Select(shown => shown.Id);
        return volumes.Keys.Union(onNodes.OfType<string>()).Select(id => new VolumeKey(id)).Concat(operations);
    }

    protected override Task<TimeSpan?> ReconcileAsync(RegionState state, VolumeKey key, CancellationToken cancellationToken) =>
        key.OperationId is { } id ? RunOperationAsync(state, id, cancellationToken) : RunStepAsync(state, key.VolumeId, cancellationToken);

    private async Task<TimeSpan?> RunOperationAsync(RegionState state, string id, CancellationToken cancellationToken)
    {
        var volumes = VolumeRecords.Of(state, id).ToList();
        if (volumes.Count == 0) return null;
        var volumeIds = volumes.ConvertAll(volume => volume.Id);
        lock (_lock)
        {
            var isBusy = volumeIds.Exists(_runningSteps.ContainsKey) || _operatedVolumes.Overlaps(volumeIds);
            if (isBusy || volumes.Exists(volume => _upkeep.FindUrgent(state, volume) is not null)) return NextStepDelay;
            _operatedVolumes.UnionWith(volumeIds);
        }

        try
        {
            var reconnectTime = LivenessRules.ReconnectTime - Services.Time.GetElapsedTime(_termBeganAt);
            await new OperationRun(Services, id, Term, cancellationToken) { ReconnectTime = reconnectTime }.RunAsync().ConfigureAwait(false);
            return NextStepDelay;
        }
        finally
        {
            lock (_lock) _operatedVolumes.ExceptWith(volumeIds);
        }
    }

    private async Task<TimeSpan?> RunStepAsync(RegionState state, string volumeId, CancellationToken cancellationToken)
    {
        VolumeStep? step;
        lock (_lock)
        {
            step = FindStep(state, volumeId);
            if (step is null) return FindDelay(state, volumeId);
            _runningSteps[volumeId] = step;
        }

        try
        {
            using var deadline = new CallDeadline(StepTimeout, Services.Time, cancellationToken);
            await step.RunAsync(deadline.Token).ConfigureAwait(false);
            return NextStepDelay;
        }
        finally
        {
            lock (_lock) _runningSteps.Remove(volumeId);
        }
    }

    private VolumeStep? FindStep(RegionState state, string volumeId)
    {
        if (state.FindVolume(volumeId) is not { } volume) return _upkeep.FindAdoption(state, volumeId);
        if (_upkeep.FindUrgent(state, volume) is { } urgent) return urgent;
        if (volume.Data?.Operation is not null || _operatedVolumes.Contains(volumeId)) return null;
        var step = _upkeep.FindRepair(state, volume) ?? _upkeep.FindBeginning(state, volume);
        return step?.IsScheduled == true && CountScheduled() >= MostScheduled ? null : step;
    }

    private TimeSpan? FindDelay(RegionState state, string volumeId)
    {
        if (state.FindVolume(volumeId) is not { } volume) return null;
        var awaitsCleanup = volume.Data?.Operation is null && _operatedVolumes.Contains(volumeId);
        return awaitsCleanup ? NextStepDelay : PollInterval;
    }

    private int CountScheduled()
    {
        var operations = Services.Region.State.Operator.HostVolumes.Values.Select(volume => volume.Data?.Operation);
        var recorded = operations.Where(VolumePrecedence.IsScheduled).DistinctBy(operation => operation!.Id).Count();
        return recorded + _runningSteps.Values.Count(step => step.IsScheduled);
    }
}

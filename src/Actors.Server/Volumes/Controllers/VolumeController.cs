using Actors.Contracts;
using Actors.Contracts.Nodes;
using Actors.Server.Leader.Controllers;
using Actors.State;
using Actors.State.Volumes;

namespace Actors.Server.Volumes.Controllers;

/// <summary>What the controllers of volumes share. They work only during their term.</summary>
internal abstract class VolumeController<TKey>(VolumeServices services, long term) : IController<TKey> where TKey : notnull
{
    /// <summary>Schedules and the files on nodes change without an event in the log.</summary>
    protected static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    /// <summary>The delay after a step that may have made the next one due.</summary>
    protected static readonly TimeSpan NextStepDelay = TimeSpan.FromMilliseconds(200);

    protected static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(1);
    protected static readonly TimeSpan TransferTimeout = TimeSpan.FromMinutes(10);
    protected static readonly TimeSpan OperationTimeout = TimeSpan.FromHours(24);
    protected static readonly ControllerOptions UsualOptions = new() { Debounce = TimeSpan.FromMilliseconds(100), RetryDelay = PollInterval };

    public abstract ControllerOptions Options { get; }

    protected VolumeServices Services => services;

    protected long Term => term;

    protected DateTimeOffset Now => services.Time.GetUtcNow();

    public abstract string Describe(TKey key);

    public IEnumerable<TKey> FindKeys(ReplicaUpdate update) => ConcernsVolumes(update) ? ListKeys(update) : [];

    public virtual bool IsObsolete(TKey key) => false;

    public async Task<TimeSpan?> ReconcileAsync(TKey key, CancellationToken cancellationToken)
    {
        var state = services.Region.State;
        if (state.Term != term) return null;
        return await ReconcileAsync(state, key, cancellationToken).ConfigureAwait(false);
    }

    protected static IEnumerable<NodeId> ListChangedNodes(ReplicaUpdate update) => update.Changes?.Nodes ?? update.State.Nodes.Select(node => node.Id);

    /// <summary>The keys after an update that concerns any volume.</summary>
    protected abstract IEnumerable<TKey> ListKeys(ReplicaUpdate update);

    protected abstract Task<TimeSpan?> ReconcileAsync(RegionState state, TKey key, CancellationToken cancellationToken);

    protected string NameOf(string volumeId) => services.Region.State.FindVolume(volumeId)?.Name ?? volumeId;

    // A change of a volume counts as a change of its node and of its standby's node.
    private static bool ConcernsVolumes(ReplicaUpdate update)
    {
        if (update.Changes is not { } changes) return true;
        if (update.State.Operator.HostVolumes.IsEmpty) return changes.Nodes.Any(HasVolumeFiles);
        return changes.Nodes.Count > 0 || changes.Allocations.Any(change => HasVolumeFiles(change.NodeId));

        bool HasVolumeFiles(NodeId id) =>
            update.State.FindNode(id) is { } node && (node.HostVolumes.Count > 0 || node.Attributes.ContainsKey(NodeKeys.Standbys.Name));
    }
}

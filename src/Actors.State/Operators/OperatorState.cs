using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Operators;
using Actors.Contracts.Scheduling;
using Actors.Contracts.Volumes;
using Actors.State.Access;
using Actors.State.Csi;
using Actors.State.Images;
using Actors.State.Variables;

namespace Actors.State.Operators;

/// <summary>What operators decided for the whole region, and what the operators' actor lives from.</summary>
public sealed record OperatorState
{
    /// <summary>How many volumes are remembered that their nodes did not let go of: enough for nodes that come back.</summary>
    public const int RememberedVolumes = 1000;

    /// <summary>Before anyone decided anything.</summary>
    public static OperatorState Initial { get; } = new();

    /// <summary>How the scheduler works.</summary>
    public SchedulerConfiguration Scheduler { get; init; } = new();

    /// <summary>The index that last changed <see cref="Scheduler"/>; 0: never.</summary>
    public ulong SchedulerIndex { get; init; }

    /// <summary>How the region's servers are looked after.</summary>
    public AutopilotConfiguration Autopilot { get; init => field = value ?? new(); } = new();

    /// <summary>The index that last changed <see cref="Autopilot"/>; 0: never.</summary>
    public ulong AutopilotIndex { get; init; }

    /// <summary>The namespaces that someone made or changed, by name.</summary>
    public EquatableMap<Namespace> Namespaces { get; init; } = EquatableMap<Namespace>.Empty;

    /// <summary>The node pools that someone made or changed, by name.</summary>
    public EquatableMap<NodePool> NodePools { get; init; } = EquatableMap<NodePool>.Empty;

    /// <summary>The host volumes that someone made or registered, by id.</summary>
    public EquatableMap<HostVolume> HostVolumes { get; init => field = value ?? EquatableMap<HostVolume>.Empty; } = EquatableMap<HostVolume>.Empty;

    /// <summary>The volumes of storage plugins, by <see cref="CsiVolume.Key"/>.</summary>
    public EquatableMap<CsiVolume> CsiVolumes { get; init => field = value ?? EquatableMap<CsiVolume>.Empty; } = EquatableMap<CsiVolume>.Empty;

    /// <summary>The IDs of deleted host volumes, the oldest first. A node that still has one gives it up.</summary>
    public EquatableList<string> LeftVolumes { get; init => field = value ?? []; } = [];

    /// <summary>The host volumes that were deleted lately, the oldest first. Null for none.</summary>
    public EquatableList<DeletedVolume>? DeletedVolumes { get; init; }

    /// <summary>By name.</summary>
    public EquatableMap<Quota> Quotas { get; init => field = value ?? EquatableMap<Quota>.Empty; } = EquatableMap<Quota>.Empty;

    /// <summary>Variables and their keys.</summary>
    public VariableState Variables { get; init => field = value ?? VariableState.Initial; } = VariableState.Initial;

    public ImageState Images { get; init => field = value ?? ImageState.Initial; } = ImageState.Initial;

    /// <summary>Policies, roles and tokens.</summary>
    public AccessState Access { get; init => field = value ?? AccessState.Initial; } = AccessState.Initial;

    /// <summary>The nodes that know changes which the region has lost, by ID. See <see cref="HistoryRules"/>.</summary>
    public EquatableMap<NewerNode> NewerNodes { get; init => field = value ?? EquatableMap<NewerNode>.Empty; } = EquatableMap<NewerNode>.Empty;

    /// <summary>A person has accepted the loss of changes from terms that started before this time. Null if nobody has accepted a loss.</summary>
    public DateTimeOffset? LossAcceptedBefore { get; init; }

    /// <summary>The index of the last change.</summary>
    public ulong ModifyIndex { get; init; }

    /// <summary>The latest requests that were carried out, the oldest first.</summary>
    public EquatableList<HandledRequest> RecentRequests { get; init; } = [];

    /// <summary>Every namespace by name: the default one is always there.</summary>
    public IEnumerable<Namespace> AllNamespaces => Namespaces.ContainsKey(JobId.DefaultNamespace)
        ? Namespaces.Values.OrderBy(n => n.Name, StringComparer.Ordinal)
        : Namespaces.Values.Append(DefaultNamespace).OrderBy(n => n.Name, StringComparer.Ordinal);

    /// <summary>Every node pool by name: those that are always there, too.</summary>
    public IEnumerable<NodePool> AllNodePools => NodePools.Values.Append(AllPool).Append(DefaultPool).OrderBy(p => p.Name, StringComparer.Ordinal);

    private static readonly Namespace DefaultNamespace = new() { Name = JobId.DefaultNamespace, Description = "Default shared namespace", CreateIndex = 1, ModifyIndex = 1 };

    private static readonly NodePool AllPool = new() { Name = NodePool.All, Description = "Node pool with all nodes in the cluster.", CreateIndex = 1, ModifyIndex = 1 };

    private static readonly NodePool DefaultPool = new() { Name = NodePool.Default, Description = "Default node pool.", CreateIndex = 1, ModifyIndex = 1 };

    /// <summary>A namespace, or null.</summary>
    public Namespace? FindNamespace(string name) =>
        Namespaces.TryGetValue(name, out var found) ? found : name == JobId.DefaultNamespace ? DefaultNamespace : null;

    /// <summary>A node pool, or null.</summary>
    public NodePool? FindNodePool(string name) => name switch
    {
        NodePool.All => AllPool,
        NodePool.Default => DefaultPool,
        _ => NodePools.GetValueOrDefault(name),
    };

    /// <summary>The state after an event.</summary>
    /// <exception cref="InvalidOperationException">The event is of an unknown kind.</exception>
    public OperatorState Apply(IOperatorEvent happened, ulong index)
    {
        var changed = happened switch
        {
            SchedulerConfigured configured => this with { Scheduler = configured.Configuration, SchedulerIndex = index },
            AutopilotConfigured configured => this with { Autopilot = configured.Configuration, AutopilotIndex = index },
            NamespaceApplied { Namespace: var applied } => this with
            {
                Namespaces = With(Namespaces, applied.Name, applied with { CreateIndex = FindNamespace(applied.Name)?.CreateIndex ?? index, ModifyIndex = index }),
            },
            NamespaceDeleted deleted => this with { Namespaces = Without(Namespaces, deleted.Name), Images = Images.Apply(deleted) ?? Images },
            QuotaApplied { Quota: var applied } => this with
            {
                Quotas = With(Quotas, applied.Name, applied with { CreateIndex = Quotas.GetValueOrDefault(applied.Name)?.CreateIndex ?? index, ModifyIndex = index }),
            },
            QuotaDeleted deleted => this with { Quotas = Without(Quotas, deleted.Name) },
            NodePoolApplied { Pool: var applied } => this with
            {
                NodePools = With(NodePools, applied.Name, applied with { CreateIndex = FindNodePool(applied.Name)?.CreateIndex ?? index, ModifyIndex = index }),
            },
            NodePoolDeleted deleted => this with { NodePools = Without(NodePools, deleted.Name) },
            HostVolumeApplied { Volume: var applied } => this with
            {
                HostVolumes = With(HostVolumes, applied.Id, applied with { CreateIndex = HostVolumes.GetValueOrDefault(applied.Id)?.CreateIndex ?? index, ModifyIndex = index }),
                LeftVolumes = LeftVolumes.Where(id => id != applied.Id).ToEquatableList(),
                DeletedVolumes = DeletedVolumes?.Where(deleted => deleted.Volume.Id != applied.Id).ToEquatableList(),
            },
            VolumeDataChanged { Volumes: var volumes } => this with
            {
                HostVolumes = volumes.Aggregate(HostVolumes, (all, volume) => all.SetItem(volume.Id, volume with { ModifyIndex = index })),
            },
            HostVolumeDeleted deleted => this with
            {
                HostVolumes = Without(HostVolumes, deleted.Id),
                LeftVolumes = deleted.IsLeft ? LeftVolumes.TakeLast(RememberedVolumes - 1).Append(deleted.Id).ToEquatableList() : LeftVolumes,
                DeletedVolumes = RememberDeletion(deleted),
            },
            CsiVolumeApplied applied => this with { CsiVolumes = CsiDecisions.After(CsiVolumes, applied, index) },
            CsiAttachmentChanged attachment => this with { CsiVolumes = CsiDecisions.After(CsiVolumes, attachment, index) },
            CsiVolumeDeregistered gone => this with { CsiVolumes = CsiVolumes.Remove(CsiVolume.KeyOf(gone.Namespace, gone.Id)) },
            LostHistoryReported { Node: var node } => WithUnconfirmedVolumes(index) with { NewerNodes = NewerNodes.SetItem(node.Id.ToString(), node) },
            LostHistoryAccepted accepted => WithUnconfirmedVolumes(index).WithAcceptedLoss(accepted.Before),
            _ => Access.Apply(happened, index) is { } access ? this with { Access = access }
                : Variables.Apply(happened, index) is { } variables ? this with { Variables = variables }
                : Images.Apply(happened) is { } images ? this with { Images = images }
                : throw new InvalidOperationException($"index {index}: {happened.GetType().Name} is no event that operators know"),
        };
        return changed.WithRequest(happened.RequestId, index, happened.At);
    }

    internal OperatorState WithAcceptedLoss(DateTimeOffset before) => this with { NewerNodes = EquatableMap<NewerNode>.Empty, LossAcceptedBefore = before };

    /// <summary>A saved state with the present records of volumes. Restoring it changes neither the nodes' disks nor the backups.</summary>
    internal OperatorState WithVolumesOf(OperatorState present)
    {
        var places = present.HostVolumes.Values.Select(volume => (volume.NodeId, volume.Name)).ToHashSet();
        var saved = HostVolumes.Where(entry => !present.LeftVolumes.Contains(entry.Key) && !places.Contains((entry.Value.NodeId, entry.Value.Name)));
        var volumes = present.HostVolumes.Concat(saved).DistinctBy(entry => entry.Key).ToEquatableMap();
        var deleted = LeftVolumes.Union(present.LeftVolumes).Where(id => !volumes.ContainsKey(id));
        var csiVolumes = present.CsiVolumes.Concat(UnconfirmedVolumes.Doubt(CsiVolumes)).DistinctBy(entry => entry.Key).ToEquatableMap();
        return this with
        {
            HostVolumes = volumes,
            LeftVolumes = [.. deleted.TakeLast(RememberedVolumes)],
            DeletedVolumes = present.DeletedVolumes,
            CsiVolumes = csiVolumes,
        };
    }

    // A registered directory stays where it is, and can be registered again.
    private EquatableList<DeletedVolume>? RememberDeletion(HostVolumeDeleted deleted)
    {
        if (!deleted.IsLeft || HostVolumes.GetValueOrDefault(deleted.Id) is not { HostPath: "" } volume) return DeletedVolumes;
        var recent = (DeletedVolumes ?? []).Where(earlier => earlier.ExpiresAt() > deleted.At);
        return [.. recent.TakeLast(RememberedVolumes - 1), new DeletedVolume(volume, deleted.At)];
    }

    /// <summary>
    /// Forgets the adopted volumes that a saved state knows better. A new region adopts the volumes of the nodes that connect before its restore.
    /// </summary>
    internal OperatorState WithoutAdoptedVolumesOf(OperatorState saved)
    {
        return this with { HostVolumes = HostVolumes.Where(entry => !IsKnownBetter(entry.Value)).ToEquatableMap() };

        bool IsKnownBetter(HostVolume volume)
        {
            var isOnlyAdopted = volume.Data is { IsAdopted: true, Backups.Count: 0, Operation: null };
            var record = saved.HostVolumes.GetValueOrDefault(volume.Id);
            return isOnlyAdopted && record?.NodeId == volume.NodeId && record.Generation == volume.Generation;
        }
    }

    /// <summary>Applies the stored restores without <see cref="RegionRestored.KeepsVolumes"/>.</summary>
    internal OperatorState WithVolumeDataOf(OperatorState present) => this with
    {
        HostVolumes = present.HostVolumes.Values.Where(volume => volume.Data is not null && FindNamespace(volume.Namespace) is not null)
            .Aggregate(HostVolumes, (all, volume) => all.SetItem(volume.Id, volume)),
    };

    /// <summary>The state after a request was carried out.</summary>
    internal OperatorState WithRequest(string id, ulong index, DateTimeOffset at) => this with
    {
        ModifyIndex = index,
        RecentRequests = HandledRequest.Remember(RecentRequests, new HandledRequest(id, index, 0, [], At: at)),
    };

    private OperatorState WithUnconfirmedVolumes(ulong index) => this with { CsiVolumes = UnconfirmedVolumes.Doubt(CsiVolumes, index) };

    private static EquatableMap<T> With<T>(EquatableMap<T> map, string key, T value) => map.Where(e => e.Key != key).Append(KeyValuePair.Create(key, value)).ToEquatableMap();

    private static EquatableMap<T> Without<T>(EquatableMap<T> map, string key) => map.Where(e => e.Key != key).ToEquatableMap();

    /// <summary>The error for a namespace that does not exist. Nomad's clients compare its beginning.</summary>
    public static string MissingNamespace(string name) => $"nonexistent namespace \"{name}\". Create it with: pbm namespace apply {name}";
}

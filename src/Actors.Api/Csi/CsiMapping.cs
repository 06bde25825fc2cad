using Actors.Api.Mapping;
using Actors.Api.Models;
using Actors.Contracts.Allocations;
using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Server.Csi;
using Actors.State;
using Actors.State.Csi;

namespace Actors.Api.Csi;

/// <summary>Storage plugins and their volumes in Nomad's shape. A plugin is derived from all nodes, so one mapping derives each only once.</summary>
internal sealed class CsiMapping(RegionState state)
{
    private readonly Dictionary<string, (CsiPlugin Plugin, CsiPluginStub Stub)> _plugins = [];

    /// <summary>The controller services of a node by plugin ID, or null for none.</summary>
    public static IReadOnlyDictionary<string, CsiInfoModel>? ControllersOf(Node node) =>
        Wire.OrNull(ByKey(InstancesOf(node).Where(instance => instance.Info.Controller is not null), instance => instance.Info.PluginId, ToController));

    /// <summary>The node services of a node by plugin ID, or null for none.</summary>
    public static IReadOnlyDictionary<string, CsiInfoModel>? NodeServicesOf(Node node) =>
        Wire.OrNull(ByKey(InstancesOf(node).Where(instance => instance.Info.Node is not null), instance => instance.Info.PluginId, ToNodeService));

    public CsiPluginStub ToPluginStub(string id) => Find(id).Stub;

    /// <param name="seesJobs">Whether the caller may see the allocations of a namespace.</param>
    public CsiPluginModel ToPlugin(string id, Func<string, bool> seesJobs)
    {
        var (plugin, stub) = Find(id);
        var allocations =
            from job in state.Jobs
            where seesJobs(job.Id.Namespace)
            from taskGroup in job.Job.TaskGroups
            where taskGroup.Tasks.Any(task => task.CsiPluginConfig?.Id == id)
            from allocation in state.AllocationsOfJob(job.Id)
            where allocation.TaskGroup == taskGroup.Name
            select allocation;
        return new CsiPluginModel(stub)
        {
            Version = plugin.Version,
            Controllers = ByKey(plugin.Controllers, instance => instance.Node.Id.ToString(), ToController),
            Nodes = ByKey(plugin.Nodes, instance => instance.Node.Id.ToString(), ToNodeService),
            Allocations = ToStubs(allocations),
        };
    }

    public CsiVolumeStub ToStub(CsiVolume volume) => ToStub(volume, [.. state.ClaimsOf(volume)]);

    /// <param name="hideNodes">Removes from a text what the caller may not know of nodes.</param>
    public CsiVolumeModel ToModel(CsiVolume volume, Func<string, string> hideNodes)
    {
        var claims = state.ClaimsOf(volume).ToList();
        var hasTopologies = volume.RequiredTopologies.Count + volume.PreferredTopologies.Count > 0;
        var options = new CsiMountOptions { FsType = volume.FsType, MountFlags = volume.HasMountFlags ? [CsiVolumeService.Redacted] : [] };
        return new CsiVolumeModel(ToStub(volume, claims))
        {
            ProviderVersion = Find(volume.PluginId).Plugin.Version,
            RequestedTopologies = hasTopologies ? new CsiTopologyRequest(volume.RequiredTopologies, volume.PreferredTopologies) : null,
            MountOptions = volume.FsType.Length > 0 || volume.HasMountFlags ? options : null,
            Parameters = volume.Parameters,
            Context = volume.Context,
            Capacity = volume.CapacityBytes,
            RequestedCapacityMin = volume.MinCapacityBytes,
            RequestedCapacityMax = volume.MaxCapacityBytes,
            RequestedCapabilities = volume.Capabilities,
            CloneId = volume.CloneId,
            SnapshotId = volume.SnapshotId,
            ReadAllocs = IdsOf(claims.Where(claim => claim.Access.IsReadOnly)),
            WriteAllocs = IdsOf(claims.Where(claim => !claim.Access.IsReadOnly)),
            Allocations = ToStubs(claims.Select(claim => claim.Allocation).Distinct()),
            Attachments = [.. volume.Attachments.Select(ToAttachment)],
        };

        CsiAttachmentModel ToAttachment(CsiAttachment attachment) =>
            new(attachment.NodeId.ToString(), attachment.State, hideNodes(CsiTexts.DescribeHold(state, volume, attachment)));
    }

    private CsiVolumeStub ToStub(CsiVolume volume, List<CsiClaim> claims)
    {
        var (plugin, stub) = Find(volume.PluginId);
        var use = claims.FirstOrDefault()?.Access;
        return new CsiVolumeStub(stub)
        {
            Id = volume.Id,
            Namespace = volume.Namespace,
            Name = volume.Name,
            ExternalId = volume.ExternalId,
            PluginId = volume.PluginId,
            Topologies = volume.Topologies,
            AccessMode = use?.AccessMode ?? "",
            AttachmentMode = use?.AttachmentMode ?? "",
            CurrentReaders = claims.Count(claim => claim.Access.IsReadOnly),
            CurrentWriters = claims.Count(claim => !claim.Access.IsReadOnly),
            Schedulable = volume.IsSchedulable(plugin),
            Unconfirmed = volume.IsUnconfirmed,
            ControllerRequired = stub.ControllerRequired || volume.NeedsController,
            CreateIndex = volume.CreateIndex,
            ModifyIndex = volume.ModifyIndex,
            CreateTime = Wire.UnixNanoseconds(volume.CreateTime),
            ModifyTime = Wire.UnixNanoseconds(volume.ModifyTime),
        };
    }

    private (CsiPlugin Plugin, CsiPluginStub Stub) Find(string id)
    {
        if (_plugins.TryGetValue(id, out var known)) return known;
        var plugin = state.CsiPluginOf(id);
        var expected = state.CountExpected(id);
        var nodes = plugin.Controllers.Concat(plugin.Nodes).Select(instance => instance.Node).ToList();
        var stub = new CsiPluginStub
        {
            Id = id,
            Provider = plugin.Provider,
            ControllerRequired = plugin.RequiresController,
            ControllersHealthy = plugin.HealthyControllers,
            ControllersExpected = expected.Controllers,
            NodesHealthy = plugin.HealthyNodes,
            NodesExpected = expected.Nodes,
            CreateIndex = nodes.Select(node => node.CreateIndex).DefaultIfEmpty().Min(),
            ModifyIndex = nodes.Select(node => node.ModifyIndex).DefaultIfEmpty().Max(),
        };
        return _plugins[id] = (plugin, stub);
    }

    private List<AllocListStub> ToStubs(IEnumerable<Allocation> allocations) =>
        [.. allocations.Select(allocation => AllocationMapping.ToStub(allocation, state.FindJobVersion(allocation.JobId, allocation.JobVersion)?.Type ?? ""))];

    private static Dictionary<string, string?> IdsOf(IEnumerable<CsiClaim> claims) =>
        claims.Select(claim => claim.Allocation.Id.ToString()).Distinct().ToDictionary(id => id, string? (_) => null);

    private static IEnumerable<CsiInstance> InstancesOf(Node node) => node.CsiPlugins?.Select(info => new CsiInstance(node, info)) ?? [];

    // During an update, a node can have two instances of a plugin.
    private static Dictionary<string, CsiInfoModel> ByKey(
        IEnumerable<CsiInstance> instances, Func<CsiInstance, string> key, Func<CsiInstance, CsiInfoModel> map) =>
        instances.OrderByDescending(instance => instance.IsHealthy).DistinctBy(key).ToDictionary(key, map);

    private static CsiInfoModel ToController(CsiInstance instance) => ToInfo(instance) with
    {
        ControllerInfo = Enum.GetValues<CsiControllerFeatures>()
            .Where(feature => feature != CsiControllerFeatures.None)
            .ToDictionary(feature => $"Supports{feature}", feature => instance.Info.Controller!.Value.HasFlag(feature)),
    };

    private static CsiInfoModel ToNodeService(CsiInstance instance)
    {
        var service = instance.Info.Node!;
        var info = new CsiNodeInfoModel(
            service.Id,
            service.MaxVolumes > 0 ? service.MaxVolumes : long.MaxValue,
            service.Topology.IsEmpty ? null : new CsiTopology(service.Topology),
            service.Features.HasFlag(CsiNodeFeatures.Stage),
            service.Features.HasFlag(CsiNodeFeatures.Stats),
            service.Features.HasFlag(CsiNodeFeatures.Expand),
            service.Features.HasFlag(CsiNodeFeatures.Condition));
        return ToInfo(instance) with { NodeInfo = info };
    }

    private static CsiInfoModel ToInfo(CsiInstance instance)
    {
        var info = instance.Info;
        var description = instance.Node.Status == NodeStatus.Ready ? info.HealthDescription : $"its node is {Wire.Word(instance.Node.Status)}";
        return new CsiInfoModel(
            info.PluginId, info.AllocationId.ToString(), instance.IsHealthy, description, info.UpdateTime,
            info.Provider, info.ProviderVersion, info.RequiresController, info.RequiresTopologies);
    }
}

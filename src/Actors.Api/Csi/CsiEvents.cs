using Actors.Api.Events;
using Actors.Api.Models;
using Actors.Contracts;
using Actors.Contracts.Csi;
using Actors.Contracts.Nodes;
using Actors.State;

namespace Actors.Api.Csi;

/// <summary>The event topics of storage plugins and their volumes.</summary>
internal static class CsiEvents
{
    public const string VolumeTopic = "CSIVolume";
    public const string PluginTopic = "CSIPlugin";

    private const string Registered = "CSIVolumeRegistered";

    public static IEnumerable<EventModel> Of(RegionState state, IRegionEvent happened, ulong index, EventTopics topics) => happened switch
    {
        CsiVolumeApplied e => OfVolume(state, e.Volume.Key, Registered, index),
        CsiAttachmentChanged e => OfVolume(state, e.Key, "CSIVolumeClaim", index),
        CsiVolumeDeregistered e => [OfVolume(state, new CsiVolume { Namespace = e.Namespace, Id = e.Id, PluginId = "" }, "CSIVolumeDeregistered", index)],
        NodeRegistered or NodeStatusChanged when topics.Wants(PluginTopic) => OfPlugins(state, ((INodeEvent)happened).NodeId, index),
        _ => [],
    };

    /// <summary>The volumes that changed at an index or later.</summary>
    public static IEnumerable<EventModel> Since(RegionState state, ulong index) =>
        state.Operator.CsiVolumes.Values.Where(volume => volume.ModifyIndex >= index).Select(volume => OfVolume(state, volume, Registered, volume.ModifyIndex));

    private static IEnumerable<EventModel> OfVolume(RegionState state, string key, string type, ulong index) =>
        state.Operator.CsiVolumes.TryGetValue(key, out var volume) ? [OfVolume(state, volume, type, index)] : [];

    private static EventModel OfVolume(RegionState state, CsiVolume volume, string type, ulong index)
    {
        // The descriptions of attachments name nodes, which not every reader may know.
        var payload = new EventPayloadModel { Volume = new CsiMapping(state).ToModel(volume, hideNodes: _ => "") };
        return EventSource.Event(VolumeTopic, type, volume.Id, volume.Namespace, [volume.Id, volume.Name, volume.PluginId], index, payload);
    }

    // A plugin has no events of its own. As in Nomad, it changes with its nodes.
    private static IEnumerable<EventModel> OfPlugins(RegionState state, NodeId node, ulong index) =>
        from id in state.FindNode(node)?.CsiPlugins?.Select(info => info.PluginId).Distinct() ?? []
        let payload = new EventPayloadModel { Plugin = new CsiMapping(state).ToPlugin(id, seesJobs: _ => false) }
        select EventSource.Event(PluginTopic, "NodeRegistration", id, "", [id], index, payload);
}

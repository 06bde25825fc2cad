using System.Collections.Concurrent;
using Actors.Client.Streams;
using Actors.Contracts.Csi;
using Actors.Contracts.Link;
using Grpc.Core;
using static Actors.Client.Csi.CsiMessages;
using Proto = Actors.Drivers.Plugins.Protocol.Csi;

namespace Actors.Client.Csi;

/// <summary>Passes the leader's calls on to the controllers that run on this node.</summary>
internal sealed class CsiController(NodePlugins plugins, TimeProvider time, CancellationToken life)
{
    /// <summary>A plugin that hangs must not use up the streams of the node's link.</summary>
    private const int MaxCallsOfPlugin = 64;

    /// <summary>No deposed leader calls for so long, and a region that was recovered from a backup can have a lower term.</summary>
    private static readonly TimeSpan TermLasts = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, int> _callCounts = new();
    private readonly CallQueues _volumes = new();
    private readonly CallQueues _attachments = new();
    private long _term;
    private long _termSeenAt;

    /// <param name="abandoned">Keeps a waiting call from being sent. One that was sent keeps its place in the queue until the plugin answers.</param>
    /// <exception cref="StreamException">With a <see cref="CsiStatus"/>.</exception>
    public async Task<CsiResult> AnswerAsync(string method, CsiCall call, CancellationToken abandoned)
    {
        ThrowIfOutdated(call.Term);
        var count = _callCounts.AddOrUpdate(call.PluginId, 1, (_, before) => before + 1);
        try
        {
            if (count > MaxCallsOfPlugin)
                throw new StreamException(CsiStatus.Unavailable, $"{MaxCallsOfPlugin} calls are already waiting for plugin {call.PluginId}");
            var answer = call.Volume is { } volume ? _volumes.RunAsync($"{call.PluginId} {KeyOf(method, volume)}", InTurnAsync) : SendUnlessLateAsync();
            return await answer.WaitAsync(abandoned).ConfigureAwait(false);
        }
        finally
        {
            _callCounts.AddOrUpdate(call.PluginId, 0, (_, before) => before - 1);
        }

        // Some plugins give two volumes that are attached at once the same device name.
        Task<CsiResult> InTurnAsync() =>
            method is CsiMethods.Attach or CsiMethods.Detach ? _attachments.RunAsync(call.PluginId, SendUnlessLateAsync) : SendUnlessLateAsync();

        Task<CsiResult> SendUnlessLateAsync()
        {
            abandoned.ThrowIfCancellationRequested();
            ThrowIfOutdated(call.Term);
            return new Sender(plugins.ControllerOf(call.PluginId), call, life).SendAsync(method);
        }
    }

    private static string KeyOf(string method, CsiVolume volume) => method == CsiMethods.Create ? volume.Name : volume.ExternalId;

    private void ThrowIfOutdated(long term)
    {
        lock (_gate)
        {
            if (term < _term && time.GetElapsedTime(_termSeenAt) < TermLasts)
            {
                var advice = $"If the servers were restored from older state, restart the agents or wait {TermLasts.TotalMinutes:0} minutes";
                throw new StreamException(CsiStatus.Unavailable, $"The call is of term {term}, and the controller's node has had one of term {_term}. {advice}");
            }

            _term = term;
            _termSeenAt = time.GetTimestamp();
        }
    }

    private sealed class Sender(RunningPlugin plugin, CsiCall call, CancellationToken life)
    {
        private Proto.Controller.ControllerClient Client => plugin.Connection.Controller;

        private CsiVolume Volume => call.Volume ?? throw new StreamException(CsiStatus.Invalid, "The call names no volume");

        private CsiAttachment Attachment => call.Attachment ?? throw new StreamException(CsiStatus.Invalid, "The call names no attachment");

        private Dictionary<string, string> Secrets => EntriesOf(call.Secrets.Values);

        public Task<CsiResult> SendAsync(string method) => method switch
        {
            CsiMethods.Create => CreateAsync(),
            CsiMethods.Delete => UndoAsync(Client.DeleteVolumeAsync, new Proto.DeleteVolumeRequest { VolumeId = Volume.ExternalId, Secrets = { Secrets } }),
            CsiMethods.Validate => ValidateAsync(),
            CsiMethods.Attach => AttachAsync(),
            CsiMethods.Detach => DetachAsync(),
            CsiMethods.Expand => ExpandAsync(),
            CsiMethods.ListVolumes => ListVolumesAsync(),
            CsiMethods.CreateSnapshot => CreateSnapshotAsync(),
            CsiMethods.DeleteSnapshot => UndoAsync(Client.DeleteSnapshotAsync, new Proto.DeleteSnapshotRequest { SnapshotId = call.Snapshot, Secrets = { Secrets } }),
            CsiMethods.ListSnapshots => ListSnapshotsAsync(),
            _ => throw new StreamException(CsiStatus.Invalid, $"this client has no method \"{method}\""),
        };

        private async Task<CsiResult> CreateAsync()
        {
            var answer = await CallAsync(Client.CreateVolumeAsync, CreationOf(Volume, call.Secrets)).ConfigureAwait(false);
            return answer.Volume is { VolumeId.Length: > 0 } created ? new CsiResult { Volumes = [VolumeOf(created)] } : throw Lacks("volume");
        }

        private async Task<CsiResult> ValidateAsync()
        {
            var request = new Proto.ValidateRequest
            {
                VolumeId = Volume.ExternalId,
                VolumeContext = { EntriesOf(Volume.Context) },
                VolumeCapabilities = { Volume.Capabilities.Select(CapabilityFor) },
                Parameters = { EntriesOf(Volume.Parameters) },
                Secrets = { Secrets },
            };
            var answer = await CallAsync(Client.ValidateVolumeCapabilitiesAsync, request).ConfigureAwait(false);

            // An empty answer is no objection: many plugins validate nothing.
            if (answer is { Confirmed: null, Message.Length: > 0 }) throw new StreamException(CsiStatus.Invalid, CsiConnection.Mask(answer.Message, call.Secrets));
            return new CsiResult();
        }

        private async Task<CsiResult> AttachAsync()
        {
            var canAttachReadOnly = plugin.Info.Controller!.Value.HasFlag(CsiControllerFeatures.ReadOnlyAttach);
            var request = new Proto.ControllerPublishRequest
            {
                VolumeId = Volume.ExternalId,
                NodeId = Attachment.ExternalNodeId,
                VolumeCapability = CapabilityFor(Attachment.Access.Capability),
                Readonly = canAttachReadOnly && CsiModes.IsReaderOnly(Attachment.Access.AccessMode),
                Secrets = { Secrets },
                VolumeContext = { EntriesOf(Volume.Context) },
            };
            var answer = await CallAsync(Client.ControllerPublishVolumeAsync, request).ConfigureAwait(false);
            return new CsiResult { PublishContext = MapOf(answer.PublishContext) };
        }

        private Task<CsiResult> DetachAsync()
        {
            // To a plugin, no node means all nodes.
            if (Attachment.ExternalNodeId.Length == 0) throw new StreamException(CsiStatus.Invalid, "The call names no node");
            var request = new Proto.ControllerUnpublishRequest { VolumeId = Volume.ExternalId, NodeId = Attachment.ExternalNodeId, Secrets = { Secrets } };
            return UndoAsync(Client.ControllerUnpublishVolumeAsync, request);
        }

        private async Task<CsiResult> ExpandAsync()
        {
            var request = new Proto.ControllerExpandRequest
            {
                VolumeId = Volume.ExternalId,
                CapacityRange = RangeOf(Volume),
                Secrets = { Secrets },
                VolumeCapability = call.Attachment is { } attached ? CapabilityFor(attached.Access.Capability) : null,
            };
            var answer = await CallAsync(Client.ControllerExpandVolumeAsync, request).ConfigureAwait(false);
            return new CsiResult { CapacityBytes = answer.CapacityBytes, NeedsNodeExpansion = answer.NodeExpansionRequired };
        }

        private async Task<CsiResult> ListVolumesAsync()
        {
            var request = new Proto.ListVolumesRequest { MaxEntries = call.PageSize, StartingToken = call.NextToken };
            var answer = await CallAsync(Client.ListVolumesAsync, request).ConfigureAwait(false);
            var volumes = answer.Entries.Where(entry => entry.Volume is not null).Select(entry => VolumeOf(entry.Volume, entry.Status));
            return new CsiResult { Volumes = [.. volumes], NextToken = answer.NextToken };
        }

        private async Task<CsiResult> CreateSnapshotAsync()
        {
            var request = new Proto.CreateSnapshotRequest
            {
                SourceVolumeId = Volume.ExternalId,
                Name = call.Snapshot,
                Secrets = { Secrets },
                Parameters = { EntriesOf(call.Parameters) },
            };
            var answer = await CallAsync(Client.CreateSnapshotAsync, request).ConfigureAwait(false);
            return new CsiResult { Snapshots = [SnapshotOf(answer.Snapshot ?? throw Lacks("snapshot"))] };
        }

        private async Task<CsiResult> ListSnapshotsAsync()
        {
            var request = new Proto.ListSnapshotsRequest { MaxEntries = call.PageSize, StartingToken = call.NextToken, Secrets = { Secrets } };
            var answer = await CallAsync(Client.ListSnapshotsAsync, request).ConfigureAwait(false);
            var snapshots = answer.Entries.Where(entry => entry.Snapshot is not null).Select(entry => SnapshotOf(entry.Snapshot));
            return new CsiResult { Snapshots = [.. snapshots], NextToken = answer.NextToken };
        }

        private static StreamException Lacks(string what) => new(CsiStatus.Unavailable, $"The plugin's answer has no {what}");

        private Proto.Capability CapabilityFor(CsiCapability capability) => CapabilityOf(capability, Volume, call.Secrets);

        private Task<TAnswer> CallAsync<TRequest, TAnswer>(Func<TRequest, CallOptions, AsyncUnaryCall<TAnswer>> method, TRequest request) =>
            plugin.Connection.CallAsync(method, request, call.Secrets, life);

        private async Task<CsiResult> UndoAsync<TRequest>(Func<TRequest, CallOptions, AsyncUnaryCall<Proto.Nothing>> method, TRequest request)
        {
            await plugin.Connection.UndoAsync(method, request, call.Secrets, life).ConfigureAwait(false);
            return new CsiResult();
        }
    }
}

using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using static Actors.CsiDriver.StorageProvider;

namespace Actors.CsiDriver;

internal sealed class ControllerCalls(StorageProvider provider, Switches switches) : Controller.ControllerBase
{
    private const long DefaultBytes = 64 << 20;

    public override Task<ControllerAbilities> ControllerGetCapabilities(Nothing request, ServerCallContext context)
    {
        List<ControllerAbility> abilities = [ControllerAbility.CreateDelete, ControllerAbility.ListVolumes];
        if (switches.Has("attach")) abilities.AddRange(ControllerAbility.Attach, ControllerAbility.ListAttachedNodes);
        if (switches.Has("snapshots")) abilities.AddRange(ControllerAbility.Snapshots, ControllerAbility.ListSnapshots);
        if (switches.Has("clones")) abilities.Add(ControllerAbility.Clone);
        if (switches.Has("expansion")) abilities.Add(ControllerAbility.Expand);
        var entries = abilities.Select(ability => new ControllerAbilities.Types.Entry { Rpc = new() { Type = ability } });
        return Task.FromResult(new ControllerAbilities { Capabilities = { entries } });
    }

    public override Task<CreateVolumeResponse> CreateVolume(CreateVolumeRequest request, ServerCallContext context) => provider.ChangeAsync(state =>
    {
        Refusal.Unless(request.Name.Length > 0 && request.VolumeCapabilities.Count > 0, StatusCode.InvalidArgument, "the name or the capabilities are missing");
        foreach (var capability in request.VolumeCapabilities) Refusal.UnlessValid(capability);
        var volume = state.Volumes.Find(volume => volume.Name == request.Name) ?? Create(request, state);
        if (volume.Bytes < request.CapacityRange?.RequiredBytes) throw new RpcException(new Status(StatusCode.AlreadyExists, $"{volume.Name} exists, and is smaller"));
        var described = Describe(volume);
        described.ContentSource = request.VolumeContentSource;
        return new CreateVolumeResponse { Volume = described };
    });

    public override Task<Nothing> DeleteVolume(DeleteVolumeRequest request, ServerCallContext context) => provider.ChangeAsync(state =>
    {
        if (state.Find(request.VolumeId) is not { } volume) return;
        Refusal.UnlessInOrder(volume.Attached.Count + volume.Staged.Count + volume.Published.Count == 0, $"{volume.Id} is in use");
        Run("rm", "-rf", provider.DataOf(volume.Id));
        state.Volumes.Remove(volume);
    });

    public override Task<ValidateResponse> ValidateVolumeCapabilities(ValidateRequest request, ServerCallContext context) => provider.ChangeAsync(state =>
    {
        var volume = state.Get(request.VolumeId);
        foreach (var capability in request.VolumeCapabilities) Refusal.UnlessValid(capability);
        return volume.IsDisk && !request.VolumeCapabilities.All(IsForOneNode)
            ? new ValidateResponse { Message = "a disk serves one node" }
            : new ValidateResponse { Confirmed = new() { VolumeCapabilities = { request.VolumeCapabilities } } };
    });

    public override Task<ListVolumesResponse> ListVolumes(ListVolumesRequest request, ServerCallContext context) => provider.ChangeAsync(state =>
    {
        var (page, next) = PageOf(state.Volumes, request.MaxEntries, request.StartingToken);
        var entries = page.Select(volume => new VolumeEntry { Volume = Describe(volume), Status = new() { PublishedNodeIds = { volume.Attached.Keys } } });
        return new ListVolumesResponse { Entries = { entries }, NextToken = next };
    });

    public override Task<ControllerPublishResponse> ControllerPublishVolume(ControllerPublishRequest request, ServerCallContext context) => provider.ChangeAsync(state =>
    {
        switches.Require("attach");
        Refusal.UnlessValid(request.VolumeCapability);
        Refusal.Unless(request.NodeId.Length > 0, StatusCode.InvalidArgument, "the node is missing");
        Refusal.Unless(!request.Readonly, StatusCode.InvalidArgument, "this plugin cannot attach for reading only");
        var volume = state.Get(request.VolumeId);
        if (!volume.Attached.ContainsKey(request.NodeId))
        {
            var isFree = volume.Attached.Count == 0 || !IsForOneNode(request.VolumeCapability);
            Refusal.UnlessInOrder(isFree, $"{volume.Id} is attached to {string.Join(", ", volume.Attached.Keys)}");
            var attached = state.Volumes.Count(other => other.Attached.ContainsKey(request.NodeId));
            Refusal.Unless(switches.MaxVolumes == 0 || attached < switches.MaxVolumes, StatusCode.ResourceExhausted, $"{request.NodeId} takes no more volumes");
            volume.Attached[request.NodeId] = Guid.NewGuid().ToString();
        }

        return new ControllerPublishResponse { PublishContext = { ["token"] = volume.Attached[request.NodeId] } };
    });

    public override Task<Nothing> ControllerUnpublishVolume(ControllerUnpublishRequest request, ServerCallContext context) => provider.ChangeAsync(state =>
    {
        switches.Require("attach");
        Refusal.Unless(request.NodeId.Length > 0, StatusCode.InvalidArgument, "the node is missing");
        if (state.Find(request.VolumeId) is not { } volume || !volume.Attached.Remove(request.NodeId)) return;
        if (!volume.IsUsedOn(request.NodeId)) return;

        // That is right only for a lost node, which the test knows and the driver does not.
        File.AppendAllText(provider.At("fenced"), $"{volume.Id} {request.NodeId}\n");
        volume.Staged.Remove(request.NodeId);
        volume.Published.RemoveAll(target => target.Node == request.NodeId);
        if (!volume.IsDisk) return;
        foreach (var device in LoopDevices.Of(provider.DataOf(volume.Id))) LoopDevices.Fence(device);
    });

    public override Task<ControllerExpandResponse> ControllerExpandVolume(ControllerExpandRequest request, ServerCallContext context) => provider.ChangeAsync(state =>
    {
        switches.Require("expansion");
        Refusal.Unless(request.CapacityRange is not null, StatusCode.InvalidArgument, "the capacity is missing");
        var volume = state.Get(request.VolumeId);
        volume.Bytes = Math.Max(volume.Bytes, request.CapacityRange.RequiredBytes);
        if (volume.IsDisk) Resize(volume);
        return new ControllerExpandResponse { CapacityBytes = volume.Bytes, NodeExpansionRequired = true };
    });

    public override Task<SnapshotEntry> CreateSnapshot(CreateSnapshotRequest request, ServerCallContext context) => provider.ChangeAsync(state =>
    {
        switches.Require("snapshots");
        Refusal.Unless(request.Name.Length > 0, StatusCode.InvalidArgument, "the name is missing");
        var volume = state.Get(request.SourceVolumeId);
        var snapshot = state.Snapshots.Find(snapshot => snapshot.Name == request.Name);
        if (snapshot is null)
        {
            // Real drivers have such characters in their IDs.
            snapshot = new StoredSnapshot($"snap={request.Name}&of={volume.Id}", request.Name, volume.Id, volume.Kind, volume.Bytes, DateTime.UtcNow);
            Run("cp", "-aT", provider.DataOf(volume.Id), provider.DataOf(snapshot.Id));
            state.Snapshots.Add(snapshot);
        }

        return snapshot.Source == volume.Id ? Describe(snapshot) : throw new RpcException(new Status(StatusCode.AlreadyExists, $"{request.Name} is of another volume"));
    });

    public override Task<Nothing> DeleteSnapshot(DeleteSnapshotRequest request, ServerCallContext context) => provider.ChangeAsync(state =>
    {
        switches.Require("snapshots");
        if (state.Snapshots.RemoveAll(snapshot => snapshot.Id == request.SnapshotId) > 0) Run("rm", "-rf", provider.DataOf(request.SnapshotId));
    });

    public override Task<ListSnapshotsResponse> ListSnapshots(ListSnapshotsRequest request, ServerCallContext context) => provider.ChangeAsync(state =>
    {
        switches.Require("snapshots");
        var (page, next) = PageOf(state.Snapshots, request.MaxEntries, request.StartingToken);
        return new ListSnapshotsResponse { Entries = { page.Select(Describe) }, NextToken = next };
    });

    private static bool IsForOneNode(Capability capability) => capability.AccessMode.Mode is AccessMode.SingleNodeWriter or AccessMode.SingleNodeReaderOnly;

    private static (List<T> Page, string Next) PageOf<T>(List<T> all, int most, string token)
    {
        var skipped = token.Length > 0 ? int.Parse(token, CultureInfo.InvariantCulture) : 0;
        var page = all.Skip(skipped).Take(most > 0 ? most : all.Count).ToList();
        var end = skipped + page.Count;
        return (page, end < all.Count ? $"{end}" : "");
    }

    private static ProvidedVolume Describe(StoredVolume volume)
    {
        var described = new ProvidedVolume { VolumeId = volume.Id, CapacityBytes = volume.Bytes, VolumeContext = { ["kind"] = volume.Kind } };
        if (volume.Zone is { } zone) described.AccessibleTopology.Add(new Topology { Segments = { ["zone"] = zone } });
        return described;
    }

    private static SnapshotEntry Describe(StoredSnapshot snapshot) => new()
    {
        Snapshot = new() { SnapshotId = snapshot.Id, SourceVolumeId = snapshot.Source, SizeBytes = snapshot.Bytes, CreationTime = snapshot.Created.ToTimestamp(), ReadyToUse = true },
    };

    private StoredVolume Create(CreateVolumeRequest request, ProviderState state)
    {
        var isBlock = request.VolumeCapabilities.Any(capability => capability.Block is not null);
        var source = FindSource(request.VolumeContentSource, state);
        var kind = source?.Kind ?? request.Parameters.GetValueOrDefault("kind", isBlock ? "block" : "directory");
        var wanted = request.AccessibilityRequirements is { } topologies ? topologies.Preferred.Concat(topologies.Requisite).FirstOrDefault() : null;
        var zone = wanted?.Segments.GetValueOrDefault("zone") ?? switches.Zone;
        var required = request.CapacityRange?.RequiredBytes > 0 ? request.CapacityRange.RequiredBytes : DefaultBytes;
        var volume = new StoredVolume($"vol-{request.Name}", request.Name, kind, zone) { Bytes = Math.Max(required, source?.Bytes ?? 0) };
        if (volume.IsDisk && !request.VolumeCapabilities.All(IsForOneNode)) throw new RpcException(new Status(StatusCode.InvalidArgument, "a disk serves one node"));

        var data = provider.DataOf(volume.Id);
        if (source is { } copied) Run("cp", "-aT", provider.DataOf(copied.Id), data);
        if (volume.IsDisk) Resize(volume);
        else Run("install", "-d", "-m", "777", data);
        if (source is null && kind == "disk") Run("mkfs.ext4", "-q", data);
        state.Volumes.Add(volume);
        return volume;
    }

    private (string Id, string Kind, long Bytes)? FindSource(ContentSource? source, ProviderState state)
    {
        if (source is null) return null;
        switches.Require(source.Snapshot is null ? "clones" : "snapshots");
        if (source.Snapshot is null)
        {
            var volume = state.Get(source.Volume.Id);
            return (volume.Id, volume.Kind, volume.Bytes);
        }

        var snapshot = state.Snapshots.Find(snapshot => snapshot.Id == source.Snapshot.Id)
            ?? throw new RpcException(new Status(StatusCode.NotFound, $"there is no snapshot {source.Snapshot.Id}"));
        return (snapshot.Id, snapshot.Kind, snapshot.Bytes);
    }

    private void Resize(StoredVolume volume) => Run("truncate", "-s", $"{volume.Bytes}", provider.DataOf(volume.Id));
}

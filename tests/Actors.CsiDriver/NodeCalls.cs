using System.Diagnostics;
using static Actors.CsiDriver.StorageProvider;

namespace Actors.CsiDriver;

internal sealed class NodeCalls(StorageProvider provider, Switches switches) : Node.NodeBase
{
    public override Task<NodeAbilities> NodeGetCapabilities(Nothing request, ServerCallContext context)
    {
        var answer = new NodeAbilities();
        if (switches.Has("stage")) Add(NodeAbility.Stage);
        if (switches.Has("expansion")) Add(NodeAbility.Expand);
        return Task.FromResult(answer);

        void Add(NodeAbility ability) => answer.Capabilities.Add(new NodeAbilities.Types.Entry { Rpc = new() { Type = ability } });
    }

    public override Task<NodeIdentity> NodeGetInfo(Nothing request, ServerCallContext context) => Task.FromResult(new NodeIdentity
    {
        NodeId = switches.Node,
        MaxVolumesPerNode = switches.MaxVolumes,
        AccessibleTopology = switches.Zone is { } zone ? new Topology { Segments = { ["zone"] = zone } } : null,
    });

    public override Task<Nothing> NodeStageVolume(NodeStageRequest request, ServerCallContext context) => provider.ChangeAsync(state =>
    {
        switches.Require("stage");
        var path = request.StagingTargetPath;
        var volume = Admit(state, request.VolumeId, request.VolumeCapability, request.PublishContext);
        Refusal.UnlessInOrder(IsMounted(path) || Directory.Exists(path), "the staging directory is missing");
        Refusal.UnlessInOrder(volume.Staged.GetValueOrDefault(switches.Node, path) == path, $"{volume.Id} is staged at another path");
        if (volume.Kind != "block" && !IsMounted(path)) Mount(volume, path, request.VolumeCapability.Mount.MountFlags);
        volume.Staged[switches.Node] = path;
    });

    public override Task<Nothing> NodeUnstageVolume(NodeUnstageRequest request, ServerCallContext context) => provider.ChangeAsync(state =>
    {
        switches.Require("stage");
        var path = request.StagingTargetPath;
        var volume = state.Get(request.VolumeId);
        Refusal.UnlessInOrder(!volume.Published.Exists(target => target.Node == switches.Node), $"{volume.Id} is still published");
        Refusal.UnlessInOrder(volume.Staged.GetValueOrDefault(switches.Node, path) == path, $"{volume.Id} is staged at another path");
        if (IsMounted(path)) Run("umount", path);
        volume.Staged.Remove(switches.Node);
    });

    public override Task<Nothing> NodePublishVolume(NodePublishRequest request, ServerCallContext context) => provider.ChangeAsync(state =>
    {
        var path = request.TargetPath;
        var volume = Admit(state, request.VolumeId, request.VolumeCapability, request.PublishContext);
        var staged = switches.Has("stage") ? volume.Staged.GetValueOrDefault(switches.Node) : "";
        var isStaged = staged is "" || volume.Kind == "block" || IsMounted(request.StagingTargetPath);
        Refusal.UnlessInOrder(staged == request.StagingTargetPath && isStaged, $"{volume.Id} is not staged there");
        Refusal.UnlessInOrder(Directory.Exists(Path.GetDirectoryName(path)), "the parent of the target is missing");
        var hasOtherTarget = volume.Published.Exists(target => target.Node == switches.Node && target.Path != path && IsMounted(target.Path));
        Refusal.UnlessInOrder(!hasOtherTarget || request.VolumeCapability.AccessMode.Mode != AccessMode.SingleNodeWriter, $"{volume.Id} has a writer");
        if (IsMounted(path)) return;

        string? device = null;
        if (volume.Kind == "block")
        {
            device = Run("losetup", "--find", "--show", provider.DataOf(volume.Id));
            File.WriteAllText(path, "");
        }
        else
        {
            Directory.CreateDirectory(path);
        }

        if (device is null && staged is "") Mount(volume, path, request.VolumeCapability.Mount.MountFlags);
        else Run("mount", "--bind", device ?? staged, path);
        if (request.Readonly) Run("mount", "-o", "remount,bind,ro", path);
        volume.Published.RemoveAll(target => target.Node == switches.Node && target.Path == path);
        volume.Published.Add(new PublishedTarget(switches.Node, path, device));
    });

    public override Task<Nothing> NodeUnpublishVolume(NodeUnpublishRequest request, ServerCallContext context) => provider.ChangeAsync(state =>
    {
        var path = request.TargetPath;
        var volume = state.Get(request.VolumeId);
        if (IsMounted(path)) Run("umount", path);
        if (Directory.Exists(path)) Directory.Delete(path);
        else if (File.Exists(path)) File.Delete(path);
        if (volume.Published.Find(target => target.Node == switches.Node && target.Path == path) is not { } published) return;
        if (published.Device is { } device && LoopDevices.Of(provider.DataOf(volume.Id)).Contains(device)) Run("losetup", "--detach", device);
        volume.Published.Remove(published);
    });

    public override Task<NodeExpandResponse> NodeExpandVolume(NodeExpandRequest request, ServerCallContext context) => provider.ChangeAsync(state =>
    {
        switches.Require("expansion");
        var volume = state.Get(request.VolumeId);
        Refusal.UnlessInOrder(IsMounted(request.VolumePath), $"{volume.Id} is not published there");

        // Only the device grows. Growing a mounted ext4 needs CAP_SYS_RESOURCE, which many test machines lack.
        foreach (var device in volume.IsDisk ? LoopDevices.Of(provider.DataOf(volume.Id)) : []) Run("losetup", "--set-capacity", device);
        return new NodeExpandResponse { CapacityBytes = volume.Bytes };
    });

    private static bool IsMounted(string path) => File.ReadLines("/proc/self/mountinfo").Any(line => line.Split(' ')[4] == path);

    private StoredVolume Admit(ProviderState state, string id, Capability capability, IDictionary<string, string> publishContext)
    {
        Refusal.UnlessValid(capability);

        // Without a controller, a volume is a directory that somebody has made.
        if (!switches.Has("controller") && state.Find(id) is null && Directory.Exists(provider.DataOf(id))) state.Volumes.Add(new StoredVolume(id, id, "directory", null));
        var volume = state.Get(id);
        Refusal.UnlessInOrder((volume.Kind == "block") == (capability.Block is not null), $"{id} has another attachment mode");
        Refusal.UnlessInOrder(volume.Zone is null || volume.Zone == switches.Zone, $"{id} is in zone {volume.Zone}");
        if (!switches.Attaches) return volume;
        Refusal.UnlessInOrder(volume.Attached.TryGetValue(switches.Node, out var token), $"{id} is not attached to {switches.Node}");
        Refusal.UnlessInOrder(publishContext.Contains(new("token", token)), "the publish context is not that of the attachment");
        return volume;
    }

    private void Mount(StoredVolume volume, string path, IEnumerable<string> flags)
    {
        var data = provider.DataOf(volume.Id);
        if (volume.Kind == "fuse")
        {
            // The mount dies with the plugin's task.
            using var server = Process.Start("bindfs", ["-f", data, path]);
            while (!IsMounted(path) && !server.HasExited) Thread.Sleep(20);
            if (server.HasExited) throw new IOException($"bindfs ended with exit code {server.ExitCode}");
        }
        else if (volume.IsDisk)
        {
            // A device of its own, because "mount -o loop" would share that of another node. It ends with its last mount.
            var device = Run("losetup", "--find", "--show", data);
            try
            {
                Run("mount", "-o", string.Join(',', ["rw", .. flags]), device, path);
            }
            finally
            {
                Run("losetup", "--detach", device);
            }
        }
        else
        {
            Run("mount", "-o", string.Join(',', ["bind", .. flags]), data, path);
        }
    }
}

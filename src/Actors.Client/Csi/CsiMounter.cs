using System.Collections.Concurrent;
using Actors.AkkaSupport;
using Actors.Client.Streams;
using Actors.Client.Volumes.Copying;
using Actors.Contracts;
using Actors.Contracts.Csi;
using Actors.Contracts.Link;
using Actors.Machine;
using Microsoft.Extensions.Logging;
using static Actors.Client.Csi.CsiMessages;
using Proto = Actors.Drivers.Plugins.Protocol.Csi;

namespace Actors.Client.Csi;

/// <summary>
/// Stages and publishes volumes, and undoes that. The steps of one volume run one at a time. Only the mount table and other processes look at a mount,
/// because a look can hang, and nothing here deletes recursively.
/// </summary>
internal sealed class CsiMounter(NodeCsiRecords records, NodePlugins plugins, CsiPaths paths, TimeProvider time, ILogger log, CancellationToken life)
{
    private static readonly Backoff Retry = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    /// <summary>After this time, a volume of which nothing is mounted counts as released without its plugin.</summary>
    private static readonly TimeSpan PluginWait = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan UsualStep = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(10);

    private readonly CallQueues _volumes = new();
    private readonly ConcurrentDictionary<string, TaskCompletionSource> _deaths = new();
    private readonly ConcurrentDictionary<string, Lazy<Task>> _releases = new();

    /// <summary>Where a volume is mounted for its allocation.</summary>
    public string TargetOf(CsiMount mount) => HostPathOf(mount, CsiPaths.TargetOf(mount));

    /// <summary>Completes when the present mount is found dead.</summary>
    public Task DeathOf(CsiMount mount) => DeathSignalOf(mount).Task;

    /// <summary>Whether a task can use the volume as it is. That needs neither the plugin nor a server.</summary>
    public async Task<bool> IsUsableAsync(CsiMount mount)
    {
        if (records.Find(mount) is not { IsPublished: true, Shown.State: CsiMountState.Granted } record) return false;
        var target = TargetOf(record.Shown);
        return IsMounted(target) && !await IsDeadAsync(target).ConfigureAwait(false);
    }

    /// <exception cref="StreamException">The plugin has failed.</exception>
    /// <exception cref="IOException">The node has failed.</exception>
    public Task MountAsync(CsiMount mount, CsiGrant grant) => _volumes.RunAsync(QueueOf(grant.Volume.PluginId, grant.Volume.ExternalId), async () =>
    {
        if (await IsUsableAsync(mount).ConfigureAwait(false)) return;
        var plugin = plugins.NodeServiceOf(grant.Volume.PluginId);
        var record = await RecordGrantAsync(mount, grant.Volume, plugin).ConfigureAwait(false);
        var target = TargetOf(record.Shown);
        if (await UnmountIfDeadAsync(target).ConfigureAwait(false)) DeathSignalOf(mount).TrySetResult();

        paths.Create(grant.Volume.PluginId);
        if (record.Staging is not null) await StageAsync(record, grant, plugin.Connection).ConfigureAwait(false);
        await PublishAsync(record, grant, plugin.Connection).ConfigureAwait(false);

        // Otherwise the task would write to the node's own disk.
        if (!IsMounted(target)) throw new IOException($"The plugin reports success, but nothing is mounted on {target}. Its container needs privileged = true");
        if (DeathOf(mount).IsCompleted) _deaths.TryRemove(CsiPaths.TargetOf(mount), out _);
        await records.ChangeAsync(mount, found => found with { IsPublished = true }).ConfigureAwait(false);
    });

    /// <summary>Grows the file system of a mounted volume.</summary>
    /// <exception cref="StreamException">The node has not mounted it, or the plugin has failed.</exception>
    public Task<CsiResult> ExpandAsync(CsiVolume volume, CsiSecrets secrets) => _volumes.RunAsync(QueueOf(volume.PluginId, volume.ExternalId), async () =>
    {
        var mounted = records.Mounts.Where(found => found is { IsPublished: true, Shown.State: CsiMountState.Granted } && found.Shown.VolumeKey == volume.Key);
        var record = mounted.Where(found => IsMounted(TargetOf(found.Shown))).MinBy(found => found.Shown.Access.IsReadOnly)
            ?? throw new StreamException(CsiStatus.NotFound, $"Volume {volume.Id} is not mounted on this node");
        var (info, connection) = plugins.NodeServiceOf(volume.PluginId);
        if (!info.Node!.Features.HasFlag(CsiNodeFeatures.Expand)) throw new StreamException(CsiStatus.Unimplemented, "The plugin cannot grow file systems");

        var request = new Proto.NodeExpandRequest
        {
            VolumeId = volume.ExternalId,
            VolumePath = connection.PathOf(CsiPaths.TargetOf(record.Shown)),
            StagingTargetPath = connection.PathOf(record.Staging),
            CapacityRange = RangeOf(volume),
            VolumeCapability = CapabilityOf(record.Shown.Access.Capability, volume, secrets),
            Secrets = { EntriesOf(secrets.Values) },
        };
        var answer = await connection.CallAsync(connection.Node.NodeExpandVolumeAsync, request, secrets, life).ConfigureAwait(false);
        return new CsiResult { CapacityBytes = answer.CapacityBytes };
    });

    /// <summary>Looks for the mounts that have died with an earlier run of their plugin, as those of FUSE do.</summary>
    public void FindDeadMounts(string pluginId)
    {
        foreach (var record in records.Mounts.Where(found => found.IsPublished && found.Shown.PluginId == pluginId))
            _ = BackgroundLoop.Start(() => _volumes.RunAsync(QueueOf(record), () => ProbeAsync(record.Shown)), $"probe volume {record.Shown.VolumeId}", log, life);

        async Task ProbeAsync(CsiMount mount)
        {
            if (!await IsUsableAsync(mount).ConfigureAwait(false) && records.Find(mount) is not null) DeathSignalOf(mount).TrySetResult();
        }
    }

    /// <summary>Unmounts the volumes of an allocation, for as long as that takes. The task never fails.</summary>
    public async Task ReleaseAsync(AllocationId allocation)
    {
        await records.ChangeMountsAsync(all => all.ConvertAll(Mark)).ConfigureAwait(false);
        await Task.WhenAll(records.MountsOf(allocation).Select(record => ReleaseOnceAsync(record.Shown))).ConfigureAwait(false);

        MountRecord Mark(MountRecord record) => record.Shown.AllocationId == allocation ? NodeCsiRecords.AsReleasing(record) : record;
    }

    /// <summary>Waits until a failed step is due again, or a plugin has become healthy.</summary>
    /// <param name="before">The plugins before the step.</param>
    public async Task WaitToRetryAsync(int attempt, IEnumerable<PluginRecord> before, CancellationToken cancellationToken)
    {
        var due = Task.Delay(Retry.Delay(attempt), time, cancellationToken);
        while (!due.IsCompleted)
        {
            var changed = records.Changed;
            if (records.Plugins.Except(before).Any(plugin => plugin.Info.IsHealthy)) return;
            await Task.WhenAny(due, changed).ConfigureAwait(false);
        }

        await due.ConfigureAwait(false);
    }

    /// <summary>Waits for a step, and shows it as the problem of its mount if the plugin hangs.</summary>
    public async Task WatchAsync(CsiMount mount, string pluginId, Task step, CancellationToken cancellationToken)
    {
        await step.WaitAsync(UsualStep, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        if (!step.IsCompleted)
        {
            var problem = $"Plugin {pluginId} has not answered for more than {UsualStep.TotalSeconds:0} s";
            await records.ChangeAsync(mount, found => found with { Shown = found.Shown with { Problem = problem } }).ConfigureAwait(false);
        }

        await step.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private static string QueueOf(string pluginId, string? externalId) => $"{pluginId} {externalId}";

    private static string QueueOf(MountRecord record) => QueueOf(record.Shown.PluginId, record.ExternalId);

    // A few plugins publish a link. Reading it is safe where nothing is mounted.
    private static bool IsMounted(string path) => MountTable.Beneath(path).Contains(path) || FileTrees.ReadLink(path) is not null;

    private static Task UnmountAsync(string path) => BlockingWork.RunAsync(() => Mounts.UnmountAll(path));

    /// <summary>What a plugin has left in a directory stays.</summary>
    private static void RemoveIfEmpty(string path)
    {
        try
        {
            if (Directory.Exists(path)) Directory.Delete(path, recursive: false);
            else File.Delete(path);
        }
        catch (IOException)
        {
            return;
        }
    }

    private string HostPathOf(CsiMount mount, string relative) => Path.Combine(paths.DirectoryOf(mount.PluginId), relative);

    private TaskCompletionSource DeathSignalOf(CsiMount mount) =>
        _deaths.GetOrAdd(CsiPaths.TargetOf(mount), _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));

    /// <summary>A mount that does not answer is not dead: its server may come back, and then it writes what it has cached.</summary>
    private async Task<bool> IsDeadAsync(string path)
    {
        try
        {
            var probe = new HostCommand("stat", "-f", path) { Within = ProbeTimeout };
            return (await probe.RunAsync(life).ConfigureAwait(false)).ExitCode == 1;
        }
        catch (HostCommandException)
        {
            return false;
        }
    }

    private async Task<bool> UnmountIfDeadAsync(string path)
    {
        if (!IsMounted(path) || !await IsDeadAsync(path).ConfigureAwait(false)) return false;
        await UnmountAsync(path).ConfigureAwait(false);
        return true;
    }

    /// <summary>The other allocations for which the plugin has staged the same volume.</summary>
    private IEnumerable<MountRecord> SharersOf(MountRecord record) => records.Mounts.Where(other =>
        !other.Is(record.Shown) && !other.IsUnpublished && other.Staging == record.Staging && other.Shown.PluginId == record.Shown.PluginId);

    private async Task<MountRecord> RecordGrantAsync(CsiMount mount, CsiVolume volume, RunningPlugin plugin)
    {
        var staging = plugin.Info.Node!.Features.HasFlag(CsiNodeFeatures.Stage) ? CsiPaths.StagingOf(volume) : null;
        await records.ChangeAsync(mount, found => found.Shown.State == CsiMountState.Releasing ? found : found with
        {
            Shown = found.Shown with { PluginId = volume.PluginId, State = CsiMountState.Granted },
            ExternalId = volume.ExternalId,
            Staging = found.Staging ?? staging,
            IsPublished = false,
        }).ConfigureAwait(false);
        await records.FlushAsync().ConfigureAwait(false);
        return records.Find(mount) is { Shown.State: CsiMountState.Granted } granted ? granted : throw new OperationCanceledException();
    }

    private async Task StageAsync(MountRecord record, CsiGrant grant, CsiConnection connection)
    {
        var staging = HostPathOf(record.Shown, record.Staging!);
        var capability = record.Shown.Access.Capability;
        await UnmountIfDeadAsync(staging).ConfigureAwait(false);
        if (!IsMounted(staging)) PrivateFiles.CreateDirectory(staging);
        else if (SharersOf(record).Any(other => other.IsPublished && other.Shown.Access.Capability == capability)) return;

        var request = new Proto.NodeStageRequest
        {
            VolumeId = grant.Volume.ExternalId,
            PublishContext = { EntriesOf(grant.PublishContext) },
            StagingTargetPath = connection.PathOf(record.Staging),
            VolumeCapability = CapabilityOf(capability, grant.Volume, grant.Secrets),
            Secrets = { EntriesOf(grant.Secrets.Values) },
            VolumeContext = { EntriesOf(grant.Volume.Context) },
        };
        await connection.CallAsync(connection.Node.NodeStageVolumeAsync, request, grant.Secrets, life).ConfigureAwait(false);
    }

    private Task<Proto.Nothing> PublishAsync(MountRecord record, CsiGrant grant, CsiConnection connection)
    {
        PrivateFiles.CreateDirectory(Path.GetDirectoryName(TargetOf(record.Shown))!);
        var request = new Proto.NodePublishRequest
        {
            VolumeId = grant.Volume.ExternalId,
            PublishContext = { EntriesOf(grant.PublishContext) },
            StagingTargetPath = connection.PathOf(record.Staging),
            TargetPath = connection.PathOf(CsiPaths.TargetOf(record.Shown)),
            VolumeCapability = CapabilityOf(record.Shown.Access.Capability, grant.Volume, grant.Secrets),
            Readonly = record.Shown.Access.IsReadOnly,
            Secrets = { EntriesOf(grant.Secrets.Values) },
            VolumeContext = { EntriesOf(grant.Volume.Context) },
        };
        return connection.CallAsync(connection.Node.NodePublishVolumeAsync, request, grant.Secrets, life);
    }

    private async Task ReleaseOnceAsync(CsiMount mount)
    {
        var key = CsiPaths.TargetOf(mount);
        var release = _releases.GetOrAdd(key, _ => new(() => BackgroundLoop.Start(() => KeepReleasingAsync(mount), $"release volume {mount.VolumeId}", log, life)));
        await release.Value.ConfigureAwait(false);
        _releases.TryRemove(KeyValuePair.Create(key, release));
        _deaths.TryRemove(key, out _);
    }

    private async Task KeepReleasingAsync(CsiMount mount)
    {
        var began = time.GetTimestamp();
        for (var attempt = 0; records.Find(mount) is { Shown.State: CsiMountState.Releasing } record; attempt++)
        {
            var before = records.Plugins;
            try
            {
                var undoing = record.ExternalId is null
                    ? ForgetAsync(record)
                    : _volumes.RunAsync(QueueOf(record), () => UndoAsync(record, mayGiveUp: time.GetElapsedTime(began) >= PluginWait));
                await WatchAsync(mount, record.Shown.PluginId, undoing, life).ConfigureAwait(false);
            }
            catch (Exception e) when (e is StreamException or IOException or UnauthorizedAccessException)
            {
                if (record.Shown.Problem is null)
                    log.LogWarning("Cannot unmount volume {VolumeId} of allocation {AllocationId}: {Problem}. Retrying", mount.VolumeId, mount.AllocationId, e.Message);
                await records.ChangeAsync(mount, found => found with { Shown = found.Shown with { Problem = e.Message } }).ConfigureAwait(false);
                await WaitToRetryAsync(attempt, before, life).ConfigureAwait(false);
            }
        }
    }

    private async Task UndoAsync(MountRecord record, bool mayGiveUp)
    {
        var mount = record.Shown;
        if (!record.IsUnpublished)
        {
            await TakeDownAsync(TargetOf(mount), UnpublishAsync).ConfigureAwait(false);
            RemoveIfEmpty(Path.GetDirectoryName(TargetOf(mount))!);
            await records.ChangeAsync(mount, found => found with { IsPublished = false, IsUnpublished = true }).ConfigureAwait(false);
        }

        if (record.Staging is { } staging && !SharersOf(record).Any()) await TakeDownAsync(HostPathOf(mount, staging), UnstageAsync).ConfigureAwait(false);
        await ForgetAsync(record).ConfigureAwait(false);

        Task UnpublishAsync(CsiConnection connection)
        {
            var request = new Proto.NodeUnpublishRequest { VolumeId = record.ExternalId, TargetPath = connection.PathOf(CsiPaths.TargetOf(mount)) };
            return connection.UndoAsync(connection.Node.NodeUnpublishVolumeAsync, request, new CsiSecrets(), life);
        }

        Task UnstageAsync(CsiConnection connection)
        {
            var request = new Proto.NodeUnstageRequest { VolumeId = record.ExternalId, StagingTargetPath = connection.PathOf(record.Staging) };
            return connection.UndoAsync(connection.Node.NodeUnstageVolumeAsync, request, new CsiSecrets(), life);
        }

        async Task TakeDownAsync(string path, Func<CsiConnection, Task> call)
        {
            try
            {
                await call(plugins.NodeServiceOf(mount.PluginId).Connection).ConfigureAwait(false);
            }
            catch (StreamException e)
            {
                // Many plugins stumble over a mount whose device or process is gone.
                await UnmountIfDeadAsync(path).ConfigureAwait(false);
                if (!mayGiveUp || MountTable.Beneath(path).Count > 0) throw;
                log.LogWarning("Nothing is mounted on {Path}, so the node no longer waits for plugin {PluginId}: {Problem}", path, mount.PluginId, e.Message);
            }

            // A plugin that no longer knows the volume leaves its mount.
            await UnmountAsync(path).ConfigureAwait(false);
            RemoveIfEmpty(path);
        }
    }

    private Task ForgetAsync(MountRecord record) => records.ChangeMountsAsync(all => all.RemoveAll(found => found.Is(record.Shown)));
}

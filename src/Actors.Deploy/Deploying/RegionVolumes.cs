using System.Globalization;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy.Model;
using Actors.State.Jobs;

namespace Actors.Deploy.Deploying;

/// <summary>Finds and creates the host volumes of an application.</summary>
public sealed class RegionVolumes(DeployTarget target)
{
    /// <summary>Includes those of nodes that are down: an empty volume must not take the place of one with data.</summary>
    public async Task<IReadOnlyList<NodeVolume>> ReadAsync()
    {
        var nodes = await target.ReadNodesAsync().ConfigureAwait(false);
        var listed = await target.Region.Volumes.ListAsync(target.Namespace, target.Cancellation).ConfigureAwait(false);
        List<NodeVolume> created =
            [.. listed.Select(volume => new NodeVolume(volume.Name, volume.NodeId, nodes.NameOf(volume.NodeId), "") { CreatedAt = volume.CreateTime })];
        var offered = nodes.Details.SelectMany(node => node.HostVolumes
            .Where(volume => volume.Value.Id.Length == 0 || created.Exists(own => own.Name == volume.Name && own.NodeId == node.Id))
            .Select(volume => new NodeVolume(volume.Name, node.Id, node.Name, volume.Value.Path)
            {
                CreatedAt = created.Find(own => own.Name == volume.Name && own.NodeId == node.Id)?.CreatedAt,
            }));
        return [.. offered.Concat(created).DistinctBy(volume => (volume.Name, volume.NodeId))];
    }

    /// <exception cref="DeployException">Volumes that are used together are on different nodes.</exception>
    internal async Task<IReadOnlyList<VolumeSet>> PlanAsync(Job job, Func<string, bool> isCreated)
    {
        // Without volumes of its own, the token needs no right to list them.
        if (!job.TaskGroups.SelectMany(group => group.Volumes.Values).Any(request => isCreated(request.Source)))
            return [];
        var sets = VolumePlan.Of(job, await ReadAsync().ConfigureAwait(false), (_, problem) => throw new DeployException(problem));
        return [.. sets.Select(set => set with { Missing = [.. set.Missing.Where(volume => isCreated(volume.Name))] }).Where(set => set.Missing.Count > 0)];
    }

    /// <summary>The job with what its user gives up. The servers check it too, but only after the secrets are stored.</summary>
    /// <exception cref="DeployException">The job leaves other data behind.</exception>
    internal async Task<Job> GuardDataAsync(Job job, Job? before)
    {
        var chosen = target.Options.LeftVolumes?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

        // The data of a preview is disposable, and its workflow cannot confirm anything.
        if (target.Options.Preview is not null && before is not null)
            chosen = [.. before.TaskGroups.SelectMany(group => group.VolumesWrittenBy(0))];
        job = DataGuard.WithLeftVolumes(before, job, chosen);
        if (before is null)
            return job;
        job = DataGuard.WithEndedProtections(before, job);
        if (DataGuard.DescribeLeftData(before, job) is not { } left)
            return job;
        var existing = await target.ListVolumeNamesAsync().ConfigureAwait(false);
        if (DataGuard.WhyUnfit(before, job, existing.Contains) is { } problem)
            throw new DeployException(problem);
        target.AddNote(left);
        return job;
    }

    internal async Task CreateAsync(IReadOnlyList<VolumeSet> sets, IDeploymentUser user)
    {
        foreach (var set in sets)
        {
            var nodes = await target.ReadNodesAsync().ConfigureAwait(false);
            var nodeId = set.Node?.NodeId ?? "";
            foreach (var volume in set.Missing)
            {
                var pending = await target.Region.Volumes.CreateAsync(Describe(volume, set, nodeId), target.Cancellation).ConfigureAwait(false);
                nodeId = (await target.Region.Volumes.WaitAsync(pending, target.Cancellation).ConfigureAwait(false)).NodeId;
                user.ShowCreatedVolume(volume.Name, nodes.NameOf(nodeId));
            }
        }
    }

    /// <param name="backups">By the name of the volume.</param>
    internal async Task ConfigureAsync(IReadOnlyDictionary<string, BackupSettings> backups, IDeploymentUser user)
    {
        if (backups.Count == 0)
            return;
        var listed = await target.Region.Volumes.ListAsync(target.Namespace, target.Cancellation).ConfigureAwait(false);
        foreach (var (name, settings) in backups)
        {
            var volumes = listed.Where(volume => volume.Name == name).ToList();
            if (volumes.Count == 0 && !settings.Disabled)
                user.ShowWarning($"volume {name} is in the configuration of a node, and is not backed up. Use pbm volume register.");
            foreach (var volume in volumes)
                await target.Region.Volumes.SetBackupSettingsAsync(volume.Id, settings, target.Namespace, target.Cancellation).ConfigureAwait(false);
        }
    }

    private HostVolume Describe(NewVolume volume, VolumeSet set, string nodeId) => new()
    {
        Name = volume.Name,
        Namespace = target.Namespace,
        NodeId = nodeId,
        NodePool = nodeId.Length == 0 ? "default" : "",
        Constraints = [.. set.Constraints],
        RequestedCapabilities = [.. volume.AccessModes.Select(mode => new HostVolumeCapability(VolumeModes.FileSystem, mode))],

        // The user of the image is not known here. The node sets owner and mode when it copies files into the volume.
        Parameters = volume.Owner is { } owner
            ? EquatableMap.Of(("mode", "0755"), ("uid", owner.ToString(CultureInfo.InvariantCulture)))
            : EquatableMap.Of(("mode", "0777")),
    };
}

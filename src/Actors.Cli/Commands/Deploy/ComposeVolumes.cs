using System.Globalization;
using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Volumes;
using Actors.Cli.Http;
using Actors.Contracts.Collections;
using Actors.Contracts.Serialization;
using Actors.Contracts.Volumes;
using Actors.Deploy.Compose;

namespace Actors.Cli.Commands.Deploy;

/// <summary>Finds and creates the host volumes of an application.</summary>
internal sealed class ComposeVolumes(Invocation invocation, ApiClient api, RegionNodes nodes, string place)
{
    /// <summary>Includes those of nodes that are down: an empty volume must not take the place of one with data.</summary>
    public async Task<IReadOnlyList<NodeVolume>> ReadAsync()
    {
        var listed = (await api.GetAsync("/v1/volumes", invocation.Cancellation, ("type", "host"), ("namespace", place)).ConfigureAwait(false))
            .AsList<ApiVolume>();
        List<NodeVolume> created = [.. listed.Select(volume => new NodeVolume(volume.Name, volume.NodeId, nodes.NameOf(volume.NodeId), ""))];
        var offered = nodes.Details.SelectMany(node => node.HostVolumes
            .Where(volume => volume.Value.Id.Length == 0 || created.Exists(own => own.Name == volume.Name && own.NodeId == node.Id))
            .Select(volume => new NodeVolume(volume.Name, node.Id, node.Name, volume.Value.Path)));
        return [.. offered.Concat(created).DistinctBy(volume => (volume.Name, volume.NodeId))];
    }

    public void Describe(IReadOnlyList<VolumeSet> sets)
    {
        foreach (var set in sets)
            invocation.Cli.Out.WriteLine($"Volume   + {string.Join(", ", set.Missing.Select(volume => volume.Name))}: the data will be on one node{(set.NodeId.Length > 0 ? $", {nodes.NameOf(set.NodeId)}" : "")}");
    }

    /// <param name="backups">By the name of the volume.</param>
    public async Task ConfigureAsync(IReadOnlyDictionary<string, BackupSettings> backups)
    {
        if (backups.Count == 0)
            return;
        var listed = (await api.GetAsync("/v1/volumes", invocation.Cancellation, ("type", "host"), ("namespace", place)).ConfigureAwait(false))
            .AsList<ApiVolume>();
        foreach (var (name, settings) in backups)
        {
            var body = JsonSerializer.SerializeToUtf8Bytes(settings, ContractsJson.Default.BackupSettings);
            var volumes = listed.Where(volume => volume.Name == name).ToList();
            if (volumes.Count == 0 && !settings.Disabled)
                invocation.Cli.Error.WriteLine($"Warning: volume {name} is in the configuration of a node, and is not backed up. Use pbm volume register.");
            foreach (var volume in volumes)
                await api.PutAsync(
                    $"{VolumeLookup.Path(volume)}/backup-settings", body, invocation.Cancellation, ("namespace", place)).ConfigureAwait(false);
        }
    }

    public async Task CreateAsync(IReadOnlyList<VolumeSet> sets)
    {
        foreach (var set in sets)
        {
            var node = set.NodeId;
            foreach (var volume in set.Missing)
            {
                var wanted = new HostVolume
                {
                    Name = volume.Name,
                    Namespace = place,
                    NodeId = node,
                    NodePool = node.Length == 0 ? "default" : "",
                    Constraints = [.. set.Constraints],
                    RequestedCapabilities = [new(VolumeModes.FileSystem, VolumeModes.Writer), new(VolumeModes.FileSystem, VolumeModes.Reader)],

                    // The user of the image is not known here. The node sets owner and mode when it copies files into the volume.
                    Parameters = volume.Owner is { } owner ? EquatableMap.Of(("mode", "0755"), ("uid", owner.ToString(CultureInfo.InvariantCulture))) : EquatableMap.Of(("mode", "0777")),
                };
                node = (await VolumeApplyCommands.Create.ApplyAsync(api, wanted, waits: true, invocation.Cancellation).ConfigureAwait(false)).NodeId;
                invocation.Cli.Out.WriteLine($"Created  volume {volume.Name} on {nodes.NameOf(node)}");
            }
        }
    }
}

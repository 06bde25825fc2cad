using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Aspire.Mapping;
using Actors.Connection.Answers;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Serialization;
using Actors.Contracts.Volumes;

namespace Actors.Aspire.Deploying;

/// <summary>Creates the host volumes of a job that do not exist yet.</summary>
internal static class JobVolumes
{
    /// <summary>The volumes that must be on the same node, because groups connect them.</summary>
    public static IReadOnlyList<IReadOnlyList<string>> Partition(Job job)
    {
        List<IReadOnlyList<string>> sets = [];
        foreach (var group in job.TaskGroups.Where(group => group.Volumes.Count > 0))
        {
            var names = group.Volumes.Values.Select(volume => volume.Source).ToList();
            var connected = sets.FindAll(set => set.Intersect(names).Any());
            sets = [.. sets.Except(connected), [.. connected.SelectMany(set => set).Union(names)]];
        }

        return sets;
    }

    /// <returns>The names of the volumes that were created.</returns>
    public static async Task<IReadOnlyList<string>> CreateAsync(RegionApi api, AppJob app, CancellationToken cancellation)
    {
        List<string> created = [];
        var prefix = app.Settings.Name + "-";
        foreach (var set in Partition(app.Job))
        {
            var listed = await ListAsync(api, cancellation).ConfigureAwait(false);
            var existing = listed.Where(volume => set.Contains(volume.Name)).ToList();
            var node = existing.FirstOrDefault()?.NodeId ?? "";
            var groups = app.Job.TaskGroups.Where(group => group.Volumes.Values.Any(volume => set.Contains(volume.Source)));

            // Other names come from PublishAsActorsGroup, and are the operator's volumes.
            foreach (var name in set.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Except(existing.Select(volume => volume.Name)))
            {
                var volume = Describe(app.Settings, name, node, groups.SelectMany(group => group.Constraints));
                var body = new JsonObject { ["Volume"] = JsonSerializer.SerializeToNode(volume, ContractsJson.Default.HostVolume) };
                var answer = await api.ChangeAsync("/v1/volume/host/create", body, $"create the host volume {name}", cancellation).ConfigureAwait(false);
                node = answer.As<ApiVolumeChange>().Volume!.NodeId;
                created.Add(name);
            }
        }

        return created;
    }

    public static async Task ConfigureAsync(RegionApi api, AppJob app, CancellationToken cancellation)
    {
        foreach (var (name, settings) in app.Backups)
        {
            var listed = await ListAsync(api, cancellation).ConfigureAwait(false);
            var body = JsonSerializer.SerializeToNode(settings, ContractsJson.Default.BackupSettings)!.AsObject();
            foreach (var volume in listed.Where(volume => volume.Name == name))
                await api.ChangeAsync($"/v1/volume/host/{volume.Id}/backup-settings", body, $"set the backups of {name}", cancellation).ConfigureAwait(false);
        }
    }

    private static async Task<ApiList<ApiVolume>> ListAsync(RegionApi api, CancellationToken cancellation) =>
        (await api.FindAsync("/v1/volumes?type=host", "list the host volumes", cancellation).ConfigureAwait(false)).AsList<ApiVolume>();

    private static HostVolume Describe(JobSettings settings, string name, string node, IEnumerable<Constraint> constraints) => new()
    {
        Name = name,
        Namespace = settings.Namespace,
        PluginId = HostVolume.Mkdir,
        NodeId = node,
        Constraints = [new Constraint { LeftTarget = $"${{attr.driver.{settings.Driver}}}", Operand = "is_set" }, .. settings.Constraints, .. constraints.Where(constraint => !constraint.Operand.StartsWith("distinct_", StringComparison.Ordinal))],
        RequestedCapabilities = [.. VolumeModes.Access.Select(mode => new HostVolumeCapability(VolumeModes.FileSystem, mode))],

        // The user of the image is not known here.
        Parameters = EquatableMap.Of(("mode", "1777")),
    };
}

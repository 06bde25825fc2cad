using System.Globalization;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Writes the job of a compose file: a group for each service.</summary>
public static class ComposeJob
{
    /// <summary>Reads the files of the project, and changes nothing. The same files and the same target give the same job.</summary>
    public static ComposeResult Create(ComposeFile file, ComposeTarget target)
    {
        var reader = new ComposeReader(file);
        var services = ServiceKeys.Select(reader, target);
        StartOrder.Arrange(reader, services);
        List<ComposeTask> sources = [.. services.Select(service => new ComposeTask(reader, service, target))];
        TaskEnvironment.Read([.. sources.Select(source => source.Environment)]);
        List<(ComposeTask Source, JobTask Task)> tasks = [.. sources.Select(source => (source, source.Create()))];
        var images = sources.Where(source => source.Image is not null).ToDictionary(source => source.Service.Name, source => source.Image!, StringComparer.Ordinal);
        ServicePorts.Read(reader, [.. services.Where(service => service.Host is null)]);
        PortSearch.Complete(reader, target, services, images);
        ServicePorts.MoveLocalPorts(reader, services);
        var groups = tasks.GroupBy(task => task.Source.Service.Host ?? task.Source.Service)
            .Select(group => (Tasks: group.ToList(), Group: new ComposeGroup(reader, target, sources.Find(source => source.Service == group.Key)!).Create([.. group]))).ToList();
        var volumes = VolumeSets(reader, target, groups);
        return new ComposeResult(
            new Job { Id = target.JobId, Namespace = target.Namespace == JobId.DefaultNamespace ? "" : target.Namespace, TaskGroups = [.. groups.Select(group => group.Group)] },
            reader.Problems,
            [.. reader.Entries(file.Root["services"]).Select(service => service.Key)],
            sources.Where(source => source.Build is not null).ToDictionary(source => source.Service.Name, source => source.Build!, StringComparer.Ordinal),
            images,
            [.. sources.SelectMany(source => source.Files.Uploads).Distinct()],
            [.. sources.SelectMany(source => source.Environment.Secrets)],
            volumes);
    }

    /// <summary>The job with the version of each task's secrets, so that a new secret is a new version of the job.</summary>
    /// <param name="versions">The modify indexes of the variables, by path.</param>
    public static Job WithSecretVersions(ComposeResult result, IReadOnlyDictionary<string, long> versions) => result.Job with
    {
        TaskGroups = result.Job.TaskGroups.Map(group => group with
        {
            Tasks = group.Tasks.Map(task => result.Secrets.FirstOrDefault(secret => secret.Task == task.Name) is { } own
                ? task with { Meta = task.Meta.SetItem("secrets_version", versions[own.Path].ToString(CultureInfo.InvariantCulture)) }
                : task),
        }),
    };

    /// <summary>The beginning of the names of the volumes that are created for a job.</summary>
    public static string VolumePrefix(string job, string place) => TaskMounts.PrefixOf(job, place);

    private static List<VolumeSet> VolumeSets(ComposeReader reader, ComposeTarget target, List<(List<(ComposeTask Source, JobTask Task)> Tasks, TaskGroup Group)> groups)
    {
        var sets = new List<List<Use>>();
        foreach (var (tasks, group) in groups)
        {
            List<Use> uses = [.. tasks.SelectMany(task => task.Source.Mounts.Volumes.Select(mount => new Use(mount, task.Task.User, group)))];
            var joined = sets.FindAll(set => set.Exists(use => group.Volumes.ContainsKey(use.Mount.Volume)));
            sets.RemoveAll(joined.Contains);
            sets.Add([.. joined.SelectMany(set => set), .. uses]);
        }

        return [.. sets.Select(set => Place(reader, target, set)).Where(set => set.Missing.Count > 0)];
    }

    private static VolumeSet Place(ComposeReader reader, ComposeTarget target, List<Use> uses)
    {
        var existing = (target.Volumes ?? []).ToLookup(volume => volume.Name);
        var (missing, nodes) = (new List<NewVolume>(), (List<NodeVolume>?)null);
        foreach (var volume in uses.GroupBy(use => use.Mount.Volume))
        {
            var places = existing[volume.Key].ToList();
            var common = nodes?.FindAll(node => places.Exists(place => place.NodeId == node.NodeId)) ?? places;
            if (places.Count == 0)
                missing.Add(new NewVolume(volume.Key, volume.Select(use => OwnerOf(use.User)).Distinct().ToList() is [var owner] ? owner : null));
            else if (common.Count == 0)
                reader.Error(volume.First().Mount.Place, $"the volume {volume.Key} is on {places[0].NodeName}, and is used together with {nodes![0].Name} on {nodes[0].NodeName}", "move the data of one into a new volume on the other node", DiagnosticCodes.Conflict);
            else
                nodes = common;
        }

        var constraints = uses.SelectMany(use => use.Group.Constraints).Where(constraint => constraint.Operand != Operands.DistinctProperty);
        return new VolumeSet(missing, nodes?[0].NodeId ?? "", [.. constraints.Append(new Constraint { LeftTarget = $"${{attr.driver.{target.Driver}}}", Operand = Operands.IsSet }).Distinct()]);
    }

    private static int? OwnerOf(string user) => int.TryParse(user.Split(':')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    private sealed record Use(HostMount Mount, string User, TaskGroup Group);
}

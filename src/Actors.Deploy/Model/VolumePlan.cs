using System.Globalization;
using Actors.Contracts.Jobs;
using Actors.Deploy.Compose;

namespace Actors.Deploy.Model;

/// <summary>Finds the host volumes that a job lacks, and the nodes on which they belong.</summary>
public static class VolumePlan
{
    /// <param name="existing">The host volumes that jobs of the namespace can use.</param>
    /// <param name="conflict">Gets the name of a volume that is not on the node of those that are used with it, and a description of that.</param>
    public static List<VolumeSet> Of(Job job, IEnumerable<NodeVolume> existing, Action<string, string> conflict)
    {
        var sets = new List<List<Use>>();
        foreach (var group in job.TaskGroups.Where(group => group.Volumes.Count > 0))
        {
            var uses = group.Tasks.SelectMany(task => task.VolumeMounts.Select(mount => new Use(group.Volumes[mount.Volume].Source, task, group))).ToList();
            var joined = sets.FindAll(set => set.Exists(use => uses.Exists(own => own.Volume == use.Volume)));
            sets.RemoveAll(joined.Contains);
            sets.Add([.. joined.SelectMany(set => set), .. uses]);
        }

        var places = existing.ToLookup(volume => volume.Name);
        return [.. sets.Select(set => Place(job, set, places, conflict)).Where(set => set.Missing.Count > 0)];
    }

    private static VolumeSet Place(Job job, List<Use> uses, ILookup<string, NodeVolume> existing, Action<string, string> conflict)
    {
        var (missing, nodes) = (new List<NewVolume>(), (List<NodeVolume>?)null);
        foreach (var volume in uses.GroupBy(use => use.Volume))
        {
            var places = existing[volume.Key].ToList();
            var common = nodes?.FindAll(node => places.Exists(place => place.NodeId == node.NodeId)) ?? places;
            if (places.Count == 0)
                missing.Add(new NewVolume(volume.Key, volume.Select(use => OwnerOf(use.Task.User)).Distinct().ToList() is [var owner] ? owner : null));
            else if (common.Count == 0)
                conflict(volume.Key, $"the volume {volume.Key} is on {places[0].NodeName}, and is used together with {nodes![0].Name} on {nodes[0].NodeName}");
            else
                nodes = common;
        }

        var constraints = uses.SelectMany(use => use.Group.Constraints).Concat(job.Constraints)
            .Where(constraint => constraint.Operand != Operands.DistinctProperty);
        var drivers = uses.Select(use => new Constraint { LeftTarget = $"${{attr.driver.{use.Task.Driver}}}", Operand = Operands.IsSet });
        return new VolumeSet(missing, nodes?[0].NodeId ?? "", [.. constraints.Concat(drivers).Distinct()]);
    }

    private static int? OwnerOf(string user) =>
        int.TryParse(user.Split(':')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    private sealed record Use(string Volume, JobTask Task, TaskGroup Group);
}

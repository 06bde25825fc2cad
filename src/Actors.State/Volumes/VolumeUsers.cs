using System.Globalization;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.State.Jobs;

namespace Actors.State.Volumes;

/// <summary>An instance of a group that uses a volume, or will when it starts.</summary>
public sealed record VolumeUser(Job Job, TaskGroup Group, int NameIndex)
{
    /// <summary>The name of its allocations.</summary>
    public string Name => string.Create(CultureInfo.InvariantCulture, $"{Job.Id}.{Group.Name}[{NameIndex}]");

    /// <summary>The names of the host volumes that it asks for.</summary>
    public IEnumerable<string> Sources => Group.Volumes.Values.Where(request => request.IsHost()).Select(request => request.SourceFor(NameIndex));
}

/// <summary>Which groups belong to which volumes. Jobs ask by name, and several nodes can have a volume of that name, each with other data.</summary>
public static class VolumeUsers
{
    /// <summary>The volumes of either kind that an allocation asks for.</summary>
    public static IEnumerable<VolumeRequest> RequestsOf(this RegionState region, Allocation allocation) =>
        region.FindJobVersion(allocation.JobId, allocation.JobVersion)?.GroupNamed(allocation.TaskGroup)?.Volumes.Values ?? [];

    /// <summary>The instances that run on a volume, own it, or have no other to choose. Stopped jobs count too.</summary>
    public static IEnumerable<VolumeUser> UsersOf(this RegionState region, HostVolume volume)
    {
        var isOnly = IsOnlyOfItsName(region, volume);
        var names = region.ClaimsOf(volume).Select(claim => claim.Name).Concat(volume.Data?.Owners ?? []).ToHashSet();
        return from job in region.JobsOfNamespace(volume.Namespace, "")
               where job.Job.ParentId.Length == 0
               from taskGroup in job.Job.TaskGroups
               where taskGroup.Volumes.Count > 0
               from index in Enumerable.Range(0, Math.Max(taskGroup.Count ?? 1, 1))
               let user = new VolumeUser(job.Job, taskGroup, index)
               where user.Sources.Contains(volume.Name) && (isOnly || names.Contains(user.Name))
               select user;
    }

    /// <summary>A volume, and those of its node that are used together with it. They are captured at one moment, and move together.</summary>
    public static IReadOnlyList<HostVolume> WithCompanions(this RegionState region, HostVolume volume)
    {
        var others = region.Operator.HostVolumes.Values
            .Where(other => other.NodeId == volume.NodeId && other.Namespace == volume.Namespace && other.Id != volume.Id).ToList();
        List<HostVolume> found = [volume];
        for (var i = 0; i < found.Count && others.Count > 0; i++)
        {
            var names = region.UsersOf(found[i]).SelectMany(user => user.Sources).ToHashSet();
            found.AddRange(others.Where(other => names.Contains(other.Name)));
            others.RemoveAll(other => names.Contains(other.Name));
        }

        return found;
    }

    /// <summary>The instances that run on a volume and must keep it from now on: sticky ones, and services that write to the only one of its name.</summary>
    public static IEnumerable<string> NewOwnersOf(this RegionState region, HostVolume volume) =>
        from claim in region.ClaimsOf(volume)
        where volume.Data?.Owners.Contains(claim.Name) != true
        let job = region.FindJobVersion(claim.JobId, claim.JobVersion)!
        where job is { ParentId.Length: 0, Type: JobTypes.Service or JobTypes.Batch }
        from request in job.TaskGroups.First(taskGroup => taskGroup.Name == claim.TaskGroup).Volumes.Values
        where request.IsHost() && request.SourceFor(claim.NameIndex) == volume.Name
        where request.Sticky || (job.Type == JobTypes.Service && !request.ReadOnly && volume.HostPath.Length == 0 && IsOnlyOfItsName(region, volume))
        select claim.Name;

    /// <summary>The volumes that an instance owns and still asks for.</summary>
    public static IEnumerable<HostVolume> OwnedBy(this RegionState region, VolumeUser user) => region.Operator.HostVolumes.Values.Where(volume =>
        volume is { Data.Owners.Count: > 0 } && volume.Namespace == user.Job.Namespace
        && user.Sources.Contains(volume.Name) && volume.Data.Owners.Contains(user.Name));

    /// <summary>The only node on which an instance finds the data that it had; null: it may start wherever its volumes are offered.</summary>
    public static NodeId? HomeOf(this RegionState region, VolumeUser user)
    {
        if (region.OwnedBy(user).FirstOrDefault() is { } owned) return NodeId.Parse(owned.NodeId);

        // Volumes from the configuration of an agent have no record, and an owner is recorded a moment after its start.
        var sticky = user.Group.Volumes.Values.Where(request => request.Sticky && request.IsHost()).ToList();
        if (sticky.Count == 0) return null;
        var last = region.AllocationsOfJob(new JobId(user.Job.Namespace, user.Job.Id))
            .Where(allocation => allocation.TaskGroup == user.Group.Name && allocation.NameIndex == user.NameIndex)
            .MaxBy(allocation => allocation.CreateIndex);
        if (last is null || region.FindNode(last.NodeId) is not { } node) return null;
        var isStillThere = sticky.Exists(request =>
            node.HostVolumes.TryGetValue(request.SourceFor(user.NameIndex), out var shown) && region.IsCurrent(node, shown));
        return isStillThere ? node.Id : null;
    }

    private static bool IsOnlyOfItsName(RegionState region, HostVolume volume) =>
        !region.Operator.HostVolumes.Values.Any(other => other.Name == volume.Name && other.Namespace == volume.Namespace && other.Id != volume.Id);
}

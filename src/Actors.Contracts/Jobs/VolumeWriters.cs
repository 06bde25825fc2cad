using Actors.Contracts.Images;
using Actors.Contracts.Volumes;

namespace Actors.Contracts.Jobs;

/// <summary>What a job says about the host volumes to which the instances of a group write.</summary>
public static class VolumeWriters
{
    /// <summary>The key in the metadata of a group. <c>true</c>: it may have only one instance. <c>false</c>: several, even if it is a database.</summary>
    public const string MetaKey = "single_writer";

    /// <summary>Warns that the instances of a group will write to the same files.</summary>
    /// <returns>Null: they will not, or the group never has several instances.</returns>
    public static string? DescribeSharing(Job job, TaskGroup group)
    {
        var most = Math.Max(group.Count ?? 1, group.Scaling?.Max ?? 0);
        if (most <= 1 || MarkOf(group) is not null || HasDistinctHosts(job, group)) return null;

        // The scheduler gives a volume with this access mode to one instance at a time.
        var shared = WritesOf(group).Where(write => write.Request.AccessMode != VolumeModes.SingleWriter).Select(write => write.Request.Source).Distinct();
        var names = string.Join(" and ", shared);
        return names.Length == 0
            ? null
            : $"The instances of group \"{group.Name}\" on a node share volume {names}. A program that expects to be the only writer damages its files.";
    }

    /// <summary>The names of the host volumes that an instance of a group may write to.</summary>
    public static IEnumerable<string> VolumesWrittenBy(this TaskGroup group, int nameIndex) =>
        group.Volumes.Values.Where(request => IsWritable(request) && request.AccessMode != VolumeModes.Reader).Select(request => request.SourceFor(nameIndex));

    /// <returns>Null: the group does not say whether it is a single writer.</returns>
    internal static bool? MarkOf(TaskGroup group) => bool.TryParse(group.Meta.GetValueOrDefault(MetaKey), out var mark) ? mark : null;

    internal static bool HasDistinctHosts(Job job, TaskGroup group) => job.Constraints.Concat(group.Constraints)
        .Any(constraint => constraint.Operand == Operands.DistinctHosts && constraint.RightTarget != "false");

    /// <summary>The mounts through which every instance of a group writes to a host volume of the same name.</summary>
    internal static IEnumerable<VolumeWrite> WritesOf(TaskGroup group) =>
        from task in @group.Tasks
        from mount in task.VolumeMounts
        let request = @group.Volumes.GetValueOrDefault(mount.Volume)
        where mount.ReadOnly != true && request is { PerAlloc: false } && IsWritable(request)
        select new VolumeWrite(task, mount.Destination, request);

    /// <summary>The names of the volumes to which no other job may write while the group runs: the data of its database, or all if it is marked so.</summary>
    internal static IEnumerable<string> ExclusiveVolumesOf(TaskGroup group)
    {
        var mark = MarkOf(group);
        if (mark == false) return [];
        var writes = WritesOf(group).ToList();
        var data = writes.FindAll(write => write.IsDataOfDatabase);
        return (data.Count == 0 && mark == true ? writes : data).Select(write => write.Request.Source).Distinct();
    }

    private static bool IsWritable(VolumeRequest request) => request.IsHost() && !request.ReadOnly;
}

/// <summary>A task that writes to a volume, which it has mounted at a folder.</summary>
internal sealed record VolumeWrite(JobTask Task, string Folder, VolumeRequest Request)
{
    /// <summary>What writes. A task that ends has a database's image only for its tools.</summary>
    public ImageKind Writer
    {
        get
        {
            if (Task.Lifecycle is { Sidecar: false }) return ImageKind.Other;
            return KnownImage.IsDatabaseFolder(Folder) ? ImageKind.Database : Image.Kind;
        }
    }

    /// <summary>False for the other volumes of a database, such as one for its dumps.</summary>
    public bool IsDataOfDatabase => Writer != ImageKind.Other && (KnownImage.IsDatabaseFolder(Folder) || Image.KeepsDataIn(Folder));

    private KnownImage Image => KnownImage.Of(Task.Config.GetValueOrDefault("image")?.AsString() ?? "");
}

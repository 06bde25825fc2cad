using Actors.Contracts.Collections;
using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.State.Volumes;

namespace Actors.State.Jobs;

/// <summary>
/// Keeps the next version of an application on its data, with its archives and standbys. The names of volumes follow from those of services,
/// so a version can lose them although nobody wanted that. A version that means it says so in its <c>meta</c>.
/// </summary>
public static class DataGuard
{
    /// <summary>Takes the place of <c>-leave-volume</c> for a command that has no such option.</summary>
    public const string LeaveVariable = "ACTORS_LEAVE_VOLUME";

    private const string Off = "false";
    private const string UpgradeAdvice = "upgrade pbm or Actors.Aspire wherever you deploy, and write workflows again with \"pbm up -ci github\"";

    private static readonly (TypedKey<bool> Key, string Name)[] Protections = [(TaskMeta.ContinuousBackup, "archive"), (TaskMeta.Standby, "standby")];

    /// <summary>In the <c>meta</c> of a job: the volumes whose data may stay behind.</summary>
    public static TypedKey<IReadOnlyList<string>> LeftVolumes { get; } = TypedKey.List(MetaKeys.LeaveVolumes);

    /// <summary>Says whose data stays behind when one version of an application follows another, as a sentence. Null: none does.</summary>
    public static string? DescribeLeftData(Job from, Job to)
    {
        var left = FindLeft(from, to);
        if (left.Count == 0) return null;
        var begun = FindBegun(from, to);
        var instead = begun.Count == 0 ? "" : $", and the job continues with {Describe(begun)}";
        return $"The data in {Describe(left)} stays behind{instead}.";
    }

    /// <summary>Why a new version must not follow the current one, or null.</summary>
    /// <param name="exists">Whether the region has a volume of this name.</param>
    public static string? WhyUnfit(Job current, Job next, Func<string, bool> exists) =>
        FindLostData(current, next, exists) ?? FindLostProtection(current, next);

    /// <summary>A version that says what it gives up. Later versions say it too, so that an unchanged application stays an unchanged job.</summary>
    /// <param name="volumes">The volumes that the user has chosen to leave.</param>
    public static Job WithLeftVolumes(Job? current, Job next, IEnumerable<string> volumes)
    {
        var earlier = current is null ? [] : LeftVolumes.Read(current.Meta);
        var unused = earlier.Concat(volumes).Except(WritesOf(next).Select(write => write.Request.Source));
        return next with { Meta = LeftVolumes.With(next.Meta, [.. LeftVolumes.Read(next.Meta).Union(unused)]) };
    }

    /// <summary>A version that turns off the archives and standbys that it lacks. Only a program that knows them all may call this.</summary>
    public static Job WithEndedProtections(Job current, Job next)
    {
        if (!AppJobs.IsGenerated(current)) return next;
        return next with { TaskGroups = next.TaskGroups.Map(group => group with { Tasks = group.Tasks.Map(task => TurnOff(group, task)) }) };

        JobTask TurnOff(TaskGroup group, JobTask task)
        {
            var database = PostgresTasks.WritesOf(group).FirstOrDefault(write => write.Task.Name == task.Name);
            if (database is null || FindServer(current, database) is not { } before) return task;
            var ended = Protections.Select(protection => protection.Key.Name).Where(key => before.Meta.ContainsKey(key) && !task.Meta.ContainsKey(key));
            return task with { Meta = ended.Aggregate(task.Meta, (meta, key) => meta.SetItem(key, Off)) };
        }
    }

    /// <param name="current">The registered version, or null if the region has none.</param>
    internal static string? WhyUnfit(RegionState region, Job? current, Job next) =>
        current is null ? FindOrphanedData(region, next) : WhyUnfit(current, next, name => Exists(region, current, name));

    /// <summary>Why an earlier version must not return, or null. It may return to the data that it had, but not to none.</summary>
    internal static string? WhyNoReturn(RegionState region, Job current, Job earlier)
    {
        var left = FindLeft(current, earlier).FindAll(write => Exists(region, current, write.Request.Source));
        if (left.Count == 0) return null;
        if (left.Find(write => IsKeptFolder(write, earlier)) is { } kept)
        {
            return $"Version {earlier.Version} does not keep {kept.Folder} of {kept.Task.Name}, and would start without the data in {Describe([kept])}. "
                + "Deploy the earlier code with the present volumes";
        }

        var missing = FindBegun(current, earlier).FindAll(write => !Exists(region, current, write.Request.Source));
        return missing.Count == 0
            ? null
            : $"Version {earlier.Version} would leave the data in {Describe(left)} behind, and the region no longer has {Describe(missing)}. "
                + "Deploy the earlier code with the present volumes";
    }

    private static string? FindLostData(Job current, Job next, Func<string, bool> exists)
    {
        var permitted = LeftVolumes.Read(next.Meta);
        var left = FindLeft(current, next).FindAll(write => !permitted.Contains(write.Request.Source) && exists(write.Request.Source));
        if (left.Count == 0) return null;

        var begun = FindBegun(current, next);
        if (begun.Count > 0)
        {
            return $"This version leaves the data in {Describe(left)} behind, and begins with {Describe(begun)}. Nothing was changed. "
                + $"To keep the data, {HowToKeep(current, next, left[0])}. {HowToLeave(current, NamesOf(left))}";
        }

        // A service that is removed with its volume starts on no other data.
        var stripped = left.FindAll(write => HasTask(next, write));
        return stripped.Count == 0
            ? null
            : $"This version runs {stripped[0].Task.Name} without the data in {Describe(stripped)}. Nothing was changed. "
                + $"If you have not removed that mount, {UpgradeAdvice}. {HowToLeave(current, NamesOf(stripped))}";
    }

    // The job was purged, or an earlier release has collected it. Its volumes still name their owners.
    private static string? FindOrphanedData(RegionState region, Job next)
    {
        if (!AppJobs.IsGenerated(next)) return null;
        var owned = region.Operator.HostVolumes.Values.Where(volume => WasOwnedBy(next, volume)).ToList();
        var requested = next.TaskGroups.SelectMany(group => group.Volumes.Values).Select(request => request.Source);
        var unused = owned.Where(volume => !region.UsersOf(volume).Any()).Select(SourceOf);
        var left = unused.Except(requested).Except(LeftVolumes.Read(next.Meta)).Order(StringComparer.Ordinal).ToList();
        var begun = WritesOf(next).ExceptBy(owned.Select(SourceOf), write => write.Request.Source).ToList();
        if (left.Count == 0 || begun.Count == 0) return null;

        return $"An earlier job {next.Id} has left data in {Describe(left)}, and this version begins with {Describe(begun)}. Nothing was changed. "
            + $"To keep the data, deploy with the earlier service and volume names. {HowToLeave(next, left)}";
    }

    private static bool WasOwnedBy(Job job, HostVolume volume)
    {
        // The owner shop.admin.db[0] may belong to another job, shop.admin.
        bool IsInstance(string owner) => owner.StartsWith(job.Id, StringComparison.Ordinal) && owner.LastIndexOf('.') == job.Id.Length;
        return volume.Namespace == job.Namespace && volume.Data?.Owners.Any(IsInstance) == true;
    }

    /// <summary>The name by which a job asks for a volume, without the index that <c>per_alloc</c> adds.</summary>
    private static string SourceOf(HostVolume volume) => volume.Name.Split('[')[0];

    private static string? FindLostProtection(Job current, Job next) => (
        from database in next.TaskGroups.SelectMany(PostgresTasks.WritesOf)
        let before = FindServer(current, database)
        where before is not null && AppJobs.IsGenerated(current)
        from protection in Protections
        where protection.Key.Read(before.Meta) && !database.Task.Meta.ContainsKey(protection.Key)
        select $"This version takes the {protection.Name} from database {database.Task.Name}. Nothing was changed. "
            + $"To keep it or to turn it off, {UpgradeAdvice}. In a job file, set {protection.Key} in the meta of the task.").FirstOrDefault();

    private static string HowToKeep(Job current, Job next, VolumeWrite write) => AppJobs.OriginOf(current) switch
    {
        _ when IsKeptFolder(write, next) && !WritesOf(next).Any(other => other.Task.Name == write.Task.Name && other.Folder == write.Folder) =>
            $"leave {write.Folder} among the kept folders of {write.Task.Name}, also beside a folder that contains it",
        AppOrigin.Compose => $"mount a volume at {write.Folder}, and give it \"name: {write.Request.Source}\" in the section \"volumes\"",
        AppOrigin.Aspire => $"give the resource its volume with WithVolume(\"{write.Request.Name}\", \"{write.Folder}\")",
        _ => $"add data_name = \"{write.Request.Source.Split(AppJobs.Separator)[^1]}\" to the renamed service in deploy.hcl",
    };

    private static string HowToLeave(Job current, List<string> left)
    {
        var names = string.Join(',', left);
        var command = AppJobs.OriginOf(current) == AppOrigin.Aspire ? $"{LeaveVariable}={names}" : $"-leave-volume {names}";
        return $"To continue without the data, deploy with {command}";
    }

    // Another task that only reads a volume, such as one for backups, does not keep the application on that data.
    private static List<VolumeWrite> FindLeft(Job from, Job to)
    {
        if (!AppJobs.IsGenerated(from)) return [];
        var written = NamesOf(WritesOf(to));
        return [.. WritesOf(from).Where(write => !written.Contains(write.Request.Source) && !HasMount(to, write))];
    }

    private static List<VolumeWrite> FindBegun(Job from, Job to)
    {
        var written = NamesOf(WritesOf(from));
        return [.. WritesOf(to).Where(write => !written.Contains(write.Request.Source) && !HasMount(from, write))];
    }

    /// <summary>Whether a mount is a kept folder of a task that another version has too.</summary>
    private static bool IsKeptFolder(VolumeWrite write, Job other) => AppFolders.KeptBy(write.Task).Contains(write.Folder) && HasTask(other, write);

    private static bool HasTask(Job job, VolumeWrite write) => job.TaskGroups.SelectMany(group => group.Tasks).Any(task => task.Name == write.Task.Name);

    private static bool HasMount(Job job, VolumeWrite write) => job.TaskGroups.Any(group => group.Tasks
        .Where(task => task.Name == write.Task.Name)
        .SelectMany(task => task.VolumeMounts)
        .Any(mount => group.Volumes.GetValueOrDefault(mount.Volume)?.Source == write.Request.Source));

    private static JobTask? FindServer(Job job, VolumeWrite database) =>
        job.TaskGroups.SelectMany(PostgresTasks.WritesOf).FirstOrDefault(write => write.Request.Source == database.Request.Source)?.Task;

    private static bool Exists(RegionState region, Job job, string name) =>
        region.Operator.HostVolumes.Values.Any(volume => volume.Name == name && volume.Namespace == job.Namespace)
        || region.Nodes.Any(node => node.HostVolumes.TryGetValue(name, out var configured) && string.IsNullOrEmpty(configured.Id));

    private static IEnumerable<VolumeWrite> WritesOf(Job job) => job.TaskGroups.SelectMany(VolumeWriters.WritesOf);

    private static List<string> NamesOf(IEnumerable<VolumeWrite> writes) => [.. writes.Select(write => write.Request.Source).Distinct()];

    private static string Describe(List<VolumeWrite> writes) => Describe(NamesOf(writes));

    private static string Describe(List<string> names) => $"{(names.Count == 1 ? "volume" : "volumes")} {string.Join(" and ", names)}";
}

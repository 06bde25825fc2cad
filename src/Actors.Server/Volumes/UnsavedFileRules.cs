using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Server.Volumes;

/// <summary>What a new version of a job means for files outside of volumes.</summary>
/// <param name="Text">Whole sentences.</param>
public sealed record FileNotice(string Text)
{
    /// <summary>The volumes that get the files. None: the text is a warning.</summary>
    public IReadOnlyList<string> Volumes { get; init; } = [];

    /// <summary>The node that has the files, and on which those volumes must be; or null.</summary>
    public Node? Node { get; init; }

    /// <summary>The group that has a database file outside of its volumes, or null.</summary>
    public string? DatabaseGroup { get; init; }
}

/// <summary>What one instance of a watched task has outside of its volumes.</summary>
/// <param name="IsCurrent">False: its node was asked and has not answered, so this is its last report.</param>
internal sealed record InstanceFiles(Allocation Allocation, JobTask Task, UnsavedFiles Files, bool IsCurrent = true);

/// <summary>Says which files an application would lose, and which line keeps them.</summary>
internal static class UnsavedFileRules
{
    /// <summary>The last reports of the instances. A group without any has that of its last one, whose files the node still keeps.</summary>
    public static IEnumerable<InstanceFiles> FindReports(RegionState state, Job job, DateTimeOffset now)
    {
        if (!AppJobs.IsGenerated(job)) return [];
        var allocations = state.AllocationsOfJob(new(job.Namespace, job.Id)).ToLookup(allocation => allocation.TaskGroup);
        return
            from taskGroup in job.TaskGroups
            from task in taskGroup.Tasks
            where AppFolders.IsWatched(job, taskGroup, task)
            from allocation in FindLatest([.. allocations[taskGroup.Name]], now)
            select new InstanceFiles(allocation, task, UnsavedFiles.Of(allocation.TaskStates.GetValueOrDefault(task.Name)));
    }

    public static bool WatchesFiles(Node node) => node.Attributes.GetValueOrDefault("kernel.name") == "linux";

    public static List<UnsavedPath> PathsOf(IEnumerable<InstanceFiles> instances)
    {
        var all = instances.SelectMany(instance => instance.Files.Paths);
        var paths = all.OrderByDescending(unsaved => unsaved.IsDataSource).DistinctBy(unsaved => (unsaved.Path, unsaved.Folder));
        return [.. paths.OrderBy(unsaved => unsaved.Path, StringComparer.Ordinal).Take(UnsavedFiles.MaxPaths)];
    }

    public static string AdviseKeeping(FolderSyntax syntax, JobTask task, IReadOnlyList<UnsavedPath> paths)
    {
        var folders = paths.Select(unsaved => unsaved.Folder).Where(folder => folder != "/").ToList();
        return folders.Count == 0
            ? "No volume can be mounted at /. To keep them, let the program write into a folder."
            : $"To keep them, add to {syntax.Place}: {syntax.KeepLine(task, folders)}";
    }

    public static string AdviseDiscarding(FolderSyntax syntax, JobTask task, IReadOnlyList<UnsavedPath> paths)
    {
        // The folder of a single file may be that of the whole program, and so may one such as /app.
        var disposable = paths.Select(unsaved => unsaved.Folder.LastIndexOf('/') == 0 || Path.HasExtension(unsaved.Path) ? unsaved.Path : unsaved.Folder);
        return $"If they may be lost, add instead: {syntax.DisposableLine(task, disposable)}";
    }

    public static string AdviseOnDenial(FolderSyntax syntax, JobTask task, string folder) =>
        $"To let it write there and keep the files, add to {syntax.Place}: {syntax.KeepLine(task, [folder])}";

    /// <param name="isReplaced">Whether the next version stops instances of a group.</param>
    public static IEnumerable<FileNotice> Plan(RegionState state, Job next, IEnumerable<InstanceFiles> reports, Func<string, bool> isReplaced) =>
        FolderSyntax.Of(next) is not { } syntax
            ? []
            : reports.GroupBy(report => (report.Allocation.TaskGroup, report.Task.Name))
                .SelectMany(instances => new TaskPlan(state, next, syntax, [.. instances], isReplaced(instances.Key.TaskGroup)).Describe());

    private static IEnumerable<Allocation> FindLatest(List<Allocation> allocations, DateTimeOffset now)
    {
        var alive = allocations.FindAll(allocation => !allocation.Terminal);
        if (alive.Count > 0) return alive.OrderBy(allocation => allocation.NameIndex);
        var recent = allocations.Where(allocation => now - allocation.ModifyTime < TimeSpan.FromDays(UnsavedFiles.KeptDays));
        return recent.OrderByDescending(allocation => allocation.CreateIndex).Take(1);
    }

    /// <param name="instances">Those of one task, in the order of their indexes.</param>
    private sealed class TaskPlan(RegionState state, Job next, FolderSyntax syntax, List<InstanceFiles> instances, bool isReplaced)
    {
        private readonly string _name = instances[0].Task.Name;
        private readonly TaskGroup? _group = next.TaskGroups.FirstOrDefault(group => group.Name == instances[0].Allocation.TaskGroup);

        private JobTask? Task => _group?.Tasks.FirstOrDefault(task => task.Name == _name);

        private IEnumerable<VolumeMount> NewMounts =>
            Task?.VolumeMounts.Where(mount => instances[0].Task.VolumeMounts.All(old => old.Destination != mount.Destination)) ?? [];

        public IEnumerable<FileNotice> Describe()
        {
            var disposable = Task is null ? [] : TaskMeta.Disposable.Read(Task.Meta);
            var paths = PathsOf(instances).Where(unsaved => !disposable.Any(path => UnsavedFiles.IsWithin(unsaved.Path, path)));
            var isMounted = paths.ToLookup(unsaved => MountOf(unsaved.Path) is not null);
            if (isMounted[true].Any())
            {
                foreach (var notice in DescribeTakeover([.. isMounted[true]])) yield return notice;
            }

            if (isMounted[false].Any()) yield return DescribeLoss([.. isMounted[false]]);
            if (DescribeUnknown() is { } unknown) yield return new FileNotice(unknown);
            var denied = instances.Select(instance => instance.Files.Denied).OfType<string>().FirstOrDefault(folder => MountOf(folder) is null);
            if (denied is not null && Task is { } task)
                yield return new FileNotice($"{_name} may not write to {denied}.\n{AdviseOnDenial(syntax, task, denied)}");
        }

        private VolumeMount? MountOf(string path) => Task is { } task ? AppFolders.FindMount(task, path) : null;

        private FileNotice DescribeLoss(List<UnsavedPath> paths)
        {
            var found = $"{_name} has files outside of its volumes: {UnsavedFiles.Describe(paths)}.";
            if (Task is not { } task) return new FileNotice($"{found} This version removes it. {DescribeCopies(instances)}");
            var hasDatabase = paths.Exists(UnsavedPath.IsDatabase);
            var advice = $"{AdviseKeeping(syntax, task, paths)}\n{AdviseDiscarding(syntax, task, paths)}";
            return new FileNotice($"{found} {DescribeEffect(hasDatabase)}\n{advice}") { DatabaseGroup = hasDatabase ? _group!.Name : null };
        }

        private string DescribeEffect(bool hasDatabase)
        {
            if (hasDatabase)
                return "Each update stops it first, and passes on its database and its new data files. They have no backup, and it cannot leave its node.";
            var isGone = isReplaced || instances[0].Allocation.Terminal;
            return isGone ? $"This version starts without them. {DescribeCopies(instances)}" : "Its next update starts without them.";
        }

        private IEnumerable<FileNotice> DescribeTakeover(List<UnsavedPath> paths)
        {
            var owners = instances.FindAll(instance => instance.Files.Paths.Any(paths.Contains));
            var source = owners[0];
            var mounts = paths.Select(unsaved => MountOf(unsaved.Path)!).Distinct().ToList();
            if (mounts.Select(mount => FindObstacle(mount, source.Allocation)).OfType<string>().FirstOrDefault() is { } obstacle)
            {
                yield return new FileNotice($"{_name} starts without its files in {UnsavedFiles.Describe(paths)}, because {obstacle}. {DescribeCopies(owners)}");
                yield break;
            }

            var volumes = mounts.Select(mount => _group!.Volumes[mount.Volume].Source).Distinct().ToList();
            var taken = UnsavedFiles.Describe(source.Files.Paths.Where(paths.Contains));
            yield return new FileNotice($"{_name}: {taken} → {string.Join(" and ", volumes.Select(name => $"volume {name}"))}")
            {
                Volumes = volumes,
                Node = state.FindNode(source.Allocation.NodeId),
            };
            if (owners.Count == 1) yield break;
            yield return new FileNotice($"{owners.Count} instances of {_name} have their own files. The volume gets only those of allocation "
                + $"{source.Allocation.Id.Short}. {DescribeCopies(owners[1..])}");
        }

        private string? FindObstacle(VolumeMount mount, Allocation source)
        {
            if (ContainerDatabases.WhyNoTakeover(state, next, _group!, Task!, mount, source, instances.Count) is { } obstacle) return obstacle;
            var name = _group!.Volumes[mount.Volume].Source;
            var local = state.VolumesOn(source.NodeId).FirstOrDefault(volume => volume.Namespace == next.Namespace && volume.Name == name);
            var isEmpty = local is null || NodeKeys.EmptyVolumes.Read(state.FindNode(source.NodeId)!.Attributes).Contains(local.Id);
            return isEmpty ? null : $"volume {name} has data already";
        }

        private string? DescribeUnknown()
        {
            var running = instances.FindAll(instance => !instance.Allocation.Terminal);
            var unwatched = running.Find(instance => state.FindNode(instance.Allocation.NodeId) is { } node && !WatchesFiles(node));
            if (unwatched is not null && NewMounts.FirstOrDefault() is { } mount)
            {
                return $"This version deletes what {_name} has written in {mount.Destination}, because node {unwatched.Allocation.NodeName} "
                    + "cannot keep files. Save them first. Only nodes with Linux keep them.";
            }

            return isReplaced && running.Find(instance => !instance.IsCurrent) is { } silent
                ? $"Node {silent.Allocation.NodeName} did not say whether {_name} has new files outside of its volumes."
                : null;
        }

        private static string DescribeCopies(List<InstanceFiles> owners)
        {
            var nodes = owners.Where(owner => owner.Files.Paths.Count > 0).Select(owner => owner.Allocation.NodeName).Distinct().ToList();
            return nodes.Count == 1
                ? $"Node {nodes[0]} keeps a copy for {UnsavedFiles.KeptDays} days."
                : $"Their nodes keep copies for {UnsavedFiles.KeptDays} days.";
        }
    }
}

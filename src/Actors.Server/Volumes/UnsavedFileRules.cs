using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State;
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

    /// <summary>The version replaces a running instance that has such a file.</summary>
    public bool DropsDatabase { get; init; }
}

/// <summary>What one instance of a watched task has outside of its volumes.</summary>
/// <param name="IsCurrent">False: its node was asked and has not answered, so this is its last report.</param>
internal sealed record InstanceFiles(Allocation Allocation, JobTask Task, UnsavedFiles Files, bool IsCurrent = true);

/// <summary>Says which files an application would lose, and which line keeps them.</summary>
internal static class UnsavedFileRules
{
    /// <summary>The type of the task event that says where a node has put the files of an ended container.</summary>
    internal const string KeptEvent = "Files Kept";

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

        private bool IsRolling => _group!.Count > 1 && instances.Count > 1;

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

        private VolumeMount? MountOf(string path) =>
            Task?.VolumeMounts.Where(mount => UnsavedFiles.IsWithin(path, mount.Destination)).MaxBy(mount => mount.Destination.Length);

        private FileNotice DescribeLoss(List<UnsavedPath> paths)
        {
            var found = $"{_name} has files outside of its volumes: {UnsavedFiles.Describe(paths)}.";
            if (Task is not { } task) return DescribeRemoval(found, paths);
            var isGone = isReplaced || instances[0].Allocation.Terminal;
            var effect = isGone ? $"This version starts without them. {DescribeCopies(instances)}" : "It loses them with its next update or restart.";
            var hasDatabase = paths.Exists(UnsavedPath.IsDatabase);
            return new FileNotice($"{found} {effect}\n{AdviseKeeping(syntax, task, paths)}\n{AdviseDiscarding(syntax, task, paths)}")
            {
                DatabaseGroup = hasDatabase ? _group!.Name : null,
                DropsDatabase = hasDatabase && isReplaced && !instances[0].Allocation.Terminal,
            };
        }

        // Whoever renames a service does not mean to remove its data.
        private FileNotice DescribeRemoval(string found, List<UnsavedPath> paths)
        {
            var text = $"{found} This version removes it. {DescribeCopies(instances)}";
            var current = state.FindJob(instances[0].Allocation.JobId)?.Job;
            var mayBeRenamed = current is not null && next.TaskGroups.Any(group => current.TaskGroups.All(old => old.Name != group.Name));
            var runsDatabase = paths.Exists(UnsavedPath.IsDatabase) && !instances[0].Allocation.Terminal;
            const string Advice = "If you have renamed it, return to the old name. Otherwise, remove it in a deployment that adds no service.";
            return mayBeRenamed && runsDatabase ? new FileNotice($"{text}\n{Advice}") { DropsDatabase = true } : new FileNotice(text);
        }

        private IEnumerable<FileNotice> DescribeTakeover(List<UnsavedPath> paths)
        {
            var owners = instances.FindAll(instance => instance.Files.Paths.Any(paths.Contains));
            var source = owners[0];
            var mounts = paths.Select(unsaved => MountOf(unsaved.Path)!).Distinct().ToList();
            var node = state.FindNode(source.Allocation.NodeId);
            if (mounts.Select(mount => FindObstacle(mount, node)).OfType<string>().FirstOrDefault() is { } obstacle)
            {
                var loss = $"{_name} starts without its files in {UnsavedFiles.Describe(paths)}";
                var dropsDatabase = paths.Exists(UnsavedPath.IsDatabase) && isReplaced && IsRolling;
                var way = dropsDatabase ? $"\n{AdviseDiscarding(syntax, Task!, paths)}" : "";
                yield return new FileNotice($"{loss}, because {obstacle}. {DescribeCopies(owners)}{way}") { DropsDatabase = dropsDatabase };
                yield break;
            }

            var volumes = mounts.Select(mount => _group!.Volumes[mount.Volume].Source).Distinct().ToList();
            var taken = UnsavedFiles.Describe(source.Files.Paths.Where(paths.Contains));
            yield return new FileNotice($"{_name}: {taken} → {string.Join(" and ", volumes.Select(name => $"volume {name}"))}")
            {
                Volumes = volumes,
                Node = node,
            };
            if (paths.Find(UnsavedPath.IsDatabase) is { } database && OfferCopies(source, database) is { } offer) yield return new FileNotice(offer);
            if (owners.Count == 1) yield break;
            yield return new FileNotice($"{owners.Count} instances of {_name} have their own files. The volume gets only those of allocation "
                + $"{source.Allocation.Id.Short}. {DescribeCopies(owners[1..])}");
        }

        // After a restart or an earlier update, the database that the volume gets is a new one.
        private string? OfferCopies(InstanceFiles source, UnsavedPath database)
        {
            const int Shown = 3;
            var others = state.AllocationsOfJob(new(next.Namespace, next.Id)).Where(other => other.TaskGroup == _group!.Name && other.Terminal);
            var copies = (
                from allocation in others.Prepend(source.Allocation).DistinctBy(known => known.Id)
                from kept in allocation.TaskStates.GetValueOrDefault(_name)?.Events ?? []
                where kept.Type == KeptEvent
                orderby kept.At descending
                select $"\n  {allocation.NodeName}: {kept.DisplayMessage}").Skip(source.Allocation.Terminal ? 1 : 0).Take(Shown).ToList();
            if (copies.Count == 0) return null;
            var mount = MountOf(database.Path)!;
            return $"{_name} has lost files before, so {database.Path} may lack earlier data.{string.Concat(copies)}\n"
                + $"To return to a copy, pack it on its node: tar -C <copy>{mount.Destination} -cf data.tar .\n"
                + $"After this deployment, load it: pbm volume import {_group!.Volumes[mount.Volume].Source} data.tar";
        }

        private string? FindObstacle(VolumeMount mount, Node? node)
        {
            var name = _group!.Volumes.GetValueOrDefault(mount.Volume)?.Source;
            if (node?.Status != NodeStatus.Ready) return "the node that has them is not ready";
            if (!AppFolders.FindReceivers(_group, Task!).Contains(mount)) return $"the mount at {mount.Destination} is filled otherwise";
            if (_group.Update?.Canary > 0) return "its new instances start before the old ones stop";
            if (IsRolling) return "its instances are replaced one by one. Deploy this version with one instance first";

            var existing = state.Operator.HostVolumes.Values.Where(volume => volume.Namespace == next.Namespace && volume.Name == name).ToList();
            if (existing.Count == 0) return state.Nodes.Any(other => other.HostVolumes.ContainsKey(name!)) ? $"volume {name} is a folder of a node" : null;
            if (existing.Find(volume => state.NodeOf(volume)?.Id == node.Id) is not { } local) return $"volume {name} is on another node";
            return NodeKeys.EmptyVolumes.Read(node.Attributes).Contains(local.Id) ? null : $"volume {name} has data already";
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

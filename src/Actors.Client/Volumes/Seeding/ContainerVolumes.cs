using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Actors.Client.Artifacts;
using Actors.Client.Tasks.Hooks;
using Actors.Client.Volumes.Unsaved;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Drivers;
using Actors.Drivers.Docker;
using Actors.Machine;

namespace Actors.Client.Volumes.Seeding;

/// <summary>Prepares the mounts of a container as its <see cref="TaskMeta"/> says: fills new volumes, finds subpaths, and adds instance volumes.</summary>
internal sealed class ContainerVolumes(TaskStart start)
{
    private const string Unpacked = "unpacked";
    private const int HashDigits = 16;
    private const int MaxFiles = 1_000_000;
    private const UnixFileMode ForAll = (UnixFileMode)0b111_111_111;

    private JobTask Definition => start.Origin.Task;

    private IEnumerable<int> Indexes => Enumerable.Range(0, start.Mounts.Count);

    public bool IsNeeded => Definition.Meta.ContainsKey(TaskMeta.InstanceVolumes)
        || Indexes.Any(index => (SeedOf(index) ?? SubpathOf(index)) is not null || CopiedPathsOf(index).Count > 0)
        || (start.Mounts.Count > 0 && AppJobs.IsGenerated(start.Origin.Job));

    /// <summary>Whether an artifact is the first content of a volume that has data already.</summary>
    public bool IsObsolete(TaskArtifact artifact) => Indexes.Any(index =>
        artifact.Destination == TaskMeta.SeedArchive(index) && SeedOf(index) == TaskMeta.Once && !VolumeSeed.IsEmpty(start.Mounts[index].HostPath));

    /// <summary>Whether a main task of the allocation has folders that survive a restart, but not a replacement.</summary>
    public bool HasInstanceVolumes()
    {
        var folder = PinnedVolume.FolderOf(start.Paths);
        if (!Directory.Exists(folder)) return false;
        var names = new DirectoryInfo(folder).GetDirectories().Select(volume => volume.Name);
        var owners = names.Where(name => name.Length > HashDigits).Select(name => name[..^(HashDigits + 1)]).ToHashSet();
        return start.Origin.Group.Tasks.Any(task => task.Lifecycle is not { Sidecar: false } && owners.Contains(task.Name));
    }

    /// <exception cref="DriverException">A volume cannot be filled.</exception>
    public async Task<IReadOnlyList<TaskMount>> PrepareAsync(TaskConfig task, ImageFiles image, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var index in Indexes.Where(MayChange)) await SeedAsync(index, image, cancellationToken).ConfigureAwait(false);
            var mounts = Indexes.Select(index => WithSubpath(task, index)).ToList();
            var listed = TaskMeta.InstanceVolumes.Read(Definition.Meta);
            foreach (var inside in listed.SelectMany(path => path == TaskMeta.FromImage ? image.Volumes : [path]).Distinct())
                mounts.Add(await MakeInstanceVolumeAsync(task, inside, image, cancellationToken).ConfigureAwait(false));
            return mounts;
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException or ArtifactException or TaskHookException)
        {
            throw new DriverException($"Cannot prepare the volumes: {e.Message}", recoverable: e is IOException, e);
        }
    }

    private string? SeedOf(int index) => TaskMeta.Seed(index).Read(Definition.Meta);

    private IReadOnlyList<string> CopiedPathsOf(int index) => NodeTools.CopiedPaths(index).Read(Definition.Meta);

    private string? SubpathOf(int index) => TaskMeta.Subpath(index).Read(Definition.Meta);

    // The job must have the right to write, and folders that an operator offers keep their owner and content.
    private bool MayChange(int index)
    {
        if (index >= Definition.VolumeMounts.Count) return false;
        var request = start.Origin.Group.Volumes[Definition.VolumeMounts[index].Volume];
        return request.IsHost() && !request.ReadOnly && start.Client.Volumes.IsManaged(request.SourceFor(start.Origin.Allocation.NameIndex));
    }

    // The owner of shared files must not depend on which task starts first.
    private bool IsShared(int index) => start.Origin.Job.TaskGroups.SelectMany(group => group.Tasks)
        .Count(task => task.VolumeMounts.Any(mount => mount.Volume == Definition.VolumeMounts[index].Volume)) > 1;

    private async Task SeedAsync(int index, ImageFiles image, CancellationToken cancellationToken)
    {
        var (mount, seed) = (start.Mounts[index], SeedOf(index));
        await TakeOverAsync(index, image, cancellationToken).ConfigureAwait(false);
        if (seed == TaskMeta.FromImage) await FillFromImageAsync(mount, IsShared(index), image, cancellationToken).ConfigureAwait(false);
        if (CopiedPathsOf(index) is { Count: > 0 } copied)
            await VolumeSeed.FillAsync(mount.HostPath, work => CopyAsync(copied, work, image, cancellationToken), cancellationToken).ConfigureAwait(false);
        if (seed is not (TaskMeta.Once or TaskMeta.Update)) return;

        var path = Path.Combine(start.Paths.Task, TaskMeta.SeedArchive(index));
        using var file = PlainFiles.OpenToRead(start.Paths.Allocation, path);
        if (seed == TaskMeta.Once)
        {
            await VolumeSeed.FillAsync(mount.HostPath, UnpackArchiveAsync, cancellationToken).ConfigureAwait(false);
        }
        else
        {
            ReportConflicts(mount, await VolumeSeed.UpdateAsync(mount.HostPath, UnpackArchiveAsync, cancellationToken).ConfigureAwait(false));
        }

        using var folder = SafePaths.MakeDirectory(start.Paths.Allocation, Path.GetDirectoryName(path)!);
        File.Delete(folder.At(Path.GetFileName(path)));

        async Task<string?> UnpackArchiveAsync(string work)
        {
            if (file is null) return null;
            await using var archive = new GZipStream(new FileStream(file, FileAccess.Read), CompressionMode.Decompress);
            var content = await UnpackAsync(archive, work, cancellationToken).ConfigureAwait(false) ?? throw new InvalidDataException(
                $"{TaskMeta.SeedArchive(index)} must have one folder with all files");
            if (Environment.IsPrivilegedProcess && !IsShared(index) && await image.FindUserAsync(cancellationToken).ConfigureAwait(false) is { } user)
                TaskOwner.GiveTree(work, content, user);
            return content;
        }
    }

    /// <returns>A folder with these files, and with the content of these folders.</returns>
    private async Task<string?> CopyAsync(IReadOnlyList<string> paths, string work, ImageFiles image, CancellationToken cancellationToken)
    {
        var content = MakeOpenFolder(work);
        foreach (var (index, path) in paths.Index())
        {
            await using var archive = await image.OpenAsync(path, cancellationToken).ConfigureAwait(false)
                ?? throw new InvalidDataException($"the image has no {path}");
            var own = Directory.CreateDirectory(Path.Combine(work, $"{index}")).FullName;
            var folder = await UnpackAsync(archive, own, cancellationToken).ConfigureAwait(false) ?? Path.Combine(own, Unpacked);
            SafePaths.Merge(folder, work, content);
        }

        await LetUserWriteAsync(content, image, cancellationToken).ConfigureAwait(false);
        return content;
    }

    /// <summary>Merges the image into a kept folder, and gives any empty volume the files that the previous container had there.</summary>
    private async Task TakeOverAsync(int index, ImageFiles image, CancellationToken cancellationToken)
    {
        var mount = start.Mounts[index];
        var isNew = OperatingSystem.IsLinux() && VolumeSeed.IsEmpty(mount.HostPath);
        var takeover = isNew ? FileTakeover.Find(start, Definition.VolumeMounts[index].Volume) : null;
        var isTaken = false;
        if (SeedOf(index) == TaskMeta.Merge)
        {
            var merge = VolumeSeed.MergeAsync(mount.HostPath, image.ImageId, work => UnpackFolderAsync(mount.TaskPath, work), AddAsync, cancellationToken);
            ReportConflicts(mount, await merge.ConfigureAwait(false));
            await FollowUserAsync(mount.HostPath, image, cancellationToken).ConfigureAwait(false);
        }
        else if (takeover is not null)
        {
            await VolumeSeed.FillAsync(mount.HostPath, UnpackWithFilesAsync, cancellationToken).ConfigureAwait(false);
        }

        if (isTaken) takeover!.Complete();

        async Task<string?> UnpackWithFilesAsync(string work)
        {
            var hasSameImage = Equals(takeover.Owner.Config.GetValueOrDefault("image"), Definition.Config.GetValueOrDefault("image"));
            var content = hasSameImage ? await UnpackFolderAsync(takeover.Folder, work).ConfigureAwait(false) : MakeOpenFolder(work);
            await AddAsync(content).ConfigureAwait(false);
            return content;
        }

        async Task<string> UnpackFolderAsync(string folder, string work)
        {
            await using var archive = await image.OpenAsync(folder, cancellationToken).ConfigureAwait(false);
            var content = archive is null
                ? MakeOpenFolder(work)
                : await UnpackAsync(archive, work, cancellationToken).ConfigureAwait(false) ?? throw new InvalidDataException(
                    $"{folder} is a file of the image. Give its folder the volume");
            await LetUserWriteAsync(content, image, cancellationToken).ConfigureAwait(false);
            return content;
        }

        async Task AddAsync(string content)
        {
            if (takeover is null) return;
            await takeover.CopyAsync(content, cancellationToken).ConfigureAwait(false);
            await LetUserWriteAsync(content, image, cancellationToken).ConfigureAwait(false);
            isTaken = true;
        }
    }

    private static string MakeOpenFolder(string work)
    {
        var folder = Directory.CreateDirectory(Path.Combine(work, "empty")).FullName;
        ThisMachine.Files.SetMode(folder, ForAll);
        return folder;
    }

    // The files of an image mostly belong to root, whatever its user is. An agent that is not root cannot give them away.
    private static async Task LetUserWriteAsync(string content, ImageFiles image, CancellationToken cancellationToken)
    {
        const UnixFileMode Writable = (UnixFileMode)0b110_110_110;
        if (await image.FindUserAsync(cancellationToken).ConfigureAwait(false) is not { } user) return;
        if (Environment.IsPrivilegedProcess)
        {
            TaskOwner.GiveTree(Path.GetDirectoryName(content)!, content, user);
            return;
        }

        var withoutLinks = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };
        foreach (var path in Directory.EnumerateFileSystemEntries(content, "*", withoutLinks).Append(content))
            ThisMachine.Files.SetMode(path, ThisMachine.Files.GetMode(path) | Writable);
    }

    // A later version may run as another user.
    private static async Task FollowUserAsync(string volume, ImageFiles image, CancellationToken cancellationToken)
    {
        if (!Environment.IsPrivilegedProcess || await image.FindUserAsync(cancellationToken).ConfigureAwait(false) is not { } user) return;
        if (ThisMachine.Files.OwnersOf(volume)?.User != user.User) TaskOwner.GiveTree(Path.GetDirectoryName(volume)!, volume, user);
    }

    private void ReportConflicts(TaskMount mount, IReadOnlyList<string> kept)
    {
        if (kept.Count == 0) return;
        var names = kept.Count == 1 ? kept[0] : $"{kept[0]} and {kept.Count - 1} more";
        start.Control.Tell(TaskEventTypes.TaskSetup, $"The volume at {mount.TaskPath} keeps its own version of {names}, which a task has changed");
    }

    private Task FillFromImageAsync(TaskMount mount, bool isShared, ImageFiles image, CancellationToken cancellationToken)
    {
        return VolumeSeed.FillAsync(mount.HostPath, UnpackImageAsync, cancellationToken);

        async Task<string?> UnpackImageAsync(string work)
        {
            var user = await image.FindUserAsync(cancellationToken).ConfigureAwait(false);
            await using var archive = await image.OpenAsync(mount.TaskPath, cancellationToken).ConfigureAwait(false);
            if (archive is null || await UnpackAsync(archive, work, cancellationToken).ConfigureAwait(false) is not { } content) return null;

            // An empty folder of root says nothing, and another task of the volume may have another user.
            if (ThisMachine.Files.OwnersOf(content)?.User == 0 && VolumeSeed.IsEmpty(content) && isShared) return null;

            // With Docker, the container could not write to such a volume.
            if (user is not null && ThisMachine.Files.OwnersOf(content)?.User == 0) TaskOwner.Give(content, user.Value.User, null);
            return content;
        }
    }

    /// <returns>The only folder of the archive; null: it has something else.</returns>
    private async Task<string?> UnpackAsync(Stream archive, string work, CancellationToken cancellationToken)
    {
        var limits = start.Client.Options.Artifacts with { MaxFiles = MaxFiles };
        var into = Path.Combine(work, Unpacked);
        await new Unpacker(into, limits, asWritten: true).TarAsync(archive, cancellationToken).ConfigureAwait(false);
        return new DirectoryInfo(into).GetFileSystemInfos() is [DirectoryInfo { LinkTarget: null } only] ? only.FullName : null;
    }

    private TaskMount WithSubpath(TaskConfig task, int index)
    {
        var mount = start.Mounts[index];
        var root = Path.TrimEndingDirectorySeparator(mount.HostPath);
        if (SubpathOf(index) is not { } subpath) return mount;
        var path = Path.TrimEndingDirectorySeparator(SafePaths.Inside(root, subpath));
        if (path == root) return mount;
        if (!Path.Exists(path))
        {
            if (mount.ReadOnly && !MayChange(index)) throw new IOException($"the volume for {mount.TaskPath} has no \"{subpath}\"");
            using var made = SafePaths.MakeDirectory(root, path);
            if (MayChange(index)) ThisMachine.Files.SetMode(made.Path, ForAll);
        }

        return mount with { HostPath = PinnedVolume.Pin(task, root, path) };
    }

    private async Task<TaskMount> MakeInstanceVolumeAsync(TaskConfig task, string inside, ImageFiles image, CancellationToken cancellationToken)
    {
        var name = $"{task.Task}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(inside)))[..HashDigits]}";
        var mount = new TaskMount(Path.Combine(PinnedVolume.MakeFolder(task), name), inside, ReadOnly: false);
        if (!Directory.Exists(mount.HostPath)) ThisMachine.Files.SetMode(Directory.CreateDirectory(mount.HostPath).FullName, ForAll);
        await FillFromImageAsync(mount, isShared: false, image, cancellationToken).ConfigureAwait(false);
        return mount;
    }
}

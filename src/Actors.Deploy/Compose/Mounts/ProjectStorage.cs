using Actors.Contracts.Jobs;

namespace Actors.Deploy.Compose;

/// <summary>The host volume that stands for a path of the project or the machine.</summary>
/// <param name="Origin">The path that the whole volume stands for.</param>
internal sealed record PathVolume(string Name, string Origin)
{
    public string Subpath { get; init; } = "";

    /// <summary><see cref="TaskMeta.Once"/> or <see cref="TaskMeta.Update"/>; null: no files are copied into it.</summary>
    public string? Seed { get; init; }

    /// <summary>The address of the files that an earlier deployment has uploaded; null: they are uploaded now.</summary>
    public string? Archive { get; init; }
}

/// <summary>Decides which mounted paths are volumes. All services get the same answer, so they share what they share with Docker Compose.</summary>
internal sealed class ProjectStorage(ComposeReader reader, ComposeTarget target, List<ComposeTask> tasks)
{
    private readonly Dictionary<string, PathVolume?> _decided = new(StringComparer.Ordinal);

    private readonly ILookup<string, Use> _uses = tasks.SelectMany(task => task.Mounts.Written, (task, mount) => new Use(task, mount))
        .Where(use => use.Mount.Kind is MountKind.Project or MountKind.Machine).ToLookup(use => use.Mount.Source, StringComparer.Ordinal);

    public ComposeTask? TaskOf(string? service) => tasks.Find(task => task.Service.Name == service);

    public bool LendsVolumes(string service) =>
        tasks.Exists(task => reader.Texts(task.Service["volumes_from"]).Exists(name => name.Split(':')[0] == service));

    /// <returns>Null: each instance gets a copy, or nothing can be mounted.</returns>
    public PathVolume? VolumeOf(string path)
    {
        if (!_decided.TryGetValue(path, out var volume))
            _decided[path] = volume = _uses[path].First().Mount.Kind == MountKind.Machine ? OfMachine(path) : OfProject(path);
        return volume;
    }

    /// <summary>A folder without those in it that have volumes of their own. The whole project is uploaded without its history and its secrets.</summary>
    public ProjectUpload UploadOf(string path, bool isSeed)
    {
        var inner = _uses.Select(uses => uses.Key).Where(other => other != path && MountSyntax.IsWithin(other, path));
        var excluded = inner.Where(other => VolumeOf(other) is { Subpath: "", Seed: not TaskMeta.Update });
        if (IsWholeProject(path))
        {
            var secrets = reader.Entries(reader.File.Root["secrets"]).Select(secret => secret["file"]).OfType<YamlValue>();
            var envFiles = tasks.SelectMany(task => reader.Items(task.Service["env_file"])).Select(item => item["path"] ?? item);
            var named = secrets.Concat(envFiles).Select(file => file.FullPath(reader.Expand(file)?.Text ?? ".env"));
            excluded = [.. excluded, .. named, .. reader.File.Loader.Paths, Path.Combine(path, ".git"), Path.Combine(reader.File.Folder, ".git")];
        }

        return new ProjectUpload(path, [.. excluded.Distinct().Order(StringComparer.Ordinal)], isSeed);
    }

    public bool IsWholeProject(string path) => MountSyntax.IsWithin(reader.File.Folder, path);

    private PathVolume? OfMachine(string path)
    {
        if (PathRules.OfSystem().IsMatch(path) || PathRules.FileName().IsMatch(path))
            return null;

        // The name must be the same for everybody who deploys.
        var home = (reader.File.Variables.Find("HOME") ?? reader.File.Variables.Find("USERPROFILE"))?.Text.Replace('\\', '/');
        var isOfUser = home is { Length: > 1 } && MountSyntax.IsWithin(path, home) && _uses[path].Any(use => !use.IsWrittenOut);
        var own = new PathVolume(VolumeNames.Unique(target, "machine", isOfUser ? $"~{path[home!.Length..]}" : path), path);
        return target.HasVolume(own.Name) ? own : WithinOther(path) ?? own;
    }

    private PathVolume? OfProject(string path)
    {
        var uses = _uses[path].ToList();
        var ofFile = new PathVolume(VolumeNames.Unique(target, "file", Relative(path)), path) { Subpath = Path.GetFileName(path) };
        if (File.Exists(path) || target.HasVolume(ofFile.Name))
        {
            var isDatabase = PathRules.DataFile().IsMatch(path);
            var isWritten = uses.Exists(use => !use.Mount.IsReadOnly)
                && (isDatabase || target.HasVolume(ofFile.Name) || !uses.Exists(use => use.PrefersCopy || IsSettingsFile(use)));
            return isWritten ? WithSeed(ofFile, hasFiles: File.Exists(path), isDatabase) : null;
        }

        var entries = EntriesOf(path);
        var own = new PathVolume(FolderName(path, uses), path);
        var isData = !IsWholeProject(path) && (entries?.Exists(PathRules.DataFile().IsMatch) != false || uses.Exists(IsDataFolder));
        if (target.HasVolume(own.Name))
            return WithSeed(own, entries is not [], isData);
        if (!Directory.Exists(path) && uses.Exists(use => PathRules.FileName().IsMatch(use.Mount.Target)))
            return null;
        if (entries is not [] && !isData && uses.Exists(use => use.PrefersCopy))
            return null;
        if (WithinOther(path) is { } outer && (outer.Seed != TaskMeta.Update || !isData))
            return outer;
        return uses.TrueForAll(use => use.Mount.IsReadOnly) ? null : WithSeed(own, entries is not [], isData);
    }

    private PathVolume WithSeed(PathVolume volume, bool hasFiles, bool isData)
    {
        var running = _uses[volume.Origin].SelectMany(use => use.Task.Service.RunningMounts).FirstOrDefault(mount => mount.Volume == volume.Name);
        if (running is null || !target.HasVolume(volume.Name))
            return volume with { Seed = !hasFiles ? null : isData ? TaskMeta.Once : TaskMeta.Update };
        var isRenewed = running.Seed == TaskMeta.Update && hasFiles;
        return running.Archive is null ? volume : volume with { Seed = running.Seed, Archive = isRenewed ? null : running.Archive };
    }

    // A folder within another mounted one is a part of that one's volume, and stays so when the other is no longer mounted.
    private PathVolume? WithinOther(string path)
    {
        for (var end = path.LastIndexOfAny(['/', '\\']); end > 0; end = path.LastIndexOfAny(['/', '\\'], end - 1))
        {
            var outer = path[..end];
            if (_uses[outer].FirstOrDefault()?.Mount.Kind == _uses[path].First().Mount.Kind && !IsWholeProject(outer) && VolumeOf(outer) is { } volume)
                return volume with { Subpath = $"{volume.Subpath}{path[end..].Replace('\\', '/')}".TrimStart('/') };
        }

        return _uses[path].Select(use => RunningMount.At(use.Task.Service, use.Mount.Target)).OfType<RunningMount>()
            .Where(mount => mount.Seed != TaskMeta.Update && path.Replace('\\', '/').EndsWith($"/{mount.Subpath}", StringComparison.Ordinal))
            .Select(mount => new PathVolume(mount.Volume, path) { Subpath = mount.Subpath }).FirstOrDefault();
    }

    // An existing volume may have the plain name, which several folders can share. Data that is there keeps it.
    private string FolderName(string path, List<Use> uses)
    {
        var (relative, simplified) = (Relative(path), App.NameOf(Relative(path)));
        var (plain, unique) = (VolumeNames.Plain(target, simplified), VolumeNames.Unique(target, "folder", relative));
        var isNamed = reader.Entries(reader.File.Root["volumes"]).Any(volume => volume.Key == simplified);
        if (target.HasVolume(unique))
            return unique;
        if (!target.HasVolume(plain))
            return relative == simplified && !isNamed ? plain : unique;

        var isShared = isNamed || _uses.Any(other => other.Key != path && App.NameOf(Relative(other.Key)) == simplified);
        var isInUse = uses.Exists(use => RunningMount.At(use.Task.Service, use.Mount.Target)?.Volume == plain);
        if (isShared && isInUse && (isNamed || relative != simplified))
            reader.Note(uses[0].Mount.Place, $"{relative} keeps the volume {plain}, which another mount may have too. To separate them, use named volumes");
        return isInUse || !isShared || (relative == simplified && !isNamed) ? plain : unique;
    }

    private string Relative(string path) => Path.GetRelativePath(reader.File.Folder, path.Replace('\0', ' ')).Replace('\\', '/');

    private bool IsDataFolder(Use use) => !PathRules.SettingsPlace().IsMatch(use.Mount.Target)
        && (PathRules.DataFolder().IsMatch(use.Mount.Target) || PathRules.DataFolder().IsMatch(Path.GetFileName(Relative(use.Mount.Source))));

    private static bool IsSettingsFile(Use use) => PathRules.SettingsFile().IsMatch(use.Mount.Target)
        || use.Mount.Target.Contains("/import/", StringComparison.Ordinal) || use.Task.Files.HasSecret(use.Mount.Place, use.Mount.Source);

    /// <returns>Null: it cannot be read, as is usual for the files of a database.</returns>
    private static List<string>? EntriesOf(string path)
    {
        try
        {
            var all = Directory.Exists(path) ? Directory.EnumerateFileSystemEntries(path) : [];
            return [.. all.Where(entry => Path.GetFileName(entry) is not (".gitkeep" or ".gitignore" or ".keep"))];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private sealed record Use(ComposeTask Task, ComposeMount Mount)
    {
        public bool IsWrittenOut => (Mount.Place["source"] ?? Mount.Place).Text?.StartsWith(Mount.Written, StringComparison.Ordinal) == true;

        /// <summary>A volume would tie the service to one node for nothing.</summary>
        public bool PrefersCopy => PathRules.SettingsPlace().IsMatch(Mount.Target) || Task.Count > 1;
    }
}

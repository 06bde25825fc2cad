using Actors.Contracts.Collections;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>A host volume in a container.</summary>
/// <param name="Volume">Its name in the region.</param>
/// <param name="ChangesVolume">The service writes to it, or the node copies files into it.</param>
internal sealed record HostMount(string Volume, string Inside, bool IsReadOnly, bool ChangesVolume, YamlValue Place);

/// <summary>Gives each mount of a service, and each <c>VOLUME</c> of its image, a place in the region.</summary>
internal sealed class TaskMounts(
    ComposeReader reader, ComposeService service, ComposeTarget target, TaskFiles files, NodeNeeds needs, TaskEnvironment environment)
{
    public List<ComposeMount> Written { get; } = new MountSyntax(reader).Read(service.Value);

    public List<HostMount> Volumes { get; } = [];

    public List<ComposeMount> Memory => Written.FindAll(mount => mount.Kind == MountKind.Memory);

    /// <summary>Tells the node how to prepare the mounts.</summary>
    public EquatableMap<string> Meta { get; private set; } = TaskMeta.InstanceVolumes.With(EquatableMap<string>.Empty, [TaskMeta.FromImage]);

    /// <summary>By the name of the host volume.</summary>
    public Dictionary<string, BackupSettings> Backups { get; } = [];

    public void Read(ProjectStorage storage)
    {
        var lenders = reader.Texts(service["volumes_from"]).Select(name => storage.TaskOf(name.Split(':')[0])).OfType<ComposeTask>();

        // A one-off service often has a database's image for its tools. That must not tie its group to a node.
        var owners = service.MustComplete && !storage.LendsVolumes(service.Name) ? lenders : lenders.Append(storage.TaskOf(service.Name)!);
        var ofImages = owners.SelectMany(task => task.Mounts.OfImage(task.Image, isAlone: task.Count <= 1 && !storage.LendsVolumes(task.Service.Name)));
        foreach (var mount in Written.Concat(ofImages).DistinctBy(mount => mount.Target))
        {
            switch (mount.Kind)
            {
                case MountKind.Unnamed:
                    AddUnnamed(mount, storage.TaskOf(mount.Source));
                    break;
                case MountKind.Named:
                    AddNamed(mount);
                    break;
                case MountKind.Project:
                    AddOfProject(mount, storage);
                    break;
                case MountKind.Machine:
                    AddOfMachine(mount, storage);
                    break;
            }
        }
    }

    /// <param name="isAlone">It has one instance, and lends no volumes.</param>
    private IEnumerable<ComposeMount> OfImage(string? image, bool isAlone)
    {
        var declared = target.ImageVolumes.GetValueOrDefault(service.Name);
        var mounted = Written.Where(mount => !mount.IsReadOnly && !PathRules.FileName().IsMatch(mount.Target)).Select(mount => mount.Target).ToList();
        var hasVolume = mounted.Count > 0 || service["x-keep"] is not null || service.Settings.Keep.Count > 0;
        if (declared is null && image is not null && KnownImage.Of(image).Folders.Length == 0 && !hasVolume)
            reader.Detail(service.Value, "there is no volume, so an update starts with the files of the image. If the service stores data, give it a volume");

        var kept = service.RunningMounts.Where(mount => mount.Volume == VolumeNames.OfUnnamed(target, service.Name, mount.Target));
        var disposable = service.Settings.Disposable.Union(reader.Texts(service["x-disposable"])).Select(path => path.TrimEnd('/')).ToList();
        var place = service["image"] ?? service.Value;
        foreach (var folder in ImageFolders.Of(image, declared, [.. kept.Select(mount => mount.Target)], mounted))
        {
            var isNew = RunningMount.At(service, folder) is null && !Written.Exists(mount => mount.Target == folder);
            if (isNew && disposable.Contains(folder))
                continue;
            if (isNew && isAlone && image is not null)
                target.Running.Review(running => RefuseLoss(running, image, folder));
            yield return new ComposeMount(MountKind.Unnamed, service.Name, folder, false, place);
        }

        void RefuseLoss(Job? running, string written, string folder)
        {
            if (!ImageFolders.IsRunning(running, FindTask(running), service.FindPulled(written) ?? written))
                return;
            var line = FolderSyntax.Compose.Discard(string.Join(", ", disposable.Append(folder).Select(JobSecrets.Quote)));
            var help = "save the data, and then stop the job, or mount a volume there. "
                + $"To go on without one, and lose the data now and with each update, add: {line}";
            reader.Error(place, ImageFolders.DescribeUnkept(service.Name, folder), help, DiagnosticCodes.Conflict);
        }
    }

    private JobTask? FindTask(Job? running) => RunningJob.FindTask(running, service.TaskName);

    /// <param name="owner">The service whose volume it is.</param>
    private void AddUnnamed(ComposeMount mount, ComposeTask? owner)
    {
        var volume = VolumeNames.OfUnnamed(target, mount.Source, mount.Target);
        var hasVolume = RunningMount.At(service, mount.Target)?.Volume == volume;

        // A count that a command has set is no decision to leave the volume.
        var isPerInstance = owner?.Count > 1 && !(hasVolume && owner.Policies.Count() is null);
        if (isPerInstance && hasVolume)
            reader.Note(mount.Place, $"the present data in {mount.Target} stays in the volume {volume}, which the replicas do not get");
        if (isPerInstance || PathRules.Scratch().IsMatch(mount.Target))
        {
            reader.Note(mount.Place, $"each instance has its own {mount.Target}, which survives restarts but no update. To keep it, mount a named volume");
            Meta = TaskMeta.InstanceVolumes.With(Meta, [.. TaskMeta.InstanceVolumes.Read(Meta), mount.Target]);
            return;
        }

        reader.Detail(mount.Place, $"{mount.Target} of {mount.Source} is kept in the volume {volume} on a node");
        AddVolume(mount, volume, "", mount.NoCopy ? null : TaskMeta.FromImage);
    }

    private void AddNamed(ComposeMount mount)
    {
        var declared = reader.Entries(reader.File.Root["volumes"]).First(volume => volume.Key == mount.Source);
        reader.Map(declared, ["name", "external", "driver", "driver_opts"], "labels");
        reader.CheckExtensions(declared, "volume");
        var isExternal = declared["external"]?.Entries is not null || reader.Flag(declared["external"]) == true;
        var named = reader.Text(declared["name"] ?? declared["external"]?["name"]) ?? (isExternal ? mount.Source : null);
        var volume = named is not null && MayUse(named) ? named : VolumeNames.Plain(target, mount.Source);
        if (named is not null && volume != named)
        {
            isExternal = false;
            if (!target.HasVolume(volume))
                reader.Note(declared, $"this environment gets its own volume {volume}. To use {named}, add to it in deploy.hcl: shared_volumes = [\"{named}\"]");
        }

        var runsCommands = reader.Text(declared["x-backup"]?["task"]) is { } task ? task == service.TaskName : !mount.IsReadOnly;
        if (BackupExtension.Read(reader, declared, environment, runsCommands) is { } backup)
            Backups[volume] = backup;
        var isMissing = target.Volumes is not null && !target.HasVolume(volume);
        var driver = declared["driver_opts"] ?? (reader.Text(declared["driver"]) is null or "local" ? null : declared["driver"]);
        if (reader.Text(driver?["type"]) == "tmpfs")
        {
            reader.Note(driver!, $"the volume {volume} is on the disk of a node, not in memory");
        }
        else if (driver is not null && isMissing)
        {
            var help = $"mount the storage on a node, and add to its configuration: actors.client.host-volumes.{volume}.path = \"<folder>\"";
            reader.Error(driver, "volume drivers and their options are not supported", help, DiagnosticCodes.NotSupported);
        }
        else if (isExternal && isMissing && RunningMount.At(service, mount.Target) is not null)
        {
            const string Help = "start its node, or create it with \"pbm volume create\"";
            reader.Error(declared, $"the volume {volume} is external, and no node has it", Help, DiagnosticCodes.DanglingReference);
        }
        else if (isExternal && isMissing)
        {
            reader.Note(declared, $"no node has the external volume {volume}, so it is created empty. Volumes of Docker are not copied");
        }

        AddVolume(mount, volume, mount.Subpath, mount is { NoCopy: false, Subpath: "" } ? TaskMeta.FromImage : null);
    }

    // Otherwise all environments would write to the files of production.
    private bool MayUse(string volume) => target.Environment is null || target.Settings.SharedVolumes.Contains(volume) || target.Running.HasVolume(volume);

    private void AddOfProject(ComposeMount mount, ProjectStorage storage)
    {
        if (!Path.Exists(mount.Source))
            target.Running.Review(running => RefuseMissingCopy(mount, FindTask(running)));
        if (storage.IsWholeProject(mount.Source))
            reader.Detail(mount.Place, $"{mount.Written} is uploaded without .git, compose files, env files and secrets");
        if (storage.VolumeOf(mount.Source) is { } volume)
        {
            reader.Note(mount.Place, $"{mount.Written} is {Describe(volume)}" + volume switch
            {
                { Seed: TaskMeta.Once, Archive: null } => ". Its files are copied once, so stop the programs that write them here first",
                { Seed: TaskMeta.Update, Archive: null } => ". Files that you change are copied again. With \":ro\", the service could run on any node",
                _ => "",
            });
            if (volume is not ({ Seed: TaskMeta.Update } or { Seed: TaskMeta.Once, Archive: null }))
                NoteNewerFiles(mount, volume.Name);
            if (volume.Seed is not null)
                files.AddSeed(Volumes.Count, storage.UploadOf(volume.Origin, isSeed: true), volume.Archive);
            AddVolume(mount, volume.Name, volume.Subpath, volume.Seed);
        }
        else if (Path.Exists(mount.Source))
        {
            if (!mount.IsReadOnly)
                reader.Note(mount.Place, $"each instance gets a copy of {mount.Written}, and what it writes there is not kept. For data, use a named volume");
            if (File.Exists(mount.Source))
                files.AddFile(mount.Place, mount.Source, mount.Inside, mount.IsReadOnly);
            else
                files.AddFolder(mount, storage.UploadOf(mount.Source, isSeed: false));
        }
        else
        {
            reader.Note(mount.Place, $"{mount.Written} does not exist, so nothing is mounted at {mount.Target}");
        }
    }

    private void RefuseMissingCopy(ComposeMount mount, JobTask? running)
    {
        if (!RunningMount.HasCopyAt(running, mount.Target))
            return;
        var problem = $"there is no file or folder {mount.Written}, which the running version has";
        reader.Error(mount.Place, problem, "create it, or remove the mount", DiagnosticCodes.DanglingReference);
    }

    private void NoteNewerFiles(ComposeMount mount, string volume)
    {
        const int Shown = 3;
        if (target.Volumes?.FirstOrDefault(known => known.Name == volume)?.CreatedAt is not { } created)
            return;
        var newer = ProjectFiles.ChangedSince(mount.Source, created).Select(path => Path.GetRelativePath(reader.File.Folder, path)).Take(Shown + 1).ToList();
        if (newer.Count == 0)
            return;
        var names = string.Join(", ", newer.Take(Shown).Order(StringComparer.Ordinal)) + (newer.Count > Shown ? " and others" : "");
        reader.Note(mount.Place, $"changes of {names} are not copied, because the volume {volume} is filled only once. "
            + $"To replace all its files: pbm volume import {volume} <archive>");
    }

    private void AddOfMachine(ComposeMount mount, ProjectStorage storage)
    {
        var path = mount.Source;
        var setting = $"actors.client.host-volumes.{App.NameOf(path.Split('/')[^1])}.path = \"{path}\"";
        var offered = target.Volumes?.Where(volume => volume.Path == path || (volume.Path.Length > 1 && MountSyntax.IsWithin(path, volume.Path.TrimEnd('/'))))
            .OrderByDescending(volume => volume.Path.Length).ThenBy(volume => volume.Name, StringComparer.Ordinal).FirstOrDefault();
        if (path.Split('/')[^1] is "docker.sock" or "podman.sock" or "docker.sock.raw" or "docker_engine")
        {
            needs.EngineSocket(mount.Place);
            reader.Note(mount.Place, $"{service.Name} controls the container engine of its node. It sees only that node's containers, without their labels");
            files.Bind("@engine", mount.Inside, mount.IsReadOnly);
        }
        else if (path is "/etc/localtime" or "/etc/timezone")
        {
            reader.Note(mount.Place, $"{path} is not mounted. For a time zone, set the variable TZ");
        }
        else if (offered is not null)
        {
            AddVolume(mount, offered.Name, path[offered.Path.TrimEnd('/').Length..].TrimStart('/'), seed: null);
        }
        else if (RunningMount.At(service, mount.Target) is { } running && !running.Volume.StartsWith(VolumeNames.Plain(target, ""), StringComparison.Ordinal))
        {
            var problem = $"{service.Name} has the host volume {running.Volume} at {mount.Target}, and no node that is ready offers {path}";
            reader.Error(mount.Place, problem, $"start that node, or add to the configuration of one: {setting}", DiagnosticCodes.DanglingReference);
        }
        else if (storage.VolumeOf(path) is { } volume)
        {
            var advice = target.HasVolume(volume.Name) ? "" : $", which starts empty. For a node's own folder, configure that node: {setting}";
            reader.Note(mount.Place, $"{mount.Written} is {Describe(volume)}{advice}");
            AddVolume(mount, volume.Name, volume.Subpath, seed: null, isManaged: true);
        }
        else if (!PathRules.OfSystem().IsMatch(path) || !TryAddOfSystem(mount, setting))
        {
            reader.Note(mount.Place, $"{mount.Written} is not mounted. Put it into the project, or list its folder in actors.client.host-volumes of a node");
        }
    }

    /// <returns>False: the service goes without it.</returns>
    private bool TryAddOfSystem(ComposeMount mount, string setting)
    {
        var isRequired = PathRules.OfKernel().IsMatch(mount.Source);
        if (!needs.TrySystemMount(mount.Place, mount.Written, isRequired, setting))
            return false;
        if (!mount.IsReadOnly)
            reader.Note(mount.Place, $"{mount.Written} is mounted read-only. To write there, add to the configuration of a node: {setting}");
        files.Bind(mount.Source, mount.Inside, isReadOnly: true);
        return true;
    }

    private void AddVolume(ComposeMount mount, string volume, string subpath, string? seed, bool isManaged = false)
    {
        var isCopied = seed is TaskMeta.Once or TaskMeta.Update;
        Meta = TaskMeta.Seed(Volumes.Count).With(Meta, seed);
        if (subpath.Length > 0)
            Meta = TaskMeta.Subpath(Volumes.Count).With(Meta, subpath);

        // PostgreSQL 18 needs the same volume one folder higher.
        var lower = mount.Target == KnownImage.PostgresHome ? RunningMount.At(service, KnownImage.PostgresData) : null;
        var before = (RunningMount.At(service, mount.Target) ?? lower)?.Volume;
        if (before is not null && before != volume)
            reader.Note(mount.Place, $"{service.Name} gets the volume {volume} at {mount.Target}. Its present data stays in {before}, and is not copied");
        else if (before is null)
            target.Running.Review(running => NoteUnkeptFiles(mount, running));

        var createsSubpath = subpath.Length > 0 && (isManaged || mount.Kind == MountKind.Project);
        Volumes.Add(new HostMount(volume, mount.Inside, mount.IsReadOnly, !mount.IsReadOnly || isCopied || createsSubpath, mount.Place));
    }

    private void NoteUnkeptFiles(ComposeMount mount, Job? running)
    {
        if (FindTask(running) is null || running!.Stop == true)
            return;
        reader.Note(mount.Place, $"{service.Name} runs without a volume at {mount.Target}. This update starts without what it has written there, "
            + "unless the plan lists it after \"Keep\"");
    }

    private static string Describe(PathVolume volume) => $"{(volume.Subpath.Length > 0 ? "in " : "")}the volume {volume.Name} on a node";
}

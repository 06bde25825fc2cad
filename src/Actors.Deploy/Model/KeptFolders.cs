using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy.Compose;
using Actors.Deploy.Dotnet;

namespace Actors.Deploy.Model;

/// <summary>Gives each folder that a service keeps a volume, into which the node merges the files of each new image.</summary>
internal static class KeptFolders
{
    private static readonly string[] Reserved = ["/proc", "/sys", "/dev", "/alloc", "/local", "/secrets"];

    /// <summary>The absolute paths of the folders that a service keeps.</summary>
    public static IEnumerable<string> Of(AppService service) => Resolve(service, service.Settings.Keep);

    /// <summary>Whether a volume can be mounted at an absolute path.</summary>
    public static bool CanKeep(string folder) => IsPlainPath(folder) && !IsReserved(folder) && !LooksLikeFile(folder);

    /// <param name="requestFor">Names the volume of a folder.</param>
    /// <exception cref="DeployException">The service cannot keep one of its folders.</exception>
    public static AppService Add(AppService service, Func<AppService, string, VolumeRequest> requestFor)
    {
        var settings = service.Settings;
        if (settings.Keep.Count == 0 && settings.Disposable.Count == 0)
            return service;
        if (!NodeSummary.IsContainerDriver(service.Main.Task.Driver) || service.Main.Executable is not null)
        {
            return settings.Keep.Count == 0
                ? service
                : throw new DeployException($"{service.Name} runs without a container, so it cannot use \"keep\". Give it a folder with \"volume\" instead.");
        }

        var disposable = Resolve(service, settings.Disposable).ToList();
        service = service.WithMain(main => main with { Task = main.Task with { Meta = TaskMeta.Disposable.With(main.Task.Meta, disposable) } });

        // The order of the list is no reason to replace an instance.
        foreach (var folder in Of(service).Order(StringComparer.Ordinal))
        {
            Check(service, folder);
            service = Mount(service, folder, requestFor(service, folder));
        }

        return service;
    }

    /// <summary>Needs the finished group, because an image that is built on PostgreSQL is recognized by its volumes.</summary>
    /// <exception cref="DeployException">A kept folder would begin empty.</exception>
    public static void CheckDatabases(TaskGroup group)
    {
        if (PostgresTasks.WritesOf(group).SelectMany(write => AppFolders.KeptBy(write.Task)).FirstOrDefault() is not { } folder)
            return;
        throw new DeployException($"{group.Name} cannot keep {folder}, because the nodes do not copy the files of PostgreSQL's container. "
            + "Save them, and mount a volume there.");
    }

    private static bool IsPlainPath(string path) => path.Length > 0 && !path.Any(letter => char.IsControl(letter) || letter is ':' or '$' or '*');

    private static bool IsReserved(string folder) => folder == "/" || Array.Exists(Reserved, reserved => UnsavedFiles.IsWithin(folder, reserved));

    // A name such as .db is a hidden folder.
    private static bool LooksLikeFile(string path) => PathRules.DataFile().IsMatch(path) && Path.GetFileNameWithoutExtension(path).Length > 0;

    // Only the build tells where a relative path begins.
    private static IEnumerable<string> Resolve(AppService service, IEnumerable<string> paths) =>
        paths.Where(path => path.StartsWith('/') || !service.Main.AwaitsBuild).Select(path => Resolve(service, path)).Distinct();

    private static string Resolve(AppService service, string path)
    {
        if (!IsPlainPath(path))
            throw new DeployException($"{service.Name} lists \"{path}\" as kept or disposable. Expected a path such as \"/app/data\", without :, $ and *.");
        if (!path.StartsWith('/') && service.Main.Dotnet is null)
            throw new DeployException($"{service.Name} lists \"{path}\" as kept or disposable. Expected an absolute path, because it is no .NET program.");
        return ImagePaths.Resolve(service.Main.Dotnet?.Folder ?? "/", path.Replace('\\', '/'));
    }

    private static void Check(AppService service, string folder)
    {
        var refusal = $"{service.Name} cannot keep {folder}";
        if (IsReserved(folder))
            throw new DeployException($"{refusal}, because no volume can be mounted there. Let the program write into another folder.");
        if (LooksLikeFile(folder))
            throw new DeployException($"{refusal}, which looks like a file. Name its folder.");
        if (service.Main.Task.VolumeMounts.Any(mount => mount.Destination.TrimEnd('/') == folder))
            throw new DeployException($"{refusal}, because it has a volume there already. Remove the folder from the list.");
    }

    private static AppService Mount(AppService service, string folder, VolumeRequest request)
    {
        var task = service.Main.Task;
        task = task with
        {
            Meta = TaskMeta.Seed(task.VolumeMounts.Count).With(task.Meta, TaskMeta.Merge),
            VolumeMounts = [.. task.VolumeMounts, new VolumeMount { Volume = request.Name, Destination = folder }],
        };
        return service.WithMain(main => main with { Task = task }) with
        {
            Volumes = [.. service.Volumes, request],

            // The old instance must have stopped before its files are read, and before its program is replaced.
            Updates = service.Updates with { Overlaps = false },
        };
    }
}

using System.IO.Pipelines;
using System.Net;
using System.Text.Json;
using Docker.DotNet;
using Docker.DotNet.Models;

namespace Actors.Drivers.Docker;

/// <summary>A file or folder that differs from the image.</summary>
/// <param name="IsAdded">The image has nothing there.</param>
internal sealed record ContainerChange(string Path, bool IsAdded);

/// <param name="Mounts">The paths at which something is mounted.</param>
/// <param name="IsRoot">Its program is started as root.</param>
internal sealed record ContainerLayout(string WorkingDirectory, IReadOnlyList<string> Mounts, DateTimeOffset Created, bool IsRoot)
{
    /// <summary>The writable mounts of files and folders of the host.</summary>
    public IReadOnlyList<(string Path, string HostPath)> Binds { get; init; } = [];

    /// <summary>The paths of the engine's volumes that are deleted with the container.</summary>
    public IReadOnlyList<string> UnnamedVolumes { get; init; } = [];
}

/// <summary>The files of a container, also before its start and after its end. All methods throw <see cref="DriverException"/> if the engine fails.</summary>
internal interface IContainerFiles
{
    /// <summary>The short ID of the container.</summary>
    string Id { get; }

    /// <summary>Null: the container is gone.</summary>
    Task<ContainerLayout?> DescribeAsync(CancellationToken cancellationToken);

    /// <summary>What was added or changed, with the folders above it. The content of mounts is left out.</summary>
    Task<IReadOnlyList<ContainerChange>> ListChangesAsync(CancellationToken cancellationToken);

    /// <summary>When a file was last written. Null: it is missing, empty or no regular file.</summary>
    Task<DateTimeOffset?> FindWriteTimeAsync(string path, CancellationToken cancellationToken);

    /// <summary>A tar archive with a file or folder under its own name.</summary>
    Task<Stream> OpenAsync(string path, CancellationToken cancellationToken);

    /// <summary>Unpacks a tar archive at the root of the container, with its owners.</summary>
    Task AddAsync(Stream archive, CancellationToken cancellationToken);

    /// <summary>Lets the container outlive its task and its allocation.</summary>
    /// <returns>Its new name.</returns>
    Task<string> SetAsideAsync(CancellationToken cancellationToken);
}

internal sealed class ContainerFiles(DockerClient engine, EngineLogStream raw, string container) : IContainerFiles
{
    /// <summary>Begins the name of a container that is set aside. Labels cannot be changed.</summary>
    public const string AsidePrefix = "actors-unsaved-";

    // About half a million files.
    private const int MaxChangesBytes = 64 * 1024 * 1024;
    private const int Added = 1;
    private const int Deleted = 2;

    // ModeType of Go: folders, links, devices, pipes, sockets and irregular files.
    private const uint SpecialModes = 0x8F28_0000;

    // An engine mounts its init process there, and does not list that mount.
    private static readonly string[] InitPrograms = ["/sbin/docker-init", "/usr/sbin/docker-init", "/run/podman-init"];

    public string Id => container[..12];

    public bool IsSetAside { get; private set; }

    public Task<ContainerLayout?> DescribeAsync(CancellationToken cancellationToken) => EngineErrors.AskAsync("Cannot inspect the container", async () =>
    {
        try
        {
            var found = await engine.Containers.InspectContainerAsync(container, cancellationToken).ConfigureAwait(false);
            var mounts = (found.Mounts ?? []).Select(mount => mount.Destination).Concat(found.HostConfig?.Tmpfs?.Keys ?? []);
            if (found.HostConfig?.Init == true) mounts = mounts.Concat(InitPrograms);
            var isRoot = (found.Config?.User ?? "").Split(':')[0] is "" or "0" or "root";
            var writable = (found.Mounts ?? []).Where(mount => mount.RW).ToList();
            return new ContainerLayout(Clean(found.Config?.WorkingDir), [.. mounts.Select(Clean)], found.Created.ToUniversalTime(), isRoot)
            {
                Binds = [.. writable.Where(mount => mount.Type == "bind").Select(mount => (Clean(mount.Destination), mount.Source))],
                UnnamedVolumes = [.. writable.Where(IsUnnamedVolume).Select(mount => Clean(mount.Destination))],
            };
        }
        catch (DockerContainerNotFoundException)
        {
            return (ContainerLayout?)null;
        }
    });

    public Task<IReadOnlyList<ContainerChange>> ListChangesAsync(CancellationToken cancellationToken) =>
        EngineErrors.AskAsync<IReadOnlyList<ContainerChange>>("Cannot list the changed files", async () =>
        {
            var answer = await raw.GetAsync($"/containers/{container}/changes", MaxChangesBytes, cancellationToken).ConfigureAwait(false);
            return ReadChanges(answer);
        });

    public Task<DateTimeOffset?> FindWriteTimeAsync(string path, CancellationToken cancellationToken) =>
        EngineErrors.AskAsync("Cannot find a file", async () =>
        {
            try
            {
                var file = (await GetAsync(path, isOnlyStat: true, cancellationToken).ConfigureAwait(false)).Stat;
                return file is { Size: > 0 } && (file.Mode & SpecialModes) == 0 ? file.Mtime.ToUniversalTime() : (DateTimeOffset?)null;
            }
            catch (DockerApiException e) when (e.StatusCode == HttpStatusCode.NotFound)
            {
                return null;
            }
        });

    // The library's stream fails on the reads of 0 bytes that TarReader makes.
    public Task<Stream> OpenAsync(string path, CancellationToken cancellationToken) => EngineErrors.AskAsync(
        "Cannot copy a file",
        async () => PipeReader.Create((await GetAsync(path, isOnlyStat: false, cancellationToken).ConfigureAwait(false)).Stream!).AsStream());

    public Task AddAsync(Stream archive, CancellationToken cancellationToken) => EngineErrors.AskAsync("Cannot copy files into the container", () =>
    {
        var root = new CopyToContainerParameters { Path = "/", CopyUIDGID = false };
        return engine.Containers.ExtractArchiveToContainerAsync(container, root, archive, cancellationToken);
    });

    public Task<string> SetAsideAsync(CancellationToken cancellationToken) => EngineErrors.AskAsync("Cannot rename the container", async () =>
    {
        var name = AsidePrefix + Id;
        var found = await engine.Containers.InspectContainerAsync(container, cancellationToken).ConfigureAwait(false);
        if (found.Name.TrimStart('/') != name)
            await engine.Containers.RenameContainerAsync(container, new ContainerRenameParameters { NewName = name }, cancellationToken).ConfigureAwait(false);
        IsSetAside = true;
        return name;
    });

    private static List<ContainerChange> ReadChanges(byte[] answer)
    {
        try
        {
            using var json = JsonDocument.Parse(answer);
            if (json.RootElement.ValueKind == JsonValueKind.Null) return [];
            var changes =
                from change in json.RootElement.EnumerateArray()
                let kind = change.GetProperty("Kind").GetInt32()
                where kind != Deleted
                select new ContainerChange(change.GetProperty("Path").GetString() ?? "", kind == Added);
            return [.. changes.Where(change => change.Path.Length > 1 && change.Path[0] == '/')];
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            throw new DriverException($"Cannot read the engine's list of changed files: {e.Message}", recoverable: false, e);
        }
    }

    // The engine names such a volume like a container.
    private static bool IsUnnamedVolume(MountPoint mount) => mount is { Type: "volume", Name.Length: 64 } && mount.Name.All(char.IsAsciiHexDigitLower);

    private static string Clean(string? path) => $"/{path?.Trim('/')}";

    private Task<ContainerArchiveResponse> GetAsync(string path, bool isOnlyStat, CancellationToken cancellationToken) =>
        engine.Containers.GetArchiveFromContainerAsync(container, new ContainerPathStatParameters { Path = path }, isOnlyStat, cancellationToken);
}

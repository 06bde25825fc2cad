using System.Text;
using Actors.Contracts.Jobs;
using Actors.Deploy;
using Aspire.Hosting.ApplicationModel;

namespace Actors.Aspire.Mapping;

/// <summary>Copies bind mounts and <c>WithContainerFiles</c> into the job, as templates that are mounted into the container.</summary>
internal sealed class ContainerFiles
{
    private const int MaxBytes = 256 * 1024;
    private const string Folder = "local/files";
    private const string Advice = "Put the files into an image with AddDockerfile, or use WithVolume for data.";
    private const UnixFileMode Executable = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;
    private const UnixFileMode Readable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private long _bytes;

    public List<Template> Templates { get; } = [];

    /// <summary>The entries of the driver's setting <c>volumes</c>.</summary>
    public List<string> Mounts { get; } = [];

    /// <exception cref="DeployException">The files are missing, too large or not text.</exception>
    public static async Task<ContainerFiles> ReadAsync(IResource resource, IServiceProvider services, CancellationToken cancellation)
    {
        var files = new ContainerFiles();
        foreach (var mount in resource.Annotations.OfType<ContainerMountAnnotation>().Where(mount => mount.Type == ContainerMountType.BindMount))
            files.AddMount(mount.Source!, mount.Target, mount.IsReadOnly);
        foreach (var annotation in resource.Annotations.OfType<ContainerFileSystemCallbackAnnotation>())
        {
            var items = await annotation.Callback(new ContainerFileSystemCallbackContext { Services = services, Model = resource }, cancellation).ConfigureAwait(false);
            files.AddItems(items, annotation.DestinationPath, annotation.DefaultOwner, annotation.DefaultGroup);
        }

        return files;
    }

    /// <summary>A template that renders a text as it is.</summary>
    public static Template Literal(string destination, string text) => new()
    {
        Destination = destination,
        Data = text.Length == 0 ? "{{ \"\" }}" : text.Replace("{{", "{{ \"{{\" }}", StringComparison.Ordinal),
    };

    private void AddMount(string source, string target, bool isReadOnly)
    {
        var before = Templates.Count;
        if (!Directory.Exists(source))
            Add(target, Read(source), ModeOf(source));
        else
            foreach (var file in Directory.EnumerateFiles(source, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal))
                Add($"{target.TrimEnd('/')}/{Path.GetRelativePath(source, file).Replace('\\', '/')}", Read(file), ModeOf(file));
        if (Templates.Count == before)
            throw new DeployException($"The bind mount {source} has no files, and nodes cannot write to this machine. Use WithVolume for data.");
        Mounts.Add($"{Folder}{target}:{target}{(isReadOnly ? ":ro" : "")}");
    }

    // One mount for each file keeps the other files of the image's folder.
    private void AddItems(IEnumerable<ContainerFileSystemItem> items, string folder, int? owner, int? group)
    {
        foreach (var item in items.OrderBy(item => item.Name, StringComparer.Ordinal))
        {
            var target = $"{folder.TrimEnd('/')}/{item.Name}";
            if (item is ContainerDirectory directory)
            {
                AddItems(directory.Entries, target, item.Owner ?? owner, item.Group ?? group);
            }
            else if (item is ContainerFileBase file)
            {
                var mode = file.Mode != UnixFileMode.None ? file.Mode : file.SourcePath is null ? Readable : ModeOf(file.SourcePath);
                Add(target, file.SourcePath is null ? file.Contents ?? "" : Read(file.SourcePath), mode, item.Owner ?? owner, item.Group ?? group);
                Mounts.Add($"{Folder}{target}:{target}");
            }
        }
    }

    private void Add(string target, string text, UnixFileMode mode, int? owner = null, int? group = null)
    {
        if ((_bytes += Encoding.UTF8.GetByteCount(text)) > MaxBytes)
            throw TooLarge(target);
        Templates.Add(Literal(Folder + target, text) with { Perms = mode == Readable ? "" : Convert.ToString((int)mode, 8), Uid = owner, Gid = group });
    }

    // Only the right to execute is copied, as git does: the rest depends on the machine's umask.
    private static UnixFileMode ModeOf(string path) => !OperatingSystem.IsWindows() && File.GetUnixFileMode(path).HasFlag(UnixFileMode.UserExecute) ? Readable | Executable : Readable;

    private static string Read(string path)
    {
        try
        {
            using var file = File.OpenRead(path);
            var bytes = new byte[MaxBytes + 1];
            var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            var text = length <= MaxBytes ? StrictUtf8.GetString(bytes, 0, length) : throw TooLarge(path);
            return text.Contains('\0', StringComparison.Ordinal) ? throw new DecoderFallbackException() : text;
        }
        catch (DecoderFallbackException)
        {
            throw new DeployException($"{path} is not text, and a job can only contain text files. {Advice}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new DeployException($"Cannot copy {path} into the job: {e.Message.TrimEnd('.')}. {Advice}", e);
        }
    }

    private static DeployException TooLarge(string path) => new($"With {path}, the files of the resource exceed {MaxBytes / 1024} KB. {Advice}");
}

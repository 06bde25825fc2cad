using System.Text;
using Actors.Contracts.Jobs;

namespace Actors.Deploy.Jobs;

/// <summary>Copies the text files of an AppHost's container into the job, as templates that are mounted into the container.</summary>
public sealed class JobFiles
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

    /// <summary>A template that renders a text as it is.</summary>
    public static Template Literal(string destination, string text) => new()
    {
        Destination = destination,
        Data = text.Length == 0 ? "{{ \"\" }}" : text.Replace("{{", "{{ \"{{\" }}", StringComparison.Ordinal),
    };

    /// <exception cref="DeployException">The files are missing, too large or not text.</exception>
    public void AddMount(string source, string target, bool isReadOnly)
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

    /// <summary>Mounts a single file, which keeps the other files of the image's folder.</summary>
    /// <param name="source">The file to copy, or null to use the text.</param>
    public void AddFile(string target, string? source, string text, UnixFileMode mode, int? owner, int? group)
    {
        if (mode == UnixFileMode.None)
            mode = source is null ? Readable : ModeOf(source);
        Add(target, source is null ? text : Read(source), mode, owner, group);
        Mounts.Add($"{Folder}{target}:{target}");
    }

    private void Add(string target, string text, UnixFileMode mode, int? owner = null, int? group = null)
    {
        if ((_bytes += Encoding.UTF8.GetByteCount(text)) > MaxBytes)
            throw TooLarge(target);
        Templates.Add(Literal(Folder + target, text) with { Perms = mode == Readable ? "" : Convert.ToString((int)mode, 8), Uid = owner, Gid = group });
    }

    // Only the right to execute is copied, as git does: the rest depends on the machine's umask.
    private static UnixFileMode ModeOf(string path) =>
        !OperatingSystem.IsWindows() && File.GetUnixFileMode(path).HasFlag(UnixFileMode.UserExecute) ? Readable | Executable : Readable;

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

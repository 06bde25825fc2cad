using Actors.Commands.CommandLine;

namespace Actors.Commands.Terminal;

/// <summary>An argument as a file that can be read several times. Standard input (<c>-</c>) and pipes are copied into a temporary one.</summary>
internal sealed class InputFile : IDisposable
{
    public const int MaxGigabytes = 16;

    private readonly DirectoryInfo? _temporary;

    private InputFile(string name, DirectoryInfo? temporary)
    {
        Name = name;
        _temporary = temporary;
    }

    /// <summary>The name of the input in messages.</summary>
    public string Name { get; }

    public string FullPath => _temporary is null ? Name : Path.Combine(_temporary.FullName, "input");

    /// <param name="maxBytes">The limit of a copy. Half of the free space is one too.</param>
    /// <exception cref="CommandFailedException">It cannot be read, or exceeds the limit.</exception>
    public static async Task<InputFile> OpenAsync(CliContext cli, string argument, CancellationToken cancellation, long maxBytes = (long)MaxGigabytes << 30)
    {
        var isStandard = argument is "-" or "/dev/stdin";
        var name = isStandard ? "standard input" : cli.FullPath(argument);
        try
        {
            await using var source = isStandard ? cli.OpenInput() : File.OpenRead(name);
            return isStandard || !source.CanSeek ? await CopyAsync(source, name, maxBytes, cancellation) : new InputFile(name, temporary: null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException($"Cannot read {name}: {e.Message}", 1, e);
        }
    }

    public void Dispose() => _temporary?.Delete(recursive: true);

    private static async Task<InputFile> CopyAsync(Stream source, string name, long maxBytes, CancellationToken cancellation)
    {
        var folder = Directory.CreateTempSubdirectory("pbm-input-");
        var copy = new InputFile(name, folder);
        try
        {
            var limit = Math.Min(maxBytes, new DriveInfo(folder.FullName).AvailableFreeSpace / 2);
            await using var target = File.Create(copy.FullPath);
            return await StandardInput.TryCopyAsync(source, target, limit, cancellation) ? copy : throw new CommandFailedException(
                $"Cannot read more than {limit >> 20} MB from {name}. A pipe may bring {MaxGigabytes} GB, and fill half of the free space "
                + $"in {Path.GetTempPath()}. Save it in a file, and name that.");
        }
        catch
        {
            copy.Dispose();
            throw;
        }
    }
}

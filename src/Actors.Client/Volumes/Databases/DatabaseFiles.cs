using System.Text;
using Actors.Contracts.Databases;
using Actors.Machine;

namespace Actors.Client.Volumes.Databases;

/// <summary>Finds the databases in a volume. Images keep them in its root, in a folder such as <c>pgdata</c>, or in <c>18/docker</c>.</summary>
internal static class DatabaseFiles
{
    private const int MostFolders = 100;
    private const int MaxBytes = 16 * 1024;

    /// <summary>Blocks.</summary>
    public static IReadOnlyList<DatabaseVersion> Find(string volume)
    {
        if (Read(volume, volume) is { } own) return [own];
        var folders = Directory.EnumerateDirectories(volume).Take(MostFolders).SelectMany(folder => (string[])[folder, Path.Combine(folder, "docker")]);
        return [.. folders.Select(folder => Read(volume, folder)).OfType<DatabaseVersion>().Distinct()];
    }

    private static DatabaseVersion? Read(string volume, string folder) => DatabaseVersion.OfFolder(name =>
    {
        using var file = PlainFiles.OpenToRead(volume, Path.Combine(folder, name));
        if (file is null) return null;
        var bytes = new byte[MaxBytes];
        return Encoding.UTF8.GetString(bytes, 0, RandomAccess.Read(file, bytes, 0));
    });
}

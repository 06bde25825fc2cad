using System.Text;
using Actors.Machine;

namespace Actors.Client.Tasks;

/// <summary>Reads what the startup hook of <c>pbm up</c> has written beside the logs of a task.</summary>
internal static class HookReports
{
    private const int MaxBytes = 16 * 1024;

    /// <returns>The IDs of the applied migrations with commas between them; null: the task has not said it.</returns>
    public static string? ReadMigrations(string logs, string task) => Read(logs, $"{task}.migrations");

    /// <summary>The paths of the files that the program has opened as databases.</summary>
    public static string[] ReadDataSources(string logs, string task) =>
        Read(logs, $"{task}.databases")?.Split('\n', StringSplitOptions.RemoveEmptyEntries) ?? [];

    private static string? Read(string logs, string name)
    {
        try
        {
            var shared = Path.GetDirectoryName(logs)!;
            using var directory = HeldDirectory.Open(shared, Path.Combine(shared, "data"), out _);
            using var file = directory is null ? null : PlainFiles.OpenToRead(directory.At(name));
            if (file is null || RandomAccess.GetLength(file) > MaxBytes) return null;
            var bytes = new byte[MaxBytes];
            return Encoding.UTF8.GetString(bytes, 0, RandomAccess.Read(file, bytes, 0));
        }
        catch (IOException)
        {
            return null;
        }
    }
}

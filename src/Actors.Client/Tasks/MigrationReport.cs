using System.Text;
using Actors.Machine;

namespace Actors.Client.Tasks;

/// <summary>Reads which migrations a task has applied. The startup hook of <c>pbm up</c> writes their IDs beside the task's logs.</summary>
internal static class MigrationReport
{
    private const int MaxBytes = 16 * 1024;

    /// <returns>The IDs with commas between them; null: the task has not said it.</returns>
    public static string? Read(string logs, string task)
    {
        try
        {
            var shared = Path.GetDirectoryName(logs)!;
            using var directory = HeldDirectory.Open(shared, Path.Combine(shared, "data"), out _);
            using var file = directory is null ? null : PlainFiles.OpenToRead(directory.At($"{task}.migrations"));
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

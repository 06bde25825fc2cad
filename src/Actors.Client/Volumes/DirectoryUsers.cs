using Actors.Machine;

namespace Actors.Client.Volumes;

/// <summary>Finds processes that use the directory of a volume without the agent's knowledge, such as containers of an agent that lost its state.</summary>
internal static class DirectoryUsers
{
    /// <param name="name">The name of the directory. It has the volume's ID, so it is found in any mount namespace.</param>
    /// <returns>The ID of one such process, or null.</returns>
    public static int? Find(string name)
    {
        // The agent itself reads a volume for its standby.
        foreach (var pid in ProcessTable.Ids().Where(pid => pid != Environment.ProcessId))
        {
            if (PathsOf(pid).Exists(path => path.Split('/').Contains(name))) return pid;
        }

        return null;
    }

    private static List<string> PathsOf(int pid)
    {
        try
        {
            var mounts = File.ReadLines($"/proc/{pid}/mountinfo").Select(line => line.Split(' ')[3]);
            var links = Directory.EnumerateFileSystemEntries($"/proc/{pid}/fd").Append($"/proc/{pid}/cwd");
            return [.. mounts, .. links.Select(link => new FileInfo(link).LinkTarget ?? "")];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It has ended, or belongs to another user.
            return [];
        }
    }
}

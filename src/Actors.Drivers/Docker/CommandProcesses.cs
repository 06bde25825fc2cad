using Actors.Machine;

namespace Actors.Drivers.Docker;

/// <summary>Ends a command in a container together with its children.</summary>
internal static class CommandProcesses
{
    private const int Kill = 9;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <param name="command">The ID of its first process on this machine.</param>
    /// <param name="init">That of the container's first process.</param>
    public static async Task KillAsync(int command, int init, TimeProvider time)
    {
        // As process 1, PostgreSQL inherits orphans, and takes their end for a crash of its own. So each process must end before its parent.
        var inheritsOrphans = ProcessTable.Arguments(init) is [var program, ..] && Path.GetFileName(program) is "postgres" or "postmaster";
        for (var began = time.GetTimestamp(); inheritsOrphans && time.GetElapsedTime(began) < Timeout;)
        {
            var family = ProcessTable.All().Where(process => process.Session == command || process.Pid == command).ToList();
            if (family.Count == 0) return;
            foreach (var leaf in family.ExceptBy(family.Select(process => process.Parent), process => process.Pid)) Libc.Kill(leaf.Pid, Kill);
            await Task.Delay(PollInterval, time).ConfigureAwait(false);
        }

        if (ProcessTable.Find(command) is { } first) Libc.Kill(first.Group == command ? -command : command, Kill);
    }
}

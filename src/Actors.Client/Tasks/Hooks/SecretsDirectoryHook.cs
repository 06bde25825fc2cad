using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Tasks.Hooks;

/// <summary>Keeps other users of the machine, and so the tasks of others, out of the allocation's files and the task's secrets.</summary>
internal sealed class SecretsDirectoryHook : ITaskHook
{
    private const UnixFileMode Passable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    public string Name => "secrets_directory";

    public Task PrestartAsync(TaskStart start, CancellationToken cancellationToken)
    {
        // All others see only what is mounted for them.
        if (start.Driver.Capabilities.Isolation != FileSystemIsolation.None) return Task.CompletedTask;
        var owner = TaskOwner.Find(start);
        TaskOwner.Close(start.Paths.Secrets, owner);

        // The allocation's directory is closed. Where only its mode can open it, it is open to all who know its name.
        if (owner is var (user, _) && !AccessList.AllowPassage(start.Paths.Allocation, user)) ThisMachine.Files.SetMode(start.Paths.Allocation, Passable);
        return Task.CompletedTask;
    }
}

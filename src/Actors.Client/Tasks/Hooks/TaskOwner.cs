using System.Globalization;
using Actors.Client.Artifacts;
using Actors.Contracts.Allocations;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Tasks.Hooks;

/// <summary>Gives files to a task's user.</summary>
internal static class TaskOwner
{
    /// <summary>Stands for the user or group that a file has.</summary>
    public const int Unchanged = -1;

    private const int MaxDepth = 200;
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>Gives a file, or a directory with all that is in it, to the user of a task that has one. Links are given, not followed.</summary>
    /// <param name="path">The file on the host, inside the allocation's directory.</param>
    /// <exception cref="ArtifactException">A link leads to it.</exception>
    /// <exception cref="TaskHookException">There is no such user, or the agent may not do it.</exception>
    public static void GiveTree(TaskStart start, string path)
    {
        if (Find(start) is { } owner) GiveTree(start.Paths.Allocation, path, owner);
    }

    /// <param name="root">A directory above the path that no task can replace.</param>
    public static void GiveTree(string root, string path, (int User, int Group) owner)
    {
        using var parent = SafePaths.MakeDirectory(root, Path.GetDirectoryName(path)!);
        GiveTree(parent, Path.GetFileName(path), owner.User, owner.Group, depth: 0);
    }

    /// <summary>Gives one file to the user of a task that has one.</summary>
    /// <exception cref="TaskHookException">There is no such user, or the agent may not do it.</exception>
    public static void GiveFile(TaskStart start, string path)
    {
        if (Find(start) is var (user, group)) Give(path, user, group);
    }

    /// <summary>Gives one file; null leaves what it is. A link itself, not what it leads to.</summary>
    /// <exception cref="TaskHookException">The agent may not do it.</exception>
    public static void Give(string path, int? user, int? group)
    {
        if (ThisMachine.Files.TrySetOwner(path, user ?? Unchanged, group ?? Unchanged) is { } problem)
            throw new TaskHookException(TaskEventTypes.SetupFailure, $"could not give \"{path}\" to {user}:{group}: {problem} (does the agent run as root?)", recoverable: false);
    }

    /// <summary>The user of a task; null: it names none, or one that only its image knows.</summary>
    /// <exception cref="TaskHookException">There is no such user.</exception>
    public static (int User, int Group)? Find(TaskStart start)
    {
        var name = start.Replace(start.Origin.Task.User);
        if (start.Driver.Capabilities.Isolation == FileSystemIsolation.Image) return OfContainer(name.Split(':'));
        return name.Length == 0 ? null : Find(name) ?? throw new TaskHookException(TaskEventTypes.SetupFailure, $"user: there is no user \"{name}\" on this node", recoverable: false);
    }

    /// <summary>Lets only the owner enter a directory. A link in its place is not followed.</summary>
    /// <param name="owner">Its new owner; null: it stays that of the agent.</param>
    /// <exception cref="TaskHookException">The agent may not do it, or it is no directory.</exception>
    public static void Close(string directory, (int User, int Group)? owner)
    {
        using var open = ThisMachine.Files.OpenDirectory(directory, out _);
        var problem = open is null ? "it is no directory" : owner is var (user, group) ? ThisMachine.Files.TrySetOwner(open.At("."), user, group) : null;
        if (problem is not null) throw new TaskHookException(TaskEventTypes.SetupFailure, $"could not close \"{directory}\" to other users: {problem} (does the agent run as root?)", recoverable: false);
        ThisMachine.Files.SetMode(open!.Path, OwnerOnly);
    }

    private static void GiveTree(HeldDirectory parent, string name, int user, int group, int depth)
    {
        Give(parent.At(name), user, group);
        using var directory = HeldDirectory.Open(parent.Path, parent.At(name), out _);
        if (directory is null) return;
        if (depth == MaxDepth) throw new TaskHookException(TaskEventTypes.SetupFailure, $"could not give all files to {user}:{group}: there are more than {MaxDepth} directories in each other", recoverable: false);
        foreach (var entry in new DirectoryInfo(directory.Path).EnumerateFileSystemInfos()) GiveTree(directory, entry.Name, user, group, depth + 1);
    }

    private static (int User, int Group)? OfContainer(string[] parts)
    {
        var known = Find(parts[0]);
        return (NumberOf(parts[0]) ?? known?.User) is { } user ? (user, NumberOf(parts.ElementAtOrDefault(1)) ?? known?.Group ?? Unchanged) : null;

        static int? NumberOf(string? text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
    }

    private static (int User, int Group)? Find(string name) => ThisMachine.Facts.FindUser(name) is { } user ? (user.Id, user.Group) : null;
}

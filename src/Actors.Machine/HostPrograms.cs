namespace Actors.Machine;

public static class HostPrograms
{
    private const UnixFileMode AnyExecute = UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <summary>An executable file of a name in a list of directories, or null.</summary>
    /// <param name="path">Default: where the agent itself finds programs.</param>
    public static string? Find(string name, string? path = null) => (path ?? Environment.GetEnvironmentVariable("PATH") ?? "/usr/bin:/bin")
        .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .SelectMany(directory => ThisMachine.Files.ProgramsAt(Path.Combine(directory, name)))
        .FirstOrDefault(candidate => File.Exists(candidate) && IsExecutable(candidate));

    public static bool IsExecutable(string path) => (ThisMachine.Files.GetMode(path) & AnyExecute) != 0;
}

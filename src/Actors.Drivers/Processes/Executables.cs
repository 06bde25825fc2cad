using Actors.Machine;

namespace Actors.Drivers.Processes;

internal static class Executables
{
    /// <summary>The path of a task's command: in its <c>local</c> directory, its directory, its working directory, or the path variable.</summary>
    /// <exception cref="DriverException">It is not there, or not executable.</exception>
    public static string Resolve(string command, TaskPaths paths, string workDirectory, IReadOnlyDictionary<string, string> environment, string place = "config.command")
    {
        if (command.Length == 0) throw new DriverException($"{place}: is required, and empty", recoverable: false);
        string[] places = Path.IsPathRooted(command)
            ? [command]
            : [Path.Combine(paths.Local, command), Path.Combine(paths.Task, command), Path.Combine(workDirectory, command)];
        var there = places.SelectMany(ThisMachine.Files.ProgramsAt).FirstOrDefault(File.Exists);
        if (there is null && !command.Contains('/', StringComparison.Ordinal))
            there = HostPrograms.Find(command, PathOf(environment));

        if (there is null)
        {
            var where = Path.IsPathRooted(command) ? "" : command.Contains('/', StringComparison.Ordinal) ? " in the task's directory" : " in the task's directory or in PATH";
            throw new DriverException($"{place}: there is no executable \"{command}\"{where}", recoverable: false);
        }

        return HostPrograms.IsExecutable(there)
            ? there
            : throw new DriverException($"{place}: \"{there}\" is not executable", recoverable: false);
    }

    // Windows calls it "Path".
    private static string? PathOf(IReadOnlyDictionary<string, string> environment) => environment.GetValueOrDefault("PATH") ?? environment.GetValueOrDefault("Path");
}

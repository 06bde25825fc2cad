using Actors.Client.Artifacts;
using Actors.Client.Tasks.Hooks;
using Actors.Contracts.Collections;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Streams;

/// <summary>A command with a .NET startup hook. The task can read the hook's file until this object is disposed of.</summary>
internal sealed class HookedCommand(TaskStart start, HeldDirectory folder) : IDisposable
{
    private const string Temporary = "tmp";
    private const UnixFileMode Readable = (UnixFileMode)0b110_100_100;

    private readonly string _name = $"actors-hook-{Guid.NewGuid():N}.dll";

    /// <exception cref="StreamException">The file cannot be written.</exception>
    public static HookedCommand Store(TaskStart start, byte[] assembly)
    {
        HookedCommand? command = null;
        try
        {
            command = new HookedCommand(start, SafePaths.MakeDirectory(start.Paths.Shared, Path.Combine(start.Paths.Shared, Temporary)));
            command.Write(assembly);
            return command;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TaskHookException)
        {
            command?.Dispose();
            throw new StreamException(500, $"Cannot store the startup hook: {e.Message}");
        }
    }

    /// <param name="words">Variables as <c>NAME=value</c>, and then the command, which may refer to the task's variables.</param>
    /// <exception cref="StreamException">There is no command.</exception>
    public ExecRequest ToRequest(IEnumerable<string> words)
    {
        var all = words.ToList();
        var assignments = all.TakeWhile(word => word.IndexOf('=') > 0).Select(word => word.Split('=', 2)).ToList();
        if (assignments.Count == all.Count) throw new StreamException(400, "command: expected a program after the variables");
        var variables = EquatableMap.Of(("DOTNET_STARTUP_HOOKS", start.Replace($"${{NOMAD_ALLOC_DIR}}/{Temporary}/{_name}")));
        return new ExecRequest([.. all.Skip(assignments.Count).Select(start.Replace)])
        {
            Variables = assignments.Aggregate(variables, (known, parts) => known.SetItem(parts[0], parts[1])),
        };
    }

    public void Dispose()
    {
        using (folder)
        {
            if (File.Exists(folder.At(_name))) File.Delete(folder.At(_name));
        }
    }

    private void Write(byte[] assembly)
    {
        using var file = File.OpenHandle(folder.At(_name), FileMode.CreateNew, FileAccess.Write);
        RandomAccess.Write(file, assembly, 0);
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(file, Readable);
    }
}

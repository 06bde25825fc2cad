using System.Globalization;
using Actors.Machine;

namespace Actors.Agent;

/// <summary>An agent's data folder, held for as long as the agent runs: two agents in one folder would destroy each other's state.</summary>
internal sealed class DataFolder : IDisposable
{
    /// <summary>Every agent has made it, in every release.</summary>
    public const string LockFile = "agent.lock";

    private readonly FileStream _lock;
    private readonly string _holder;
    private readonly bool _isTemporary;

    private DataFolder(string path, FileStream held, string holder, bool isTemporary)
    {
        Path = path;
        _lock = held;
        _holder = holder;
        _isTemporary = isTemporary;
    }

    /// <summary>It is removed when it is let go.</summary>
    public bool IsTemporary => _isTemporary;

    /// <summary>The folder's absolute path.</summary>
    public string Path { get; }

    /// <summary>Makes the folder if it isn't there, and holds it. A killed process lets go of it by itself.</summary>
    /// <param name="path">The folder; null: a new temporary one, removed with everything in it when it is let go.</param>
    /// <exception cref="AgentException">Another agent holds it, or it can't be written; the message says which.</exception>
    public static DataFolder Hold(string? path)
    {
        NomadDataDirectory.ThrowIfFound(path);
        var isTemporary = path is null;
        var full = path is null ? Directory.CreateTempSubdirectory("actors-dev-").FullName : System.IO.Path.GetFullPath(path);
        var holder = System.IO.Path.Combine(full, "agent.pid");
        FileStream held;
        try
        {
            Directory.CreateDirectory(full);
            held = new FileStream(System.IO.Path.Combine(full, LockFile), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            File.WriteAllText(holder, Environment.ProcessId.ToString(CultureInfo.InvariantCulture));

            // They contain secrets of nodes and environments of tasks. The folder itself stays open: tasks of any user have their directories in it.
            foreach (var own in (string[])["server", "client"])
            {
                var made = Directory.CreateDirectory(System.IO.Path.Combine(full, own)).FullName;
                ThisMachine.Files.SetMode(made, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            }
        }
        catch (IOException e) when (IsHeld(e))
        {
            throw new AgentException($"data directory {full} is in use by another agent{Pid(holder)}. Stop that agent, or choose another directory with -data-dir", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new AgentException($"cannot write to data directory {full}: {e.Message}. Check its permissions and free disk space, or choose another directory with -data-dir", e);
        }

        return new DataFolder(full, held, holder, isTemporary);
    }

    // EWOULDBLOCK of Linux and of macOS, and Windows' sharing violation.
    private static bool IsHeld(IOException e) => e.HResult is 11 or 35 or unchecked((int)0x80070020);

    public void Dispose()
    {
        File.Delete(_holder);
        _lock.Dispose();
        if (!_isTemporary) return;

        // A volume that its plugin has not unmounted belongs to its provider.
        Mounts.UnmountAll(Path);
        Directory.Delete(Path, recursive: true);
    }

    private static string Pid(string holder)
    {
        try
        {
            return File.Exists(holder) ? $" (process {File.ReadAllText(holder).Trim()})" : "";
        }
        catch (IOException)
        {
            return "";
        }
    }
}

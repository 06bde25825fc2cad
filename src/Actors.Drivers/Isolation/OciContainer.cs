using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Actors.Machine;

namespace Actors.Drivers.Isolation;

/// <summary>A task's container as its runtime and its control directory know it. Everything carries the allocation's id.</summary>
internal sealed class OciContainer(OciRuntime runtime, TaskConfig task)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan RemoveWithin = TimeSpan.FromSeconds(20);

    public string Id => task.HostName;

    public string Runtime => runtime.Name;

    /// <summary>The directory with <c>config.json</c>.</summary>
    public string Bundle => Path.Combine(task.Paths.Control, "bundle");

    /// <summary>Where the runtime writes the first process's id.</summary>
    public string PidFile => Path.Combine(task.Paths.Control, "init");

    /// <summary>Where the runtime writes what went wrong.</summary>
    public string LogFile => Path.Combine(task.Paths.Control, "runtime.log");

    /// <summary>A copy of what the kernel counted of kills for memory.</summary>
    public string OutOfMemoryFile => Path.Combine(task.Paths.Control, "oom");

    public ControlGroup Group { get; } = new(OciSpec.ControlGroupPath(task));

    private string StateDirectory => Path.Combine(task.Paths.Control, "runtime", Id);

    /// <summary>The runtime's command line up to a verb.</summary>
    public IReadOnlyList<string> Command(string verb) =>
        [runtime.Path, "--root", Path.Combine(task.Paths.Control, "runtime"), "--log", LogFile, "--log-format", "json", verb];

    /// <summary>The first process, once the runtime has started it; null until then.</summary>
    public SupervisedProcess? Find()
    {
        if (SupervisedProcess.Read(task.Paths.Control) is not { } supervised) return null;
        if (supervised.Pid != 0) return supervised;
        if (!File.Exists(PidFile) || !int.TryParse(File.ReadAllText(PidFile).Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var pid)) return null;

        // It may have ended already: then its id is nobody's, or another's.
        var stat = ReadStat(pid);
        if (stat is null || ProcessStat.Parse(stat) is not { } process || !ProcessTable.IsInGroup(pid, task.AllocationId.ToString())) return supervised;
        AtomicFile.Write(Path.Combine(task.Paths.Control, ControlFiles.PidFile), stat, AtomicFileOptions.NoFlush);
        return supervised with { Pid = pid, PidStart = process.StartTicks };
    }

    /// <summary>The last thing that the runtime complained of.</summary>
    public string LastError()
    {
        if (!File.Exists(LogFile)) return "no reason was given";
        var message = "";
        foreach (var line in File.ReadLines(LogFile))
        {
            try
            {
                using var entry = JsonDocument.Parse(line);
                if (entry.RootElement.TryGetProperty("msg", out var text)) message = text.GetString() ?? message;
            }
            catch (JsonException)
            {
                message = line;
            }
        }

        return message.Length > 0 ? message : "no reason was given";
    }

    /// <summary>Removes the container with all its processes and its control groups. Idempotent.</summary>
    /// <exception cref="DriverException">Something of it resists.</exception>
    public async Task RemoveAsync(CancellationToken cancellationToken)
    {
        if (SupervisedProcess.Read(task.Paths.Control) is { SameBoot: true } supervised) await KillAsync(supervised, cancellationToken).ConfigureAwait(false);

        // This directory outlasts a power cut, and the runtime starts no container whose ID it knows.
        if (Directory.Exists(StateDirectory)) Directory.Delete(StateDirectory, recursive: true);
    }

    private async Task KillAsync(SupervisedProcess supervised, CancellationToken cancellationToken)
    {
        var began = Stopwatch.GetTimestamp();
        if (Directory.Exists(StateDirectory) || supervised.SupervisorAlive)
            await RunAsync([.. Command("delete"), "--force", Id], cancellationToken).ConfigureAwait(false);

        while (Group.KillAll() | !Group.Remove() | KillSupervised(supervised))
        {
            if (Stopwatch.GetElapsedTime(began) > RemoveWithin)
                throw new DriverException($"processes of the task did not end within {RemoveWithin.TotalSeconds:0} s of SIGKILL", recoverable: true);
            await Task.Delay(Pause, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>The runtime itself, where its supervisor was killed, is a process of the supervisor's session. The supervisor is left to tell the end.</summary>
    private static bool KillSupervised(SupervisedProcess supervised)
    {
        if (supervised.SupervisorAlive) return false;
        var found = false;
        foreach (var stat in ProcessTable.All().Where(p => p.Session == supervised.Supervisor && !p.IsZombie && p.StartTicks >= supervised.SupervisorStart))
        {
            found = true;
            Libc.Kill(stat.Pid, 9);
        }

        return found;
    }

    private static string? ReadStat(int pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/stat");
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static async Task RunAsync(IReadOnlyList<string> command, CancellationToken cancellationToken)
    {
        try
        {
            await new HostCommand(command[0], command.Skip(1)) { Within = RemoveWithin }.RunAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (HostCommandException e) when (e.Failure == CommandFailure.TimedOut)
        {
            // What it could not do in this time is done by hand.
        }
    }
}

using System.Diagnostics;
using System.Globalization;
using Actors.Machine;

namespace Actors.Client.Volumes;

/// <summary>Freezes the cgroups of tasks for a limited time. Their files are then what a crash would leave, and their connections stay open.</summary>
/// <param name="record">A file that names what is frozen, for the next agent.</param>
internal sealed class Freezer(string record)
{
    /// <summary>Thaws when its input ends, as it does when the agent dies, or when the time is up.</summary>
    private const string Guard = """
        trap '' HUP INT PIPE TERM
        seconds=$1 thawed=$2; shift 2
        timeout -s KILL "$seconds" cat
        for file; do echo "$thawed" >"$file"; done
        """;

    private static readonly (string File, string Frozen, string Thawed) Words =
        ControlGroup.IsUnified ? ("cgroup.freeze", "1", "0") : ("freezer.state", "FROZEN", "THAWED");

    /// <summary>One hold must not thaw the tasks of another.</summary>
    private readonly Lock _holding = new();

    /// <summary>The file that freezes a task; null: the task has no cgroup of its own.</summary>
    /// <param name="allocation">With the task's name, it names the cgroup of an isolated process.</param>
    /// <param name="container">The ID of its container, or null.</param>
    public static string? ControlOf(int pid, string allocation, string? container)
    {
        var controller = ControlGroup.IsUnified ? null : "freezer";
        var lines = pid > 0 ? File.ReadAllLines($"/proc/{pid}/cgroup").Select(line => line.Split(':', 3)) : [];
        var parts = lines.FirstOrDefault(line => line[1] == (controller ?? ""))?[2].Split('/') ?? [];
        var own = Array.FindIndex(parts, part =>
            part.Contains(allocation, StringComparison.Ordinal) || (container is { Length: > 0 } && part.Contains(container, StringComparison.Ordinal)));
        return own < 0 ? null : Path.Combine(ControlGroup.Place(controller, string.Join('/', parts[..(own + 1)])), Words.File);
    }

    /// <summary>Does work while tasks are frozen. Blocks.</summary>
    /// <returns>The length of the pause; null: the tasks were thawed before the work was done.</returns>
    public TimeSpan? Hold(IReadOnlyList<string> controls, TimeSpan limit, Action work)
    {
        using var turn = _holding.EnterScope();
        File.WriteAllLines(record, controls);
        var seconds = limit.TotalSeconds.ToString("0.000", CultureInfo.InvariantCulture);
        var start = new ProcessStartInfo("/bin/sh", ["-c", Guard, "thaw", seconds, Words.Thawed, .. controls])
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
        };
        var watch = Stopwatch.StartNew();
        using var guard = Process.Start(start)!;
        try
        {
            while (!controls.All(IsFrozen))
            {
                if (watch.Elapsed >= limit) return null;
                foreach (var control in controls) File.WriteAllText(control, Words.Frozen);
                Thread.Sleep(1);
            }

            work();
            return controls.All(IsFrozen) && watch.Elapsed < limit ? watch.Elapsed : null;
        }
        catch (IOException) when (watch.Elapsed >= limit)
        {
            return null;
        }
        finally
        {
            Thaw();
            guard.StandardInput.Close();
            guard.WaitForExit();
        }
    }

    /// <summary>Thaws what the record names. An agent calls it at its start too, because the guard may have been killed with its predecessor.</summary>
    public void Thaw()
    {
        if (!File.Exists(record)) return;
        foreach (var control in File.ReadAllLines(record).Where(File.Exists)) File.WriteAllText(control, Words.Thawed);
        File.Delete(record);
    }

    private static bool IsFrozen(string control) => ControlGroup.IsUnified
        ? File.ReadLines(Path.Combine(Path.GetDirectoryName(control)!, "cgroup.events")).Contains("frozen 1")
        : File.ReadAllText(control).Trim() == Words.Frozen;
}

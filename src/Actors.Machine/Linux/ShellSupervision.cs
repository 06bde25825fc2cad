using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Actors.Machine.Linux;

/// <summary>
/// The supervisor is a shell. The program has a session of its own, so that its process group is exactly what it started,
/// and a signal to that group leaves the supervisor alive to tell the exit code.
/// </summary>
internal sealed partial class ShellSupervision : ISupervision
{
    public string? Missing => LinuxPrograms.Setsid is null ? "the program setsid (util-linux) is not in PATH" : !File.Exists("/bin/sh") ? "there is no /bin/sh" : null;

    public Process Start(SupervisedStart start)
    {
        SupervisorScript.Write(start.Control, start.Output, Body(start));
        if (start is { Program.User.Length: > 0, Output.KeptBytes: > 0 }) GiveOutput(start.Control, start.Program.User);
        return SupervisorScript.Spawn(start.Control, start.Program.Environment, start.Program.Network);
    }

    public (int Pid, long Start)? Identify(string line) => ProcessStat.Parse(line) is { } stat ? (stat.Pid, stat.StartTicks) : null;

    public bool IsAlive(int pid, long start) => ProcessTable.IsAlive(pid, start);

    public bool Knows(int signal) => true;

    public string? TrySignal(SupervisedProcess process, int signal) => Libc.Kill(process.Pid, signal) is not 0 and var error ? $"error {error}" : null;

    public ISpoolGuard CreateSpoolGuard() => new SpoolGuard();

    public Measurement Measure(SupervisedProcess process)
    {
        var processes = ProcessTable.Recent().Where(p => p.Session == process.Pid).ToList();
        var resident = processes.Sum(p => p.ResidentPages) * Environment.SystemPageSize;
        return new Measurement(
            processes.Sum(p => p.UserTicks) / (double)ProcessTable.TicksPerSecond, processes.Sum(p => p.SystemTicks) / (double)ProcessTable.TicksPerSecond,
            resident, 0, resident, processes.Count);
    }

    /// <summary>
    /// Kills the task's group (at once: a group that forks on can't outrun it), then what left the group or the session but
    /// still carries the marks in its environment. True when there was something.
    /// </summary>
    public bool KillAll(SupervisedProcess process, IReadOnlyList<string> marks)
    {
        // Until it has become the program, the main process has no group of its own yet.
        var found = process.Alive && Libc.Kill(process.Pid, 9) == 0;
        if (process.Pid != 0 && (process.Alive || !IsReused(process))) found |= Libc.Kill(-process.Pid, 9) == 0 && GroupLives(process);
        foreach (var stat in ProcessTable.All())
        {
            if (stat.IsZombie || stat.Pid == process.Supervisor || stat.Pid == Environment.ProcessId) continue;
            var ours = process.Pid != 0 && stat.Session == process.Pid && stat.StartTicks >= process.PidStart;
            if (!ours && !(stat.StartTicks >= process.SupervisorStart && marks.All(mark => ProcessTable.HasVariable(stat.Pid, mark)))) continue;
            found = true;
            Libc.Kill(stat.Pid, 9);
        }

        return found;
    }

    /// <summary>The id belongs to a process that is not the task: the kernel gave it out again, which it doesn't while the task's group has members.</summary>
    private static bool IsReused(SupervisedProcess process) => ProcessTable.Find(process.Pid) is { } stat && stat.StartTicks != process.PidStart;

    private static bool GroupLives(SupervisedProcess process) => ProcessTable.All().Any(p => p.Group == process.Pid && !p.IsZombie);

    /// <summary>Lets a user open what its task's output goes to once more, as programs do that write to <c>/dev/stdout</c>.</summary>
    private static void GiveOutput(string control, string userName)
    {
        if (!Environment.IsPrivilegedProcess) return;
        var user = LinuxPrograms.FindUser(userName);
        foreach (var output in (string[])[Path.Combine(control, "stdout"), Path.Combine(control, "stderr")])
        {
            PlainFiles.OpenToWrite(output).Dispose();
            if (Libc.Chown(output, user.Id, user.Group) is var error and not 0)
                throw new MachineException($"could not give {output} to user {userName}: error {error}");
        }
    }

    private static string Body(SupervisedStart start)
    {
        var (text, program) = (new StringBuilder(), start.Program);
        text.Append($"(\ncd {Quote(program.WorkDirectory)} || exit 125\n");
        foreach (var group in start.ControlGroups) text.Append($"echo 0 >{Quote(Path.Combine(group, "cgroup.procs"))} || exit 125\n");
        if (start.OomScoreAdjustment is { } score) text.Append(CultureInfo.InvariantCulture, $"echo {score} >/proc/self/oom_score_adj\n");
        text.Append(SupervisorScript.WriteOwnStat(Path.Combine(start.Control, ControlFiles.PidFile)));
        text.Append($"exec {Quote(LinuxPrograms.Setsid!)}");
        // Only now: the supervisor and its control directory are the agent's own, out of the task's reach.
        if (program.User.Length > 0) text.Append(string.Concat(LinuxPrograms.Become(program.User).Select(word => $" {Quote(word)}")));

        // The shell passes on only names that it could use itself.
        var unspeakable = program.Environment.Where(v => !ShellName().IsMatch(v.Key)).ToList();
        if (unspeakable.Count > 0) text.Append($" {Quote(LinuxPrograms.Env)}");
        foreach (var (name, value) in unspeakable) text.Append(' ').Append(Quote($"{name}={value}"));
        foreach (var arg in program.Command) text.Append(' ').Append(Quote(arg));
        text.Append("\n)\ncode=$?\n");
        return text.ToString();
    }

    private static string Quote(string text) => SupervisorScript.Quote(text);

    [GeneratedRegex("^[A-Za-z_][A-Za-z0-9_]*$")]
    private static partial Regex ShellName();
}

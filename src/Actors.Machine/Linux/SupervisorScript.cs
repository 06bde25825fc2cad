using System.Diagnostics;
using System.Text;

namespace Actors.Machine.Linux;

/// <summary>
/// The few lines of shell that stand between the agent and a task. They outlive the agent and leave in the control
/// directory what a later agent asks: <c>supervisor</c> and <c>pid</c> (lines of <c>/proc/self/stat</c>), <c>exit</c> (the
/// exit code, last of all).
/// </summary>
public static class SupervisorScript
{
    /// <summary>The lines of shell that write the reading process's own <c>/proc/self/stat</c> to a file.</summary>
    public static string WriteOwnStat(string path) => $"read -r line </proc/self/stat\necho \"$line\" >{Quote(path)}\nunset line\n";

    /// <summary>Makes the control directory ready, and writes the script into it.</summary>
    /// <param name="body">What runs the task: its lines leave the task's exit code in <c>$code</c>.</param>
    public static void Write(string control, OutputFiles? output, string body)
    {
        var text = new StringBuilder();
        text.Append("exec </dev/null");
        text.Append(output is null ? " >/dev/null 2>/dev/null" : $" >>{Quote(output.Stdout)} 2>>{Quote(output.Stderr)}");
        // The shell waits for the task before it runs a trap: it still writes the exit code.
        text.Append($"\ntrap {Quote($": >{Quote(Path.Combine(control, ControlFiles.TerminatedFile))}")} TERM\n");
        text.Append(WriteOwnStat(Path.Combine(control, ControlFiles.SupervisorFile))).Append(body);
        text.Append($"echo $code >{Quote(Path.Combine(control, ControlFiles.ExitFile))}\n");
        ControlFiles.Prepare(control, Encoding.UTF8.GetBytes(text.ToString()));
    }

    /// <summary>
    /// Starts the script in a session of its own. What is returned tells whether it ended while the task starts, and is not kept for longer: with
    /// its buffers it is the largest thing there is of a task, and the runtime reaps the shell without it.
    /// </summary>
    /// <param name="control">The control directory.</param>
    /// <param name="environment">The script's environment.</param>
    /// <param name="network">The network namespace that it joins; null: the host's.</param>
    public static Process Spawn(string control, IReadOnlyDictionary<string, string> environment, string? network = null)
    {
        IReadOnlyList<string> command =
        [
            .. LinuxPrograms.FreshSignals,
            .. network is null ? [] : LinuxPrograms.Enter(network, ""),
            LinuxPrograms.Setsid!, "/bin/sh", Path.Combine(control, ControlFiles.RunFile),
        ];
        var start = new ProcessStartInfo(command[0])
        {
            WorkingDirectory = "/",
            UseShellExecute = false,
            // Redirected, a child is no user of the agent's terminal; the script replaces the pipes at once.
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var word in command.Skip(1)) start.ArgumentList.Add(word);
        start.Environment.Clear();
        foreach (var (name, value) in environment) start.Environment[name] = value;
        var process = Process.Start(start) ?? throw new IOException("the operating system started no process");
        process.StandardInput.Dispose();
        process.StandardOutput.Dispose();
        process.StandardError.Dispose();
        return process;
    }

    /// <summary>Text as one word of the shell.</summary>
    public static string Quote(string text) => $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}

using System.ComponentModel;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Actors.Machine.Portable;

/// <summary>The process between the agent and a task, where no shell does that. It appends the task's output to files, and notes its exit code.</summary>
public static class SupervisorProgram
{
    /// <summary>A program that hosts drivers calls <see cref="RunAsync"/> when it is started with this argument and a control directory.</summary>
    public const string Argument = "--supervise";

    private const int ReleaseStep = 1024 * 1024;

    // What the task has left running may keep its output open.
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(2);

    public static async Task<int> RunAsync(string control)
    {
        // The task shares this process's console, and gets these too.
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => signal.Cancel = true);
        using var quit = PosixSignalRegistration.Create(PosixSignal.SIGQUIT, signal => signal.Cancel = true);
        using var shutdown = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal =>
        {
            signal.Cancel = true;
            Note(control, ControlFiles.TerminatedFile, "");
        });
        try
        {
            var order = await File.ReadAllBytesAsync(Path.Combine(control, ControlFiles.RunFile)).ConfigureAwait(false);
            await SuperviseAsync(JsonSerializer.Deserialize(order, SupervisorJson.Default.SupervisedStart)!).ConfigureAwait(false);
            return 0;
        }
        catch (Exception e) when (e is IOException or Win32Exception or UnauthorizedAccessException or MachineException)
        {
            await Console.Error.WriteAsync(e.Message + "\n").ConfigureAwait(false);
            return 1;
        }
    }

    private static async Task SuperviseAsync(SupervisedStart start)
    {
        Note(start.Control, ControlFiles.SupervisorFile, PortableSupervision.Describe(Environment.ProcessId));
        using var task = ((PortableSupervision)ThisMachine.Supervision).StartTask(start, SupervisedProcess.Read(start.Control)!);
        Note(start.Control, ControlFiles.PidFile, PortableSupervision.Describe(task.Id));
        await task.CloseInputAsync(CancellationToken.None).ConfigureAwait(false);

        var copying = Task.WhenAll(CopyAsync(task, isError: false, start.Output), CopyAsync(task, isError: true, start.Output));
        var code = await task.Exited.ConfigureAwait(false);
        task.Kill();
        await Task.WhenAny(copying, Task.Delay(Linger)).ConfigureAwait(false);
        Note(start.Control, ControlFiles.ExitFile, code.ToString(CultureInfo.InvariantCulture));
    }

    private static async Task CopyAsync(IChildProcess task, bool isError, OutputFiles? output)
    {
        using var spool = output is null ? null : PlainFiles.OpenToWrite(isError ? output.Stderr : output.Stdout);
        var (buffer, released) = (new byte[64 * 1024], 0L);
        while (await task.ReadAsync(isError, buffer, CancellationToken.None).ConfigureAwait(false) is > 0 and var count)
        {
            if (spool is null) continue;
            try
            {
                var length = RandomAccess.GetLength(spool);
                RandomAccess.Write(spool, buffer.AsSpan(0, count), length);

                // While there is no agent, nobody else keeps the disk from filling up.
                var excess = output!.KeptBytes == 0 ? 0 : length - output.KeptBytes - released;
                if (excess >= ReleaseStep && ThisMachine.Files.Release(spool, released, excess)) released += excess;
            }
            catch (IOException)
            {
                // The disk is full. The task must not wait for that to change.
                continue;
            }
        }
    }

    private static void Note(string control, string name, string line)
    {
        using var file = PlainFiles.OpenToWrite(Path.Combine(control, name));
        RandomAccess.Write(file, System.Text.Encoding.ASCII.GetBytes(line + "\n"), 0);
    }
}

[JsonSerializable(typeof(SupervisedStart))]
internal sealed partial class SupervisorJson : JsonSerializerContext;

using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Actors.Machine;

namespace Actors.Deploy.Building;

/// <summary>Runs a build tool and collects what it writes.</summary>
internal static class BuildProcess
{
    // ENOENT, and ERROR_FILE_NOT_FOUND on Windows.
    private const int NotFound = 2;

    private const int MaxCharacters = 4 * 1024 * 1024;
    private const int ShownLines = 15;

    /// <summary>Runs a program to its end.</summary>
    /// <param name="onLine">Receives each line as it is written, or null.</param>
    /// <param name="environment">Variables besides those of this process, or null.</param>
    /// <param name="isWithheld">Chooses the variables of this process that the program does not get, or null.</param>
    /// <exception cref="DeployException">There is no such program.</exception>
    public static async Task<(int ExitCode, string Output)> RunAsync(
        string program, IEnumerable<string> arguments, string folder, Action<string>? onLine, CancellationToken cancellation,
        IEnumerable<KeyValuePair<string, string>>? environment = null, Func<string, bool>? isWithheld = null)
    {
        var output = new StringBuilder();
        void Add(string? line)
        {
            if (line is null)
                return;
            lock (output)
            {
                if (output.Length < MaxCharacters)
                    output.Append(line).Append('\n');
            }

            onLine?.Invoke(line);
        }

        var command = new HostCommand(program, arguments) { Directory = folder };
        foreach (var name in command.Environment.Keys.Where(name => isWithheld?.Invoke(name) == true).ToList())
            command.Environment.Remove(name);
        foreach (var (name, value) in environment ?? [])
            command.Environment[name] = value;
        using var process = Start(command, program);
        process.OutputDataReceived += (_, line) => Add(line.Data);
        process.ErrorDataReceived += (_, line) => Add(line.Data);
        process.StandardInput.Close();
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        try
        {
            await process.WaitForExitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }

        lock (output)
            return (process.ExitCode, output.ToString());
    }

    public static string EndOf(string output) => string.Join('\n', output.TrimEnd().Split('\n').TakeLast(ShownLines).Select(line => "  " + line));

    private static Process Start(HostCommand command, string program)
    {
        try
        {
            return command.Start();
        }
        catch (HostCommandException e) when (e.InnerException is Win32Exception cause)
        {
            var isMissing = cause.NativeErrorCode == NotFound;
            throw new DeployException(isMissing ? $"{program} is not installed, or not in the PATH." : $"Cannot run {program}: {cause.Message}", e);
        }
    }
}

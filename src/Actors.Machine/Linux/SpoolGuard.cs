using System.Diagnostics;
using System.Globalization;

namespace Actors.Machine.Linux;

/// <summary>
/// Limits the output of tasks while there is no agent. One shell for all tasks waits until its input ends, which is when the agent does.
/// From then on it gives back to the disk what no longer fits into a task's logs, until the task ends or the next agent has taken it over.
/// </summary>
internal sealed class SpoolGuard : ISpoolGuard
{
    private const string OrderFile = "guard";

    // Lines of input are "+" or "-" and a control directory.
    private const string Script = $$"""
        exec >/dev/null 2>&1
        tasks=$(awk '{ path = substr($0, 2); if (/^\+/) known[path]; else delete known[path] } END { for (path in known) print path }')
        while [ -n "$tasks" ]; do
          tasks=$(printf '%s\n' "$tasks" | while IFS= read -r control; do
            read -r guard keep supervisor <"$control/{{OrderFile}}" || continue
            [ "$guard" = "$1" ] || continue
            for spool in "$control/stdout" "$control/stderr"; do
              size=$(stat -c %s "$spool") && [ "$size" -gt "$keep" ] && fallocate --punch-hole --length $((size - keep)) "$spool"
            done
            [ -d "/proc/$supervisor" ] && [ ! -e "$control/{{ControlFiles.ExitFile}}" ] && printf '%s\n' "$control"
          done)
          [ -z "$tasks" ] || sleep 2
        done
        """;

    private readonly string _id = Guid.NewGuid().ToString("N");
    private readonly HashSet<string> _controls = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private Process? _shell;

    public void Add(string control, long keptBytes, int supervisor)
    {
        lock (_gate)
        {
            _controls.Add(control);
            Try(() =>
            {
                File.WriteAllText(Path.Combine(control, OrderFile), string.Create(CultureInfo.InvariantCulture, $"{_id} {keptBytes} {supervisor}\n"));
                if (_shell is { HasExited: false }) _shell.StandardInput.WriteLine($"+{control}");
                else Start();
            });
        }
    }

    /// <summary>A task has ended. The shell ends with the last one.</summary>
    public void Remove(string control)
    {
        lock (_gate)
        {
            if (!_controls.Remove(control)) return;
            Try(() => _shell?.StandardInput.WriteLine($"-{control}"));
            if (_controls.Count == 0) Release();
        }
    }

    public void Dispose()
    {
        lock (_gate) Release();
    }

    private void Start()
    {
        Release();
        var start = new ProcessStartInfo(LinuxPrograms.Setsid!, ["/bin/sh", "-c", Script, "actors-spool-guard", _id])
        {
            WorkingDirectory = "/",
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Clear();
        start.Environment["PATH"] = Environment.GetEnvironmentVariable("PATH") ?? "/usr/bin:/bin";
        _shell = Process.Start(start)!;
        _shell.StandardOutput.Dispose();
        _shell.StandardError.Dispose();
        foreach (var control in _controls) _shell.StandardInput.WriteLine($"+{control}");
    }

    private void Release()
    {
        Try(() => _shell?.StandardInput.Dispose());
        _shell?.Dispose();
        _shell = null;
    }

    private static void Try(Action step)
    {
        try
        {
            step();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or System.ComponentModel.Win32Exception)
        {
            // The disk is full, or the shell was killed. The task runs all the same, and the next one starts another shell.
            return;
        }
    }
}

using System.Globalization;
using Actors.Drivers.Memory;
using Actors.Drivers.Processes;
using Actors.Drivers.Supervision;
using Actors.Machine;

namespace Actors.Drivers.Isolation;

/// <summary>An isolated program.</summary>
internal sealed class OciTask : SupervisedTask
{
    private readonly OciContainer _container;
    private int _execs;

    public OciTask(string driver, TaskConfig task, OciContainer container, SupervisedProcess process, SupervisionWatch watch, TimeProvider time)
        : base(driver, task, process, watch, time)
    {
        _container = container;
        Watch();
    }

    protected override TaskExit Exit(int code)
    {
        var exit = base.Exit(code);
        var wasKilled = File.Exists(_container.OutOfMemoryFile) && ControlGroup.SaysOutOfMemory(File.ReadAllText(_container.OutOfMemoryFile));
        if (!wasKilled) return exit;

        // The group's counter is exact, so the kernel's log only adds whose limit it was.
        return OomKills.Explain(exit with { OutOfMemory = true }, OciSpec.ControlGroupPath(Task)) with { OutOfMemory = true };
    }

    protected override Task RemoveRemainsAsync(CancellationToken cancellationToken) => _container.RemoveAsync(cancellationToken);

    protected override Measurement Measure() => _container.Group.Measure();

    protected override IReadOnlyDictionary<string, string> Attributes() => new Dictionary<string, string>
    {
        ["container_id"] = _container.Id,
        ["runtime"] = _container.Runtime,
        ["cgroup"] = OciSpec.ControlGroupPath(Task),
    };

    protected override IDriverExec Exec(ExecRequest request)
    {
        var pidFile = Path.Combine(Task.Paths.Control, string.Create(CultureInfo.InvariantCulture, $"exec-{Interlocked.Increment(ref _execs)}"));
        List<string> command = [.. _container.Command("exec"), "--pid-file", pidFile];
        if (request.Tty) command.Add("--tty");
        command.AddRange(request.Variables.Select(variable => $"--env={variable.Key}={variable.Value}"));
        command.Add(_container.Id);
        command.AddRange(request.Command);
        var program = new ProgramStart(command, "/", new Dictionary<string, string> { ["PATH"] = OciSpec.DefaultPath });
        return new ContainedExec(HostExec.Start(program, request), pidFile, Task.AllocationId.ToString());
    }

    /// <summary>A command inside: when it is disposed of, its process is ended too, not only the runtime that speaks for it.</summary>
    private sealed class ContainedExec(HostExec outer, string pidFile, string group) : IDriverExec
    {
        // What shells say of a command that there is not.
        private const int NotFound = 127;

        private const int PidLooks = 2000;
        private static readonly TimeSpan PidInterval = TimeSpan.FromMilliseconds(10);

        public Task<int> Exited { get; } = TellAsync(outer, pidFile);

        public IAsyncEnumerable<ExecOutput> ReadAsync(CancellationToken cancellationToken) => outer.ReadAsync(cancellationToken);

        public ValueTask WriteAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken) => outer.WriteAsync(data, cancellationToken);

        public ValueTask CloseInputAsync(CancellationToken cancellationToken) => outer.CloseInputAsync(cancellationToken);

        public ValueTask ResizeAsync(int columns, int rows, CancellationToken cancellationToken) => outer.ResizeAsync(columns, rows, cancellationToken);

        public async ValueTask DisposeAsync()
        {
            if (await FindProcessAsync().ConfigureAwait(false) is { } pid && ProcessTable.IsInGroup(pid, group))
                Libc.Kill(pid, 9);
            await outer.DisposeAsync().ConfigureAwait(false);
            await Exited.ConfigureAwait(false);
            File.Delete(pidFile);
        }

        /// <summary>The runtime writes the process ID a moment after the command has started. Without it, a command that is given up just then would run on.</summary>
        private async Task<int?> FindProcessAsync()
        {
            for (var look = 0; look < PidLooks && !outer.Exited.IsCompleted; look++)
            {
                if (File.Exists(pidFile) && int.TryParse(File.ReadAllText(pidFile).Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var pid)) return pid;
                await System.Threading.Tasks.Task.Delay(PidInterval).ConfigureAwait(false);
            }

            return null;
        }

        /// <summary>A command that the runtime could not start left no process, only the runtime's own exit code.</summary>
        private static async Task<int> TellAsync(HostExec outer, string pidFile)
        {
            var code = await outer.Exited.ConfigureAwait(false);
            return File.Exists(pidFile) ? code : NotFound;
        }
    }
}

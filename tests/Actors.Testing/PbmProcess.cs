using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Actors.Testing.Load;

namespace Actors.Testing;

/// <summary>A <c>pbm</c> process as a user would start it, with its output kept.</summary>
public sealed class PbmProcess : IAsyncDisposable
{
    private const int LastLines = 30;

    private readonly Process _process;
    private readonly StringBuilder _output = new();

    private PbmProcess(Process process) => _process = process;

    /// <summary>The variables of all agents in tests, unless a test sets others.</summary>
    public static IReadOnlyDictionary<string, string> AgentVariables { get; } = new Dictionary<string, string>
    {
        // Most tests are about something else, and read what agents send each other.
        ["ACTORS_TLS"] = "false",

        // Agents of tests ask nobody outside of this machine.
        ["ACTORS_CLOUD_METADATA"] = "false",
        ["ACTORS_RESOLVE_TAGS"] = "false",

        // They share this machine's firewall, and tests call dynamic ports from outside of their region.
        ["ACTORS_FIREWALL"] = "false",
    };

    /// <summary>All that it wrote so far, with standard error. The order between the two streams is not reliable.</summary>
    public string Output
    {
        get
        {
            lock (_output)
                return _output.ToString();
        }
    }

    /// <summary>The last line of JSON that it wrote; an empty object: none yet.</summary>
    public JsonNode LastJson => JsonNode.Parse(Output.Split('\n').LastOrDefault(line => line.StartsWith('{') && line.TrimEnd().EndsWith('}')) ?? "{}")!;

    /// <summary>It still runs.</summary>
    public bool Running => !_process.HasExited;

    /// <summary>Null while it runs. After a signal, it is 128 plus the signal's number.</summary>
    public int? ExitCode => _process.HasExited ? _process.ExitCode : null;

    /// <summary>Its process id.</summary>
    public int Id => _process.Id;

    /// <summary>Its resident memory now, in bytes.</summary>
    public long ResidentBytes
    {
        get
        {
            _process.Refresh();
            return _process.WorkingSet64;
        }
    }

    /// <summary>The processor time that it has used so far.</summary>
    public TimeSpan ProcessorTime
    {
        get
        {
            _process.Refresh();
            return _process.TotalProcessorTime;
        }
    }

    /// <summary>Path of <c>pbm.dll</c>: beside the test, or where <c>ACTORS_PBM</c> says, to test another build.</summary>
    public static string Program => Environment.GetEnvironmentVariable("ACTORS_PBM") ?? Path.Combine(AppContext.BaseDirectory, "pbm.dll");

    /// <summary>Starts it.</summary>
    public static PbmProcess Start(params string[] arguments) => Start(arguments, null);

    /// <summary>Starts it with further environment variables.</summary>
    public static PbmProcess Start(IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment)
    {
        var words = CommandLineOf([.. arguments]);
        return StartProgram(words[0], words[1..], environment);
    }

    /// <summary>Commands use the native program if the build has one. Agents run in the shared runtime, which the tests know how to watch.</summary>
    public static string[] CommandLineOf(string[] arguments)
    {
        var native = Path.Combine(Path.GetDirectoryName(Program)!, "pbm-native");
        var isNative = File.Exists(native) && arguments is not ["agent" or "quickstart" or "proxy" or "bench", ..];
        return isNative ? [native, .. arguments] : ["dotnet", "exec", Program, .. arguments];
    }

    /// <summary>Starts a <c>pbm</c> that lies elsewhere.</summary>
    /// <param name="program">The program.</param>
    /// <param name="arguments">All that it is given.</param>
    /// <param name="environment">Further environment variables.</param>
    public static PbmProcess StartProgram(string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment = null)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true, RedirectStandardInput = true };
        foreach (var (name, value) in AgentVariables.Concat(environment ?? new Dictionary<string, string>()))
            start.Environment[name] = value;

        var process = new Process { StartInfo = start };
        var pbm = new PbmProcess(process);
        process.OutputDataReceived += (_, line) => pbm.Keep(line.Data);
        process.ErrorDataReceived += (_, line) => pbm.Keep(line.Data);
        process.Start();
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        process.StandardInput.Close();
        return pbm;
    }

    /// <summary>Runs it to its end.</summary>
    /// <exception cref="TimeoutException">It did not end in time; it is killed.</exception>
    public static async Task<(int ExitCode, string Output)> RunAsync(IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment = null, TimeSpan? within = null)
    {
        await using var pbm = Start(arguments, environment);
        var exitCode = await pbm.EndAsync(within ?? TimeSpan.FromMinutes(3));
        return (exitCode, pbm.Output);
    }

    /// <summary>Waits until it has ended of its own accord and all that it wrote is read.</summary>
    /// <returns>The exit code.</returns>
    /// <exception cref="TimeoutException">It did not end in time.</exception>
    public async Task<int> EndAsync(TimeSpan within)
    {
        var limit = TimeFactor.Dilate(within);
        using var timeout = new CancellationTokenSource(limit);
        try
        {
            await _process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            var (command, last) = (string.Join(' ', _process.StartInfo.ArgumentList), string.Join('\n', Output.Split('\n').TakeLast(LastLines)));
            throw new TimeoutException($"no end within {limit.TotalSeconds:0} s of pbm {command}; its last lines:\n{last}");
        }

        return _process.ExitCode;
    }

    /// <summary>Stops it from running, as a machine that hangs: its connections stay open.</summary>
    public Task PauseAsync() => SignalAsync("STOP");

    /// <summary>Pauses it for some time. A shell measures the time, because a busy test process would resume it seconds late.</summary>
    public async Task PauseForAsync(TimeSpan length)
    {
        var script = FormattableString.Invariant($"kill -STOP {Id}; sleep {length.TotalSeconds:0.###}; kill -CONT {Id}");
        using var shell = Process.Start("/bin/sh", ["-c", script]);
        await shell.WaitForExitAsync();
    }

    /// <summary>Lets it run again after <see cref="PauseAsync"/>.</summary>
    public Task ResumeAsync() => SignalAsync("CONT");

    /// <summary>As <c>kill -9</c>: no goodbye. Only this process: what it started goes on.</summary>
    public async Task KillHardAsync()
    {
        _process.Kill(entireProcessTree: false);
        await _process.WaitForExitAsync();
    }

    /// <summary>As Ctrl-C in a service manager: SIGTERM, and waits for the end.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> StopAsync(TimeSpan? within = null)
    {
        await SignalAsync("TERM");
        using var timeout = new CancellationTokenSource(TimeFactor.Dilate(within ?? TimeSpan.FromMinutes(3)));
        await _process.WaitForExitAsync(timeout.Token);
        return _process.ExitCode;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
            await KillHardAsync();
        _process.Dispose();
    }

    private async Task SignalAsync(string signal)
    {
        // A minimal Debian has only the kill of the shell.
        using var kill = Process.Start("/bin/sh", ["-c", $"kill -{signal} {Id}"]);
        await kill.WaitForExitAsync();
    }

    private void Keep(string? line)
    {
        if (line is null)
            return;

        lock (_output)
            _output.AppendLine(line);
    }
}

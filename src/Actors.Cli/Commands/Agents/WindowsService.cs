using System.Runtime.Versioning;
using System.ServiceProcess;
using System.Text;
using Actors.Commands;
using Actors.Commands.Terminal;
using Actors.Machine;
using Microsoft.Extensions.Hosting.WindowsServices;

namespace Actors.Cli.Commands.Agents;

/// <summary>Runs the agent for the service manager of Windows. A service has no console, so its output goes to files.</summary>
[SupportedOSPlatform("windows")]
internal sealed class WindowsService(string[] arguments) : ServiceBase
{
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    /// <summary>Returns when the service has stopped; false: this process is no service.</summary>
    public static bool TryRun(string[] arguments)
    {
        if (!WindowsServiceHelpers.IsWindowsService())
            return false;
        Run(new WindowsService(arguments) { ServiceName = "Actors", CanShutdown = true, AutoLog = false });
        return true;
    }

    protected override void OnStart(string[] args) => _running = Task.Run(RunAgentAsync);

    protected override void OnStop()
    {
        _stop.Cancel();
        _running.Wait();
    }

    protected override void OnShutdown() => OnStop();

    private async Task RunAgentAsync()
    {
        var code = 1;
        try
        {
            var log = TextWriter.Synchronized(new LogWriter());
            Console.SetOut(log);
            Console.SetError(log);
            AppDomain.CurrentDomain.UnhandledException += (_, crash) => log.WriteLine(crash.ExceptionObject);
            code = await Pbm.RunAsync(arguments, CliContext.OfProcess(new AgentCode()), _stop.Token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            await Console.Error.WriteLineAsync(e.ToString()).ConfigureAwait(false);
        }
        finally
        {
            // The manager restarts a service whose process ends without having been stopped.
            if (!_stop.IsCancellationRequested)
                Environment.Exit(code);
        }
    }

    private sealed class LogWriter : TextWriter
    {
        private readonly RotatedLog _log;

        public LogWriter()
        {
            var folder = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.CommonApplicationData), "Actors", "log");
            PrivateFiles.CreateDirectory(folder);
            _log = new RotatedLog(folder, "agent", new LogLimits(), Path.Combine(folder, "position"));
        }

        public override Encoding Encoding => Encoding.UTF8;

        public override void Write(char value) => Write(value.ToString());

        public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

        public override void Write(string? value)
        {
            try
            {
                _log.Write(Encoding.GetBytes(value ?? ""));
            }
            catch (IOException)
            {
                // The disk is full. The agent goes on without its log.
                return;
            }
        }
    }
}

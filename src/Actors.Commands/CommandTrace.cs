using System.Diagnostics;
using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;

namespace Actors.Commands;

/// <summary>
/// The trace of a command: its requests carry it to the agent. It continues the trace of the environment variable <c>TRACEPARENT</c>, which CI systems
/// and scripts set, and is exported as the <c>OTEL_*</c> variables say.
/// </summary>
internal sealed class CommandTrace : IDisposable
{
    private static readonly ActivitySource Source = new("Actors.Cli");
    private readonly Activity _activity;
    private readonly IDisposable? _export;

    private CommandTrace(Activity activity, IDisposable? export) => (_activity, _export) = (activity, export);

    /// <summary>Begins the trace; null when nobody asked for one.</summary>
    /// <exception cref="UsageException">A variable can't be used.</exception>
    public static CommandTrace? Begin(string command, CliContext cli)
    {
        var parent = cli.Variable("TRACEPARENT");
        if (cli.Telemetry.Count == 0 && parent is null)
            return null;

        var export = cli.AgentCode?.ExportTraces(cli.Telemetry);
        var isTraced = ActivityContext.TryParse(parent, null, isRemote: true, out var context);
        if (Source.StartActivity($"pbm {command}", ActivityKind.Client, context) is { } recorded)
            return new CommandTrace(recorded, export);

        // Not exported from here, but the agent continues the caller's trace.
        export?.Dispose();
        return isTraced ? new CommandTrace(new Activity($"pbm {command}").SetParentId(context.TraceId, context.SpanId, context.TraceFlags).Start(), null) : null;
    }

    public void Dispose()
    {
        _activity.Dispose();
        _export?.Dispose();
    }
}

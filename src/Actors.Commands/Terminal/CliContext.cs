using System.Collections;
using Actors.Commands.Targets;
using Actors.Connection;

namespace Actors.Commands.Terminal;

/// <summary>The world of a command: its streams, its environment, its clock. Tests make their own.</summary>
internal sealed class CliContext
{
    /// <summary>Standard output.</summary>
    public required TextWriter Out { get; init; }

    /// <summary>Standard output for sequences that move the cursor, which <see cref="Out"/> does not pass on to a terminal.</summary>
    public TextWriter Screen { get => field ?? Out; init; }

    /// <summary>Standard error.</summary>
    public required TextWriter Error { get; init; }

    /// <summary>Standard input, for what a person types. See <see cref="StandardInput"/> for what takes the place of a file.</summary>
    public required TextReader In { get; init; }

    /// <summary>Opens standard input for bytes.</summary>
    public Func<Stream> OpenInput { get; init; } = Console.OpenStandardInput;

    /// <summary>Opens standard output for bytes.</summary>
    public Func<Stream> OpenOutput { get; init; } = Console.OpenStandardOutput;

    /// <summary>Opens standard error for bytes.</summary>
    public Func<Stream> OpenError { get; init; } = Console.OpenStandardError;

    /// <summary>Environment variables by name; null when not set.</summary>
    public required Func<string, string?> Variable { get; init; }

    /// <summary>The token of this machine's administrators.</summary>
    public string TokenFile { get; init; } = MachineToken.DefaultFile;

    /// <summary>OpenTelemetry's environment variables (<c>OTEL_*</c>) by name.</summary>
    public IReadOnlyDictionary<string, string> Telemetry { get; init; } = new Dictionary<string, string>();

    /// <summary>Where relative paths start.</summary>
    public required string WorkingDirectory { get; init; }

    /// <summary>Job files are the user's own, so they may read local files and <c>NOMAD_VAR_*</c>, and are recorded with the commit of their folder.</summary>
    public bool TrustsJobFiles { get; init; } = true;

    /// <summary>Standard output is a terminal, so that a live view makes sense.</summary>
    public bool IsTerminal { get; init; }

    /// <summary>Columns and rows of the terminal, which may change at any time.</summary>
    public Func<(int Width, int Height)> TerminalSize { get; init; } = () => (80, 24);

    /// <summary>Someone can type answers.</summary>
    public bool IsInteractive { get; init; }

    /// <summary>Colours are wanted and can be shown.</summary>
    public bool UseColor { get; set; }

    /// <summary>The clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Null in the native program.</summary>
    public IAgentCode? AgentCode { get; init; }

    /// <summary>Called before a connection that trusts only the CA of its region.</summary>
    public Action? OnOwnAuthority { get; set; }

    /// <summary>The context that suggested commands name, or null for none.</summary>
    public string? ContextOfHints { get; set; }

    /// <summary>The process's own streams and environment.</summary>
    public static CliContext OfProcess(IAgentCode? agentCode)
    {
        // Whoever deletes the folder that a shell stands in has none, and the runtime fails where it asks for it.
        if (!Directory.Exists("."))
            Environment.CurrentDirectory = "/";
        if (OperatingSystem.IsWindows())
            WindowsConsole.UseUtf8();
        var isTerminal = !Console.IsOutputRedirected && (!OperatingSystem.IsWindows() || WindowsConsole.AllowEscapes());
        return new CliContext
        {
            Out = Console.IsOutputRedirected ? Console.Out : Printable.Guard(Console.Out),
            Screen = Console.Out,
            Error = Console.IsErrorRedirected ? Console.Error : Printable.Guard(Console.Error),
            In = Console.In,
            AgentCode = agentCode,
            Variable = Environment.GetEnvironmentVariable,
            Telemetry = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
                .Where(variable => ((string)variable.Key).StartsWith("OTEL_", StringComparison.Ordinal)).ToDictionary(variable => (string)variable.Key, variable => (string?)variable.Value ?? ""),
            WorkingDirectory = Environment.CurrentDirectory,
            IsTerminal = isTerminal,
            TerminalSize = SizeOfConsole,
            IsInteractive = isTerminal && !Console.IsInputRedirected,
            UseColor = isTerminal && Environment.GetEnvironmentVariable("NO_COLOR") is null or "" && Environment.GetEnvironmentVariable("TERM") != "dumb",
        };
    }

    // Some terminals, such as a serial console, tell no size.
    private static (int Width, int Height) SizeOfConsole() => Console.WindowWidth is > 1 and var width ? (width, Math.Max(2, Console.WindowHeight)) : (80, 24);

    /// <exception cref="AgentCodeMissingException">This is the native program.</exception>
    public IAgentCode RequireAgentCode() => AgentCode ?? throw new AgentCodeMissingException();

    /// <summary>A path as the caller means it.</summary>
    public string FullPath(string path) => Path.GetFullPath(path, WorkingDirectory);

    /// <summary>Adds the context to the commands that a message suggests. Not for data, such as logs or JSON.</summary>
    public string QualifyHints(string message) => ContextOfHints is null ? message : CommandHints.AddContext(message, ContextOfHints);

    /// <summary>The text in a colour, when colours are wanted.</summary>
    public string Paint(Paint paint, string text) => UseColor ? $"\e[{(int)paint}m{text}\e[0m" : text;
}

/// <summary>A colour or weight, by its ANSI code.</summary>
internal enum Paint
{
    Bold = 1,
    Faint = 2,
    Red = 31,
    Green = 32,
    Yellow = 33,
    Cyan = 36,
}

using System.Text;
using Actors.Commands;
using Actors.Commands.Terminal;

namespace Actors.Cli.Tests;

/// <summary>A command run within the test: what it wrote, and how it ended.</summary>
internal sealed record PbmRun(int ExitCode, string Output, string Error)
{
    /// <summary>The time at which everything happens.</summary>
    public static readonly DateTimeOffset Now = new(2026, 8, 1, 12, 0, 0, TimeSpan.Zero);

    /// <summary>What it wrote as bytes, not as text.</summary>
    public IReadOnlyList<byte> Bytes { get; init; } = [];

    public static async Task<PbmRun> InProcessAsync(IReadOnlyList<string> args, string input = "", IReadOnlyDictionary<string, string>? environment = null, string? workingDirectory = null, CancellationToken cancellation = default, TimeProvider? time = null, byte[]? inputBytes = null, TextReader? terminal = null)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        using var bytes = new MemoryStream();
        var cli = new CliContext
        {
            Out = output,
            Error = error,
            OpenOutput = () => bytes,
            IsInteractive = terminal is not null,
            In = terminal ?? new StringReader(inputBytes is null ? input : Encoding.UTF8.GetString(inputBytes)),
            OpenInput = () => new MemoryStream(inputBytes ?? Encoding.UTF8.GetBytes(input)),
            Variable = name => environment?.GetValueOrDefault(name),
            WorkingDirectory = workingDirectory ?? Environment.CurrentDirectory,
            AgentCode = new AgentCode(),
            Time = time ?? new FixedTime(),
        };
        var code = await Pbm.RunAsync(args, cli, cancellation);
        var raw = bytes.ToArray();
        return new PbmRun(code, output.ToString().ReplaceLineEndings("\n") + Encoding.UTF8.GetString(raw), error.ToString().ReplaceLineEndings("\n")) { Bytes = raw };
    }

    private sealed class FixedTime : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

        public override DateTimeOffset GetUtcNow() => Now;
    }
}

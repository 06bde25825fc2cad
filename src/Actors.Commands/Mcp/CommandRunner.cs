using System.Text;
using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;
using ModelContextProtocol.Protocol;

namespace Actors.Commands.Mcp;

/// <summary>The command line for one call of a tool.</summary>
/// <param name="Namespace">Empty: that of the user.</param>
/// <param name="Flags">Each as <c>-name=value</c>.</param>
/// <param name="Arguments">Never read as flags.</param>
internal sealed record ToolCall(string Command, string? Namespace, IReadOnlyList<string> Flags, IReadOnlyList<string> Arguments)
{
    /// <summary>Standard input.</summary>
    public string Input { get; init; } = "";

    /// <summary>Higher exit codes are errors.</summary>
    public int HighestSuccess { get; init; }
}

/// <summary>Runs commands for an assistant, with the agent and the token of <c>pbm mcp</c>, and returns what they print.</summary>
internal sealed class CommandRunner(Invocation mcp, TimeSpan timeout)
{
    public static CallToolResult Result(string text, bool isError) => new() { Content = [new TextContentBlock { Text = text }], IsError = isError };

    public async Task<CallToolResult> RunAsync(ToolCall call, CancellationToken cancellation)
    {
        var output = new BoundedOutput();
        var writer = TextWriter.Synchronized(new StreamWriter(output) { AutoFlush = true, NewLine = "\n" });
        var cli = new CliContext
        {
            Out = writer,
            Error = writer,
            In = TextReader.Null,
            OpenInput = () => new MemoryStream(Encoding.UTF8.GetBytes(call.Input)),
            OpenOutput = () => output,
            OpenError = () => output,
            Variable = name => name == "NOMAD_NAMESPACE" && !string.IsNullOrEmpty(call.Namespace) ? call.Namespace : mcp.Variable(name),
            TokenFile = mcp.Cli.TokenFile,
            WorkingDirectory = mcp.Cli.WorkingDirectory,
            TrustsJobFiles = false,
            Time = mcp.Cli.Time,
        };
        using var limit = new CancellationTokenSource(timeout, cli.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        string[] server = mcp.Server is null ? [] : [mcp.Server];
        var code = await Pbm.RunAsync([.. server, call.Command, .. call.Flags, "--", .. call.Arguments], cli, either.Token).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        var (text, failed) = (output.ToString().TrimEnd(), code > call.HighestSuccess);
        if (failed && limit.IsCancellationRequested)
            return Result($"{text}\nNo result after {timeout.TotalSeconds:0.###}s. A change that the region has accepted continues: follow it with status and why.".TrimStart(), isError: text.Length == 0);
        return Result(text.Length > 0 ? text : "No output.", failed);
    }
}

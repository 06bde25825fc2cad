using Actors.Commands.Allocations;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Contracts.Text;

namespace Actors.Commands.Petabridge;

/// <summary>
/// The grammar of Petabridge.Cmd: <c>pbm host:port cluster show</c> has the server there carry out <c>cluster show</c>;
/// <c>pbm host:port</c> alone opens a prompt.
/// </summary>
internal static class PetabridgeCommand
{
    /// <summary>Does a first word name a server, rather than a command?</summary>
    public static bool Addresses(string word) =>
        word.StartsWith("http://", StringComparison.Ordinal) || word.StartsWith("https://", StringComparison.Ordinal)
        || (word.LastIndexOf(':') is var colon and > 0 && ushort.TryParse(word.AsSpan(colon + 1), System.Globalization.CultureInfo.InvariantCulture, out _));

    /// <summary>Carries out the command line, or opens the prompt.</summary>
    public static async Task<int> RunAsync(IReadOnlyList<string> args, CliContext cli, CancellationToken cancellation)
    {
        var token = cli.Variable("NOMAD_TOKEN") is { Length: > 0 } given ? given : null;
        using var api = new ApiClient(args[0], token: token);
        api.UseTokenOf(cli);
        return args.Count > 1
            ? await ExecuteAsync(api, string.Join(' ', args.Skip(1)), cli, cancellation).ConfigureAwait(false)
            : await new PetabridgePrompt(api, cli).RunAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Has the server carry out a command line, and shows its lines as they come.</summary>
    /// <exception cref="CommandFailedException">The server refused it; the message says why.</exception>
    public static async Task<int> ExecuteAsync(ApiClient api, string commandLine, CliContext cli, CancellationToken cancellation)
    {
        // Servers before 0.3 drop the words that they do not know, and would run "cluster leave -help".
        if (Parse(commandLine).Help is { } help)
        {
            foreach (var line in help)
                cli.Out.WriteLine(line);
            return 0;
        }

        try
        {
            await using var output = await api.Agent.RunCommandAsync(commandLine, cancellation).ConfigureAwait(false);
            await PlainOutput.CopyAsync(output, cli, cancellation).ConfigureAwait(false);
            return 0;
        }
        catch (ApiException e)
        {
            throw new CommandFailedException(e.Body.Length > 0 ? e.Body : $"the server answered {(int)e.Status}", 1, e);
        }
    }

    private static ClusterCommandLine Parse(string text)
    {
        try
        {
            return ClusterCommandLine.Parse(text);
        }
        catch (ArgumentException e)
        {
            throw new CommandFailedException(e.Message, 1, e);
        }
    }
}

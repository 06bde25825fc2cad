using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Deploy.Compose;

namespace Actors.Commands.Petabridge;

/// <summary>The prompt of <c>pbm host:port</c>: runs commands with that server, and remembers them for as long as it is open.</summary>
/// <param name="options">The general options that each command gets.</param>
internal sealed class PetabridgePrompt(string server, IReadOnlyList<string> options, CliContext cli)
{
    public const string Name = "<host:port>";

    private const int HistorySize = 500;
    private readonly List<string> _history = [];

    public static Command Make(IReadOnlyList<string> options) => new(Name, "", "Open a prompt for the commands of pbm.", [], 0, 0, async invocation =>
    {
        using var api = new ApiClient(invocation);
        return await new PetabridgePrompt(invocation.Server!, options, invocation.Cli).RunAsync(api, invocation.Cancellation);
    });

    /// <summary>Reads and carries out until <c>exit</c>, <c>quit</c>, the end of the input, or Ctrl-C.</summary>
    private async Task<int> RunAsync(ApiClient api, CancellationToken cancellation)
    {
        // Typing nothing else is of use before it is known that somebody answers.
        await api.Agent.ListPeersAsync(cancellation).ConfigureAwait(false);
        if (cli.IsInteractive)
            await cli.Out.WriteLineAsync($"Connected to {api.Address.Authority}. \"help\" lists the commands, \"exit\" leaves.").ConfigureAwait(false);
        var editor = new LineEditor(cli, $"[{api.Address.Authority}] pbm> ", _history);
        while (!cancellation.IsCancellationRequested && await editor.ReadAsync(cancellation).ConfigureAwait(false) is { } line)
        {
            line = line.Trim();
            if (line.Length == 0)
                continue;
            Remember(line);
            switch (line)
            {
                case "exit" or "quit":
                    return 0;
                case "history":
                    for (var i = 0; i < _history.Count; i++)
                        await cli.Out.WriteLineAsync($"{i + 1,4}  {_history[i]}").ConfigureAwait(false);
                    break;
                default:
                    await ExecuteAsync(line, cancellation).ConfigureAwait(false);
                    break;
            }
        }

        return 0;
    }

    private async Task ExecuteAsync(string line, CancellationToken cancellation)
    {
        if (ShellWords.Split(line, out var isCut) is not { Count: > 0 } words || isCut || words[0].Length == 0 || words[0].StartsWith('-'))
        {
            await cli.Error.WriteLineAsync(cli.Paint(Paint.Red, "Error: ") + "Expected one command with closed quotes. \"help\" lists the commands.");
            return;
        }

        if (Catalogue.Find(words) is (not null, var nameLength))
            words.InsertRange(nameLength, options);

        // The first screen lacks most commands of Petabridge.Cmd.
        if (line == "help")
            words.Add("-all");

        // One line that fails does not end the prompt.
        await Pbm.RunAsync([server, .. words], cli, cancellation);
        if (line == "help")
            await cli.Out.WriteLineAsync("history — list the previous commands\nexit — leave the prompt");
    }

    private void Remember(string line)
    {
        if (_history.Count == 0 || _history[^1] != line)
            _history.Add(line);
        if (_history.Count > HistorySize)
            _history.RemoveAt(0);
    }
}

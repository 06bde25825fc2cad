using Actors.Cli.CommandLine;

namespace Actors.Cli.Commands;

/// <summary>Asks before something is lost.</summary>
internal static class Confirmation
{
    public static Flag Yes { get; } = Flag.Switch("yes", "Skip the confirmation.");

    /// <exception cref="CommandFailedException">The answer is no, or nobody can be asked.</exception>
    public static void Demand(Invocation invocation, string question)
    {
        var cli = invocation.Cli;
        if (invocation.Flags.IsOn("yes")) return;
        if (!cli.IsInteractive) throw new CommandFailedException("Nothing was changed. To skip the confirmation, use -yes.");
        cli.Out.Write($"{question} [y/N] ");
        cli.Out.Flush();
        if (cli.In.ReadLine()?.Trim() is not ("y" or "Y" or "yes")) throw new CommandFailedException("Nothing was changed.");
    }
}

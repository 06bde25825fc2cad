using Actors.Commands.CommandLine;

namespace Actors.Commands;

/// <summary>Asks before a plan is carried out, or something is lost.</summary>
internal static class Confirmation
{
    public static Flag Yes { get; } = Flag.Switch("yes", "Skip the confirmation.");

    /// <summary>The question after a plan, whose default is yes.</summary>
    /// <exception cref="CommandFailedException">Nobody can be asked.</exception>
    public static bool Ask(Invocation invocation) => ReadAnswer(invocation, "Run it? [Y/n] ") is "" or "y" or "Y" or "yes";

    /// <exception cref="CommandFailedException">The answer is no, or nobody can be asked.</exception>
    public static void Demand(Invocation invocation, string question)
    {
        if (!Offer(invocation, question)) throw new CommandFailedException("Nothing was changed.");
    }

    /// <summary>A question whose default is no.</summary>
    /// <exception cref="CommandFailedException">Nobody can be asked.</exception>
    public static bool Offer(Invocation invocation, string question) => ReadAnswer(invocation, $"{question} [y/N] ") is "y" or "Y" or "yes";

    private static string? ReadAnswer(Invocation invocation, string prompt)
    {
        var cli = invocation.Cli;
        if (invocation.Flags.IsOn(Yes.Name)) return "yes";
        if (!cli.IsInteractive) throw new CommandFailedException("Nothing was changed. To skip the confirmation, use -yes.");
        cli.Out.Write(prompt);
        cli.Out.Flush();
        return cli.In.ReadLine()?.Trim();
    }
}

using System.Text.RegularExpressions;
using Actors.Commands.CommandLine;
using Actors.Connection;
using Actors.Contracts.Text;

namespace Actors.Commands.Targets;

/// <summary>Keeps a suggested command in the region that it is about. Servers write many of them, and do not know the names of contexts.</summary>
internal static partial class CommandHints
{
    /// <returns>The context that a following command must name, or null if it applies anyway.</returns>
    public static string? FindContext(Invocation invocation)
    {
        if (invocation.Context?.Name is not { } name)
            return null;
        var variable = invocation.Cli.Variable(ContextStore.ContextVariable);
        var current = string.IsNullOrEmpty(variable) ? new ContextStore(invocation.Cli.Variable).CurrentName : variable;
        var overridesFolder = invocation.Folder?.Context is { } ofFolder && ofFolder != name;
        return name != current || overridesFolder ? name : null;
    }

    public static string AddContext(string message, string context) => Hint().Replace(message, hint =>
        Catalogue.Find(hint.Value.Split(' ')).Entry is { } entry
            ? hint.Value.Insert(entry.Name.Length, $" -context {ShellWord.Quote(context)}")
            : hint.Value);

    // Other commands need no region, or choose it by their folder.
    [GeneratedRegex(
        @"(?<=(: |  |^)pbm )(acl|alloc|db|deployment|exec|forward|ingress|job|logs|namespace|node|remove|status|stop|undo|var|volume|why)\b[a-z -]*")]
    private static partial Regex Hint();
}

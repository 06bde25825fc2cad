using System.Globalization;
using static Actors.Operations.Capacity.PoolAdvice;

namespace Actors.Operations.Capacity;

/// <summary>What people are told about the machines of a pool.</summary>
/// <param name="Ledger">Null: the pool gets advice only.</param>
public sealed record PoolReport(PoolAdvice Advice, PoolLimits Limits, PoolLedger? Ledger)
{
    /// <summary>What is missing or superfluous, and what holds the change back. Empty for a pool of the right size.</summary>
    public IEnumerable<string> Findings(DateTimeOffset now) => Find(now).Select(Prefixed);

    /// <summary>The findings, or that there are none, and why nodes stay.</summary>
    public IEnumerable<string> Describe(DateTimeOffset now) =>
        Find(now).DefaultIfEmpty($"{Count(Advice.Nodes, "node")}, none missing and none superfluous.").Concat(Advice.Kept).Select(Prefixed);

    public IEnumerable<string> History() =>
        (Ledger?.Notes ?? []).Select(note => string.Create(CultureInfo.InvariantCulture, $"Pool {Advice.Pool}, {note.At.UtcDateTime:MMM d HH:mm:ss} UTC: {note.Text}"));

    private string Prefixed(string text) => $"Pool {Advice.Pool}: {text}";

    private IEnumerable<string> Find(DateTimeOffset now)
    {
        if (Advice.Missing > 0) yield return $"{Count(Advice.Missing, "node")} {(Advice.Missing == 1 ? "is" : "are")} missing, because {Advice.Reason}.";
        if (Advice.Unplaceable > 0) yield return $"{Count(Advice.Unplaceable, "waiting instance")} would not run on a copy of its newest node either.";
        foreach (var spare in Advice.Spare) yield return $"{spare.Node.Name} is superfluous, because {spare.Reason}.";
        if (Ledger is null) yield break;

        foreach (var change in Ledger.Pending)
            yield return change.Machine is { } machine ? $"{machine.Name} is being removed." : $"Waiting for {Count(change.Count, "new node")}.";
        if (MachineRules.FindLimit(Advice, Limits, Ledger, now) is { } limit) yield return limit;
    }
}

using Actors.Api.Models;
using Actors.Contracts;
using Actors.Scheduling.BatchQueues;
using Actors.Web.Parts;

namespace Actors.Web.Why;

/// <summary>Explains why allocations of a group cannot be placed: the remaining nodes after each check, the nearest nodes, and possible fixes.</summary>
/// <param name="Unplaced">The number of pending allocations.</param>
/// <param name="Steps">The remaining nodes after each check.</param>
/// <param name="NearestHead">Column title for the bars of <see cref="Nearest"/>; null if the missing property is not a quantity.</param>
public sealed record WhyModel(string Group, int Unplaced, Answer Answer, IReadOnlyList<FunnelStep> Steps, string? NearestHead, IReadOnlyList<NearNode> Nearest, IReadOnlyList<Help> Help)
{
    private const int ShownNodes = 5;

    /// <summary>The scheduler's order of checks. Each node is counted at the first check that it fails.</summary>
    private static readonly string[] Order =
    [
        "datacenter", "node_pool", "status", "release", "storage", "drain", "eligibility", "driver", "constraint", "permission", "network", "host_volume",
        "device", "device_permission", "distinct_hosts", "distinct_property", "cpu", "cores", "memory", "disk", "port", "devices", QueueVerdicts.Kept,
        "csi_volume",
    ];

    internal static WhyModel Of(string group, FailedExplanation failed)
    {
        if (failed.QuotaExhausted is { Count: > 0 } limits)
            return new WhyModel(group, failed.Unplaced, new Answer($"The quota of the namespace is used up: {string.Join("; ", limits)}.", null), [], null, [], [new Help("Free some of the quota or raise it.", "Stop other jobs that use it, request less, or run pbm quota apply.", null)]);

        var verdicts = failed.Verdicts.OrderBy(v => Array.IndexOf(Order, v.Check) is var at and >= 0 ? at : Order.Length).ToList();
        var total = verdicts.Sum(v => v.Count);
        if (total == 0)
            return new WhyModel(group, failed.Unplaced, new Answer("The region has no nodes yet.", null), [], null, [], [new Help("Join a node.", "Start an agent with -client and this server's address.", null)]);

        List<FunnelStep> steps = [new FunnelStep(total, 100, total == 1 ? "node in the region" : "nodes in the region", "", "", false)];
        var left = total;
        foreach (var verdict in verdicts)
        {
            left -= verdict.Count;
            var (text, value, lost) = Words(verdict);
            steps.Add(new FunnelStep(left, 100.0 * left / total, text, value, $"{Format.Number(verdict.Count)} {lost}", left == 0));
        }

        var last = verdicts[^1];
        var needed = Quantity.Find(last.Needed);
        var measured = IsResource(last.Check) && needed is not null;
        return new WhyModel(
            group,
            failed.Unplaced,
            Answer.Of(last),
            steps,
            measured ? $"Free {last.Check}" : null,
            [.. last.Nearest.Take(ShownNodes).Select(n => NearNode.Of(n, measured ? needed : null))],
            [.. HelpFor(verdicts)]);
    }

    internal static bool IsResource(string check) => check is "cpu" or "cores" or "memory" or "disk";

    // The text for nodes that pass a check, the value that it requires, and the text for nodes that fail it.
    private static (string Text, string Value, string Lost) Words(VerdictModel verdict)
    {
        var are = verdict.Count == 1 ? "is" : "are";
        var have = verdict.Count == 1 ? "has" : "have";
        return verdict.Check switch
        {
            "datacenter" => ("in datacenter", After(verdict.Needed, "datacenter "), $"{are} elsewhere"),
            "node_pool" => ("in node pool", After(verdict.Needed, "node pool "), $"{are} in another one"),
            "status" => ("up", "", $"{are} down"),
            "release" => ("with", verdict.Needed, $"{are} too old"),
            "storage" => ("able to write", "", "cannot"),
            "drain" => ("not draining", "", $"{are} being drained"),
            "eligibility" => ("eligible for new allocations", "", $"{are} ineligible"),
            "driver" => ("with driver", After(verdict.Needed, "driver "), $"{(verdict.Count == 1 ? "lacks" : "lack")} it"),
            "constraint" => ("fulfil", verdict.Needed, $"{(verdict.Count == 1 ? "does" : "do")} not"),
            "cpu" or "cores" or "memory" or "disk" when Quantity.Find(verdict.Needed) is { } needed => (
                $"have {needed}{(verdict.Check == "cores" ? "" : $" of {verdict.Check}")} free", "", NeverFits(verdict) ? $"{are} too small" : $"{are} too full"),
            QueueVerdicts.Kept => ("with room that is not kept for", verdict.Needed, $"{(verdict.Count == 1 ? "keeps" : "keep")} it"),
            "port" => ("have free", verdict.Needed, $"{have} it taken"),
            "distinct_hosts" => ("have", verdict.Needed, $"{have} one"),
            _ => ("have", verdict.Needed, $"{(verdict.Count == 1 ? "does" : "do")} not"),
        };
    }

    private static bool NeverFits(VerdictModel verdict) => verdict.Nearest.Count > 0 && verdict.Nearest[0].Never is not null;

    internal static string After(string text, string start) => text.StartsWith(start, StringComparison.Ordinal) ? text[start.Length..] : text;

    private static IEnumerable<Help> HelpFor(IEnumerable<VerdictModel> verdicts)
    {
        // Fixes for nodes that pass the most checks come first.
        foreach (var verdict in verdicts.Reverse().Where(v => v.Remedy.Length > 0).Take(4))
        {
            var parts = verdict.Remedy.Split(", ", 2);
            yield return new Help($"{Format.Sentence(parts[0])}.", parts.Length > 1 ? $"{Format.Sentence(Quantity.Shorten(After(parts[1], "or ")))}." : "", verdict.Nearest.Count > 0 ? NodeId.Parse(verdict.Nearest[0].NodeId) : null);
        }

        yield return new Help("Wait.", "The placement is retried when a node joins or resources become available.", null);
    }
}

/// <summary>A sentence that may contain a link to a node.</summary>
/// <param name="Node">The linked node, or null.</param>
public sealed record Answer(string Before, NodeId? Node, string Name = "", string After = "")
{
    /// <summary>The scheduler's text for a missing attribute.</summary>
    private const string Unset = "not set";

    public string Text => Before + Name + After;

    internal static Answer Of(VerdictModel verdict)
    {
        var nearest = verdict.Nearest.Count > 0 ? verdict.Nearest[0] : null;
        var needed = Quantity.Find(verdict.Needed);
        var plain = verdict.Check switch
        {
            "datacenter" => $"No node is in datacenter {WhyModel.After(verdict.Needed, "datacenter ")}.",
            "node_pool" => $"No node is in node pool {WhyModel.After(verdict.Needed, "node pool ")}.",
            "status" => "All suitable nodes are down.",
            "release" => "All suitable nodes must be upgraded.",
            "storage" => "No suitable node can write to its disk.",
            "drain" => "All suitable nodes are being drained.",
            "eligibility" => "All suitable nodes are ineligible for new allocations.",
            "driver" => $"No node has driver {WhyModel.After(verdict.Needed, "driver ")}.",
            "distinct_hosts" => "Every suitable node already runs one, and the job requires distinct hosts.",
            "cpu" or "cores" or "memory" or "disk" when needed is not null => $"No node has {needed}{(verdict.Check == "cores" ? "" : $" of {verdict.Check}")}{(nearest?.Never is not null ? "" : " free")}.",
            QueueVerdicts.Kept => $"The free room is kept for {verdict.Needed}.",
            "constraint" => $"No node fulfils {verdict.Needed}.",
            _ => $"No node has {verdict.Needed}.",
        };
        // Nodes with another value come before nodes without one, so no node has the attribute.
        if (nearest?.Had == Unset) return new Answer($"{plain.TrimEnd('.')}: none has such a value.", null);
        if (nearest is null || verdict.Check is "status" or "release" or "storage" or "drain" or "eligibility" or "distinct_hosts" or "driver") return new Answer(plain, null);

        var node = NodeId.Parse(nearest.NodeId);
        if (WhyModel.IsResource(verdict.Check) && needed is { } wanted && Quantity.Find(nearest.Had) is { } had)
        {
            return nearest.Never is not null
                ? new Answer($"{plain} The largest, ", node, nearest.NodeName, $", {Quantity.Shorten(nearest.Never)}.")
                : new Answer($"{plain} The nearest, ", node, nearest.NodeName, $", lacks {wanted.Less(had with { Unit = wanted.Unit })}.");
        }

        return nearest.Had.Length == 0 ? new Answer(plain, null) : new Answer($"{plain} ", node, nearest.NodeName, verdict.Check is "datacenter" or "node_pool" ? $" is in {nearest.Had}." : $" has {nearest.Had}.");
    }
}

/// <summary>The number of nodes that pass a check.</summary>
/// <param name="Width">Percentage of all nodes.</param>
/// <param name="Text">The property that the remaining nodes share.</param>
/// <param name="Value">The value that the job requires, or "".</param>
/// <param name="Lost">How many nodes fail this check.</param>
/// <param name="IsEnd">No node remains.</param>
public sealed record FunnelStep(int Left, double Width, string Text, string Value, string Lost, bool IsEnd);

/// <summary>A node that almost fulfils the requirements.</summary>
/// <param name="Percent">Percentage of the needed amount that is free; null if it is not a quantity.</param>
/// <param name="Lacks">The missing amount, or the value that the node has instead.</param>
public sealed record NearNode(NodeId Id, string Name, double? Percent, string Lacks)
{
    internal static NearNode Of(ShortfallModel node, Quantity? needed) => needed is { Amount: > 0 } wanted && Quantity.Find(node.Had) is { } had
        ? new NearNode(NodeId.Parse(node.NodeId), node.NodeName, Math.Min(100, 100.0 * had.Amount / wanted.Amount), wanted.Less(had with { Unit = wanted.Unit }).ToString())
        : new NearNode(NodeId.Parse(node.NodeId), node.NodeName, null, node.Had.Length > 0 ? node.Had : "none");
}

/// <summary>A possible fix.</summary>
/// <param name="Do">The action in one sentence.</param>
/// <param name="More">Details or an alternative.</param>
/// <param name="Node">The affected node, or null.</param>
public sealed record Help(string Do, string More, NodeId? Node);

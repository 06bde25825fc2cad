using Actors.Contracts.Nodes;
using Actors.State;
using static Actors.Operations.Capacity.PoolAdvice;

namespace Actors.Operations.Capacity;

/// <summary>What a cloud says about the machines of a pool.</summary>
/// <param name="Min">The least size that it allows now.</param>
/// <param name="Removable">The IDs of its instances that are in service and not protected.</param>
public sealed record MachineGroup(string Name, int Size, int Min, int Max, IReadOnlySet<string> Removable);

/// <summary>Decides which advice is carried out.</summary>
public static class MachineRules
{
    private const string InstanceMeta = "instance_id";

    /// <summary>Which limit holds back what the advice asks for, or null.</summary>
    public static string? FindLimit(PoolAdvice advice, PoolLimits limits, PoolLedger ledger, DateTimeOffset now)
    {
        if (ledger.IsStopped()) return $"Changes are stopped after {ledger.Failures} failures. To continue: pbm node pool resume {advice.Pool}";
        if (advice is { Missing: 0, Spare.Count: 0 }) return null;
        if (advice.Missing > 0 && advice.Nodes >= limits.Max) return $"No node is added, because the pool has {advice.Nodes} and its maximum is {limits.Max}.";
        var (noun, recent) = advice.Missing > 0 ? ("addition", Recent(ledger.Additions, now)) : ("removal", Recent(ledger.Removals, now));
        return recent.Count < limits.ChangesPerHour ? null
            : $"The next {noun} waits until {recent[^limits.ChangesPerHour].AddHours(1).UtcDateTime:HH:mm} UTC, because the limit is {limits.ChangesPerHour} per hour.";
    }

    /// <param name="advice">With only those spare nodes that have been so for long enough.</param>
    public static bool IsDue(PoolAdvice advice, PoolLimits limits, PoolLedger ledger, DateTimeOffset now) =>
        FindLimit(advice, limits, ledger, now) is null
        && (advice.Missing > 0 ? ledger.Pending.All(change => change.Machine is not null) : advice.Spare.Count > 0 && ledger.Pending.Count == 0);

    /// <summary>Begins what <see cref="IsDue"/> has found.</summary>
    /// <param name="group">Null: the pool has a hook.</param>
    public static PoolLedger Begin(RegionState state, PoolAdvice advice, PoolLimits limits, PoolLedger ledger, MachineGroup? group, DecisionContext context) =>
        advice.Missing > 0 ? BeginAddition(state, advice, limits, ledger, group, context) : BeginRemovals(state, advice, ledger, group, context);

    private static PoolLedger BeginAddition(RegionState state, PoolAdvice advice, PoolLimits limits, PoolLedger ledger, MachineGroup? group, DecisionContext context)
    {
        // Machines that never became nodes cost money too.
        var size = group?.Size ?? advice.Nodes;
        var max = Math.Min(limits.Max ?? 0, group?.Max ?? int.MaxValue);
        var count = Math.Min(advice.Missing, Math.Min(max - size, (limits.Max ?? 0) - advice.Nodes));
        if (count <= 0) return NoteOnce(ledger, $"No node is added, because group {group?.Name} has {Count(size, "machine")} and may have {max} now.", context.Now);

        var reason = $"Adding {Count(count, "node")} because {advice.Reason}.";
        var change = new MachineChange(context.NewId().ToString("D"), ChangePhase.Adding, context.Now, state.Index, reason)
        {
            Count = count,
            Size = size + count,
            NodesBefore = advice.Nodes,
        };
        return ledger.Note(reason, context.Now) with { Pending = [.. ledger.Pending, change], Additions = [.. Recent(ledger.Additions, context.Now), context.Now] };
    }

    /// <summary>All empty nodes at once, or else one with work.</summary>
    private static PoolLedger BeginRemovals(RegionState state, PoolAdvice advice, PoolLedger ledger, MachineGroup? group, DecisionContext context)
    {
        var allowed = group is null ? advice.Spare : [.. advice.Spare.Where(spare => group.Removable.Contains(InstanceOf(spare))).Take(group.Size - group.Min)];
        if (allowed.Count == 0)
        {
            var why = group!.Size <= group.Min
                ? $"has {Count(group.Size, "machine")} and must have {group.Min} now"
                : "protects the superfluous nodes, or does not have them";
            return NoteOnce(ledger, $"No node is removed, because group {group.Name} {why}.", context.Now);
        }

        foreach (var spare in allowed.Where(spare => spare.Jobs.Count == 0).DefaultIfEmpty(allowed[0]))
        {
            var (node, reason) = (spare.Node, $"Removing {spare.Node.Name} because {spare.Reason}.");
            var machine = new RemovedMachine(node.Id, node.Name, NodeKeys.IpAddress.Read(node.Attributes) ?? "", InstanceOf(spare), spare.Jobs);
            var change = new MachineChange(context.NewId().ToString("D"), ChangePhase.Draining, context.Now, state.Index, reason) { Machine = machine };
            ledger = ledger.Note(reason, context.Now) with { Pending = [.. ledger.Pending, change], Template = CapacityRules.TemplateOf(state, node) };
        }

        return ledger with { Removals = [.. Recent(ledger.Removals, context.Now), context.Now] };
    }

    private static string InstanceOf(SpareNode spare) =>
        NodeKeys.AwsInstance.Read(spare.Node.Attributes) ?? spare.Node.Meta.GetValueOrDefault(InstanceMeta, "");

    private static PoolLedger NoteOnce(PoolLedger ledger, string text, DateTimeOffset now) =>
        ledger.Notes is [.., var last] && last.Text == text ? ledger : ledger.Note(text, now);

    private static List<DateTimeOffset> Recent(IReadOnlyList<DateTimeOffset> times, DateTimeOffset now) =>
        [.. times.Where(time => (now - time).Duration() < TimeSpan.FromHours(1))];
}

using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Explaining;
using Actors.State;

namespace Actors.Operations.Capacity;

public abstract record ChangeStep;

public sealed record StoreLedger(PoolLedger Ledger) : ChangeStep;

public sealed record SendToNode(INodeCommand Command) : ChangeStep;

public sealed record CallProvider : ChangeStep;

/// <summary>The next step of an addition or a removal. It follows from the state alone, so a new leader continues where the last one ended.</summary>
public sealed class ChangeRules(RegionState state, PoolFacts pool, PoolLedger ledger, CommandContext command, DateTimeOffset now)
{
    /// <summary>Marks a drain with the key of its change. Drains of people are never touched.</summary>
    private const string DrainKey = "removal";

    private string Within => $"within {GoDuration.Format(pool.Limits.Timeout)}";

    /// <returns>Null: the change waits.</returns>
    public ChangeStep? Next(MachineChange change) => change switch
    {
        { Machine: { } machine } => ContinueRemoval(change, machine, state.FindNode(machine.NodeId)),
        { Phase: ChangePhase.Joining } => AwaitNodes(change),
        _ => ledger.IsStopped() ? End(ledger, change) : new CallProvider(),
    };

    private StoreLedger? AwaitNodes(MachineChange change)
    {
        // A machine that was only switched off returns with its earlier node.
        var ready = state.Nodes.Where(node => node.NodePool == pool.Name && node.Status == NodeStatus.Ready).ToList();
        var joined = Math.Max(ready.Count(node => node.CreateIndex > change.Index), ready.Count - change.NodesBefore);
        if (joined >= change.Count) return Succeed(change, $"{PoolAdvice.Count(change.Count, "node")} joined.");
        return IsLate(change) ? End(ledger.Fail($"{joined} of {change.Count} new nodes joined {Within}", now), change) : null;
    }

    private ChangeStep? ContinueRemoval(MachineChange change, RemovedMachine machine, Node? node)
    {
        var isOwn = node is { Eligibility: NodeEligibility.Ineligible, LastDrain.Status: not DrainStatus.Canceled } && HasDrainOf(node, change);
        return change.Phase switch
        {
            ChangePhase.Restoring => isOwn ? new SendToNode(new SetNodeDrain(command, machine.NodeId, null, MarkEligible: true)) : End(ledger, change),
            ChangePhase.Leaving when node is null => Succeed(change, $"{machine.Name} was removed."),
            ChangePhase.Leaving when node.Status is NodeStatus.Down or NodeStatus.Disconnected => new SendToNode(new PurgeNode(command, node.Id)),

            // A node that is purged while its agent runs would register again.
            ChangePhase.Leaving => IsLate(change) ? Restore(ledger.Fail($"{machine.Name} did not stop {Within}", now), change) : null,
            _ when ledger.IsStopped() => Restore(ledger, change),
            ChangePhase.Draining when node is { AcceptsAllocations: true } && !HasDrainOf(node, change) => Drain(change, node),
            _ when node is not null && !isOwn => End(ledger.Note($"{machine.Name} stays, because its state was changed meanwhile.", now), change),
            _ when node is not null && FindObstacle(node, machine) is { } obstacle => Restore(ledger.Note($"{machine.Name} stays, because {obstacle}.", now), change),
            ChangePhase.Removing => new CallProvider(),
            _ when node is null || IsDrained(node, machine) => new StoreLedger(ledger.Move(change, ChangePhase.Removing, now)),
            _ => IsLate(change) ? Restore(ledger.Fail($"{machine.Name} was not drained {Within}", now), change) : null,
        };
    }

    private static bool HasDrainOf(Node node, MachineChange change) => node.LastDrain?.Meta?.GetValueOrDefault(DrainKey) == change.Key;

    // Without a deadline: saving a machine is no reason to kill work.
    private SendToNode Drain(MachineChange change, Node node)
    {
        var meta = new Dictionary<string, string> { [DrainKey] = change.Key, ["message"] = change.Reason };
        return new SendToNode(new SetNodeDrain(command, node.Id, new DrainStrategy(null, IgnoreSystemJobs: false, now), MarkEligible: false, meta));
    }

    private string? FindObstacle(Node node, RemovedMachine machine) =>
        CapacityRules.FindProtection(state, node) ?? (machine.Jobs.Any(job => BlockedPlacements.Of(state, job).Count > 0) ? "its work found no room" : null);

    private bool IsDrained(Node node, RemovedMachine machine) => node.Drain is null
        && state.AllocationsOfNode(node.Id).All(allocation => allocation.ClientTerminal)
        && !machine.Jobs.Any(job => state.EvaluationsOfJob(job).Any(e => e is { Status: EvaluationStatus.Pending, TriggeredBy: EvaluationTriggers.NodeDrain }));

    private bool IsLate(MachineChange change) => now - change.Since > pool.Limits.Timeout;

    // Only a person ends a stop.
    private StoreLedger Succeed(MachineChange change, string text) => End(ledger.Note(text, now) with { Failures = ledger.IsStopped() ? ledger.Failures : 0 }, change);

    private StoreLedger Restore(PoolLedger changed, MachineChange change) => new(changed.Move(change, ChangePhase.Restoring, now));

    private StoreLedger End(PoolLedger changed, MachineChange change) => new(changed.End(change, state.Index));
}

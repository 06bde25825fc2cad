using Actors.Contracts;
using Actors.Contracts.Nodes;

namespace Actors.Operations.Capacity;

/// <summary>Stored by number, so existing values must not change.</summary>
public enum ChangePhase
{
    Adding = 0,
    Joining = 1,
    Draining = 2,
    Removing = 3,
    Leaving = 4,

    /// <summary>The removal was given up, and the node becomes eligible again.</summary>
    Restoring = 5,
}

/// <param name="InstanceId">Its ID at AWS, or "".</param>
/// <param name="Jobs">The jobs that its drain moves.</param>
public sealed record RemovedMachine(NodeId NodeId, string Name, string Address, string InstanceId, IReadOnlyList<JobId> Jobs);

/// <summary>An addition or a removal that is under way. It is stored before anything is called.</summary>
/// <param name="Key">The same for each attempt, and under each leader.</param>
/// <param name="Since">The start of the phase.</param>
/// <param name="Index">Nodes that register after this index are new.</param>
public sealed record MachineChange(string Key, ChangePhase Phase, DateTimeOffset Since, ulong Index, string Reason)
{
    /// <summary>How many machines are added.</summary>
    public int Count { get; init; }

    /// <summary>The number of machines after an addition.</summary>
    public int Size { get; init; }

    /// <summary>The number of nodes that were not down before an addition.</summary>
    public int NodesBefore { get; init; }

    /// <summary>Null for an addition.</summary>
    public RemovedMachine? Machine { get; init; }
}

public sealed record PoolNote(DateTimeOffset At, string Text);

/// <summary>What the leader has done to the machines of a pool.</summary>
/// <param name="Additions">When the additions of the last hour began.</param>
/// <param name="Notes">The latest decisions and results, the oldest first.</param>
public sealed record PoolLedger(
    IReadOnlyList<MachineChange> Pending, IReadOnlyList<DateTimeOffset> Additions, IReadOnlyList<DateTimeOffset> Removals, IReadOnlyList<PoolNote> Notes)
{
    internal const int MaxFailures = 3;
    private const int MaxNotes = 10;

    public static PoolLedger Empty { get; } = new([], [], [], []);

    /// <summary>Failures since the last change that succeeded.</summary>
    public int Failures { get; init; }

    /// <summary>Advice from a state before this index does not know the last change.</summary>
    public ulong Index { get; init; }

    /// <inheritdoc cref="PoolFacts.Template"/>
    public Node? Template { get; init; }

    public bool IsStopped() => Failures >= MaxFailures;

    public PoolLedger Note(string text, DateTimeOffset now) => this with { Notes = [.. Notes.TakeLast(MaxNotes - 1), new PoolNote(now, text)] };

    public PoolLedger Fail(string text, DateTimeOffset now) =>
        Note($"Failure {Failures + 1} of {MaxFailures}: {text.TrimEnd('.')}.", now) with { Failures = Failures + 1 };

    public PoolLedger Resume(DateTimeOffset now) => Failures == 0 ? this : Note("Resumed by an operator.", now) with { Failures = 0 };

    /// <summary>The hook or the cloud has accepted a change.</summary>
    public PoolLedger Accept(MachineChange change, DateTimeOffset now) => Move(change, change.Machine is null ? ChangePhase.Joining : ChangePhase.Leaving, now);

    internal PoolLedger Move(MachineChange change, ChangePhase phase, DateTimeOffset now) =>
        this with { Pending = [.. Pending.Select(other => other.Key == change.Key ? other with { Phase = phase, Since = now } : other)] };

    internal PoolLedger End(MachineChange change, ulong index) => this with { Pending = [.. Pending.Where(other => other.Key != change.Key)], Index = index };
}

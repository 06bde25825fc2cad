using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Serialization;
using Actors.Contracts.Volumes;
using Actors.Operations.Releases;
using Actors.State;
using Actors.State.Access;
using Actors.State.Jobs;

namespace Actors.Operations.Changes;

/// <summary>
/// What the plan of a change has decided. It never changes, and is stored encrypted because it may have secrets. Each step reads from the state what is
/// done already, so that it can be repeated by this leader or the next.
/// </summary>
[JsonDerivedType(typeof(UndoOrder), "undo")]
[JsonDerivedType(typeof(RemovalOrder), "remove")]
[JsonDerivedType(typeof(RefreshOrder), "refresh")]
[JsonDerivedType(typeof(PasswordOrder), "password")]
[JsonDerivedType(typeof(MigrationBackupOrder), "backup")]
[JsonDerivedType(typeof(UpgradeOrder), "upgrade")]
[JsonDerivedType(typeof(LoadOrder), "load")]
public abstract record ChangeOrder
{
    /// <summary>The change in its first phase, without its times.</summary>
    internal abstract AppChange Begin(string id, JobState job);

    internal abstract NextStep Next(ChangeFacts facts);

    /// <summary>Ends a change that cannot go on, once its operations on volumes have ended. It says what has become of the application.</summary>
    internal abstract NextStep Revert(ChangeFacts facts);
}

/// <summary>What a change would do, or why it is refused.</summary>
/// <param name="Order">Null if there is an <see cref="Obstacle"/>.</param>
public sealed record ChangePlan(ChangeOrder? Order)
{
    public string? Obstacle { get; init; }

    /// <summary>What people read before they confirm it.</summary>
    public IReadOnlyList<(string Topic, string Text)> Lines { get; init; } = [];

    /// <summary>The rights for all of its steps.</summary>
    public IReadOnlyList<Requirement> Rights { get; init; } = [];

    public static ChangePlan Refuse(string obstacle) => new(Order: null) { Obstacle = obstacle };
}

/// <param name="Change">Stored after all effects have succeeded.</param>
public sealed record NextStep(AppChange Change, IReadOnlyList<ChangeEffect> Effects);

/// <summary>What the runner does for a step. Doing it twice does no harm.</summary>
public abstract record ChangeEffect
{
    public sealed record SendCommand(IRegionCommand Command) : ChangeEffect;

    /// <summary>Gives items of a variable these values.</summary>
    public sealed record WriteSecrets(SecretValues Values) : ChangeEffect;

    public sealed record UpdateReleases(Func<ReleaseRecord, ReleaseRecord> Update) : ChangeEffect;

    /// <param name="Purpose">Completes "Cannot".</param>
    /// <param name="MayRecover">A failure is repeated, instead of ending the change.</param>
    public sealed record RunInTask(Allocation Allocation, string Task, IReadOnlyList<string> Command, string Purpose, bool MayRecover) : ChangeEffect;

    /// <summary>Remembers the backups and variables of a removal, and deletes its variables and certificates.</summary>
    public sealed record RetireParts(RemovalOrder Removal) : ChangeEffect;

    /// <summary>Gives the volume a <see cref="RestorePoint"/> for the change if it can. The next step sees whether it has one.</summary>
    public sealed record TryRestorePoint(HostVolume Volume) : ChangeEffect;

    public sealed record DeleteFiles(HostVolume Volume) : ChangeEffect;
}

/// <summary>What a step is decided from, and the ways in which it can end.</summary>
/// <param name="Job">A job with a running change.</param>
public sealed record ChangeFacts(RegionState State, JobState Job, DateTimeOffset Now, Func<Guid> NewId)
{
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(30);

    public AppChange Change => Job.RunningChange!;

    internal bool IsOverdue => Now > Change.Deadline;

    internal bool IsStopped => Job.Job.Stop == true;

    internal CommandContext NewContext() => new(NewId().ToString("D"), Now + CommandTimeout) { SeenIndex = State.Index, ChangeIndex = Change.ModifyIndex };

    internal ChangeEffect Send(Func<CommandContext, IRegionCommand> command) => new ChangeEffect.SendCommand(command(NewContext()));

    /// <param name="json">That of a <see cref="RegisterJob"/>.</param>
    internal ChangeEffect Register(string json) =>
        Send(context => JsonSerializer.Deserialize(json, ContractsJson.Default.RegisterJob)! with { Context = context });

    internal NextStep Wait(string? problem = null) => new(Change with { Problem = problem }, []);

    /// <summary>Stays in the phase.</summary>
    internal NextStep Do(params IReadOnlyList<ChangeEffect> effects) => new(Change, effects);

    internal NextStep Enter(AppChangePhase phase, params IReadOnlyList<ChangeEffect> effects) => new(Change.Enter(phase, Now), effects);

    internal NextStep Abort(string problem) => new(Change.Abort(problem, Now), []);

    internal NextStep Fail(string problem) => new(Change.Fail(problem, Now), []);

    /// <summary>Ends the phase <see cref="AppChangePhase.Reverting"/>.</summary>
    internal NextStep EndWith(string outcome, params IReadOnlyList<ChangeEffect> effects) => new(Change.Fail($"{Change.Problem}. {outcome}", Now), effects);

    /// <summary>The same, after it has started a job that the change has stopped.</summary>
    internal NextStep RestartAndEndWith(string outcome)
    {
        if (!IsStopped || Change.LeavesJobStopped) return EndWith(outcome);
        var running = Job.Versions.First(version => version.Stop != true);
        return EndWith(outcome, Send(context => new RevertJob(context, Job.Id, running.Version)));
    }
}

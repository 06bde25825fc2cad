using System.Text.RegularExpressions;
using Actors.Contracts.Operators;
using Actors.Contracts.Variables;
using Actors.State.Operators;

namespace Actors.State.Variables;

/// <summary>Decides commands about variables and their keys.</summary>
public static partial class VariableDecisions
{
    // Nomad's texts for two conflicts.
    public const string Locked = "attempting to modify locked variable";
    public const string NotLocked = "variable doesn't hold a lock";

    /// <summary>The limit for the items of one variable, as in Nomad: keys and values together.</summary>
    public const int MaxItemBytes = 65_536;

    /// <summary>The limit for all encrypted variables together: every server keeps them in memory, and every snapshot contains them.</summary>
    private const int MaxTotalCharacters = 256 * 1024 * 1024;

    private static readonly TimeSpan MinTtl = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxTtl = TimeSpan.FromHours(24);

    /// <summary>Returns the decision, or null when the command is about something else.</summary>
    internal static Decision? Decide(OperatorState state, IOperatorCommand command, DateTimeOffset now)
    {
        var variables = state.Variables;
        return command switch
        {
            WriteVariable write => Write(state, write, now),
            DeleteVariable delete => Delete(variables, delete, now),
            AddEncryptionKey { Key: var key } => variables.Keys.ContainsKey(key.Id) ? Invalid($"key {key.Id} exists already") : Done(new EncryptionKeyAdded(key, command.Context.RequestId, now)),
            DeleteEncryptionKey delete => DeleteKey(variables, delete, now),
            _ => null,
        };
    }

    /// <summary>What is wrong with a path, or null.</summary>
    public static string? ProblemOf(string path)
    {
        if (!Path().IsMatch(path)) return $"invalid path \"{path}\": expected 1 to 128 letters, digits, -, _, ~ and /";
        var parts = path.Split('/');
        if (parts[0] != "nomad" || ReservedVariables.Contains(path)) return null;
        if (parts is [_, "jobs" or "ingress" or "consul", ..] or [_, "job-templates", _]) return null;
        return $"below \"nomad\", only \"nomad/jobs\", \"nomad/job-templates/<name>\", \"nomad/consul\" and \"nomad/ingress\" are valid, found \"{path}\"";
    }

    /// <summary>A variable as an accepted write left it, although others may have changed it since.</summary>
    /// <param name="sent">What the command contained.</param>
    /// <param name="latest">The variable in a state at or after the write, or null if it is deleted there.</param>
    /// <param name="index">The index in the reply.</param>
    public static StoredVariable AsWritten(StoredVariable sent, StoredVariable? latest, ulong index, DateTimeOffset now)
    {
        if (latest?.ModifyIndex <= index) return latest;
        var original = latest?.CreateIndex <= index ? latest : null;
        return sent with { CreateIndex = original?.CreateIndex ?? index, CreatedAt = original?.CreatedAt ?? now, ModifyIndex = index, ModifiedAt = now };
    }

    private static Decision Done(IOperatorEvent happened) => Decision.Of(happened, index => new CommandAccepted(index));

    private static Decision Invalid(string message) => Decision.Refuse(RefusalKind.Invalid, message);

    private static Decision Conflict(string message) => Decision.Refuse(RefusalKind.Conflict, message);

    private static Decision Write(OperatorState state, WriteVariable command, DateTimeOffset now)
    {
        var (said, variables) = (command.Variable, state.Variables);
        if (ProblemOf(said.Path) is { } problem) return Invalid(problem);
        if (state.FindNamespace(said.Namespace) is null) return Invalid(OperatorState.MissingNamespace(said.Namespace));
        var known = variables.Find(said.Namespace, said.Path);
        var held = HeldLock(known, now);
        if (command.Action is VariableAction.Renew or VariableAction.Release)
        {
            if (known is null) return Decision.Refuse(RefusalKind.NotFound, "variable not found");
            if (held is null) return Conflict(NotLocked);
            if (held.Id != said.Lock?.Id) return Conflict(Locked);
            return command.Action == VariableAction.Renew
                ? Done(new VariableWritten(known with { Lock = held with { RenewedAt = now } }, command.Context.RequestId, now) { IsRenewal = true })
                : Done(new VariableWritten(known with { Lock = null, ModifiedAt = now }, command.Context.RequestId, now));
        }

        if (held is not null && held.Id != said.Lock?.Id) return Conflict(Locked);
        if (command.ExpectedIndex is { } expected && expected != (known?.ModifyIndex ?? 0)) return Conflict($"the variable was last changed at index {known?.ModifyIndex ?? 0}, not at {expected}");
        if (command.Sources is { } sources && HasChanged(variables, sources))
            return Conflict($"a variable under {sources.Path} has changed since index {sources.Index}");
        var isAcquired = command.Action == VariableAction.Acquire;

        // Readers of the variable, such as templates, must not restart tasks for nothing.
        var concernsLock = isAcquired || held is not null;
        if (!concernsLock && known?.Data == said.Data) return Decision.Nothing(_ => new CommandAccepted(known.ModifyIndex));
        if (said.Data.Length > 0 && !variables.Keys.ContainsKey(said.KeyId)) return Invalid($"key {said.KeyId} was deleted at the same time: write the variable again");
        if (isAcquired && said.Lock is not { Id.Length: > 0 }) return Invalid("a lock needs an ID");
        if (isAcquired && (said.Lock!.Ttl < MinTtl || said.Lock.Ttl > MaxTtl || said.Lock.Delay < TimeSpan.Zero || said.Lock.Delay > MaxTtl)) return Invalid($"the TTL of a lock must be {MinTtl.TotalSeconds:0} s to {MaxTtl.TotalHours:0} h, and its delay not negative");
        if (variables.Variables.Values.Sum(variable => (long)variable.Data.Length) + said.Data.Length > MaxTotalCharacters) return Invalid("the region stores too many variables: delete some");
        if (JobLocks.ProblemOf(variables, said) is { } full) return Invalid(full);
        var written = said with
        {
            KeyId = said.Data.Length > 0 ? said.KeyId : known?.KeyId ?? "",
            Data = said.Data.Length > 0 ? said.Data : known?.Data ?? "",
            Lock = isAcquired ? said.Lock! with { RenewedAt = now } : held,
            CreatedAt = known?.CreatedAt ?? now,
            ModifiedAt = now,
        };
        return Done(new VariableWritten(written, command.Context.RequestId, now));
    }

    private static bool HasChanged(VariableState variables, VariableSources sources) =>
        variables.Under(sources.Namespace, sources.Path).Any(source => source.ModifyIndex > sources.Index);

    private static Decision Delete(VariableState variables, DeleteVariable command, DateTimeOffset now)
    {
        if (variables.Find(command.Namespace, command.Path) is not { } known)
        {
            return command.ExpectedIndex is > 0 and var wanted
                ? Conflict($"there is no variable, expected one that was last changed at index {wanted}")
                : Decision.Nothing(index => new CommandAccepted(index));
        }

        if (HeldLock(known, now) is { } held && held.Id != command.LockId) return Conflict(Locked);
        return command.ExpectedIndex is { } expected && expected != known.ModifyIndex
            ? Conflict($"the variable was last changed at index {known.ModifyIndex}, not at {expected}")
            : Done(new VariableDeleted(command.Namespace, command.Path, command.Context.RequestId, now));
    }

    private static Decision DeleteKey(VariableState variables, DeleteEncryptionKey command, DateTimeOffset now)
    {
        if (!variables.Keys.TryGetValue(command.Id, out var key)) return Decision.Refuse(RefusalKind.NotFound, "root key not found");
        // When the master key is lost, no other key can be made before this one is gone.
        if (key.IsActive && !command.IsForced) return Invalid("active root key cannot be deleted - call rotate first");
        return !command.IsForced && variables.Variables.Values.Any(variable => variable.KeyId == command.Id)
            ? Invalid("root key in use, cannot delete")
            : Done(new EncryptionKeyDeleted(command.Id, command.Context.RequestId, now));
    }

    /// <summary>The lock of a variable while it counts.</summary>
    public static VariableLock? HeldLock(StoredVariable? variable, DateTimeOffset now) => variable?.Lock is { } held && held.FreeAt > now ? held : null;

    [GeneratedRegex("^[a-zA-Z0-9_~/-]{1,128}$", RegexOptions.NonBacktracking)]
    private static partial Regex Path();
}

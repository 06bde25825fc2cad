using System.Text.Json.Serialization;
using Actors.Contracts.Operators;

namespace Actors.Contracts.Variables;

/// <summary>What a <see cref="WriteVariable"/> does.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<VariableAction>))]
public enum VariableAction
{
    /// <summary>Replace the items.</summary>
    Write,

    /// <summary>Lock the variable, and replace the items if there are new ones.</summary>
    Acquire,

    /// <summary>Keep the lock.</summary>
    Renew,

    /// <summary>Give the lock back.</summary>
    Release,
}

/// <summary>Writes or locks a variable.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="Action">What to do.</param>
/// <param name="Variable">The variable with its encrypted items and the caller's lock; its indexes and times are ignored.</param>
/// <param name="ExpectedIndex">Only if the variable was last changed at this index; 0: if it does not exist; null: in any case.</param>
public sealed record WriteVariable(CommandContext Context, VariableAction Action, StoredVariable Variable, ulong? ExpectedIndex = null) : IOperatorCommand
{
    /// <summary>Only if none of these variables has been written since it was read; null: in any case.</summary>
    public VariableSources? Sources { get; init; }
}

/// <summary>The variables from which the content of another one was computed.</summary>
/// <param name="Namespace">Their namespace.</param>
/// <param name="Path">They are at this path or below it.</param>
/// <param name="Index">The index at which they were read.</param>
public sealed record VariableSources(string Namespace, string Path, ulong Index);

/// <summary>Deletes a variable.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="Namespace">Its namespace.</param>
/// <param name="Path">Its path.</param>
/// <param name="LockId">The caller's lock, or "".</param>
/// <param name="ExpectedIndex">Only if the variable was last changed at this index; null: in any case.</param>
public sealed record DeleteVariable(CommandContext Context, string Namespace, string Path, string LockId = "", ulong? ExpectedIndex = null) : IOperatorCommand;

/// <summary>Adds a key and makes it the active one.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="Key">The key.</param>
public sealed record AddEncryptionKey(CommandContext Context, EncryptionKey Key) : IOperatorCommand;

/// <summary>Deletes a key that is not active.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="Id">Its ID.</param>
/// <param name="IsForced">Also if variables are encrypted with it, which then cannot be read anymore.</param>
public sealed record DeleteEncryptionKey(CommandContext Context, string Id, bool IsForced = false) : IOperatorCommand;

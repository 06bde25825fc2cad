using Actors.Contracts.Collections;
using Actors.Contracts.Operators;
using Actors.Contracts.Variables;

namespace Actors.State.Variables;

/// <summary>The variables of a region and the keys that encrypt them.</summary>
public sealed record VariableState
{
    public static VariableState Initial { get; } = new();

    /// <summary>By <see cref="KeyOf"/>.</summary>
    public EquatableMap<StoredVariable> Variables { get; init => field = value ?? EquatableMap<StoredVariable>.Empty; } = EquatableMap<StoredVariable>.Empty;

    public EquatableMap<EncryptionKey> Keys { get; init => field = value ?? EquatableMap<EncryptionKey>.Empty; } = EquatableMap<EncryptionKey>.Empty;

    /// <summary>The index of the last change.</summary>
    public ulong ModifyIndex { get; init; }

    public EncryptionKey? ActiveKey => Keys.Values.FirstOrDefault(key => key.IsActive);

    /// <summary>The name of a variable in the region. Namespaces contain no slashes.</summary>
    public static string KeyOf(string ofNamespace, string path) => $"{ofNamespace}/{path}";

    public StoredVariable? Find(string ofNamespace, string path) => Variables.GetValueOrDefault(KeyOf(ofNamespace, path));

    /// <summary>The variable at a path, and those below it.</summary>
    public IEnumerable<StoredVariable> Under(string ofNamespace, string path)
    {
        var prefix = $"{path}/";
        return Variables.Values.Where(variable => variable.Namespace == ofNamespace && $"{variable.Path}/".StartsWith(prefix, StringComparison.Ordinal));
    }

    /// <summary>The state after an event; null when the event is about something else.</summary>
    public VariableState? Apply(IOperatorEvent happened, ulong index)
    {
        switch (happened)
        {
            case VariableWritten { Variable: var written, IsRenewal: var isRenewal }:
                var known = Find(written.Namespace, written.Path);
                var variable = written with { CreateIndex = known?.CreateIndex ?? index, ModifyIndex = isRenewal ? known?.ModifyIndex ?? index : index };
                return this with { Variables = Variables.SetItem(KeyOf(written.Namespace, written.Path), variable), ModifyIndex = isRenewal ? ModifyIndex : index };
            case VariableDeleted deleted:
                return this with { Variables = Variables.Remove(KeyOf(deleted.Namespace, deleted.Path)), ModifyIndex = index };
            case EncryptionKeyAdded { Key: var added }:
                var others = Keys.Select(key => key.Value.IsActive ? KeyValuePair.Create(key.Key, key.Value with { IsActive = false, ModifyIndex = index }) : key);
                return this with { Keys = others.Append(KeyValuePair.Create(added.Id, added with { IsActive = true, CreateIndex = index, ModifyIndex = index })).ToEquatableMap() };
            case EncryptionKeyDeleted deleted:
                return this with { Keys = Keys.Remove(deleted.Id) };
            default:
                return null;
        }
    }
}

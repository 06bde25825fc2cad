using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Actors.Contracts;
using Actors.Contracts.Variables;
using Actors.State;
using Actors.State.Variables;

namespace Actors.Server.Variables;

/// <summary>The name and the type of a record.</summary>
public sealed record RecordKey<T>(string Name, JsonTypeInfo<T> Json)
{
    public string Path => ReservedVariables.Prefix + Name;
}

/// <summary>
/// Records that the servers keep in <see cref="ReservedVariables"/>. Their content is encrypted a second time,
/// because servers without access control treat them as ordinary variables.
/// </summary>
public sealed class RegionRecords(IRegion region, Keyring keyring, TimeProvider time)
{
    private const string Home = JobId.DefaultNamespace;
    private const string Item = "sealed";

    private static readonly TimeSpan WriteWithin = TimeSpan.FromSeconds(30);

    private readonly ConditionalWeakTable<StoredVariable, object> _opened = [];

    /// <summary>Stands for a job in the name of a record. Paths of variables have fewer characters than IDs of jobs.</summary>
    public static string NameOf(JobId job) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(job.ToString())), 0, 16);

    /// <summary>The rest of each record's name that starts with a prefix.</summary>
    public static IEnumerable<string> NamesIn(RegionState state, string prefix)
    {
        var start = ReservedVariables.Prefix + prefix;
        return state.Operator.Variables.Variables.Values.Where(v => v.Namespace == Home && v.Path.StartsWith(start, StringComparison.Ordinal)).Select(v => v.Path[start.Length..]);
    }

    /// <inheritdoc cref="Keyring.CheckMaster"/>
    public void CheckMaster(RegionState state) => keyring.CheckMaster(state.Operator.Variables);

    /// <summary>The same as <see cref="NamesIn"/> if an update has changed any variable, and otherwise none.</summary>
    internal static IEnumerable<string> NamesAfterChange(ReplicaUpdate update, string prefix)
    {
        var hasChanged = update.Changes is null || update.State.Operator.Variables.ModifyIndex > update.Changes.From;
        return hasChanged ? NamesIn(update.State, prefix) : [];
    }

    internal static bool Exists<T>(RegionState state, RecordKey<T> key) => state.Operator.Variables.Find(Home, key.Path) is not null;

    /// <exception cref="KeyringException">This server cannot decrypt the record.</exception>
    public T? Find<T>(RegionState state, RecordKey<T> key) where T : class => state.Operator.Variables.Find(Home, key.Path) is { } variable
        ? (T)_opened.GetValue(variable, stored => JsonSerializer.Deserialize(keyring.OpenSecret(key.Path, keyring.Decrypt(state.Operator.Variables, stored)[Item]), key.Json)!)
        : null;

    /// <summary>Stores a record, unless it has changed since it was read.</summary>
    /// <param name="read">The state from which the caller read the record.</param>
    /// <returns>False: the record has changed.</returns>
    /// <exception cref="RegionUnavailableException">The region does not store it now.</exception>
    /// <exception cref="KeyringException">This server cannot encrypt it.</exception>
    public Task<bool> TryWriteAsync<T>(RegionState read, RecordKey<T> key, T value, CancellationToken cancellationToken) where T : class =>
        TryWriteDerivedAsync(read, key, value, sources: null, cancellationToken);

    /// <summary>Stores a record, unless it or a variable that it was computed from has changed since it was read.</summary>
    /// <inheritdoc cref="TryWriteAsync" path="/exception"/>
    internal async Task<bool> TryWriteDerivedAsync<T>(
        RegionState read, RecordKey<T> key, T value, VariableSources? sources, CancellationToken cancellationToken) where T : class
    {
        var json = JsonSerializer.Serialize(value, key.Json);
        if (Find(read, key) is { } known && JsonSerializer.Serialize(known, key.Json) == json) return true;
        var encryption = await keyring.GetCurrentAsync(region, cancellationToken).ConfigureAwait(false);
        var items = new Dictionary<string, string> { [Item] = keyring.SealSecret(region.State.Operator.Variables, key.Path, json) };
        var variable = new StoredVariable { Namespace = Home, Path = key.Path, KeyId = encryption.Id, Data = keyring.Encrypt(encryption, Home, key.Path, items) };
        var readIndex = read.Operator.Variables.Find(Home, key.Path)?.ModifyIndex ?? 0;
        var command = new WriteVariable(NewCommand(), VariableAction.Write, variable, readIndex) { Sources = sources };
        return await SendAsync(command, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Changes a record. The change is made again if somebody else was faster.</summary>
    /// <inheritdoc cref="TryWriteAsync" path="/exception"/>
    public async Task<T> ChangeAsync<T>(RecordKey<T> key, Func<T?, T> change, CancellationToken cancellationToken) where T : class
    {
        while (true)
        {
            var state = await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
            var changed = change(Find(state, key));
            if (await TryWriteAsync(state, key, changed, cancellationToken).ConfigureAwait(false)) return changed;
        }
    }

    /// <exception cref="RegionUnavailableException">The region does not accept changes now.</exception>
    public Task DeleteAsync<T>(RecordKey<T> key, CancellationToken cancellationToken) => SendAsync(new DeleteVariable(NewCommand(), Home, key.Path), cancellationToken);

    /// <summary>Deletes a record, unless it has changed since it was read.</summary>
    /// <exception cref="RegionUnavailableException">The region does not accept changes now.</exception>
    public Task DeleteAsync<T>(RegionState read, RecordKey<T> key, CancellationToken cancellationToken) => SendAsync(
        new DeleteVariable(NewCommand(), Home, key.Path, ExpectedIndex: read.Operator.Variables.Find(Home, key.Path)?.ModifyIndex), cancellationToken);

    /// <summary>The context of a command that the servers send by themselves.</summary>
    public CommandContext NewCommand() => new(region.CreateId().ToString("D"), time.GetUtcNow() + WriteWithin) { SeenIndex = region.State.Index };

    internal Guid CreateId() => region.CreateId();

    private async Task<bool> SendAsync(IRegionCommand command, CancellationToken cancellationToken) => await region.SendAsync(command, cancellationToken).ConfigureAwait(false) switch
    {
        CommandRefused { Kind: RefusalKind.Conflict } => false,
        CommandRefused refused => throw RegionUnavailableException.Of(refused),
        _ => true,
    };
}

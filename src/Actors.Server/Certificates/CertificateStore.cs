using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Variables;
using Actors.Server.Variables;
using Actors.State;
using Actors.State.Variables;

namespace Actors.Server.Certificates;

/// <summary>The records of all hosts at one moment.</summary>
/// <param name="Problem">Why some cannot be read; "": all can.</param>
internal sealed record StoredCertificates(IReadOnlyDictionary<string, HostRecord> Records, string Problem);

/// <summary>
/// Keeps certificates and the key of the ACME account as variables of the region. Their only item is sealed with the master key once more,
/// because users may read and write these variables without access control, but must not get or plant the keys of other namespaces' hosts.
/// </summary>
internal sealed class CertificateStore(IRegion region, Keyring keyring, TimeProvider time) : IDisposable
{
    private const string Hosts = ReservedVariables.Certificates + "hosts/";
    private const string Account = ReservedVariables.Certificates + "account";
    private const string Item = "sealed";

    // A certificate that is issued and not stored counts against the authority's limits, so a change of leader is waited for.
    private static readonly TimeSpan WriteWithin = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan CommandWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan WriteAgain = TimeSpan.FromSeconds(1);

    private readonly Lock _reading = new();
    private readonly Lock _subscribing = new();
    private (VariableState? Of, StoredCertificates Found) _last = (null, new StoredCertificates(new Dictionary<string, HostRecord>(), ""));
    private Dictionary<string, HostRecord> _opened = [];
    private IDisposable? _subscription;
    private (VariableState? Of, ulong Sum) _followed;
    private volatile TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the record of any host changes.</summary>
    public Task Changed
    {
        get
        {
            lock (_subscribing) _subscription ??= region.Replica.Subscribe(update => Follow(update.State.Operator.Variables));
            return _changed.Task;
        }
    }

    /// <summary>The variable of a host. Paths have no dots, and readers of the list learn no names.</summary>
    public static string PathOf(string host) => Hosts + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(host)), 0, 16);

    public StoredCertificates Read(RegionState state)
    {
        var variables = state.Operator.Variables;
        lock (_reading)
        {
            if (ReferenceEquals(_last.Of, variables) && _last.Found.Problem.Length == 0) return _last.Found;
            var (opened, problem) = (new Dictionary<string, HostRecord>(StringComparer.Ordinal), "");
            foreach (var variable in OfHosts(variables))
            {
                try
                {
                    if ((_opened.GetValueOrDefault(variable.Data) ?? Parse(Open(variables, variable))) is { } record) opened[variable.Data] = record;
                }
                catch (Exception e) when (e is KeyringException or JsonException)
                {
                    problem = e.Message;
                }
            }

            _opened = opened;
            _last = (variables, new StoredCertificates(opened.Values.ToDictionary(record => record.Host, StringComparer.Ordinal), problem));
            return _last.Found;
        }
    }

    /// <summary>Changes the record of a host, by check-and-set.</summary>
    /// <param name="change">Returns null to leave it as it is. Called again when another server was faster.</param>
    /// <returns>What was written, or null.</returns>
    /// <exception cref="KeyringException">The master key cannot be used.</exception>
    /// <exception cref="RegionUnavailableException">The region does not store it.</exception>
    public async Task<HostRecord?> ChangeAsync(string host, Func<HostRecord, HostRecord?> change, CancellationToken cancellationToken) => Parse(await WriteAsync(
        PathOf(host), text => change(Parse(text) ?? new HostRecord(host)) is { } next ? JsonSerializer.Serialize(next, HostRecordJson.Default.HostRecord) : null, cancellationToken).ConfigureAwait(false));

    /// <summary>The key of the region's account, which is created with the first order.</summary>
    /// <inheritdoc cref="ChangeAsync"/>
    public async Task<ECDsa> GetAccountKeyAsync(CancellationToken cancellationToken)
    {
        var (key, stored) = (ECDsa.Create(ECCurve.NamedCurves.nistP256), (string?)null);
        await WriteAsync(Account, text => (stored = text) is null ? key.ExportPkcs8PrivateKeyPem() : null, cancellationToken).ConfigureAwait(false);
        if (stored is not null) key.ImportFromPem(stored);
        return key;
    }

    /// <summary>Deletes the record of a host, unless it has changed since a state.</summary>
    public Task DeleteAsync(RegionState state, string host, CancellationToken cancellationToken) => region.SendAsync(
        new DeleteVariable(NewContext(), JobId.DefaultNamespace, PathOf(host), ExpectedIndex: state.Operator.Variables.Find(JobId.DefaultNamespace, PathOf(host))?.ModifyIndex), cancellationToken);

    public void Dispose() => _subscription?.Dispose();

    private static IEnumerable<StoredVariable> OfHosts(VariableState variables) =>
        variables.Variables.Values.Where(variable => variable.Namespace == JobId.DefaultNamespace && variable.Path.StartsWith(Hosts, StringComparison.Ordinal));

    private static HostRecord? Parse(string? text) => text is null ? null : JsonSerializer.Deserialize(text, HostRecordJson.Default.HostRecord);

    private CommandContext NewContext() => new(Guid.NewGuid().ToString(), time.GetUtcNow() + CommandWithin);

    private void Follow(VariableState variables)
    {
        if (ReferenceEquals(variables, _followed.Of)) return;
        var before = _followed.Sum;
        _followed = (variables, OfHosts(variables).Aggregate(0UL, (sum, variable) => sum + variable.ModifyIndex));
        if (_followed.Sum != before) Interlocked.Exchange(ref _changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
    }

    /// <returns>Null: no server wrote this, or its key was deleted. It is replaced like one that is missing.</returns>
    /// <exception cref="KeyringException">This server lacks the region's master key.</exception>
    private string? Open(VariableState variables, StoredVariable? variable)
    {
        if (variable is null || !variables.Keys.ContainsKey(variable.KeyId) || keyring.Decrypt(variables, variable).GetValueOrDefault(Item) is not { } text) return null;
        try
        {
            return keyring.OpenSecret(variable.Path, text);
        }
        catch (Exception e) when (e is KeyringException or FormatException or OverflowException or ArgumentException)
        {
            return null;
        }
    }

    private async Task<string?> WriteAsync(string path, Func<string?, string?> change, CancellationToken cancellationToken)
    {
        for (var start = time.GetTimestamp(); ; await Task.Delay(WriteAgain, time, cancellationToken).ConfigureAwait(false))
        {
            try
            {
                var key = await keyring.GetCurrentAsync(region, cancellationToken).ConfigureAwait(false);
                var variables = (await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false)).Operator.Variables;
                var known = variables.Find(JobId.DefaultNamespace, path);
                if (VariableDecisions.HeldLock(known, time.GetUtcNow()) is not null) throw new AcmeException($"Somebody holds a lock on the variable {path}. Release it.");
                if (change(Open(variables, known)) is not { } text) return null;

                var data = keyring.Encrypt(key, JobId.DefaultNamespace, path, new Dictionary<string, string> { [Item] = keyring.SealSecret(variables, path, text) });
                var variable = new StoredVariable { Namespace = JobId.DefaultNamespace, Path = path, KeyId = key.Id, Data = data };
                var reply = await region.SendAsync(new WriteVariable(NewContext(), VariableAction.Write, variable, known?.ModifyIndex ?? 0), cancellationToken).ConfigureAwait(false);
                return reply is CommandRefused refused ? throw RegionUnavailableException.Of(refused, $"Cannot store the variable {path}") : text;
            }
            catch (RegionUnavailableException) when (time.GetElapsedTime(start) < WriteWithin)
            {
                continue;
            }
        }
    }
}

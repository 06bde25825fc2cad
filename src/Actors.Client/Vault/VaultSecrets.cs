using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Client.Tasks.Hooks;

namespace Actors.Client.Vault;

/// <summary>
/// The secrets of Vault that a task uses. Dynamic ones, such as users of a database, are made for each reader: they are kept, also
/// when the task or the agent restarts, for as long as Vault renews their lease. Others are looked at again from time to time.
/// </summary>
internal sealed class VaultSecrets(TaskStart start)
{
    private const string RememberedLeases = "vault-leases";

    /// <summary>How often changes of secrets without a lease are looked for, as by Nomad.</summary>
    private static readonly TimeSpan ReadInterval = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, HeldSecret> _held = new(StringComparer.Ordinal);
    private Dictionary<string, RememberedLease>? _remembered;
    private int _version;

    /// <summary>Changes with every secret that has changed.</summary>
    public int Version => Volatile.Read(ref _version);

    private DateTimeOffset Now => start.Client.Time.GetUtcNow();

    /// <summary>What Vault has at a path, as it was last read; null: it was not read yet.</summary>
    public JsonElement? Find(string path) => _held.TryGetValue(path, out var held) ? held.Secret : null;

    /// <summary>Reads a secret; null when there is none.</summary>
    /// <param name="inEnvironment">The task has it in its environment, where it cannot be replaced while the task runs.</param>
    /// <exception cref="VaultException">Vault refuses, or does not answer.</exception>
    public async Task<JsonElement?> ReadAsync(string path, bool inEnvironment, CancellationToken cancellationToken)
    {
        var held = _held.GetValueOrDefault(path) ?? await RecallAsync(path, cancellationToken).ConfigureAwait(false) ?? await FetchAsync(path, cancellationToken).ConfigureAwait(false);
        if (held is null) return null;
        _held[path] = held with { InEnvironment = held.InEnvironment || inEnvironment };
        Remember();
        return held.Secret;
    }

    /// <summary>Renews leases and looks for changes, until the run is over.</summary>
    public async Task KeepAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await Task.Delay(start.Client.Options.TemplateInterval, start.Client.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var (path, held) in _held)
            {
                if (stop.IsCancellationRequested || (Now < held.Next && (held.Lease.Length == 0 || held.Token == start.VaultToken!.Token))) continue;
                try
                {
                    await KeepAsync(path, held, stop).ConfigureAwait(false);
                }
                catch (Exception e) when (e is VaultException or IOException or UnauthorizedAccessException)
                {
                    // The task goes on with what it has, which is valid until the lease ends.
                    var soon = (held.Until - Now) / 3;
                    _held[path] = held with { Next = Now + (soon > TimeSpan.Zero && soon < RetryInterval ? soon : RetryInterval) };
                }
            }
        }
    }

    private async Task KeepAsync(string path, HeldSecret held, CancellationToken cancellationToken)
    {
        // Vault ends a lease with the token that it was made for.
        var isOwn = held.Token == start.VaultToken!.Token;
        if (held.Lease.Length > 0 && isOwn && held.IsRenewable && Now < held.Renewed && await RenewAsync(held, cancellationToken).ConfigureAwait(false) is { } renewed)
        {
            _held[path] = renewed;
            Remember();
            return;
        }

        if (held.Lease.Length > 0 && isOwn && Now < held.Renewed && !held.IsRenewable)
        {
            _held[path] = held with { Next = held.Renewed };
            return;
        }

        if (held.Lease.Length > 0 && held.InEnvironment)
        {
            _held.TryRemove(path, out _);
            Remember();
            start.Control.Restart($"Vault: the lease of \"{path}\" ends");
            return;
        }

        if (await FetchAsync(path, cancellationToken).ConfigureAwait(false) is not { } now)
        {
            // What was deleted stays with the tasks that have it.
            _held[path] = held with { Next = Now + ReadInterval };
            return;
        }

        var isSame = now.Secret.GetProperty("data").GetRawText() == held.Secret.GetProperty("data").GetRawText();
        _held[path] = now with { InEnvironment = held.InEnvironment };
        Remember();
        if (!isSame) Interlocked.Increment(ref _version);
    }

    /// <summary>Renews a lease; null: Vault does not know it any more.</summary>
    private async Task<HeldSecret?> RenewAsync(HeldSecret held, CancellationToken cancellationToken)
    {
        try
        {
            var (life, isRenewable) = await start.Client.Vault!.RenewLeaseAsync(start.VaultToken!, held.Lease, cancellationToken).ConfigureAwait(false);
            return life > TimeSpan.Zero ? held.Extend(Now, life, isRenewable) : null;
        }
        catch (VaultException e) when (e.Status == System.Net.HttpStatusCode.Forbidden)
        {
            // The task's policies do not let it renew leases: it is valid to its end.
            return held with { IsRenewable = false, Next = held.Renewed };
        }
        catch (VaultException e) when (e.IsRefused)
        {
            return null;
        }
    }

    private async Task<HeldSecret?> FetchAsync(string path, CancellationToken cancellationToken)
    {
        if (await start.Client.Vault!.ReadAsync(start.VaultToken!, path, cancellationToken).ConfigureAwait(false) is not { } secret) return null;
        var held = new HeldSecret(secret, start.VaultToken!.Token, Now + ReadInterval, TimeSpan.Zero, Now + ReadInterval, false);
        return held.Lease.Length == 0 ? held : held.Extend(Now, TimeSpan.FromSeconds(secret.GetProperty("lease_duration").GetInt64()), secret.TryGetProperty("renewable", out var renewable) && renewable.GetBoolean());
    }

    /// <summary>A secret that the task had before it or the agent was restarted, if its lease is still good.</summary>
    private async Task<HeldSecret?> RecallAsync(string path, CancellationToken cancellationToken)
    {
        if (_remembered is null)
        {
            var file = Path.Combine(start.Paths.Control, RememberedLeases);
            _remembered = File.Exists(file) ? JsonSerializer.Deserialize(await File.ReadAllTextAsync(file, cancellationToken).ConfigureAwait(false), VaultSecretsJson.Default.DictionaryStringRememberedLease) ?? [] : [];
        }

        if (!_remembered.Remove(path, out var lease) || lease.Token != start.VaultToken!.Token) return null;
        var held = new HeldSecret(lease.Secret, lease.Token, lease.Until, lease.Longest, Now, lease.IsRenewable);
        if (Now >= held.Renewed) return null;
        if (!held.IsRenewable) return held with { Next = held.Renewed };
        try
        {
            return await RenewAsync(held, cancellationToken).ConfigureAwait(false);
        }
        catch (VaultException)
        {
            return held;
        }
    }

    private void Remember()
    {
        var leases = _held.Where(entry => entry.Value.Lease.Length > 0).ToDictionary(entry => entry.Key, entry => new RememberedLease(entry.Value.Secret, entry.Value.Token, entry.Value.Until, entry.Value.Longest, entry.Value.IsRenewable));
        if (leases.Count > 0 || File.Exists(Path.Combine(start.Paths.Control, RememberedLeases)))
            TaskFile.Remember(start, RememberedLeases, JsonSerializer.SerializeToUtf8Bytes(leases, VaultSecretsJson.Default.DictionaryStringRememberedLease));
    }

    /// <param name="Token">The token that it was read with.</param>
    /// <param name="Until">When its lease ends.</param>
    /// <param name="Longest">The longest time that the lease was given. What is given becomes shorter towards the end of what Vault allows in all.</param>
    /// <param name="Next">When to look at it again.</param>
    private sealed record HeldSecret(JsonElement Secret, string Token, DateTimeOffset Until, TimeSpan Longest, DateTimeOffset Next, bool IsRenewable)
    {
        public bool InEnvironment { get; init; }

        public string Lease => Secret.TryGetProperty("lease_id", out var lease) ? lease.GetString() ?? "" : "";

        /// <summary>From then on it is replaced instead of renewed.</summary>
        public DateTimeOffset Renewed => Until - (Longest / 10);

        public HeldSecret Extend(DateTimeOffset now, TimeSpan life, bool isRenewable)
        {
            var extended = this with { Until = now + life, Longest = life > Longest ? life : Longest, IsRenewable = isRenewable };
            return extended with { Next = isRenewable ? now + (life / 2) : extended.Renewed };
        }
    }
}

/// <summary>A dynamic secret as it is kept for a later start.</summary>
internal sealed record RememberedLease(JsonElement Secret, string Token, DateTimeOffset Until, TimeSpan Longest, bool IsRenewable);

[JsonSerializable(typeof(Dictionary<string, RememberedLease>))]
internal sealed partial class VaultSecretsJson : JsonSerializerContext;

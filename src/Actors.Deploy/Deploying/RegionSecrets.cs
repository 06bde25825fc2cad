using Actors.Contracts;
using Actors.Contracts.Text;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;

namespace Actors.Deploy.Deploying;

/// <summary>An item of a region's variable.</summary>
/// <param name="IsGiven">The user has given the value. Only such a value replaces the one that the region has.</param>
public record AppSecret(string Path, string Key, string Value, bool IsGiven)
{
    /// <summary>The volume of the database whose password it is, or null. A database keeps the password of its first start.</summary>
    public string? Volume { get; init; }

    public sealed override string ToString() => $"{Path} {Key}";
}

/// <param name="Changes">What will be stored.</param>
/// <param name="Replacing">Those of the changes for which the region has another value.</param>
/// <param name="Kept">Secrets that this machine lacks, and whose values in the region stay.</param>
public sealed record SecretPlan(IReadOnlyList<AppSecret> Changes, IReadOnlyList<AppSecret> Replacing, IReadOnlyList<AppSecret> Kept);

/// <summary>
/// Compares the secrets of an application with the region's variables, and stores those that differ. A machine that lacks a secret, as CI does
/// without <c>.env</c>, leaves the region's value alone. Items are never removed, because earlier versions of the job may need them.
/// </summary>
/// <param name="command">What the user runs to try again.</param>
public sealed class RegionSecrets(IRegionVariables variables, string jobId, string jobNamespace, string command)
{
    private readonly Dictionary<string, StoredItems> _stored = new(StringComparer.Ordinal);

    /// <exception cref="DeployException">The job needs variables that the region does not have: the message names them.</exception>
    public async Task CheckAsync(IReadOnlyList<RequiredVariable> required)
    {
        var option = jobNamespace == JobId.DefaultNamespace ? "" : $" -namespace {jobNamespace}";
        var commands = new List<string>();
        foreach (var variable in required)
        {
            // Who may run a job need not be able to read its secrets.
            if (await variables.ReadAsync(variable.Path, variable.Namespace).ConfigureAwait(false) is not { } stored)
                continue;
            var absent = variable.Keys.Where(key => !stored.Items.ContainsKey(key)).Select(key => $"{ShellWord.Quote(key)}=<value>").ToList();
            if (absent.Count > 0 || stored.Index == 0)
                commands.Add($"  pbm var set{option} {ShellWord.Quote(variable.Path)} {string.Join(' ', absent.DefaultIfEmpty("<key>=<value>"))}");
        }

        if (commands.Count > 0)
            throw new DeployException($"Job \"{jobId}\" needs variables that are not set. Nothing was started. Set them first:\n{string.Join('\n', commands)}");
    }

    /// <summary>Reads a variable. A later write fails if somebody has changed it since.</summary>
    /// <exception cref="DeployException">The caller may not read it.</exception>
    public async Task<IReadOnlyDictionary<string, string>> ReadAsync(string path) =>
        await TryReadAsync(path).ConfigureAwait(false) ? _stored[path].Items : throw Forbidden(path);

    /// <summary>Nothing is stored yet. The variables of secrets that are no passwords must have been read.</summary>
    /// <exception cref="DeployException">A database has data but no password, or the caller lacks a right.</exception>
    public async Task<SecretPlan> PlanAsync(IReadOnlyList<AppSecret> secrets, IReadOnlyList<VolumeSet> newVolumes)
    {
        var others = secrets.Where(secret => secret.Volume is null).ToList();
        var changes = others.FindAll(IsChange);
        foreach (var password in secrets.Except(others))
        {
            if (await IsNewPasswordAsync(password, newVolumes.Any(set => set.Creates(password.Volume!))).ConfigureAwait(false))
                changes.Add(password);
        }

        var kept = others.FindAll(secret => !IsChange(secret) && ValueOf(secret.Path, secret.Key) != secret.Value);
        return new SecretPlan(changes, changes.FindAll(secret => Has(secret.Path, secret.Key)), kept);
    }

    /// <exception cref="DeployException">Somebody else has changed a variable since it was read, or the caller lacks a right.</exception>
    public async Task StoreAsync(IEnumerable<AppSecret> changes, Action<string, IEnumerable<string>> onStored)
    {
        foreach (var changed in changes.GroupBy(secret => secret.Path))
        {
            var path = changed.Key;
            var items = _stored[path].Items.ToDictionary();
            foreach (var secret in changed)
                items[secret.Key] = secret.Value;
            var outcome = await variables.WriteAsync(path, _stored[path] with { Items = items }).ConfigureAwait(false);
            if (outcome == WriteOutcome.Forbidden)
                throw Forbidden(path);
            if (outcome == WriteOutcome.Conflict)
            {
                throw new DeployException(
                    $"The variable {path} is locked, or was changed after the plan was made. Nothing was started. Run \"{command}\" again.");
            }

            await ReadAsync(path).ConfigureAwait(false);
            onStored(path, changed.Select(secret => secret.Key));
        }
    }

    /// <summary>Earlier releases stored an empty value for a secret that was not set.</summary>
    internal bool Has(string path, string key) => ValueOf(path, key) is { Length: > 0 };

    internal string? ValueOf(string path, string key) => _stored.GetValueOrDefault(path)?.Items.GetValueOrDefault(key);

    internal bool IsChange(AppSecret secret) => ValueOf(secret.Path, secret.Key) is not { } value || (secret.IsGiven && value != secret.Value);

    /// <summary>The versions of the variables; for those that will change, another one than they have.</summary>
    internal Dictionary<string, long> VersionsOf(IEnumerable<AppSecret> secrets) => secrets.GroupBy(secret => secret.Path)
        .ToDictionary(items => items.Key, items => (long)_stored[items.Key].Index + (items.Any(IsChange) ? 1 : 0), StringComparer.Ordinal);

    private async Task<bool> TryReadAsync(string path)
    {
        if (await variables.ReadAsync(path).ConfigureAwait(false) is not { } stored)
            return false;
        _stored[path] = stored;
        return true;
    }

    private async Task<bool> IsNewPasswordAsync(AppSecret password, bool isNewVolume)
    {
        // Who may run a job need not be able to read its secrets.
        if (!await TryReadAsync(password.Path).ConfigureAwait(false))
            return isNewVolume ? throw Forbidden(password.Path) : false;
        if (!IsChange(password))
            return false;
        return isNewVolume ? true : throw new DeployException(
            $"The volume {password.Volume} exists, and its database would refuse a new password. Nothing was started. "
            + $"Set the one that it has: pbm var set {password.Path} {password.Key}=<value>");
    }

    private DeployException Forbidden(string path) =>
        new($"The secrets of the job belong in the variable {path}. The token needs \"read\" and \"write\" for this path in the namespace {jobNamespace}.");
}

using Actors.Connection.Answers;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.State.Previews;
using Actors.State.Variables;

namespace Actors.Deploy.Deploying;

/// <summary>An item of a region's variable.</summary>
/// <param name="IsGiven">The user has given the value. Only such a value replaces the one that a deployment has stored.</param>
public record AppSecret(string Path, string Key, string Value, bool IsGiven)
{
    /// <summary>The volume of the database whose password it is, or null. A database keeps the password of its first start.</summary>
    public string? Volume { get; init; }

    /// <summary>The value is computed from another item, and follows that whoever has set it.</summary>
    public bool IsDerived { get; init; }

    public sealed override string ToString() => $"{Path} {Key}";
}

/// <param name="Changes">What will be stored.</param>
/// <param name="Replacing">Those of the changes for which the region has another value.</param>
/// <param name="Kept">Secrets that this machine lacks, and whose values in the region stay.</param>
public sealed record SecretPlan(IReadOnlyList<AppSecret> Changes, IReadOnlyList<AppSecret> Replacing, IReadOnlyList<AppSecret> Kept);

/// <summary>
/// Compares the secrets of an application with the region's variables, and stores those that differ. A machine that lacks a secret, as CI does
/// without <c>.env</c>, leaves the region's value alone. So does every deployment if a person has set the value in the region.
/// Items are never removed, because earlier versions of the job may need them.
/// </summary>
/// <param name="command">What the user runs to try again.</param>
public sealed class RegionSecrets(IRegionVariables variables, string jobId, string jobNamespace, string command)
{
    private readonly Dictionary<string, StoredItems> _stored = new(StringComparer.Ordinal);

    /// <summary>The variables before this deployment has changed any.</summary>
    private readonly Dictionary<string, StoredItems> _original = new(StringComparer.Ordinal);
    private readonly string _recordPath = DeployedSecrets.PathOf(jobId);
    private StoredItems? _record;
    private bool _isRecordForbidden;
    private ulong _registeredAt;
    private ulong[] _deployedVersions = [];
    private Dictionary<string, string> _ignored = [];

    /// <summary>The secrets of all previews, or null for other environments.</summary>
    internal IReadOnlyDictionary<string, string>? Shared { get; private set; }

    /// <summary>The items of <see cref="Shared"/> that the job needs in its own variable.</summary>
    internal List<AppSecret> Inherited { get; } = [];

    /// <summary>The values of the job's variable, if the input passes them on to the variables of its services.</summary>
    internal IEnumerable<string> ValuesOfJob { get; set; } = [];

    private string RecordRights => $"The token needs \"read\" and \"write\" for the variable {_recordPath}.";

    /// <exception cref="DeployException">The job needs variables that the region does not have: the message names them.</exception>
    public async Task CheckAsync(IReadOnlyList<RequiredVariable> required)
    {
        var commands = new List<string>();
        foreach (var variable in required)
        {
            // Who may run a job need not be able to read its secrets.
            if (await variables.ReadAsync(variable.Path, variable.Namespace).ConfigureAwait(false) is not { } stored)
                continue;
            var inherited = variable.Keys.Where(key => Shared?.ContainsKey(key) == true).ToList();
            Inherited.AddRange(inherited.Select(key => new AppSecret(variable.Path, key, Shared![key], IsGiven: true)));
            var absent = variable.Keys.Except(inherited).Except(stored.Items.Keys).ToList();
            if (absent.Count > 0 || (stored.Index == 0 && inherited.Count == 0))
                commands.Add($"  {CommandToSet(Shared is null ? variable.Path : PreviewNamespaces.SharedSecrets, absent)}");
        }

        var advice = Shared is null ? "Set them first" : "Set them first, with a management token";
        if (commands.Count > 0)
            throw new DeployException($"Job \"{jobId}\" needs variables that are not set. Nothing was started. {advice}:\n{string.Join('\n', commands)}");
    }

    /// <summary>Reads a variable. A later write fails if somebody has changed it since.</summary>
    /// <exception cref="DeployException">The caller may not read it.</exception>
    public async Task<IReadOnlyDictionary<string, string>> ReadAsync(string path) =>
        await TryReadAsync(path).ConfigureAwait(false) ? _stored[path].Items : throw Forbidden(path);

    /// <summary>Reads which values deployments have stored. Inputs that bring values of their own call it before they compare any.</summary>
    /// <param name="deployed">The job that the region has, or null.</param>
    public async Task ReadRecordAsync(Job? deployed)
    {
        _record = await variables.ReadAsync(_recordPath).ConfigureAwait(false);
        _isRecordForbidden = _record is null;
        _registeredAt = deployed?.JobModifyIndex ?? 0;
        _deployedVersions = deployed is null ? [] : [.. DeployedSecrets.VersionsIn(deployed)];
    }

    /// <summary>Reads <see cref="Shared"/>, and what tells its copies from the values that were set for this preview alone.</summary>
    internal async Task ReadSharedAsync(Job? deployed)
    {
        Shared = await ReadAsync(PreviewNamespaces.SharedSecrets).ConfigureAwait(false);
        await ReadAsync(JobSecrets.PathOf(jobId)).ConfigureAwait(false);
        await ReadRecordAsync(deployed).ConfigureAwait(false);
    }

    /// <summary>The items of <see cref="Shared"/>, unless this preview has a value of its own.</summary>
    internal Dictionary<string, string> MergeShared()
    {
        var path = JobSecrets.PathOf(jobId);
        var own = _original[path].Items.Where(item => IsSetByHand(new AppSecret(path, item.Key, "", IsGiven: false)));
        return own.UnionBy(Shared!, item => item.Key).ToDictionary();
    }

    /// <summary>Finds the items of the job's variable that the stored record marks as outdated. They stay out of service until they change.</summary>
    /// <param name="asked">The names of the secrets that the project uses.</param>
    /// <returns>The names of the items to leave out.</returns>
    /// <exception cref="DeployException">Without a record, nobody knows whether the job has ever run with the items.</exception>
    internal IReadOnlyCollection<string> IgnoreOutdated(StoredItems shared, IReadOnlySet<string> asked)
    {
        if (_record is null)
            return [];
        var isUnrecorded = _record.Index == 0 && _deployedVersions.Length > 0 && shared.Index < _registeredAt;
        if (isUnrecorded && shared.Items.Keys.Where(asked.Contains).Order(StringComparer.Ordinal).ToList() is { Count: > 0 } doubtful)
        {
            var path = JobSecrets.PathOf(jobId);
            throw new DeployException($"The variable {path} has values for {string.Join(", ", doubtful)} that the job may never have run with. "
                + $"Nothing was changed. Delete the outdated items with pbm var set -remove, or set them again: {CommandToSet(path, doubtful)}");
        }

        var record = new SecretRecord(_record.Items);
        _ignored = shared.Items.Where(item => record.Ignores(item.Key, item.Value)).ToDictionary();
        return _ignored.Keys;
    }

    /// <summary>Whether the region has a value that no deployment has stored. A deployment that brings the same value takes it over.</summary>
    public bool IsSetByHand(AppSecret secret)
    {
        var variable = _original.GetValueOrDefault(secret.Path);
        if (_record is null || secret.IsDerived || variable?.Items.GetValueOrDefault(secret.Key) is not { Length: > 0 } value)
            return false;
        if (secret.IsGiven && value == secret.Value)
            return false;

        // A stored job may have no record. Its deployment has stored the secrets before it registered the job.
        if (_record.Index == 0)
            return variable.Index > _registeredAt;

        var record = new SecretRecord(_record.Items);
        if (record.HasStored(secret.Path, secret.Key, value))
            return false;

        // What an undo has restored wins over files, and over the value that it has replaced, but not over the next rotation.
        if (record.HasRestored(secret.Path, secret.Key, value))
            return !IsSetForJob(secret) || record.HasStored(secret.Path, secret.Key, secret.Value);
        if (record.HasKept(secret.Path, secret.Key, value) || !_deployedVersions.Contains(variable.Index))
            return true;

        // A deployment has not recorded the value. It may only have passed on a rotated key, which an unchanged .env must not take back.
        return !secret.IsGiven || record.HasStored(secret.Path, secret.Key, secret.Value);
    }

    /// <summary>Notes about the values, of this machine or of the region, that will reach no service.</summary>
    /// <param name="deployed">The job that the region has, or null.</param>
    public async Task<IReadOnlyList<string>> ReviewAsync(Release release, Job? deployed)
    {
        var differing = release.Secrets.Where(secret => secret.IsGiven && Has(secret.Path, secret.Key) && Differs(secret)).ToList();
        var overridden = differing.Where(IsSetByHand).GroupBy(secret => secret.Path, secret => secret.Key);
        var notes = overridden.Select(keys => DescribeOverride(keys.Key, [.. keys])).ToList();
        var emptied = differing.Where(secret => secret.Value.Length == 0 && IsChange(secret)).Select(secret => secret.Key).Distinct().ToList();
        if (emptied.Count > 0)
            notes.Add($"{string.Join(", ", emptied)}: this deployment has an empty value, which replaces the stored one. To keep that, leave it unset.");
        if (_isRecordForbidden && differing.Count > 0)
            notes.Add($"Secrets are replaced even if somebody has set them in the region. {RecordRights}");

        // Items that only earlier versions read would otherwise be named at every deployment.
        var path = JobSecrets.PathOf(jobId);
        var shared = VariableDecisions.ProblemOf(path) is null ? await variables.ReadAsync(path).ConfigureAwait(false) : null;
        if (shared is null || shared.Index <= (deployed?.JobModifyIndex ?? 0))
            return notes;
        if (new SecretReaders(release.Document.Job, path, RecordOf(release)).DescribeUnread(shared.Items.Keys) is { } unread)
            notes.Add(unread);
        return notes;
    }

    /// <summary>Records the secrets after they are stored. If that fails, later deployments keep them, so this one continues.</summary>
    public async Task StoreRecordAsync(Release release, Action<string> warn)
    {
        if (_record is null) return;
        var items = RecordOf(release).Items;
        if (!items.Except(_record.Items).Any()) return;
        const string Problem = "Cannot record the secrets of this deployment, so later ones may not replace them.";
        try
        {
            var outcome = await variables.WriteAsync(_recordPath, _record with { Items = items }).ConfigureAwait(false);
            if (outcome != WriteOutcome.Written)
                warn($"{Problem} {(outcome == WriteOutcome.Forbidden ? RecordRights : "Another deployment runs at the same time.")}");
        }
        catch (ApiException e)
        {
            warn($"{Problem} {e.Message}");
        }
    }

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

        var kept = others.FindAll(secret => !secret.IsGiven && !IsChange(secret) && Differs(secret));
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

    /// <summary>A stored empty value stands for a secret that was not set.</summary>
    internal bool Has(string path, string key) => ValueOf(path, key) is { Length: > 0 };

    internal string? ValueOf(string path, string key) => _stored.GetValueOrDefault(path)?.Items.GetValueOrDefault(key);

    internal bool IsChange(AppSecret secret) => ValueOf(secret.Path, secret.Key) is null || (secret.IsGiven && Differs(secret) && !IsSetByHand(secret));

    internal string DescribeOverride(string path, IReadOnlyCollection<string> keys) =>
        $"{string.Join(", ", keys)}: what was set in the variable {path} wins over the value of this deployment. "
        + $"To change it: {CommandToSet(path, keys)}";

    internal string CommandToSet(string path, IEnumerable<string> keys)
    {
        var option = jobNamespace == JobId.DefaultNamespace ? "" : $" -namespace {jobNamespace}";
        var items = keys.Select(key => $"{ShellWord.Quote(key)}=<value>").DefaultIfEmpty("<key>=<value>");
        return $"pbm var set{option} {ShellWord.Quote(path)} {string.Join(' ', items)}";
    }

    /// <summary>The versions of the variables; for those that will change, another one than they have.</summary>
    internal Dictionary<string, long> VersionsOf(IEnumerable<AppSecret> secrets) => secrets.GroupBy(secret => secret.Path)
        .ToDictionary(items => items.Key, items => (long)_stored[items.Key].Index + (items.Any(IsChange) ? 1 : 0), StringComparer.Ordinal);

    private bool IsSetForJob(AppSecret secret) => ValuesOfJob.Any(value => value.Length > 0 && secret.Value.Contains(value, StringComparison.Ordinal));

    private bool Differs(AppSecret secret) => ValueOf(secret.Path, secret.Key) != secret.Value;

    private SecretRecord RecordOf(Release release)
    {
        var secrets = release.Secrets.Select(secret => (secret.Path, secret.Key, ValueOf(secret.Path, secret.Key) ?? "", IsSetByHand(secret)));
        var record = new SecretRecord(_record?.Items ?? new Dictionary<string, string>());
        return record.With(secrets, release.ComposeNames).WithSources(release.SecretSources).WithIgnored(_ignored);
    }

    private async Task<bool> TryReadAsync(string path)
    {
        if (await variables.ReadAsync(path).ConfigureAwait(false) is not { } stored)
            return false;
        _stored[path] = stored;
        _original.TryAdd(path, stored);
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
            + $"Set the one that it has: {CommandToSet(password.Path, [password.Key])}");
    }

    private DeployException Forbidden(string path) =>
        new($"The secrets of the job belong in the variable {path}. The token needs \"read\" and \"write\" for this path in the namespace {jobNamespace}.");
}

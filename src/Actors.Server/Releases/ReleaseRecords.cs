using System.Text.Json.Serialization;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Variables;
using Actors.Operations.Releases;
using Actors.Operations.Secrets;
using Actors.Server.Variables;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Server.Releases;

/// <summary>Reads and writes the records of releases. The record of a job that has none follows from its versions.</summary>
public sealed class ReleaseRecords(IRegion region, RegionRecords records, SecretLedgers ledgers, Keyring keyring, TimeProvider time)
{
    internal const string Prefix = "release/";

    private readonly ReleaseSecrets _secrets = new(records);

    public static RecordKey<ReleaseRecord> KeyOf(JobId job) => KeyOf(RegionRecords.NameOf(job));

    /// <summary>The record in step with the job, whether or not the leader has stored that yet.</summary>
    /// <exception cref="KeyringException">This server cannot decrypt it.</exception>
    public ReleaseRecord Read(RegionState state, JobId id)
    {
        var stored = records.Find(state, KeyOf(id)) is { } found ? _secrets.Expand(state, found) : new ReleaseRecord(id);
        if (state.FindJob(id) is { } job)
            return ReleaseHistory.Follow(stored, state, job, ledgers.VariablesInUse(state, job), time.GetUtcNow());
        return stored.JobCreateIndex == 0 ? stored : new ReleaseRecord(id);
    }

    /// <summary>The stored records, each in step with the versions of its job.</summary>
    internal IEnumerable<ReleaseRecord> ReadAll(RegionState state) =>
        All(records, state).Select(record => record.SeenVersion == state.FindJob(record.Job)?.Job.Version ? record : Read(state, record.Job));

    /// <summary>Plans the undo of a person. If only versions with a failed verdict are left, it offers the latest with a warning.</summary>
    /// <param name="isForced">No version is skipped because of its verdict.</param>
    /// <param name="keepsCode">Only the data returns.</param>
    public UndoPlan PlanUndo(RegionState state, JobState job, bool isForced = false, bool keepsCode = false)
    {
        var variables = ledgers.VariablesOf(state, job.Id);
        var plan = new UndoPlan(state, job, Read(state, job.Id), variables, time.GetUtcNow(), isForced, ledgers.Read(state, job), keepsCode);
        return plan.Target is null && !isForced ? PlanUndo(state, job, isForced: true) : plan;
    }

    /// <summary>What speaks against a return to a version: its verdict, and how it fits the database.</summary>
    public IEnumerable<string> WarnOfReturn(RegionState state, JobState job, Job version)
    {
        if (FailedVersions.HasFailed(state, job, version.Version)) yield return $"The deployment of version {version.Version} failed, and it may fail again.";
        if (TryRead(state, job) is not { } record) yield break;
        if (record.FindFailure(job, version) is { } failure) yield return $"Version {version.Version} had a high error rate before. {failure.Finding}";
        if (NewerSchema.Describe(version, record, job) is { } schema) yield return schema;
        if (JobSchema.Pending(job.Job, version) is [_, ..] added)
            yield return $"Its migrations run without a new backup: {string.Join(", ", added)}. To get one, deploy that code instead.";
    }

    /// <summary>What is being changed, and whether the job fits its database.</summary>
    public IEnumerable<string> Explain(RegionState state, JobState job)
    {
        if (job.RunningChange is { } change)
        {
            yield return $"{ChangeTexts.Busy(job.Id, change)}.";
            yield return $"{change.Describe()}. {change.Problem}".TrimEnd();
        }

        if (TryRead(state, job) is not { Reported: not null } record) yield break;
        if (record.Undo is { IsRunning: true } undo) yield return $"Version {undo.Release} is being undone. {undo.Problem}".TrimEnd();
        else if (job.RunningChange is null && NewerSchema.Describe(job.Job, record, job) is { } schema) yield return schema;
    }

    /// <summary>Changes a record. The change is made again if somebody else was faster.</summary>
    public async Task<ReleaseRecord> ChangeAsync(JobId id, Func<RegionState, ReleaseRecord, ReleaseRecord> change, CancellationToken cancellationToken)
    {
        while (true)
        {
            var state = await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
            var changed = change(state, Read(state, id));
            if (await TryWriteAsync(state, changed, cancellationToken).ConfigureAwait(false)) return changed;
        }
    }

    /// <summary>Records a version that was just registered, before anybody can change the secrets that it began with.</summary>
    public async Task CatchUpAsync(JobId id, CancellationToken cancellationToken)
    {
        try
        {
            if (Exists(region.State, id)) await ChangeAsync(id, (_, record) => record, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RegionUnavailableException or KeyringException)
        {
            // The version is registered, and the leader records it with its next step.
        }
    }

    /// <summary>Gives items of a job's variable these values. Its other items stay.</summary>
    /// <exception cref="RegionUnavailableException">The variable is locked, or has changed meanwhile.</exception>
    public async Task WriteSecretsAsync(JobId job, SecretValues values, CancellationToken cancellationToken)
    {
        var key = await keyring.GetCurrentAsync(region, cancellationToken).ConfigureAwait(false);
        var variables = region.State.Operator.Variables;
        var stored = variables.Find(job.Namespace, values.Path);
        var items = stored is null ? [] : keyring.Decrypt(variables, stored).ToDictionary();
        if (!values.Items.Except(items).Any()) return;
        var data = keyring.Encrypt(key, job.Namespace, values.Path, values.Items.Concat(items).DistinctBy(item => item.Key).ToDictionary());
        var variable = new StoredVariable { Namespace = job.Namespace, Path = values.Path, KeyId = key.Id, Data = data };
        var write = new WriteVariable(records.NewCommand(), VariableAction.Write, variable, stored?.ModifyIndex ?? 0);
        if (await region.SendAsync(write, cancellationToken).ConfigureAwait(false) is CommandRefused refused)
            throw RegionUnavailableException.Of(refused, $"Variable {values.Path}");
    }

    /// <summary>Stores a record, unless it has changed since a state.</summary>
    internal async Task<bool> TryWriteAsync(RegionState read, ReleaseRecord record, CancellationToken cancellationToken)
    {
        var key = KeyOf(record.Job);
        var stored = records.Find(read, key);
        record = await _secrets.ExtractAsync(read, record, stored, cancellationToken).ConfigureAwait(false);
        var isStored = await records.TryWriteAsync(read, key, record, cancellationToken).ConfigureAwait(false);
        var before = ReleaseSecrets.IdsIn(stored);
        var after = ReleaseSecrets.IdsIn(record);
        await _secrets.DeleteAsync(isStored ? before.Except(after) : after.Except(before), cancellationToken).ConfigureAwait(false);
        return isStored;
    }

    public static bool Exists(RegionState state, JobId job) => RegionRecords.Exists(state, KeyOf(job));

    /// <summary>As they are stored.</summary>
    internal static IEnumerable<ReleaseRecord> All(RegionRecords records, RegionState state) =>
        RegionRecords.NamesIn(state, Prefix).Select(name => records.Find(state, KeyOf(name))).OfType<ReleaseRecord>();

    /// <summary>The record, or null on a server that lacks the master key. Explanations, pages and reverts must work there too.</summary>
    public ReleaseRecord? TryRead(RegionState state, JobState job)
    {
        try
        {
            return Read(state, job.Id);
        }
        catch (KeyringException)
        {
            return null;
        }
    }

    internal static RecordKey<ReleaseRecord> KeyOf(string name) => new(Prefix + name, ReleaseJson.Default.ReleaseRecord);
}

[JsonSerializable(typeof(ReleaseRecord))]
[JsonSerializable(typeof(RemovedApp))]
[JsonSerializable(typeof(SecretLedger))]
internal sealed partial class ReleaseJson : JsonSerializerContext;

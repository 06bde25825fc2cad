using Actors.Contracts;
using Actors.Contracts.Variables;
using Actors.Operations.Releases;
using Actors.Operations.Secrets;
using Actors.Server.Variables;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Server.Releases;

/// <summary>Reads and writes the ledgers of applications. An application has none until all servers know them, and reads its variables as they are.</summary>
public sealed class SecretLedgers(IRegion region, RegionRecords records, Keyring keyring, TimeProvider time)
{
    internal const string Prefix = "secrets/";

    public static RecordKey<SecretLedger> KeyOf(JobId job) => KeyOf(RegionRecords.NameOf(job));

    /// <summary>The job below whose path a variable lies, or null.</summary>
    public static JobId? FindOwner(string home, string path) => path.Split('/') is ["nomad", "jobs", { Length: > 0 } id, ..] ? new JobId(home, id) : null;

    /// <summary>The ledger as it is stored, or null.</summary>
    /// <exception cref="KeyringException">This server cannot decrypt it.</exception>
    public SecretLedger? FindStored(RegionState state, JobId job) =>
        records.Find(state, KeyOf(job)) is { } ledger && ledger.JobCreateIndex == state.FindJobRecord(job)?.Job.CreateIndex ? ledger : null;

    /// <summary>The ledger in step with the variables, whether or not the leader has stored that yet. Null if the job has none.</summary>
    /// <exception cref="KeyringException">This server cannot decrypt it.</exception>
    public SecretLedger? Read(RegionState state, JobState job) => FindStored(state, job.Id) is { } stored ? Follow(stored, state, job) : null;

    /// <summary>Lets the next deployment try the values of these items, even if they have failed.</summary>
    public async Task AllowRetryAsync(JobId id, IReadOnlyCollection<string> keys, CancellationToken cancellationToken)
    {
        while (RegionRecords.Exists(region.State, KeyOf(id)))
        {
            var state = await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
            if (state.FindJob(id) is not { } job || Read(state, job) is not { Failures.Count: > 0 } ledger) return;
            if (await TryWriteAsync(state, ledger.WithoutFailuresOf(keys), cancellationToken).ConfigureAwait(false)) return;
        }
    }

    /// <summary>The variables of a job that are not locked.</summary>
    public IReadOnlyList<SecretValues> VariablesOf(RegionState state, JobId job)
    {
        var variables = state.Operator.Variables;
        return
        [
            .. from variable in variables.Under(job.Namespace, PathOf(job))
               where variable is { Lock: null, Data.Length: > 0 }
               select new SecretValues(variable.Path, variable.CreateIndex, keyring.Decrypt(variables, variable)),
        ];
    }

    /// <summary>The variables of a job with the values that its current version runs with.</summary>
    public IReadOnlyList<SecretValues> VariablesInUse(RegionState state, JobState job)
    {
        var variables = VariablesOf(state, job.Id);
        if (Read(state, job) is not { } ledger) return variables;
        return [.. variables.Select(values => values with { Items = Replace(values.Items, ledger.ValuesOf(job.Job, values.Path, runningSince: null)) })];
    }

    /// <summary>The stored ledgers of the jobs that exist.</summary>
    internal static IEnumerable<SecretLedger> All(RegionRecords records, RegionState state) => RegionRecords.NamesIn(state, Prefix)
        .Select(name => records.Find(state, KeyOf(name))!)
        .Where(ledger => ledger.JobCreateIndex == state.FindJob(ledger.Job)?.Job.CreateIndex);

    internal static Dictionary<string, string> Replace(IEnumerable<KeyValuePair<string, string>> stored, IEnumerable<KeyValuePair<string, string>> pinned) =>
        pinned.UnionBy(stored, item => item.Key).ToDictionary();

    internal static RecordKey<SecretLedger> KeyOf(string name) => new(Prefix + name, ReleaseJson.Default.SecretLedger);

    internal SecretLedger Follow(SecretLedger? stored, RegionState state, JobState job) =>
        SecretTracking.Follow(stored, state, job, VariablesOf(state, job.Id), time.GetUtcNow());

    /// <summary>
    /// Stores a ledger, unless it or a variable of the job has changed since it was read.
    /// A deployment may have given a newer value the number that this ledger gives to an older one.
    /// </summary>
    internal Task<bool> TryWriteAsync(RegionState read, SecretLedger ledger, CancellationToken cancellationToken)
    {
        var sources = new VariableSources(ledger.Job.Namespace, PathOf(ledger.Job), read.Index);
        return records.TryWriteDerivedAsync(read, KeyOf(ledger.Job), ledger, sources, cancellationToken);
    }

    /// <summary>The same as <see cref="Read"/> for a server that may lack the master key. It must still accept jobs.</summary>
    internal SecretLedger? TryRead(RegionState state, JobState job)
    {
        try
        {
            return Read(state, job);
        }
        catch (KeyringException)
        {
            return null;
        }
    }

    private static string PathOf(JobId job) => $"nomad/jobs/{job.Id}";
}

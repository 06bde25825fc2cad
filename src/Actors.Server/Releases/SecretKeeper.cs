using Actors.Contracts;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Variables;
using Actors.Operations.Secrets;
using Actors.Server.Leader.Controllers;
using Actors.Server.Variables;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Variables;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Releases;

/// <summary>Stores the ledgers of applications, and deploys their new secrets.</summary>
internal sealed class SecretKeeper(
    IRegion region, RegionRecords records, SecretLedgers ledgers, TimeProvider time, ILogger<SecretKeeper> log) : IController<JobId>
{
    /// <summary>A value that waits for a deployment follows it closely.</summary>
    private static readonly TimeSpan WaitInterval = TimeSpan.FromSeconds(2);

    /// <summary>A deployment registers its job just after it has stored its secrets, so both get one version.</summary>
    public ControllerOptions Options { get; } = ControllerOptions.Every(TimeSpan.FromSeconds(1)) with { Debounce = TimeSpan.FromSeconds(1) };

    public string Describe(JobId job) => $"keep the secrets of job {job}";

    public IEnumerable<JobId> FindKeys(ReplicaUpdate update)
    {
        var state = update.State;
        var variables = state.Operator.Variables.Variables;
        if (variables.Count == 0) return [];
        if (update.Changes is not { } changes) return variables.Values.SelectMany(variable => FindOwners(state, variable.Namespace, variable.Path));

        var written = changes.Entries.SelectMany(entry => entry.Event switch
        {
            VariableWritten { Variable: var variable, IsRenewal: false } => FindOwners(state, variable.Namespace, variable.Path),
            VariableDeleted deleted => FindOwners(state, deleted.Namespace, deleted.Path),
            _ => [],
        });
        var deployed = changes.Deployments.Select(state.FindDeployment).OfType<Deployment>().Select(deployment => deployment.JobId);
        return written.Concat(changes.Jobs.Union(deployed).Where(job => MayHaveLedger(state, job)));
    }

    public async Task<TimeSpan?> ReconcileAsync(JobId id, CancellationToken cancellationToken)
    {
        var state = region.State;
        var key = SecretLedgers.KeyOf(id);
        if (state.FindJob(id) is not { } job || !SecretTracking.AppliesTo(job.Job))
        {
            if (RegionRecords.Exists(state, key)) await records.DeleteAsync(state, key, cancellationToken).ConfigureAwait(false);
            return null;
        }

        var stored = ledgers.FindStored(state, id);
        var ledger = ledgers.Follow(stored, state, job);
        if (stored is null && ledger.Secrets.Count == 0) return null;
        if (!await ledgers.TryWriteAsync(state, ledger, cancellationToken).ConfigureAwait(false)) return Options.RetryDelay;

        if (SecretRollouts.FindNext(ledger, state, job) is { } next) await DeployAsync(job, next, cancellationToken).ConfigureAwait(false);
        var isBusy = state.LatestDeployment(id)?.Active == true || SecretRollouts.IsBeingScheduled(state, id);
        return isBusy ? WaitInterval : ledger.Failures.Min(failure => failure.RetryAt) - time.GetUtcNow();
    }

    private static bool MayHaveLedger(RegionState state, JobId id) => state.FindJob(id) is { } job
        ? job.Job.TaskGroups.Any(group => group.Tasks.Any(task => task.Templates.Count > 0))
        : RegionRecords.Exists(state, SecretLedgers.KeyOf(id));

    /// <summary>The job to which a variable or a ledger belongs.</summary>
    private IEnumerable<JobId> FindOwners(RegionState state, string home, string path)
    {
        const string LedgerPrefix = ReservedVariables.Prefix + SecretLedgers.Prefix;
        if (!path.StartsWith(LedgerPrefix, StringComparison.Ordinal)) return SecretLedgers.FindOwner(home, path) is { } owner ? [owner] : [];
        try
        {
            return records.Find(state, SecretLedgers.KeyOf(path[LedgerPrefix.Length..])) is { } ledger ? [ledger.Job] : [];
        }
        catch (KeyringException)
        {
            // The list of problems reports a missing master key.
            return [];
        }
    }

    private async Task DeployAsync(JobState job, Job next, CancellationToken cancellationToken)
    {
        var command = new DeploySecrets(records.NewCommand(), job.Id, next.SecretRevisions, job.Job.JobModifyIndex);
        var reply = await region.SendAsync(command, cancellationToken).ConfigureAwait(false);

        // After a conflict, the change of the job causes another run.
        if (reply is CommandRefused { Kind: not RefusalKind.Conflict } refused) throw RegionUnavailableException.Of(refused);
        if (reply is JobChanged) log.LogInformation("Deploying {Secrets} of job {JobId}", SecretName.Join(SecretRevisions.FindChanged(job.Job, next)), job.Id);
    }
}

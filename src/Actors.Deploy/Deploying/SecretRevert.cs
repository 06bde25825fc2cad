using Actors.Connection.Answers;
using Actors.Contracts.Jobs;
using Actors.Deploy.Compose;
using Actors.Deploy.Jobs;
using Actors.State.Jobs;
using Actors.State.Variables;

namespace Actors.Deploy.Deploying;

/// <summary>Restores the secrets that a failed Compose deployment has replaced. Otherwise the previous version would get them at its next start.</summary>
/// <param name="running">The version to which the region has reverted the job.</param>
internal sealed class SecretRevert(IRegionVariables variables, RegionSecrets secrets, Job running, Action<string> showNote)
{
    private readonly string _recordPath = DeployedSecrets.PathOf(running.Id);

    public async Task RunAsync(Job failed, IReadOnlyList<AppSecret> replaced)
    {
        if (!DeployedSecrets.VersionsIn(running).Any()) return;

        // A database may have the new password already, also one outside of the job. Other secrets may belong to that password.
        var changesPassword = replaced.Any(secret => SecretRules.MayBePassword(secret.Key, secret.Value));
        var isSafe = !changesPassword && !ChangesDatabaseSecrets(failed);
        foreach (var items in replaced.GroupBy(secret => secret.Path))
        {
            var keys = string.Join(", ", items.Select(secret => secret.Key));
            try
            {
                var isRestored = isSafe && await TryRestoreAsync(items.Key, [.. items]).ConfigureAwait(false);
                showNote(isRestored
                    ? $"{keys}: restored the previous value in the variable {items.Key}. Do not revoke it until a deployment succeeds."
                    : $"{keys}: the variable {items.Key} was not rolled back. If it is wrong, deploy the correct value before the service restarts.");
            }
            catch (ApiException e)
            {
                showNote($"{keys}: cannot finish the rollback of the variable {items.Key}. {e.Message}");
            }
        }
    }

    private bool ChangesDatabaseSecrets(Job failed)
    {
        return VersionsOf(running).Except(VersionsOf(failed)).Any();

        static IEnumerable<string?> VersionsOf(Job job) =>
            JobSchema.DatabasesOf(job).Select(database => database.Task.Meta.GetValueOrDefault(DeployedSecrets.VersionKey));
    }

    private async Task<bool> TryRestoreAsync(string path, List<AppSecret> replaced)
    {
        var storedRecord = await variables.ReadAsync(_recordPath).ConfigureAwait(false);
        var current = await variables.ReadAsync(path).ConfigureAwait(false);
        if (storedRecord is null || current is null) return false;
        if (replaced.Exists(secret => current.Items.GetValueOrDefault(secret.Key) != secret.Value)) return false;

        // The values before this deployment may be those of another failed one.
        var record = new SecretRecord(storedRecord.Items);
        var previous = secrets.OriginalOf(path);
        var origin = record.OriginOf(path, previous.Index);
        if (!DeployedSecrets.VersionsIn(running).Contains(origin)) return false;

        var items = current.Items.ToDictionary();
        foreach (var secret in replaced)
            items[secret.Key] = previous.Items[secret.Key];
        var outcome = await variables.WriteAsync(path, current with { Items = items }).ConfigureAwait(false);
        if (outcome != WriteOutcome.Written) return false;

        // Without their digests, the values would count as set by a person, and win over a corrected .env.
        var restored = await variables.ReadAsync(path).ConfigureAwait(false) ?? previous;
        var values = replaced.Select(secret => (path, secret.Key, items[secret.Key], IsKept: false));
        record = record.With(values, composeNames: null).WithRestored(path, restored.Index, origin);
        outcome = await variables.WriteAsync(_recordPath, storedRecord with { Items = record.Items }).ConfigureAwait(false);
        if (outcome != WriteOutcome.Written)
            showNote($"Cannot record the restored secrets in {_recordPath}, so later deployments may not replace them.");
        return true;
    }
}

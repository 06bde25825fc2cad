using System.Text.Json;
using Actors.Client.Variables;
using Actors.Client.Vault;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;

namespace Actors.Client.Tasks.Hooks;

/// <summary>Fetches the task's <c>secret</c> blocks before each start, for <c>${secret.name.key}</c> in its configuration, environment and templates.</summary>
internal sealed class SecretHook : ITaskHook
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    public string Name => "secrets";

    public async Task PrestartAsync(TaskStart start, CancellationToken cancellationToken)
    {
        foreach (var secret in start.Origin.Task.Secrets)
        {
            var items = secret.Provider switch
            {
                "nomad" => await ReadVariableAsync(start, secret, cancellationToken).ConfigureAwait(false),
                "vault" => await ReadVaultAsync(start, secret, cancellationToken).ConfigureAwait(false),
                _ => throw new InvalidTaskException($"secret \"{secret.Name}\": this node has no provider \"{secret.Provider}\"; there are nomad and vault"),
            };
            start.AddSecret(secret.Name, items);
        }
    }

    private static async Task<IReadOnlyDictionary<string, string>> ReadVariableAsync(TaskStart start, Secret secret, CancellationToken cancellationToken)
    {
        var home = secret.Config.TryGetValue("namespace", out var named) ? start.Replace(named.AsString() ?? "") : "";
        var query = new VariablesQuery { AllocId = start.Origin.Allocation.Id.ToString(), Task = start.Origin.Task.Name, Namespace = home, Path = start.Replace(secret.Path) };
        for (var attempt = 0; ; attempt++)
        {
            var (found, isForbidden) = await start.Client.Variables.ReadForStartAsync(query, cancellationToken).ConfigureAwait(false);
            if (found is [var variable, ..]) return variable.Items;
            if (attempt == 0)
            {
                start.Control.Tell(TaskEventTypes.TaskSetup, found is null ? "Waiting for a server to read secrets from"
                    : isForbidden ? VariableReader.Refusal(query, start.Origin.Allocation.JobId)
                    : $"Waiting for the variable \"{query.Path}\" of secret \"{secret.Name}\": it does not exist");
            }

            await Task.Delay(RetryInterval, start.Client.Time, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task<IReadOnlyDictionary<string, string>> ReadVaultAsync(TaskStart start, Secret secret, CancellationToken cancellationToken)
    {
        try
        {
            var path = start.Replace(secret.Path);
            var found = await start.VaultSecrets.ReadAsync(path, inEnvironment: true, cancellationToken).ConfigureAwait(false)
                ?? throw new TaskHookException(TaskEventTypes.SetupFailure, $"secret \"{secret.Name}\": Vault has nothing at \"{path}\"", recoverable: true);
            var data = found.GetProperty("data");

            // The second version of the key-value store has the items one level deeper.
            if (data.TryGetProperty("data", out var inner) && data.TryGetProperty("metadata", out _)) data = inner;
            return data.EnumerateObject().ToDictionary(item => item.Name, item => item.Value.ValueKind == JsonValueKind.String ? item.Value.GetString()! : item.Value.GetRawText());
        }
        catch (VaultException e)
        {
            throw new TaskHookException(TaskEventTypes.SetupFailure, $"secret \"{secret.Name}\": {e.Message}", recoverable: true, e);
        }
    }
}

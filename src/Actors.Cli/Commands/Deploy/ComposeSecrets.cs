using System.Globalization;
using System.Net;
using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Variables;
using Actors.Cli.Http;
using Actors.Deploy.Compose;
using Actors.JobSpec;

namespace Actors.Cli.Commands.Deploy;

/// <summary>
/// Compares the secrets of a compose file with the region's variables, and stores those that differ. A machine that lacks a secret, as CI does without <c>.env</c>,
/// leaves the region's value alone. Items are never removed, because earlier versions of the job may need them.
/// </summary>
internal sealed class ComposeSecrets(Invocation invocation, ApiClient api, string place)
{
    private readonly Dictionary<string, (SortedDictionary<string, string> Items, string Index)> _stored = new(StringComparer.Ordinal);

    /// <exception cref="CommandFailedException">The caller may not read them.</exception>
    public async Task ReadAsync(IReadOnlyList<ComposeSecret> secrets)
    {
        foreach (var path in secrets.Select(secret => secret.Path).Distinct())
        {
            try
            {
                _stored[path] = await VarSetCommand.ReadAsync(invocation, api, path, place).ConfigureAwait(false);
            }
            catch (ApiException e) when (e.Status == HttpStatusCode.Forbidden)
            {
                throw new CommandFailedException($"The secrets of the compose file belong in the variable {path}, which this token cannot read. It needs \"read\" and \"write\" for this path in the namespace {place}.", 1, e);
            }
        }
    }

    /// <summary>Earlier releases stored an empty value for a secret that was not set.</summary>
    public bool Has(string path, string key) => _stored.GetValueOrDefault(path).Items?.GetValueOrDefault(key) is { Length: > 0 };

    /// <summary>The secrets that neither this machine nor the region has.</summary>
    public IEnumerable<Diagnostic> Problems(IReadOnlyList<ComposeSecret> secrets) => secrets.Where(secret => StoredValue(secret) is null).Select(secret => secret.Problem).OfType<Diagnostic>();

    /// <summary>The versions of the variables; for those that will change, another one than they have.</summary>
    public Dictionary<string, long> Versions(IReadOnlyList<ComposeSecret> secrets) =>
        _stored.ToDictionary(variable => variable.Key, variable => long.Parse(variable.Value.Index, CultureInfo.InvariantCulture) + (Changes(secrets)[variable.Key].Any() ? 1 : 0), StringComparer.Ordinal);

    public void Describe(IReadOnlyList<ComposeSecret> secrets)
    {
        foreach (var changed in Changes(secrets))
        {
            var replaced = string.Join(", ", changed.Where(secret => Has(secret.Path, secret.Key)).Select(secret => secret.Key));
            var line = $"Secret   {string.Join(", ", changed.Select(secret => secret.Key))} → variable {changed.Key}";
            invocation.Cli.Out.WriteLine(replaced.Length == 0 ? line : $"{line} (replaces the value of {replaced})");
        }

        foreach (var kept in secrets.Where(secret => secret.Origin != ValueOrigin.Given && StoredValue(secret) is { } value && value != secret.Value).GroupBy(secret => secret.Path))
            invocation.Cli.Out.WriteLine($"Secret   {string.Join(", ", kept.Select(secret => secret.Key))}: not set here, so variable {kept.Key} keeps its value");
    }

    /// <exception cref="CommandFailedException">Somebody else has changed a variable since it was read.</exception>
    public async Task StoreAsync(IReadOnlyList<ComposeSecret> secrets)
    {
        foreach (var changed in Changes(secrets))
        {
            var (items, index) = _stored[changed.Key];
            foreach (var secret in changed)
                items[secret.Key] = secret.Value;
            try
            {
                var answer = await api.PutAsync(VarCommands.PathOf(changed.Key), writer => VarCommands.Write(writer, new VariableSpec(changed.Key, null, 0, items)), invocation.Cancellation, ("cas", index), ("namespace", place)).ConfigureAwait(false);
                _stored[changed.Key] = (items, $"{answer.As<ApiVariable>().ModifyIndex}");
            }
            catch (ApiException e) when (e.Status == HttpStatusCode.Conflict)
            {
                throw new CommandFailedException($"The variable {changed.Key} is locked, or was changed after the plan was made. Nothing was started. Run \"pbm up\" again.", 1, e);
            }
        }
    }

    public ILookup<string, ComposeSecret> Changes(IReadOnlyList<ComposeSecret> secrets) =>
        secrets.Where(secret => StoredValue(secret) is not { } value || (secret.Origin == ValueOrigin.Given && value != secret.Value)).ToLookup(secret => secret.Path);

    private string? StoredValue(ComposeSecret secret) => _stored.GetValueOrDefault(secret.Path).Items?.GetValueOrDefault(secret.Key);
}

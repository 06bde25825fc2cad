using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Contracts.Text;

namespace Actors.Commands.Access;

internal static class AclPolicyNames
{
    /// <summary>Warns of policies that a token or a role names, but that do not exist: Nomad's API accepts them, and they grant nothing.</summary>
    public static async Task WarnOfMissingAsync(Invocation invocation, ApiClient api, IEnumerable<string> names)
    {
        var named = names.ToList();
        if (named.Count == 0)
            return;
        var policies = await api.Access.Policies.ListAsync(invocation.Cancellation).ConfigureAwait(false);
        var existing = policies.Select(policy => policy.Name).ToList();
        foreach (var missing in named.Except(existing, StringComparer.Ordinal))
        {
            var advice = NearestName.Find(missing, existing) is { } nearest ? $"Did you mean \"{nearest}\"?" : "Create it with \"pbm acl policy apply\".";
            await invocation.Cli.Error.WriteLineAsync($"\nWarning: policy \"{missing}\" does not exist. It grants nothing until it is created. {advice}").ConfigureAwait(false);
        }
    }
}

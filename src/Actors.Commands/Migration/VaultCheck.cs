using System.Text.Json;
using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;
using Actors.Connection;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;

namespace Actors.Commands.Migration;

/// <summary>Reads Vault's settings to find out whether the tasks of a job can log in from the nodes of the target cluster.</summary>
/// <param name="vault">Null if its address was not given.</param>
internal sealed class VaultCheck(SourceClient? vault, RegionClient target, IReadOnlyList<ApiNode> nodes, CliContext cli, CancellationToken cancellation)
{
    private const string KeysPath = "/.well-known/jwks.json";
    private const string AliasTemplate = "identity.entity.aliases.";

    private readonly Dictionary<string, string?> _problemsOfMethods = [];

    public async Task<IEnumerable<string>> FindNeedsAsync(Job job)
    {
        var tasks = job.TaskGroups.SelectMany(group => group.Tasks).Where(task => task.Vault is not null).ToList();
        var attributes = nodes.Select(node => node.Attributes).Where(found => found[NodeKeys.VaultVersion.Name].Length > 0);
        var logins = attributes.Select(found => (Path: found[NodeKeys.VaultAuthPath.Name], Role: found[NodeKeys.VaultRole.Name])).Distinct().ToList();

        // Without any node that has Vault, the plan has refused the job.
        if (tasks.Count == 0 || logins.Count == 0) return [];
        if (vault is null) return ["its login to Vault was not checked. Add -vault with Vault's address"];

        List<string?> needs = [];
        foreach (var (path, defaultRole) in logins)
        {
            foreach (var task in tasks) needs.Add(await CheckAsync(vault, path, task.Vault!.Role is "" ? defaultRole : task.Vault.Role, task));
        }

        return needs.OfType<string>().Distinct();
    }

    private async Task<string?> CheckAsync(SourceClient source, string path, string role, JobTask task)
    {
        if (task.Vault!.Namespace.Length > 0 || role.Contains("${", StringComparison.Ordinal))
            return "its login to Vault was not checked, because it names a namespace or computes its role";

        if (await source.FindInVaultAsync($"auth/{path}/config", cancellation) is not { } method)
            return $"Vault has no auth method at {path}. See \"Vault\" in the migration guide";
        if (!_problemsOfMethods.TryGetValue(path, out var problem)) _problemsOfMethods[path] = problem = await CheckKeysAsync(path, method);
        return problem ?? await CheckRoleAsync(source, path, role is "" ? method.Text("default_role") : role, task);
    }

    private async Task<string?> CheckKeysAsync(string path, JsonElement method)
    {
        var own = KeyIdsOf(await target.GetAsync(KeysPath, cancellation));
        var sets = method.Items("jwks_pairs").Append(method).Where(set => set.Text("jwks_url").Length > 0).ToList();
        var problem = sets.Count == 0 ? $"its login to Vault was not checked, because the auth method {path} has no jwks_url" : null;
        foreach (var set in sets)
        {
            try
            {
                // A new cluster has no key yet, whereas Nomad always has one.
                var trusted = KeyIdsOf(await SourceClient.ReadKeysAsync(set.Text("jwks_url"), set.Text("jwks_ca_pem"), cli, cancellation));
                if (trusted.Overlaps(own) || trusted.SetEquals(own)) return null;
            }
            catch (Exception e) when (e is CommandFailedException or ApiException or ConnectionException)
            {
                problem = $"its login to Vault was not checked, because the keys of the auth method {path} cannot be read from {set.Text("jwks_url")}";
            }
        }

        return problem ?? $"Vault's auth method {path} does not trust this cluster's keys. See \"Vault\" in the migration guide";
    }

    private async Task<string?> CheckRoleAsync(SourceClient source, string path, string name, JobTask task)
    {
        if (name.Length == 0) return $"task \"{task.Name}\" names no role in Vault, and the auth method {path} has no default_role";
        if (await source.FindInVaultAsync($"auth/{path}/role/{Uri.EscapeDataString(name)}", cancellation) is not { } role)
            return $"Vault's auth method {path} has no role \"{name}\"";

        var audiences = task.Identities.FirstOrDefault(identity => identity.Name == "vault_default")?.Audience ?? ["vault.io"];
        if (!role.Items("bound_audiences").Select(audience => audience.Show()).Intersect(audiences).Any())
            return $"Vault's role \"{name}\" does not accept the audience {string.Join(", ", audiences)}";

        // Nomad's guide puts the accessor of its auth method into the paths of a policy.
        var accessor = (await source.FindInVaultAsync("sys/auth", cancellation))?.Child($"{path}/")?.Text("accessor");
        foreach (var policy in role.Items("token_policies").Select(item => item.Show()))
        {
            var rules = (await source.FindInVaultAsync($"sys/policies/acl/{Uri.EscapeDataString(policy)}", cancellation))?.Text("policy") ?? "";
            if (rules.Contains(AliasTemplate, StringComparison.Ordinal) && !rules.Contains($"{AliasTemplate}{accessor}.", StringComparison.Ordinal))
                return $"Vault's policy \"{policy}\" has paths only for another auth method. Repeat them with the accessor {accessor}";
        }

        return null;
    }

    private static HashSet<string> KeyIdsOf(Answer keys) => [.. keys.Body.Items("keys").Select(key => key.Text("kid"))];
}

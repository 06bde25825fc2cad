using System.Text;
using System.Text.Unicode;
using Actors.Commands.CommandLine;
using Actors.Connection;
using Actors.Templates;

namespace Actors.Commands.Migration;

/// <summary>Compares everything but jobs with the target cluster, and lists the writes in the order of their dependencies.</summary>
internal sealed class ObjectImport(SourceClient nomad, RegionClient target, bool overwrites, CancellationToken cancellation)
{
    public List<ImportStep> Steps { get; } = [];

    /// <summary>The names of objects that are not copied, each with the reason.</summary>
    public List<string> Skipped { get; } = [];

    public async Task ReadAsync()
    {
        var nomadHasAcls = await HasAclsAsync(nomad, "SOURCE_NOMAD_TOKEN");
        var targetHasAcls = await HasAclsAsync(target, "-token");
        await ReadNamedAsync("namespace", client => client.Namespaces, ["default"]);
        await ReadNamedAsync("node pool", client => client.NodePools, ["default", "all"]);
        await ReadVariablesAsync();
        if (!nomadHasAcls) return;
        if (!targetHasAcls)
        {
            Skipped.Add("ACL policies and roles: the target has acl.enabled = false");
            return;
        }

        await ReadPoliciesAsync();
        await ReadRolesAsync();
        Skipped.Add("ACL tokens, auth methods and binding rules: create them with \"pbm acl\"");
    }

    /// <param name="namespaces">Each gets a copy, because tasks read only the variables of their own namespace.</param>
    public async Task ReadKeysAsync(SourceClient consul, IReadOnlyList<string> folders, IReadOnlyList<string> namespaces)
    {
        var variables = new Dictionary<string, Dictionary<string, string>>();
        foreach (var folder in folders)
        {
            foreach (var (key, value) in await ListKeysAsync(consul, folder))
            {
                if (key.EndsWith('/'))
                {
                    if (value.Length > 0) Skipped.Add($"Consul key {key}: its name ends with a slash");
                    continue;
                }

                if (!Utf8.IsValid(value))
                {
                    Skipped.Add($"Consul key {key}: its value is binary");
                    continue;
                }

                var (path, item) = KeyVariables.Locate(key);
                variables.TryAdd(path, []);
                variables[path][item] = Encoding.UTF8.GetString(value);
            }
        }

        if (namespaces.Count == 0) Skipped.Add("Consul keys: no job reads keys");
        foreach (var jobNamespace in namespaces)
        {
            foreach (var (path, items) in variables) await AddVariableAsync("Consul folder", jobNamespace, path, items);
        }
    }

    private async Task<IEnumerable<(string Key, byte[] Value)>> ListKeysAsync(SourceClient consul, string folder)
    {
        var path = string.Concat(folder.Split('/', StringSplitOptions.RemoveEmptyEntries).Select(name => $"{Uri.EscapeDataString(name)}/"));
        try
        {
            var response = await consul.ListConsulKeysAsync(path, cancellation);
            return response.Body.Entries().Select(pair => (pair.Text("Key"), Convert.FromBase64String(pair.Text("Value"))));
        }
        catch (ApiException e) when (e.IsNotFound || e.IsForbidden)
        {
            throw new CommandFailedException($"Consul at {consul.Address} shows no keys in /{path}. Check the folder and CONSUL_HTTP_TOKEN.", 1, e);
        }
    }

    // With a lesser token, lists are incomplete without any error.
    private async Task<bool> HasAclsAsync(RegionClient cluster, string tokenSetting)
    {
        var advice = $"The import needs a management token for {cluster.Address}. Set {tokenSetting}.";
        try
        {
            await cluster.Access.Tokens.ListAsync(cancellation);
            return true;
        }
        catch (ApiException e) when (e.Body.Contains("ACL support disabled", StringComparison.Ordinal))
        {
            // This text is part of Nomad's protocol.
            return false;
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            throw new CommandFailedException(advice, 1, e);
        }
    }

    private async Task ReadNamedAsync(string kind, Func<RegionClient, ObjectOperations<ApiNamedThing, NamedThingRequest>> area, string[] builtIn)
    {
        foreach (var source in await OrNoneAsync(area(nomad).ListAsync(cancellation)))
        {
            if (builtIn.Contains(source.Name)) continue;
            var present = await area(target).FindAsync(source.Name, cancellation);
            if (present is not null && Describe(present).SequenceEqual(Describe(source))) continue;
            Add(kind, source.Name, present, () => area(target).WriteAsync(source.Name, NamedThingRequest.Of(source.Name, source), cancellation));
        }

        static IEnumerable<string> Describe(ApiNamedThing thing) =>
        [
            thing.Description,
            string.Join(',', thing.Capabilities?.Items("EnabledTaskDrivers") ?? []),
            string.Join(',', thing.Capabilities?.Items("DisabledTaskDrivers") ?? []),
            .. thing.Meta.Select(entry => $"{entry.Name}={entry.Value}").Order(StringComparer.Ordinal),
        ];
    }

    private async Task ReadVariablesAsync()
    {
        foreach (var listed in await OrNoneAsync(nomad.Variables.ListAsync(null, cancellation)))
        {
            if (await nomad.Variables.FindAsync(listed.Path, listed.Namespace, cancellation) is not { } source) continue;
            var items = ItemsOf(source);

            // Only locks have no items.
            if (items.Count > 0) await AddVariableAsync("variable", listed.Namespace, listed.Path, items);
        }
    }

    private async Task AddVariableAsync(string kind, string jobNamespace, string path, Dictionary<string, string> items)
    {
        var present = await target.Variables.FindAsync(path, jobNamespace, cancellation);
        if (present is not null && ItemsOf(present).ToHashSet().SetEquals(items)) return;
        var index = present?.ModifyIndex ?? 0;
        Add(kind, $"{path} in namespace {jobNamespace}", present, async () =>
        {
            try
            {
                await target.Variables.WriteAsync(path, items, index, jobNamespace, cancellation);
            }
            catch (ApiException e) when (e.IsConflict)
            {
                // The body of a conflict contains the variable's values.
                throw new ApiException(e.Status, "it is locked, or has changed since the report");
            }
        });
    }

    private async Task ReadPoliciesAsync()
    {
        foreach (var name in (await nomad.Access.Policies.ListAsync(cancellation)).Select(listed => listed.Name))
        {
            if (name == "anonymous")
            {
                Skipped.Add("ACL policy anonymous: it would open this cluster to requests without a token");
                continue;
            }

            var request = ToRequest(await nomad.Access.Policies.GetAsync(name, cancellation));
            var present = await target.Access.Policies.FindAsync(name, cancellation);
            if (present is not null && ToRequest(present) == request) continue;
            Add("ACL policy", name, present, () => target.Access.Policies.WriteAsync(name, request, cancellation));
        }
    }

    private async Task ReadRolesAsync()
    {
        var roles = await target.Access.Roles.ListAsync(cancellation);
        foreach (var source in await OrNoneAsync(nomad.Access.Roles.ListAsync(cancellation)))
        {
            var policies = source.Policies.Select(policy => policy.Name).ToHashSet();
            var present = roles.FirstOrDefault(role => role.Name == source.Name);
            if (present is not null && policies.SetEquals(present.Policies.Select(policy => policy.Name))) continue;
            var request = new RoleRequest(present?.Id, source.Name, source.Description, policies);
            Add("ACL role", source.Name, present, () => target.Access.Roles.WriteAsync(request.Id, request, cancellation));
        }
    }

    private void Add(string kind, string name, ApiObject? present, Func<Task> write)
    {
        if (present is null || overwrites) Steps.Add(new ImportStep(kind, name, write));
        else Skipped.Add($"{kind} {name}: it differs here. To replace it, use -overwrite");
    }

    private static Dictionary<string, string> ItemsOf(ApiVariable variable) => variable.Items.ToDictionary(item => item.Name, item => item.Value);

    private static PolicyRequest ToRequest(ApiPolicy policy)
    {
        var workload = policy.JobAcl is { Namespace.Length: > 0 } job ? new PolicyWorkload(job.Namespace, job.JobId, job.Group, job.Task) : null;
        return new PolicyRequest(policy.Name, policy.Description, policy.Rules, workload);
    }

    // Older versions of Nomad have no node pools, variables or roles.
    private static async Task<IReadOnlyList<T>> OrNoneAsync<T>(Task<ApiList<T>> list)
        where T : ApiObject, new()
    {
        try
        {
            return await list;
        }
        catch (ApiException e) when (e.IsNotFound)
        {
            return [];
        }
    }
}

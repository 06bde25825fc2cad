using System.Text;
using System.Text.Unicode;
using Actors.Commands.CommandLine;
using Actors.Connection;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.Templates;

namespace Actors.Commands.Migration;

/// <param name="Named">The IDs of the objects that are copied in any case.</param>
/// <param name="StartedJobs">The jobs of the target cluster that are not stopped.</param>
internal sealed record ImportChoice(bool Overwrites, IReadOnlyList<string> Named, IReadOnlyList<Job> StartedJobs);

/// <summary>Compares everything but jobs with the target cluster, and lists the writes in the order of their dependencies.</summary>
internal sealed class ObjectImport(SourceClient nomad, RegionClient target, ImportRecord record, ImportChoice choice, CancellationToken cancellation)
{
    private const string ConsulFolder = "Consul folder";

    private static readonly string[] Capabilities = ["EnabledTaskDrivers", "DisabledTaskDrivers", "EnabledNetworkModes", "DisabledNetworkModes"];

    private readonly HashSet<string> _ids = [];
    private readonly HashSet<(string Namespace, string Path)> _variables = [];

    public List<ImportStep> Steps { get; } = [];

    /// <summary>The names of objects that are not copied, each with the reason.</summary>
    public List<string> Skipped { get; } = [];

    /// <summary>The copies of objects that the source no longer has, each with the command that deletes it.</summary>
    public List<string> Orphans { get; } = [];

    public async Task ReadAsync()
    {
        await ReadNamedAsync("namespace", "namespace", client => client.Namespaces, fixedNames: []);
        await ReadNamedAsync("node pool", "pool", client => client.NodePools, fixedNames: ["default", "all"]);
        await ReadVariablesAsync();
        await FindOrphanedVariablesAsync(path => !IsBelow(path, FolderOfKeys("")));
    }

    /// <summary>Copies the registrations of CSI volumes. Their data stays at the providers.</summary>
    /// <returns>The volumes that Nomad has.</returns>
    public async Task<IReadOnlyList<ApiCsiVolume>> ReadCsiVolumesAsync()
    {
        var all = await OrNoneAsync(nomad.Csi.ListVolumesAsync("*", cancellation));
        var here = all.Count == 0 ? [] : await OrNoneAsync(target.Csi.ListVolumesAsync("*", cancellation));
        foreach (var listed in all)
        {
            var source = await nomad.Csi.GetVolumeAsync(listed, cancellation);
            var name = NomadVolumes.NameOf(source);
            var present = here.FirstOrDefault(volume => volume.Namespace == source.Namespace && volume.Id == source.Id);
            if (present is not null && !NomadVolumes.IsSame(present, source))
            {
                Skipped.Add($"CSI volume {name}: it is another volume here, {present.ExternalId} of plugin {present.PluginId}");
                continue;
            }

            var copy = new ImportedObject("CSI volume", name, $"volume:{source.Namespace}:{source.Id}", present);
            Add(copy, isSame: present is not null, async () => (await RegisterAsync(source)).Volumes[0]);
            if (present is null) Skipped.Add(NomadVolumes.DescribeHidden(source));
        }

        return all;

        Task<ApiCsiVolumeChange> RegisterAsync(ApiCsiVolume source) => target.Csi.RegisterAsync(source.Json, source.Namespace, cancellation, skipsPlugin: true);
    }

    public async Task ReadAclsAsync(bool targetHasAcls)
    {
        if (!targetHasAcls)
        {
            Skipped.Add("ACL policies and roles: the target has acl.enabled = false");
            return;
        }

        await ReadPoliciesAsync();
        await ReadRolesAsync();
        foreach (var name in (await target.Access.Policies.ListAsync(cancellation)).Select(policy => policy.Name).Where(name => IsOrphan($"policy:{name}")))
            Orphans.Add($"ACL policy {name}. To delete it: pbm acl policy delete {ShellWord.Quote(name)}");
        foreach (var role in (await target.Access.Roles.ListAsync(cancellation)).Where(role => IsOrphan($"role:{role.Name}")))
            Orphans.Add($"ACL role {role.Name}. To delete it: pbm acl role delete {role.Id}");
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
            foreach (var (path, items) in variables) await AddVariableAsync(ConsulFolder, jobNamespace, path, items);
        }

        await FindOrphanedVariablesAsync(path => folders.Any(folder => IsBelow(path, FolderOfKeys(folder))));
    }

    /// <summary>The paths of the variables that a namespace of the target cluster has after the import.</summary>
    public IEnumerable<string> VariablesOf(string jobNamespace) => _variables.Where(found => found.Namespace == jobNamespace).Select(found => found.Path);

    /// <exception cref="UsageException">An object that is named does not exist.</exception>
    public void RequireNamed()
    {
        if (choice.Named.FirstOrDefault(id => !_ids.Contains(id)) is { } unknown)
            throw new UsageException($"-replace: Nomad has no object \"{unknown}\". Write it as in the report, such as variable:default:nomad/jobs/web");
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
    public static async Task<bool> HasAclsAsync(RegionClient cluster, string tokenSetting, CancellationToken cancellation)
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

    private async Task ReadNamedAsync(
        string kind, string prefix, Func<RegionClient, ObjectOperations<ApiNamedThing, NamedThingRequest>> area, string[] fixedNames)
    {
        foreach (var source in await OrNoneAsync(area(nomad).ListAsync(cancellation)))
        {
            if (fixedNames.Contains(source.Name)) continue;
            var id = $"{prefix}:{source.Name}";
            var present = await area(target).FindAsync(source.Name, cancellation);

            // Each cluster has created and described this one by itself.
            var isBuiltIn = source.Name == JobId.DefaultNamespace;
            var isSame = present is not null && SettingsOf(present).SequenceEqual(SettingsOf(source)) && (isBuiltIn || present.Description == source.Description);
            var isUntouched = present is not null && !SettingsOf(present).Any() && record.FindIndex(id) is null;
            if (isBuiltIn && isUntouched && !isSame) present = null;
            Add(
                new ImportedObject(kind, source.Name, id, present) { IsNeededByJobs = true },
                isSame,
                async () => await area(target).WriteAsync(source.Name, NamedThingRequest.Of(source.Name, source), cancellation),
                async () => await area(target).FindAsync(source.Name, cancellation));
        }

        static IEnumerable<string> SettingsOf(ApiNamedThing thing) => Capabilities
            .SelectMany(list => thing.Capabilities?.Items(list) ?? [], (list, item) => $"{list} {item}")
            .Concat(thing.Meta.Select(entry => $"{entry.Name}={entry.Value}"))
            .Order(StringComparer.Ordinal);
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

    private async Task FindOrphanedVariablesAsync(Func<string, bool> wasCompared)
    {
        foreach (var listed in await OrNoneAsync(target.Variables.ListInAllNamespacesAsync(cancellation)))
        {
            _variables.Add((listed.Namespace, listed.Path));
            if (!wasCompared(listed.Path) || !IsOrphan(IdOfVariable(listed.Namespace, listed.Path))) continue;
            var command = $"pbm var purge {ShellWord.InNamespace(listed.Namespace, listed.Path)}";
            Orphans.Add($"variable {listed.Path} in namespace {listed.Namespace}. To delete it: {command}");
        }
    }

    private bool IsOrphan(string id) => !_ids.Contains(id) && record.FindIndex(id) is not null;

    private static string IdOfVariable(string jobNamespace, string path) => $"variable:{jobNamespace}:{path}";

    private static string FolderOfKeys(string folder) => KeyVariables.Locate($"{folder.Trim('/')}/key".TrimStart('/')).Path;

    private static bool IsBelow(string path, string folder) => $"{path}/".StartsWith($"{folder}/", StringComparison.Ordinal);

    private async Task AddVariableAsync(string kind, string jobNamespace, string path, Dictionary<string, string> items)
    {
        var present = await target.Variables.FindAsync(path, jobNamespace, cancellation);

        // While there is a Consul to copy from, tasks read their keys there.
        var readers = choice.StartedJobs.Where(job => kind != ConsulFolder && job.Namespace == jobNamespace && NomadJobs.MayRead(job, path));
        var variable = new ImportedObject(kind, $"{path} in namespace {jobNamespace}", IdOfVariable(jobNamespace, path), present)
        {
            IsVariable = true,
            Readers = [.. readers.Select(job => job.Id)],
        };
        var isCopied = Add(variable, present is not null && ItemsOf(present).ToHashSet().SetEquals(items), async () =>
        {
            try
            {
                return await target.Variables.WriteAsync(path, items, present?.ModifyIndex ?? 0, jobNamespace, cancellation);
            }
            catch (ApiException e) when (e.IsConflict)
            {
                // The body of a conflict contains the variable's values.
                throw new ApiException(e.Status, "it is locked, or has changed since the report");
            }
        });
        if (isCopied) _variables.Add((jobNamespace, path));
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
            Add(
                new ImportedObject("ACL policy", name, $"policy:{name}", present),
                present is not null && ToRequest(present) == request,
                async () => await target.Access.Policies.WriteAsync(name, request, cancellation),
                async () => await target.Access.Policies.FindAsync(name, cancellation));
        }
    }

    private async Task ReadRolesAsync()
    {
        var roles = await target.Access.Roles.ListAsync(cancellation);
        foreach (var source in await OrNoneAsync(nomad.Access.Roles.ListAsync(cancellation)))
        {
            var policies = source.Policies.Select(policy => policy.Name).ToHashSet();
            var present = roles.FirstOrDefault(role => role.Name == source.Name);
            var request = new RoleRequest(present?.Id, source.Name, source.Description, policies);
            Add(
                new ImportedObject("ACL role", source.Name, $"role:{source.Name}", present),
                present is not null && policies.SetEquals(present.Policies.Select(policy => policy.Name)),
                async () => await target.Access.Roles.WriteAsync(request.Id, request, cancellation));
        }
    }

    /// <param name="read">Reads the object, if the answer to a write does not contain it.</param>
    /// <returns>Whether the object gets a step.</returns>
    private bool Add(ImportedObject found, bool isSame, Func<Task<ApiObject>> write, Func<Task<ApiObject?>>? read = null)
    {
        _ids.Add(found.Id);
        if (isSame)
        {
            Record(found.Present);
            return false;
        }

        if (!choice.Named.Contains(found.Id) && found.FindObstacle(record.FindIndex(found.Id), choice.Overwrites, record.IsIncomplete) is { } obstacle)
        {
            Skipped.Add($"{found.Kind} {found.Name}: {obstacle}");
            return false;
        }

        Steps.Add(new ImportStep(found.Kind, found.Name, CopyAsync) { Description = found.DescribeCopy() });
        return true;

        async Task CopyAsync()
        {
            var written = await write();
            Record(read is null ? written : await read());
        }

        void Record(ApiObject? copy) => record.Add(found.Id, copy?.Json.Number("ModifyIndex") ?? 0);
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

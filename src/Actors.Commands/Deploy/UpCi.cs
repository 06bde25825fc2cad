using System.Net;
using System.Reflection;
using System.Text.Json.Nodes;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Previews;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Deploy;
using Actors.Deploy.Ci;
using Actors.Deploy.Compose;
using Actors.Deploy.Deploying;
using Actors.Deploy.Dotnet;
using Actors.Machine;
using Actors.Tls;

namespace Actors.Commands.Deploy;

/// <summary><c>pbm up -ci github</c>: lets one branch of a repository deploy the application. It can be repeated, and deploys nothing itself.</summary>
internal sealed class UpCi(Invocation invocation, ApiClient api, App app, AppSettings settings)
{
    private static readonly string[] RepeatedFlags = ["env", "profile", "driver", "arch"];

    public static IReadOnlyList<Flag> Flags { get; } =
    [
        Flag.Text("ci", "github", "Set up CI/CD instead of deploying: write a workflow that deploys each push and signs in with OIDC. Requires a management token."),
        Flag.Text("ci-repository", "owner/name", "Repository that may deploy. Default: the Git remote origin."),
        Flag.Text("ci-branch", "name", "Branch that may deploy. Default: the current one."),
        Flag.Text("ci-issuer", "url", "Issuer of the workflow's tokens, for GitHub Enterprise Server. Default: github.com's issuer."),
    ];

    private string Address => api.Address.AbsoluteUri.TrimEnd('/');

    private string Issuer => invocation.Flags.Text("ci-issuer")?.TrimEnd('/') ?? GitHubAccess.Issuer;

    private IEnumerable<string> Sources => app.Kind == AppKind.Compose
        ? []
        : settings.Values.Services.Values.Select(service => service.Build).Where(path => path.Length > 0).Append(app.Path);

    public async Task<int> RunAsync()
    {
        if (invocation.Flags.Text("ci") != "github")
            throw new UsageException($"-ci: expected github, found \"{invocation.Flags.Text("ci")}\"");
        if (((string[])["var", "var-file", "write"]).FirstOrDefault(invocation.Flags.Has) is { } other)
            throw new UsageException($"-{other} cannot be used with -ci. The workflow deploys what is in the repository: put settings into deploy.hcl");
        if (api.Address.Scheme != Uri.UriSchemeHttps && !api.Address.IsLoopback)
            throw new CommandFailedException($"The workflow would send its token to {Address} without encryption. Use an address with https.");
        var up = await GitAsync("rev-parse", "--show-cdup").ConfigureAwait(false) ?? throw new CommandFailedException($"{app.Folder} is in no git repository, or git is not installed. The workflow belongs in the repository.");
        var root = Path.GetFullPath(Path.Combine(app.Folder, up));
        var (access, sources) = await FindAccessAsync().ConfigureAwait(false);
        var workflow = Workflow(access, root) with { Tools = BuildTools.For(app, sources, root) };
        var (path, text) = (Path.GetFullPath(workflow.Path, root), workflow.Write());
        if (File.Exists(path) && TextFile.Read(path, workflow.Path).ReplaceLineEndings("\n") != text)
            throw new CommandFailedException($"{workflow.Path} exists already with other content. Nothing was changed. To write it again, delete it.");
        await GrantAsync(access).ConfigureAwait(false);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        await File.WriteAllTextAsync(path, text, invocation.Cancellation).ConfigureAwait(false);

        var cli = invocation.Cli;
        cli.Out.WriteLine($"Written  {workflow.Path}");
        if (api.Address.IsLoopback)
            Output.Note(cli, $"Only a runner on this machine reaches {Address}. "
                + "For GitHub's runners, repeat the command with the region's public address in -address.");
        if (workflow.Download is null)
            Output.Note(cli, $"Set the variable {GitHubWorkflow.DownloadVariable} of the repository "
                + "to an address from which the workflow can download pbm-linux-x64.tar.gz.");
        var who = access.Previews is null ? "The branch" : "The";
        cli.Out.WriteLine($"{who} {access.Description} may deploy into the namespace {access.Namespace}. "
            + "No secret is stored. Commit the workflow and push it.");
        return 0;
    }

    private async Task<(GitHubAccess Access, IEnumerable<string> Sources)> FindAccessAsync()
    {
        var repository = invocation.Flags.Text("ci-repository")
            ?? GitHubAccess.RepositoryOf(await GitAsync("remote", "get-url", "origin").ConfigureAwait(false) ?? "", isAnyHost: Issuer != GitHubAccess.Issuer)
            ?? throw new CommandFailedException(
                "The git remote origin does not exist, or is no repository on github.com. Nothing was changed. "
                + "For GitHub Enterprise Server, add -ci-issuer <url>. Otherwise name the repository: -ci-repository owner/name");
        if (!GitHubAccess.IsRepository(repository))
            throw new UsageException($"-ci-repository: expected owner/name, found \"{repository}\"");
        if (settings.Preview is { } previews)
            return (new GitHubAccess(repository, Branch: "", previews.Application, previews.Namespace) { Previews = previews }, Sources);
        var branch = invocation.Flags.Text("ci-branch") ?? await GitAsync("symbolic-ref", "--short", "HEAD").ConfigureAwait(false)
            ?? throw new CommandFailedException("No branch is checked out. Name the one that may deploy: -ci-branch main");
        if (!GitHubAccess.IsBranch(branch))
            throw new UsageException($"-ci-branch: expected a name of letters, digits and . _ / -, found \"{branch}\"");
        var place = settings.Namespace(invocation);
        if (app.Kind == AppKind.JobFile)
        {
            var job = (await settings.LoadJobAsync(invocation, app).ConfigureAwait(false)).Job;
            var volumes = job.TaskGroups.SelectMany(group => group.Volumes.Values).Where(volume => volume.IsHost()).Select(volume => volume.Source);
            return (
                new GitHubAccess(repository, branch, job.Id, job.Namespace)
                {
                    Volumes = [.. volumes.Distinct()],
                    StoresSecrets = KeyRings.AreUsedBy(job),
                },
                job.TaskGroups.SelectMany(group => group.Tasks).Select(task => task.Meta.GetValueOrDefault(TaskMeta.SourceKey)).OfType<string>());
        }

        var access = new GitHubAccess(repository, branch, settings.JobId(await UpSettings.NameAsync(invocation, app).ConfigureAwait(false)), place ?? JobId.DefaultNamespace);
        return (app.Kind == AppKind.Compose ? await AddComposeAsync(access).ConfigureAwait(false) : AddSource(access), Sources);
    }

    private GitHubAccess AddSource(GitHubAccess access)
    {
        var hasImages = settings.Values.AppHost.Length > 0 || settings.Values.Services.Values.Any(service => service.Image.Length > 0);
        var hasVolumes = hasImages || settings.Values.Services.Values.Any(service => service.Volume.Length > 0 || service.Keep.Count > 0);
        return access with
        {
            ChecksDatabases = true,
            StoresSecrets = true,
            StoresPasswords = hasImages,
            VolumePrefix = hasVolumes ? ComposeJob.VolumePrefix(access.JobId, access.Namespace) : null,
        };
    }

    // The prefix covers the volumes that the file gets later.
    private async Task<GitHubAccess> AddComposeAsync(GitHubAccess access)
    {
        using var target = new DeployTarget(api, access.JobId, access.Namespace, settings.ToOptions(invocation, app), invocation.Cancellation);
        var known = await target.Volumes.ReadAsync().ConfigureAwait(false);
        var job = ComposeJob.Create(ComposeProject.Read(invocation, app.Path), new ComposeTarget(access.JobId, access.Namespace, "docker") { Profiles = invocation.Flags.List("profile"), Volumes = known }).Job;
        var prefix = ComposeJob.VolumePrefix(access.JobId, access.Namespace);
        var named = job.TaskGroups.SelectMany(group => group.Volumes.Keys).Where(name => !name.StartsWith(prefix, StringComparison.Ordinal));
        return access with { ChecksDatabases = true, StoresSecrets = true, VolumePrefix = prefix, Volumes = [.. named.Distinct()] };
    }

    private GitHubWorkflow Workflow(GitHubAccess access, string root)
    {
        var variables = new SortedDictionary<string, string>(StringComparer.Ordinal) { ["NOMAD_ADDR"] = Address, ["NOMAD_NAMESPACE"] = access.Namespace };
        foreach (var flag in invocation.Command.AllFlags.Where(flag => flag.Name is "region" or "tls-server-name" && invocation.Setting(flag.Name) is not null))
            variables[flag.Variable!] = invocation.Setting(flag.Name)!;

        // The runner's folder has the name of the repository, and must not become the name of another job.
        var isNamedByFolder = app.Kind is AppKind.Dockerfile or AppKind.Site or AppKind.Settings && settings.Values.Name.Length == 0;
        if (app.Kind == AppKind.Compose)
            variables["COMPOSE_PROJECT_NAME"] = ComposeProject.Read(invocation, app.Path).Name;
        else if (isNamedByFolder && Path.GetRelativePath(root, app.Folder) == "." && app.Name != App.NameOf(access.Repository.Split('/')[1]))
            throw new CommandFailedException($"The job has the name of this folder, and would have that of the repository in CI. Write this line into deploy.hcl: name = \"{app.Name}\"");
        var paths = ComposeProject.ArgumentsFrom(invocation, app, root);
        var assembly = typeof(UpCi).Assembly;
        var home = assembly.GetCustomAttributes<AssemblyMetadataAttribute>().FirstOrDefault(attribute => attribute.Key == "RepositoryUrl")?.Value;
        var name = App.NameOf($"deploy-{access.JobId}{(access.Namespace == JobId.DefaultNamespace ? "" : "-" + access.Namespace)}");
        var repeated = RepeatedFlags.Where(flag => flag != "env" || access.Previews is null);
        return new GitHubWorkflow(
            access.Previews is null ? name : $"preview-{access.JobId}",
            access.Branch,
            variables,
            [.. repeated.SelectMany(flag => invocation.Flags.List(flag).Select(value => $"-{flag}={value}")), .. paths])
        {
            PreviewPrefix = access.Previews?.Job,
            Download = home is { Length: > 0 } ? $"{home}/releases/download/v{ProgramVersion.Number}/pbm-linux-x64.tar.gz" : null,
            Authority = invocation.Setting("ca-cert") is { } file ? PemFiles.ReadCertificates(invocation.Cli.FullPath(file)) : "",
        };
    }

    private async Task GrantAsync(GitHubAccess access)
    {
        var method = await ReadMethodAsync().ConfigureAwait(false);
        await (access.Previews is null ? WritePolicyAsync(access) : new PreviewSetup(invocation, api, access.Previews).RunAsync());
        var existing = method.ContainsKey("CreateIndex") ? GitHubAccess.Method : null;
        await api.Access.AuthMethods.WriteAsync(existing, JsonText.Write(json => method.WriteTo(json)), invocation.Cancellation).ConfigureAwait(false);
        var rules = new List<ApiBindingRule>();
        var stubs = await api.Access.BindingRules.ListAsync(invocation.Cancellation).ConfigureAwait(false);
        foreach (var stub in stubs.Where(stub => stub.AuthMethod == GitHubAccess.Method))
            rules.Add(await api.Access.BindingRules.GetAsync(stub.Id, invocation.Cancellation).ConfigureAwait(false));
        rules.RemoveAll(rule => rule.BindName != access.PolicyName);
        if (!rules.Exists(rule => rule.Selector == access.Selector))
        {
            var request = new BindingRuleRequest(access.Description, GitHubAccess.Method, access.Selector, "policy", access.PolicyName);
            await api.Access.BindingRules.WriteAsync(null, request, invocation.Cancellation).ConfigureAwait(false);
        }

        invocation.Cli.Out.WriteLine($"Access   auth method {GitHubAccess.Method}, policy {access.PolicyName}, and a binding rule");
        foreach (var rule in rules.Where(rule => rule.Selector != access.Selector))
            Output.Note(invocation.Cli, $"{rule.Description} may deploy too. To end that: pbm acl binding-rule delete {rule.Id}");
    }

    private async Task WritePolicyAsync(GitHubAccess access)
    {
        // The repository of the other job would get the rights of this one.
        var stored = await api.Access.Policies.FindAsync(access.PolicyName, invocation.Cancellation).ConfigureAwait(false);
        if (stored is not null && access.IsOfOtherJob(stored.Description, stored.Rules))
        {
            throw new CommandFailedException(
                $"The policy {access.PolicyName} belongs to another job. Nothing was changed. Rename this job, or delete that policy and its binding rules.");
        }

        var policy = new PolicyRequest(access.PolicyName, access.PolicyDescription, access.Rules);
        await api.Access.Policies.WriteAsync(policy.Name, policy, invocation.Cancellation).ConfigureAwait(false);
    }

    // All repositories share the method. What it has stays, so that their workflows keep working.
    private async Task<JsonObject> ReadMethodAsync()
    {
        JsonObject method;
        try
        {
            method = JsonObject.Create((await api.Access.AuthMethods.GetAsync(GitHubAccess.Method, invocation.Cancellation).ConfigureAwait(false)).Json)!;
        }
        catch (ApiException e) when (e.IsNotFound)
        {
            method = new JsonObject
            {
                ["Name"] = GitHubAccess.Method,
                ["Type"] = "JWT",
                ["TokenLocality"] = "local",
                ["MaxTokenTTL"] = "1h",
                ["TokenNameFormat"] = "${value.repository} ${value.ref}",
                ["Config"] = new JsonObject { ["OIDCDiscoveryURL"] = Issuer, ["BoundIssuer"] = new JsonArray(Issuer) },
            };
        }
        catch (ApiException e) when (e.Status is HttpStatusCode.Forbidden or HttpStatusCode.BadRequest)
        {
            throw new CommandFailedException($"-ci needs a region with access control and a management token. Nothing was changed. The region answered: {e.Body}", 1, e);
        }

        var config = method["Config"]!;
        if ((string?)config["OIDCDiscoveryURL"] != Issuer)
            throw new CommandFailedException($"The auth method {GitHubAccess.Method} exists, and does not trust {Issuer}. Nothing was changed. To see it: pbm acl auth-method info {GitHubAccess.Method}");
        config["BoundAudiences"] = new JsonArray([.. (config["BoundAudiences"] as JsonArray ?? []).Select(audience => (string?)audience).Append(Address).Distinct().Select(audience => JsonValue.Create(audience))]);
        var mappings = config["ClaimMappings"] ??= new JsonObject();
        foreach (var claim in GitHubAccess.Claims)
            mappings[claim] = claim;
        return method;
    }

    private Task<string?> GitAsync(params string[] arguments) => SourceOrigin.GitAsync(app.Folder, invocation.Cancellation, arguments);
}

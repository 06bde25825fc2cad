using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;
using YamlDotNet.RepresentationModel;

namespace Actors.Cli.Tests.Deploy;

/// <summary><c>pbm up -ci github</c> in an encrypted region. The scripts of the workflow run as on a runner, against a mock of GitHub.</summary>
[Needs(Need.Programs)]
public sealed class UpCiJourney : IAsyncLifetime
{
    private const string Prepare = """
        mkdir -p "$1/pbm-linux-x64" "$1/runner" "$1/checkout/app"
        printf '#!/bin/sh\nexec dotnet exec "%s" "$@"\n' "$2" > "$1/pbm-linux-x64/pbm"
        chmod +x "$1/pbm-linux-x64/pbm"
        tar -C "$1" -czf "$1/pbm.tar.gz" pbm-linux-x64
        git init --quiet --initial-branch main "$1/checkout"
        git -C "$1/checkout" remote add origin git@github.com:acme/shop.net.git
        """;

    // No instance starts, so that no image is needed. The deployment still needs all rights: for images, secrets, volumes and the job.
    private const string Compose = """
        services:
          db:
            image: localhost:4646/prod/app/files/seed:production
            scale: 0
            environment: [DB_PASSWORD=first]
            volumes: ["db_data:/data", "./seed:/seed:ro"]
        volumes:
          db_data:
        """;

    private const string PreviewSettings = """
        preview {
          public = true
          max    = 1
          service "web" { address = "https://{name}.app.test" }
        }
        """;

    // A pull request that was just opened has no comment yet. Changes are only printed.
    private const string GitHubCli = """
        OUTCOME=success GITHUB_WORKFLOW=preview-app GITHUB_REPOSITORY=acme/shop.net
        comments='[{"id": 7, "user": {"type": "Bot"}, "body": "<!-- preview-app -->"}]'
        [ "$ACTION" != opened ] || comments='[]'
        gh() { if [ "$2" = --paginate ]; then echo "$comments"; else echo "$@"; fi; }
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly TemporaryFolder _folder = new("pbm-ci-");
    private readonly int[] _ports = FreePorts.Take(3);
    private readonly Dictionary<string, string> _admin = [];
    private PbmProcess _agent = null!;
    private TokenIssuer _github = null!;

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(_folder.At("acl.hocon"), "actors { acl.enabled = true, client.cloud-metadata = \"\" }");
        _agent = PbmProcess.Start("agent", "-dev", "-tls", "-data-dir", _folder.At("data"), "-config", _folder.At("acl.hocon"), "-http-port", $"{_ports[0]}", "-rpc-port", $"{_ports[1]}", "-cluster-port", $"{_ports[2]}");
        _github = await TokenIssuer.StartAsync(_folder.At("pbm.tar.gz"));
        await BaseImage.RunAsync("bash", "-euc", Prepare, "bash", _folder.Path, PbmProcess.Program);
        await File.WriteAllTextAsync(_folder.At("checkout", "app", "compose.yaml"), Compose);
        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(_folder.At("checkout", "app", "seed")).FullName, "seed.sql"), "select 1;");
        await File.WriteAllTextAsync(_folder.At("checkout", "app", "deploy.hcl"), "environment \"production\" { namespace = \"prod\" }");
        (_admin["NOMAD_ADDR"], _admin["NOMAD_CACERT"]) = ($"https://127.0.0.1:{_ports[0]}", _folder.At("data", "tls", "ca.pem"));
        var first = await Eventually.BecomesAsync(() => PbmAsync("acl", "bootstrap", "-json"), run => run.ExitCode == 0, "the region exists", Patience);
        _admin["NOMAD_TOKEN"] = (string)JsonNode.Parse(first.Output)!["SecretID"]!;
        await SucceedsAsync("namespace", "apply", "prod");
        await Eventually.IsSoAsync(async () => (await PbmAsync("node", "status", "-json")).Output is ['[', ..] nodes && JsonNode.Parse(nodes)!.AsArray().Any(node => (bool?)node!["Drivers"]?["docker"]?["Healthy"] == true && (string?)node["Status"] == "ready"), "the node has Docker", Patience);
    }

    public async Task DisposeAsync()
    {
        await _agent.StopAsync();
        await _agent.DisposeAsync();
        await _github.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task Only_pushes_to_the_branch_of_the_repository_deploy_and_no_secret_is_stored()
    {
        string[] setup = ["up", "-ci", "github", "-ci-issuer", _github.Url, "-env", "production"];
        Assert.Contains("The branch main of acme/shop.net may deploy into the namespace prod.", await SucceedsAsync(setup), StringComparison.Ordinal);
        await SucceedsAsync(setup);
        Assert.Single(JsonNode.Parse(await SucceedsAsync("acl", "binding-rule", "list", "-json"))!.AsArray());
        Assert.Contains("exists already with other content. Nothing was changed.", (await PbmAsync([.. setup, "-ci-branch", "next"])).Error, StringComparison.Ordinal);

        var text = await File.ReadAllTextAsync(_folder.At("checkout", ".github", "workflows", "deploy-app-prod.yml"));
        Assert.DoesNotContain(_admin["NOMAD_TOKEN"], text, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"secrets\.|PRIVATE", text);
        var steps = ReadScriptSteps(text, "deploy");
        Assert.Equal(0, (await RunAsync(steps[0], "")).ExitCode);

        foreach (var (repository, reference, trigger) in new[] { ("acme/shop-net", "refs/heads/main", "push"), ("acme/shop.net", "refs/heads/next", "push"), ("acme/shop.net", "refs/heads/main", "pull_request_target") })
        {
            var refused = await RunAsync(steps[1], _github.RequestUrl(repository, reference, trigger));
            Assert.True(refused.ExitCode != 0 && refused.Output.Contains("no role or policy bindings matched", StringComparison.Ordinal), refused.Output);
        }

        Assert.DoesNotContain("app", await SucceedsAsync("job", "status", "-namespace", "prod"), StringComparison.Ordinal);
        var allowed = _github.RequestUrl("Acme/Shop.NET", "refs/heads/main", "push");
        var (exitCode, output) = await RunAsync(steps[1], allowed);
        Assert.True(exitCode == 0, output);
        Assert.Contains("Created  volume prod--app--db_data", output, StringComparison.Ordinal);
        Assert.Matches("Deployed By +=.*octocat", await SucceedsAsync("job", "status", "-namespace", "prod", "app"));

        var elsewhere = await RunAsync(steps[1], allowed, script => script.Replace("pbm up", "pbm up -namespace default", StringComparison.Ordinal));
        Assert.True(elsewhere.ExitCode != 0 && elsewhere.Output.Contains("403", StringComparison.Ordinal), elsewhere.Output);
    }

    [Fact]
    public async Task A_pull_request_deploys_its_preview_keeps_one_comment_and_removes_it()
    {
        await File.WriteAllTextAsync(_folder.At("checkout", "app", "deploy.hcl"), PreviewSettings);
        await File.WriteAllTextAsync(_folder.At("checkout", "app", "compose.yaml"), "services: { web: { image: web, scale: 0, ports: ['80:80'] } }");
        await SucceedsAsync("up", "-ci", "github", "-ci-issuer", _github.Url, "-env", "preview");
        var steps = ReadScriptSteps(await File.ReadAllTextAsync(_folder.At("checkout", ".github", "workflows", "preview-app.yml")), "preview");
        await RunStepAsync(0, "opened");

        Assert.Contains("no role or policy bindings matched", await RunStepAsync(1, "opened", trigger: "pull_request_target"));
        Assert.Contains("Preview  pr-12", await RunStepAsync(1, "opened"));
        Assert.Contains("The limit of 1 previews", await RunStepAsync(1, "opened", number: 13));
        Assert.Matches("(?s)issues/12/comments --raw-field.*https://pr-12.app.test", await RunStepAsync(2, "opened"));
        Assert.Contains("PATCH repos/acme/shop.net/issues/comments/7", await RunStepAsync(2, "synchronize"));
        Assert.Contains("app-pr-1 does not exist", await RunStepAsync(1, "closed", number: 1));
        Assert.Contains("Removed preview app-pr-12", await RunStepAsync(1, "closed"));
        Assert.Equal("No previews", (await SucceedsAsync("status", "-env", "preview")).Trim());

        async Task<string> RunStepAsync(int step, string action, int number = 12, string trigger = "pull_request")
        {
            var url = _github.RequestUrl("acme/shop.net", $"refs/pull/{number}/merge", trigger);
            return (await RunAsync(steps[step], url, script => $"NUMBER={number} ACTION={action}\n{GitHubCli}\n{script}")).Output;
        }
    }

    private static List<YamlMappingNode> ReadScriptSteps(string text, string job)
    {
        var workflow = new YamlStream();
        workflow.Load(new StringReader(text));
        var steps = (YamlSequenceNode)workflow.Documents[0].RootNode["jobs"][job]["steps"];
        return [.. steps.Cast<YamlMappingNode>().Where(step => step.Children.ContainsKey("run"))];
    }

    private async Task<(int ExitCode, string Output)> RunAsync(YamlMappingNode step, string requestUrl, Func<string, string>? change = null)
    {
        var environment = ((YamlMappingNode)step["env"]).ToDictionary(entry => entry.Key.ToString(), entry => entry.Value.ToString().Replace("${{ runner.temp }}", _folder.At("runner"), StringComparison.Ordinal));
        var paths = File.Exists(_folder.At("path")) ? await File.ReadAllLinesAsync(_folder.At("path")) : [];
        foreach (var (name, value) in new[]
        {
            ("PBM_URL", $"{_github.Url}/download"), ("RUNNER_TEMP", _folder.At("runner")), ("GITHUB_PATH", _folder.At("path")), ("GITHUB_ACTOR", "octocat"), ("no_proxy", "127.0.0.1"),
            ("ACTIONS_ID_TOKEN_REQUEST_URL", requestUrl), ("ACTIONS_ID_TOKEN_REQUEST_TOKEN", TokenIssuer.RequestToken), ("PATH", string.Join(':', paths.Append(Environment.GetEnvironmentVariable("PATH")))),
        })
            environment[name] = value;
        var script = step["run"].ToString();
        await using var bash = PbmProcess.StartProgram("bash", ["--noprofile", "--norc", "-eo", "pipefail", "-c", $"cd '{_folder.At("checkout")}'\n{change?.Invoke(script) ?? script}"], environment);
        return (await bash.EndAsync(Patience), bash.Output);
    }

    private Task<PbmRun> PbmAsync(params string[] arguments) => PbmRun.InProcessAsync(arguments, environment: _admin, workingDirectory: _folder.At("checkout", "app"), time: TimeProvider.System);

    private async Task<string> SucceedsAsync(params string[] arguments)
    {
        var run = await PbmAsync(arguments);
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        return run.Output;
    }
}

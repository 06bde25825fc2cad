using System.Text.Json.Nodes;
using Actors.Deploy.Ci;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Deploy;

/// <summary>What CI deploys. The agent has no container engine, so the test reads the plans, and the variables that the service would read.</summary>
[Needs(Need.Time)]
public sealed class PipelineJourney : TestCompose
{
    private const string Environments = """
        environment "staging" { namespace = "staging" }
        environment "production" { namespace = "production" }
        preview { public = true }
        """;

    private readonly Dictionary<string, string> _environment = [];
    private string _project = "";

    [Fact]
    public async Task A_pipeline_deploys_what_a_person_would_or_says_what_differs()
    {
        Write("agent.hocon", "actors { acl.enabled = true, client { cloud-metadata = \"\", driver-allowlist = [raw_exec] } }");
        await using var agent = await TestAgent.StartAsync(FreePorts.Take(3), "-dev", "-data-dir", Folder.At("data"), "-config", Folder.At("agent.hocon"));
        _environment["NOMAD_ADDR"] = $"http://{agent.Api.Address}";
        Begin("shop", "environment: ['STRIPE_KEY=${STRIPE_KEY}', 'DATABASE=${DATABASE}']");
        _environment["NOMAD_TOKEN"] = SecretOf(await PbmAsync("acl bootstrap -json"));
        agent.Api.Http.DefaultRequestHeaders.Add("X-Nomad-Token", _environment["NOMAD_TOKEN"]);
        await agent.Api.ReadyAsync(nodes: 1, TimeSpan.FromMinutes(1));
        await PbmAsync("namespace apply staging");
        await PbmAsync("namespace apply production");

        await DeployStoredSecretsAsync();
        await DeployWithoutEnvFileAsync();
        await DeployPreviewsAsync();
        await PromoteFilesAsync();
        await PromoteCommitsAsync();
    }

    private async Task DeployStoredSecretsAsync()
    {
        const string Database = "postgres://shop:live@db.test/shop";
        var rules = new GitHubAccess("acme/shop", "main", "shop", "default") { StoresSecrets = true, VolumePrefix = "shop--" }.Rules;
        var generated = await CreateTokenAsync("generated", rules);
        var limited = await CreateTokenAsync("limited", rules.Replace("\"nomad/jobs/shop\"", "\"other\"", StringComparison.Ordinal));

        WriteEnv($"STRIPE_KEY=first\nDATABASE={Database}");
        await UpAsync();
        WriteEnv("STRIPE_KEY=old");
        await UpAsync(token: limited);
        Assert.Equal("old", await ReadAsync("STRIPE_KEY"));
        Assert.Contains("web: unchanged", await UpAsync());

        await PbmAsync($"var set nomad/jobs/shop STRIPE_KEY=new DATABASE={Database}");
        Assert.Contains("path \"nomad/jobs/shop\"", await UpAsync(token: limited, exitCode: 1));
        await UpAsync(token: generated);
        Assert.Equal("new", await ReadAsync("STRIPE_KEY"));

        WriteEnv("STRIPE_KEY=dummy\nDATABASE=sqlite:dummy");
        Assert.Contains("may not read the variable", await UpAsync(token: limited, exitCode: 1));
        Assert.Contains("web: unchanged", await UpAsync(token: generated));
        Assert.Equal("new", await ReadAsync("STRIPE_KEY"));
    }

    private async Task DeployWithoutEnvFileAsync()
    {
        const string Files = "env_file: [defaults.env, { path: .env, required: false }]";
        Begin("mail", "env_file: [defaults.env, .env]\n    environment: [OLD_TOKEN=old]");
        Write("mail/defaults.env", "MAIL_KEY=dummy");
        WriteEnv("MAIL_KEY=live\nSMTP=smtp://mail:live@smtp.test\nCOLOR=blue");
        await UpAsync();

        File.Delete(Folder.At("mail/.env"));
        Assert.Contains("secrets = [\"MAIL_KEY\", \"SMTP\"]", await UpAsync(exitCode: 1));
        Begin("mail", Files);
        Assert.Contains("web: new settings, loses COLOR, OLD_TOKEN\n", await UpAsync());
        Assert.Equal("live", await ReadAsync("MAIL_KEY"));

        // A stored job may have no record of where a secret comes from.
        Begin("mail", "env_file: [{ path: .env, required: false }]");
        await PbmAsync("var purge nomad/jobs/mail/~deployed");
        Assert.Contains("web: unchanged", await UpAsync());

        await PbmAsync("var set nomad/jobs/mail MAIL_KEY=rotated SMS_KEY=unused");
        Assert.Contains("secrets = [\"SMS_KEY\"]", await UpAsync());
        Assert.Equal("rotated", await ReadAsync("MAIL_KEY"));
        WriteEnv("MAIL_KEY=live");
        Assert.Contains("loses SMTP", await UpAsync());
    }

    private async Task DeployPreviewsAsync()
    {
        const string Preview = "-env preview/pr-1";
        Begin("blog", "env_file: [{ path: .env, required: false }]\n    environment: ['DB_PASSWORD=${DB_PASSWORD}']");
        await UpAsync(Preview);
        Assert.Contains("pbm var set -env preview DB_PASSWORD=<value>", await UpAsync(Preview));

        await PbmAsync("var set -env preview DB_PASSWORD=test MAIL_KEY=test OTHER=1");
        Assert.Contains("secrets = [\"MAIL_KEY\"]", await UpAsync(Preview));
        Write("blog/deploy.hcl", $"{Environments}\nservice \"web\" {{ secrets = [\"MAIL_KEY\"] }}");
        Assert.DoesNotMatch("are not used|no longer set", await UpAsync(Preview));

        await PbmAsync("var set -remove DB_PASSWORD -remove MAIL_KEY -namespace blog-previews nomad/jobs");
        var notes = await UpAsync(Preview);
        Assert.Contains("pbm var set -remove MAIL_KEY -namespace blog-previews nomad/jobs/blog-pr-1\n", notes);
        await PbmAsync(notes.Split('\n').Single(note => note.Contains("DB_PASSWORD is no longer set", StringComparison.Ordinal)).Split("pbm ")[^1]);
        Assert.Contains("DB_PASSWORD is not set and counts as empty", await UpAsync(Preview));
    }

    // Without an engine, only the saved job of a compose file can be promoted, and it never becomes healthy.
    private async Task PromoteFilesAsync()
    {
        Begin("site", "volumes: ['./dist:/www:ro', './site.conf:/etc/site.conf:ro']");
        string[] files = ["dist/index.html", "dist/logo.svg", "site.conf"];
        Array.ForEach(files, file => Write($"site/{file}", "tested {{"));
        await UpAsync("-env staging");
        Assert.DoesNotContain("other files", await PromoteAsync());

        File.Move(Folder.At("site/dist/index.html"), Folder.At("site/dist/new.html"));
        Write("site/site.conf", "experiment");
        Assert.Contains("staging: /etc/site.conf, /www/index.html, /www/new.html.", await PromoteAsync());

        async Task<string> PromoteAsync()
        {
            await UpAsync("-env production -write");
            var output = await PbmAsync("up -yes -detach -env production -from staging -force");
            File.Delete(Folder.At("site/site.nomad.hcl"));
            return output;
        }
    }

    private async Task PromoteCommitsAsync()
    {
        const string Job = """
            job "report" {
              type = "batch"
              periodic { crons = ["@yearly"] }
              group "report" {
                task "report" {
                  driver = "raw_exec"
                  config { command = "tested" }
                }
              }
            }
            """;
        const string Promote = "up -yes -detach -env production -from staging";
        _project = "report";
        Write("report/deploy.hcl", Environments);
        await GitAsync("init", "--quiet");
        await CommitAsync("report.nomad.hcl", Job, "Add the report");
        await PbmAsync("up -yes -detach -env staging");

        await CommitAsync("README.md", "", "Add a README");
        await PbmAsync(Promote, exitCode: 1);
        await PbmAsync("up -yes -detach -env staging");
        Assert.Matches("version 0 of staging: .* Add a README", await PbmAsync(Promote));
        Assert.Matches("Commit += .* Add a README", await PbmAsync("job status -namespace production report"));

        await CommitAsync("report.nomad.hcl", Job.Replace("tested", "fixed", StringComparison.Ordinal), "Fix the report");
        await PbmAsync("up -yes -detach -env production");
        await GitAsync("checkout", "--quiet", "HEAD~2");
        Assert.Matches("Replaces .* Fix the report. This goes back", await PbmAsync(Promote));
    }

    private static string SecretOf(string token) => (string)JsonNode.Parse(token)!["SecretID"]!;

    private void Begin(string project, string settings)
    {
        _project = project;
        Write($"{project}/compose.yaml", Service(settings));
        Write($"{project}/deploy.hcl", Environments);
    }

    private void WriteEnv(string text) => Write($"{_project}/.env", text);

    private async Task CommitAsync(string file, string text, string subject)
    {
        Write($"{_project}/{file}", text);
        await GitAsync("add", ".");
        await GitAsync("-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--quiet", "--message", subject);
    }

    private async Task GitAsync(params string[] arguments) => await BaseImage.RunAsync("git", ["-C", Folder.At(_project), .. arguments]);

    private async Task<string> CreateTokenAsync(string policy, string rules)
    {
        Write("policy.hcl", rules);
        await PbmAsync($"acl policy apply {policy} ../policy.hcl");
        return SecretOf(await PbmAsync($"acl token create -json -policy {policy}"));
    }

    private async Task<string> ReadAsync(string key) => (await PbmAsync($"var get -item {key} nomad/jobs/{_project}/web")).Trim();

    private Task<string> UpAsync(string flags = "", string? token = null, int exitCode = 0) =>
        PbmAsync($"up -yes -detach -driver docker {flags}", exitCode, token);

    private async Task<string> PbmAsync(string command, int exitCode = 0, string? token = null)
    {
        var environment = token is null ? _environment : new(_environment) { ["NOMAD_TOKEN"] = token };
        var words = command.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var run = await PbmRun.InProcessAsync(words, environment: environment, workingDirectory: Folder.At(_project));
        Assert.True(run.ExitCode == exitCode, $"pbm {command}\n{run.Output}{run.Error}");
        return (run.Output + run.Error).ReplaceLineEndings("\n");
    }
}

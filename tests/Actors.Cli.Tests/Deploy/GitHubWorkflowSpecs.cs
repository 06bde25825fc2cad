using Actors.Contracts.Access;
using Actors.Contracts.Collections;
using Actors.Deploy;
using Actors.Deploy.Ci;
using Actors.JobSpec;
using Actors.State.Access;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Deploy;

public sealed class GitHubWorkflowSpecs
{
    [Theory]
    [InlineData("db_data.v2")]
    [InlineData("данные")]
    public void The_policy_names_only_the_volumes_of_the_job(string name)
    {
        var access = new GitHubAccess("acme/shop", "main", "shop", "default") { Volumes = [name] };
        Assert.Equal([name], RulesOf(access)[AccessKinds.HostVolume].Select(rule => rule.Name));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_the_database_check_gets_the_right_to_run_commands(bool checks)
    {
        var access = new GitHubAccess("acme/shop", "main", "shop", "default") { ChecksDatabases = checks };
        Assert.Equal(checks, RulesOf(access)[AccessKinds.Namespace][0].Capabilities.Contains("alloc-exec"));
    }

    [Theory]
    [InlineData("*", "default", "data")]
    [InlineData("shop", "*", "data")]
    [InlineData("shop", "default", "da*")]
    [InlineData("shop", "default", "a\"{}host_volume\"b")]
    [InlineData("x\" { capabilities = [\"read\"] } path \"y", "default", "data")]
    public void A_name_that_would_be_a_pattern_or_a_rule_is_refused(string job, string home, string volume) =>
        Assert.Throws<DeployException>(() => new GitHubAccess("acme/shop", "main", job, home) { StoresSecrets = true, Volumes = [volume] }.Rules);

    [Theory]
    [InlineData("${{ github.actor }}")]
    [InlineData("two\nlines")]
    [InlineData("two\u2028lines")]
    public void Text_that_would_be_code_of_the_workflow_is_refused(string text)
    {
        Assert.Throws<DeployException>(() => new GitHubWorkflow("deploy", "main", new Dictionary<string, string>(), [text]).Write());
        Assert.Throws<DeployException>(() => new GitHubWorkflow("deploy", "main", new Dictionary<string, string> { ["COMPOSE_PROJECT_NAME"] = text }, []).Write());
    }

    [Theory]
    [InlineData("https://github.com/acme/shop.git", "acme/shop")]
    [InlineData("https://user:token@github.com/acme/shop.js/", "acme/shop.js")]
    [InlineData("git@github.com:acme/shop.git", "acme/shop")]
    [InlineData("ssh://git@ssh.github.com:443/acme/shop", "acme/shop")]
    [InlineData("/srv/shop.git", null)]
    [InlineData("git@git.example.com:acme/shop.git", null)]
    [InlineData("https://github.com@example.com/acme/shop.git", null)]
    [InlineData("https://github.com.example.com/acme/shop.git", null)]
    [InlineData("https://example.com/group/team/shop.git", null)]
    public void The_repository_is_read_from_the_remote(string remote, string? repository) => Assert.Equal(repository, GitHubAccess.RepositoryOf(remote));

    [CondaFact("actionlint")]
    [Needs(Need.Programs)]
    public async Task Workflows_pass_actionlint()
    {
        using var folder = new TemporaryFolder("pbm-workflow-");
        var plain = new GitHubWorkflow("deploy-shop", "release/1.0", new Dictionary<string, string> { ["NOMAD_ADDR"] = "https://region.example.com:4646" }, ["-env=production", "Ann's Shop/Shop.slnx"]);
        var tools = new BuildTools { NeedsDotnet = true, PackageManagers = ["pnpm", "bun"], NodeVersionFile = "frontend/.nvmrc" };
        const string Authority = "-----BEGIN CERTIFICATE-----\r\nAAAA\r\n-----END CERTIFICATE-----";
        var full = plain with { Tools = tools, Download = "https://example.com/pbm-linux-x64.tar.gz", Authority = Authority };
        await File.WriteAllTextAsync(folder.At("plain.yml"), plain.Write());
        await File.WriteAllTextAsync(folder.At("full.yml"), full.Write());
        await File.WriteAllTextAsync(folder.At("previews.yml"), (full with { PreviewPrefix = "shop-" }).Write());
        var ours = Directory.GetFiles(Manual.Repository.At(".github/workflows"));
        await using var actionlint = PbmProcess.StartProgram("actionlint", [.. Directory.GetFiles(folder.Path), .. ours]);
        Assert.True(await actionlint.EndAsync(TimeSpan.FromMinutes(1)) == 0, actionlint.Output);
    }

    private static EquatableMap<EquatableList<AccessRule>> RulesOf(GitHubAccess access) => PolicyFile.Parse(access.Rules, "policy.hcl").Rules!.ByKind;
}

using Actors.Deploy.Ci;
using Actors.Testing;

namespace Actors.Cli.Tests.Deploy;

public sealed class GitHubWorkflowSpecs
{
    [Fact]
    public void The_policy_names_only_the_volumes_of_the_job() =>
        Assert.Contains("host_volume \"db_data.v2\" {", new GitHubAccess("acme/shop", "main", "shop", "default") { Volumes = ["db_data.v2"] }.Rules, StringComparison.Ordinal);

    [Theory]
    [InlineData("https://github.com/acme/shop.git", "acme/shop")]
    [InlineData("https://user:token@github.com/acme/shop.js/", "acme/shop.js")]
    [InlineData("git@github.com:acme/shop.git", "acme/shop")]
    [InlineData("ssh://git@ssh.github.com:443/acme/shop", "acme/shop")]
    [InlineData("/srv/shop.git", null)]
    [InlineData("https://example.com/group/team/shop.git", null)]
    public void The_repository_is_read_from_the_remote(string remote, string? repository) => Assert.Equal(repository, GitHubAccess.RepositoryOf(remote));

    [ActionlintFact]
    public async Task Workflows_pass_actionlint()
    {
        using var folder = new TemporaryFolder("pbm-workflow-");
        var plain = new GitHubWorkflow("deploy-shop", "release/1.0", new Dictionary<string, string> { ["NOMAD_ADDR"] = "https://region.example.com:4646" }, ["-env=production", "Ann's Shop/Shop.slnx"]);
        var full = plain with { NeedsDotnet = true, Download = "https://example.com/pbm-linux-x64.tar.gz", Authority = "-----BEGIN CERTIFICATE-----\r\nAAAA\r\n-----END CERTIFICATE-----" };
        await File.WriteAllTextAsync(folder.At("plain.yml"), plain.Write());
        await File.WriteAllTextAsync(folder.At("full.yml"), full.Write());
        await using var actionlint = PbmProcess.StartProgram("actionlint", [folder.At("plain.yml"), folder.At("full.yml")]);
        Assert.True(await actionlint.EndAsync(TimeSpan.FromMinutes(1)) == 0, actionlint.Output);
    }
}

/// <summary>A test that needs actionlint. Debian has no package of it, so the test is skipped where it is missing.</summary>
internal sealed class ActionlintFactAttribute : FactAttribute
{
    public ActionlintFactAttribute()
    {
        if (RequiredPrograms.FindMissing(("actionlint", "")) is not null)
            Skip = "Missing: actionlint. To install: micromamba create -p DIR -c conda-forge actionlint, with DIR/bin in PATH";
    }
}

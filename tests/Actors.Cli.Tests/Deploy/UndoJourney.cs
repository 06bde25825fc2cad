using Actors.Cli.Tests.Following;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Deploy;

[Needs(Need.Programs)]
public sealed class UndoJourney(UpVerdictJourney.Region region) : IClassFixture<UpVerdictJourney.Region>
{
    private const string Commit = """
        cd "$1"; git add .; git -c user.name=Test -c user.email=test@example.com commit --allow-empty -m "$2"
        """;

    [Fact]
    public async Task An_undo_returns_the_code_and_on_request_the_secrets_and_a_removal_can_be_taken_back()
    {
        var file = region.Write("shop", FreePorts.Take(1)[0]);
        await region.Api.PbmAsync("var put nomad/jobs/shop key=old");
        await region.UpAsync(file, 0);
        Assert.Contains("no earlier version than 0", await region.Api.PbmAsync("undo -yes shop", 1), StringComparison.Ordinal);
        await region.Api.PbmAsync("var put -force nomad/jobs/shop key=new");
        await region.UpAsync(file, 0, "-var", "release=2");

        var undone = await region.Api.PbmAsync("undo -yes shop");
        Assert.Contains("Code     version 1 → 0", undone, StringComparison.Ordinal);
        Assert.Contains("Changed since: key. The present values stay", undone, StringComparison.Ordinal);
        Assert.Contains("(answers 200)", undone, StringComparison.Ordinal);
        Assert.Contains("\"RELEASE\": \"1\"", await region.Api.PbmAsync("job inspect shop"), StringComparison.Ordinal);
        Assert.Equal("new", await ReadKeyAsync());

        await region.Api.PbmAsync("undo -yes -secrets shop");
        Assert.Equal("old", await ReadKeyAsync());

        Assert.Contains("Variable  nomad/jobs/shop", await region.Api.PbmAsync("remove -yes shop"), StringComparison.Ordinal);
        await region.Api.PbmAsync("var get nomad/jobs/shop", 1);
        await region.Api.PbmAsync("remove -restore shop");
        Assert.Equal("old", await ReadKeyAsync());
    }

    [Fact]
    public async Task A_commit_that_was_undone_is_deployed_again_only_with_force()
    {
        var file = region.Write("committed", FreePorts.Take(1)[0]);
        using var repository = new TemporaryFolder("pbm-undone-");
        var copy = repository.At(Path.GetFileName(file));
        File.Copy(file, copy);
        await BaseImage.RunAsync("git", "init", repository.Path);
        foreach (var release in (string[])["1", "2"])
        {
            await BaseImage.RunAsync("bash", "-euc", Commit, "bash", repository.Path, $"Release {release}");
            await region.UpAsync(copy, 0, "-var", $"release={release}");
        }

        await region.Api.PbmAsync("undo -yes committed");

        Assert.Contains("Release 2 was deployed and then undone", await region.UpAsync(copy, 1, "-var", "release=2"), StringComparison.Ordinal);
        await region.UpAsync(copy, 0, "-var", "release=2", "-force");
    }

    [Fact]
    public async Task A_job_is_called_stopped_when_its_tasks_have_ended()
    {
        await region.UpAsync(region.Write("leaving", FreePorts.Take(1)[0]), 0);

        Assert.Contains("Job \"leaving\" stopped", await region.Api.PbmAsync("stop leaving"), StringComparison.Ordinal);

        Assert.DoesNotContain("running", await region.Api.PbmAsync("job allocs leaving"), StringComparison.Ordinal);
    }

    private async Task<string> ReadKeyAsync() => (await region.Api.PbmAsync("var get -item key nomad/jobs/shop")).Trim();
}

using Actors.Deploy.Deploying;
using Actors.Testing;

namespace Actors.Cli.Tests.Deploy;

public sealed class SourceOriginSpecs
{
    [Theory]
    [InlineData("https://user:secret@git.test/Team/shop.git", "git.test/team/shop")]
    [InlineData("git@git.test:team/shop.git", "git.test/team/shop")]
    [InlineData("ssh://git@git.test:2222/team/shop/", "git.test/team/shop")]
    [InlineData("/srv/git/shop.git", null)]
    [InlineData("../shop", null)]
    [InlineData("", null)]
    public void A_remote_has_one_name_without_credentials(string address, string? name) => Assert.Equal(name, SourceOrigin.NameOfRemote(address));

    [Fact]
    public async Task A_deployment_does_not_write_the_index_of_the_repository()
    {
        using var folder = new TemporaryFolder("pbm-origin-");
        await BaseImage.RunAsync("sh", "-ec", "cd \"$0\"; git init; echo text >file; git add --force file; touch -d 2020-01-01 file", folder.Path);
        var index = await File.ReadAllBytesAsync(folder.At(".git", "index"));

        await SourceOrigin.FindAsync(folder.Path, _ => null, CancellationToken.None);

        Assert.Equal(index, await File.ReadAllBytesAsync(folder.At(".git", "index")));
    }
}

using Actors.Deploy.Deploying;
using Actors.Testing;

namespace Actors.Cli.Tests.Deploy;

public sealed class SourceOriginSpecs
{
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

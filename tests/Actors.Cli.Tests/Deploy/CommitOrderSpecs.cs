using Actors.Deploy.Deploying;
using Actors.Testing;

namespace Actors.Cli.Tests.Deploy;

public sealed class CommitOrderSpecs
{
    [Fact]
    public async Task Only_an_earlier_commit_without_changes_may_be_overtaken()
    {
        using var folder = new TemporaryFolder("pbm-commits-");
        await GitAsync("init");
        var (first, second, third) = (await CommitAsync(), await CommitAsync(), await CommitAsync());
        await GitAsync("checkout", "HEAD~1");

        Assert.True(await IsEarlierAsync(first));
        foreach (var other in (string[])[second, third, $"{first} (with changes)", "0123abc Unknown here", "--help", ""])
            Assert.False(await IsEarlierAsync(other), other);

        Task<bool> IsEarlierAsync(string commit) => SourceOrigin.IsEarlierCommitAsync(folder.Path, commit, default);

        async Task GitAsync(params string[] arguments) => Assert.NotNull(await SourceOrigin.GitAsync(folder.Path, default, arguments));

        async Task<string> CommitAsync()
        {
            await GitAsync("-c", "user.name=test", "-c", "user.email=test@shop.test", "commit", "--allow-empty", "-m", "Change");
            return (await SourceOrigin.FindAsync(folder.Path, _ => null, default)).Commit!;
        }
    }
}

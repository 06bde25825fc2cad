using System.Security.Cryptography;
using Actors.Server.Following;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Following;

[Needs(Need.Time)]
public sealed class GitRepositorySpecs : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new("pbm-fetch-");
    private readonly GitServer _git = new();

    private FollowSource Source => new() { Name = "prod", Id = "1", Url = _git.Url, Password = GitServer.Password };

    public Task InitializeAsync() => _git.StartAsync();

    public async Task DisposeAsync()
    {
        await _git.DisposeAsync();
        _folder.Dispose();
    }

    private Task<GitSnapshot> ReadAsync(FollowSource source, GitLimits? limits = null) =>
        new GitRepository(source, _folder.At("work dir"), limits ?? GitLimits.Default, TimeProvider.System).ReadAsync(null, CancellationToken.None);

    private async Task<string> ProblemAsync(FollowSource source, GitLimits? limits = null)
    {
        var problem = (await Assert.ThrowsAsync<GitException>(() => ReadAsync(source, limits))).Message;
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
        return problem;
    }

    private static string Noise(int bytes) => Convert.ToBase64String(RandomNumberGenerator.GetBytes(bytes));

    [Fact]
    public async Task Only_the_job_files_of_the_folder_are_read_and_links_are_not_followed()
    {
        File.WriteAllText(_git.At("private"), "not for jobs");
        Directory.CreateDirectory(_git.At("prod"));
        File.CreateSymbolicLink(_git.At("prod/link.nomad"), _git.At("private"));
        File.WriteAllBytes(_git.At("prod/utf16.nomad"), [0xFF, 0xFE, 0x6A, 0]);
        var large = Noise(200_000);
        _git.Push("Add \e[31mfiles", ("prod/sub/ä b.nomad.hcl", "\uFEFFtext"), ("prod/large.nomad", large), ("prod/notes.md", ""), ("production/other.nomad", ""), ("video", Noise(3 << 20)));

        var snapshot = await ReadAsync(Source with { Folder = "prod", Branch = "main" }, GitLimits.Default with { MaxBytes = 1 << 20 });

        Assert.Equal("Add [31mfiles", snapshot.Commit.Subject);
        Assert.Equal(
            [("prod/large.nomad", large, false), ("prod/link.nomad", "", true), ("prod/sub/ä b.nomad.hcl", "text", false), ("prod/utf16.nomad", "", true)],
            snapshot.Files.Select(file => (file.Path, file.Text, file.Problem is not null)));
    }

    [Fact]
    public async Task A_server_that_refuses_size_limits_sends_only_the_job_files_and_all_at_once()
    {
        _git.RefuseFilter("blob:limit");
        _git.Push("Add jobs", [.. Enumerable.Range(10, 30).Select(i => ($"{i}.nomad", (string?)$"job {i}")), ("video", Noise(3 << 20))]);

        var snapshot = await ReadAsync(Source, GitLimits.Default with { MaxBytes = 1 << 20 });

        Assert.Equal(Enumerable.Range(10, 30).Select(i => $"job {i}"), snapshot.Files.Select(file => file.Text));
        Assert.InRange(_git.Requests, 1, 20);
    }

    [Fact]
    public async Task A_server_that_refuses_all_filters_sends_the_whole_commit()
    {
        _git.RefuseFilter("blob:limit");
        _git.RefuseFilter("blob:none");
        _git.Push("Add a job", ("web.nomad", "text"));

        Assert.Equal("text", Assert.Single((await ReadAsync(Source)).Files).Text);
    }

    [Fact]
    public async Task Each_failure_has_its_reason_and_leaves_no_files()
    {
        Assert.Contains("no default branch", await ProblemAsync(Source), StringComparison.Ordinal);
        _git.Push("Add noise", [.. Enumerable.Range(0, 30).Select(i => ($"noise-{i}", (string?)Noise(60_000)))]);

        Assert.Contains("no branch \"next\"", await ProblemAsync(Source with { Branch = "next" }), StringComparison.Ordinal);
        Assert.Contains("refused the credentials", await ProblemAsync(Source with { Password = "wrong" }), StringComparison.Ordinal);
        Assert.Contains("Redirects are not followed", await ProblemAsync(Source with { Url = $"http://{_git.Host}/moved.git" }), StringComparison.Ordinal);
        Assert.Contains("not allowed", await ProblemAsync(Source with { Url = $"file://{_git.At("")}" }), StringComparison.Ordinal);
        Assert.Contains("larger than 1 MiB", await ProblemAsync(Source, GitLimits.Default with { MaxBytes = 1 << 20 }), StringComparison.Ordinal);
        _git.Hangs = true;
        Assert.Contains("did not finish within 1 s", await ProblemAsync(Source, GitLimits.Default with { Deadline = TimeSpan.FromSeconds(1) }), StringComparison.Ordinal);
    }
}

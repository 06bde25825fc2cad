using Actors.Contracts.Link;
using Actors.Ingress;
using Actors.Testing;
using Xunit;

namespace Actors.Proxy.Tests;

public sealed class AccessLogTests
{
    [Fact]
    public async Task A_request_is_one_line_of_its_job_without_its_query()
    {
        await using var proxy = await RunningProxy.StartAsync();
        var web = RunningProxy.Instance("web", await proxy.ServeAsync("web"), ("ingress", "http://shop.test"));
        await proxy.TellAsync(web, RunningProxy.Instance("closed", 1, ("ingress", "http://closed.test"), ("ingress_allow", "192.0.2.0/24")));
        using var client = proxy.Client();

        await client.GetStringAsync("http://shop.test/a%0Ab%09c?token=secret");
        await client.GetAsync("http://closed.test/");

        var files = new AccessLogFiles(proxy.Folder);
        var lines = await Eventually.BecomesAsync(() => Task.FromResult(Search(web.JobId.Id)), found => found.Count > 0, "the request is logged");
        Assert.Equal(web.AllocationId.ToString(), lines[0].Allocation);
        Assert.Matches(@"^127\.0\.0\.1 GET shop\.test/a%0Ab%09c 200 \d+ms$", lines[0].Text);
        await Eventually.IsSoAsync(
            () => Task.FromResult(Search("closed").Concat(Search(web.JobId.Id)).Any(line => line.Text.Contains("closed.test/ 403", StringComparison.Ordinal))),
            "the refusal is logged");

        IReadOnlyList<FoundLine> Search(string job) => files.Search(new LogSearch("default", job, 10), default).Lines;
    }

    [Fact]
    public void The_oldest_files_of_a_job_are_deleted_when_it_has_too_many_and_all_after_a_week()
    {
        using var folder = new TemporaryFolder("access-");
        var (files, now) = (new AccessLogFiles(folder.Path), DateTimeOffset.UtcNow);
        var written = Enumerable.Range(0, 7).Select(second => Write(files.Begin("default", "shop", now.AddSeconds(second)))).ToList();

        Assert.Equal(written[2..], written.Where(File.Exists));
        files.Prune(now.AddDays(8));
        Assert.DoesNotContain(written, File.Exists);

        static string Write(string path)
        {
            File.WriteAllBytes(path, new byte[AccessLogFiles.MaxFileBytes]);
            return path;
        }
    }
}

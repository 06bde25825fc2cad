using System.Text.Json.Nodes;
using Actors.Contracts.Jobs;
using Actors.Server.Releases;
using Actors.State.Jobs;

namespace Actors.Api.Tests.Changes;

/// <summary>The servers refuse a version that would damage or take over data, whoever sends it. The shop's latest release has a breaking migration.</summary>
public sealed class DataGuardTests(ChangeHost host) : IClassFixture<ChangeHost>
{
    [Theory]
    [InlineData("jobs")]
    [InlineData("job/shop/plan")]
    [InlineData("job/shop/revert")]
    public async Task Code_that_lacks_a_breaking_migration_is_refused(string route)
    {
        var shop = await ChangingShop.StartAsync(host);
        var version = shop.Job!.Job.Version;

        var refusal = await shop.TryAsync(HttpMethod.Put, route, route.EndsWith("revert") ? """{"JobID": "shop", "JobVersion": 0}""" : shop.Define("3_Other"));

        Assert.Contains("2_Drop (drops a column)", refusal);
        Assert.Contains("use -data", refusal);
        Assert.Equal(version, shop.Job!.Job.Version);
    }

    [Fact]
    public async Task The_data_from_before_the_migration_can_follow_such_code_many_releases_later()
    {
        var shop = await ChangingShop.StartAsync(host);
        await shop.Get<ReleaseRecords>().ChangeAsync(ChangingShop.Id, (_, record) => record.WithEach(release => release with { WatchedFrom = shop.Now }), default);
        shop.Node.KeptMigrations = ["2_Drop"];
        await shop.DeployAsync(WithMeta(shop.Define(""), "keep_migrations", "2_Drop"));
        for (var release = 0; release < 12; release++) await shop.DeployAsync(WithMeta(shop.Define(""), "build", $"{release}"));
        Assert.Contains("pbm undo -data", (string?)(await shop.GetAsync("job/shop/release"))["SchemaNote"]);

        await shop.BeginAsync(AppChangeKind.Undo);
        await shop.SettleAsync();

        Assert.Equal(AppChangePhase.Done, shop.Change.Phase);
        Assert.Equal("11", shop.Job!.Job.Meta["build"]);
        Assert.DoesNotContain("2_Drop", shop.Files.Migrations);
    }

    [Fact]
    public async Task Without_a_backup_target_an_undo_returns_to_a_copy_on_the_node()
    {
        var shop = await ChangingShop.StartAsync(host, ShopSetUp.NoTarget);
        Assert.Contains("2_Drop", shop.Files.Migrations);

        await shop.BeginAsync(AppChangeKind.Undo);
        await shop.SettleAsync();

        Assert.Equal(AppChangePhase.Done, shop.Change.Phase);
        Assert.Equal(["1_First"], shop.Files.Migrations);
    }

    [Fact]
    public async Task Another_job_may_write_to_the_files_of_a_database_only_while_that_is_stopped()
    {
        var shop = await ChangingShop.StartAsync(host);
        var second = shop.Define("", id: "test").Replace("test--db", "shop--db").Replace("test--web", "shop--web");

        Assert.Contains("Job shop is the single writer of volume shop--db", await shop.TryAsync(HttpMethod.Put, "jobs", second));
        Assert.Null(await shop.TryAsync(HttpMethod.Put, "job/test/plan", second.Replace("\"Type\": \"host\"", "\"Type\": \"host\", \"ReadOnly\": true")));

        Assert.Null(await shop.TryAsync(HttpMethod.Delete, "job/shop"));
        var stopped = shop.Job!.Job.Version;
        Assert.Null(await shop.TryAsync(HttpMethod.Put, "jobs", second));
        var start = $$"""{"JobID": "shop", "JobVersion": {{stopped - 1}}}""";
        Assert.Contains("Job test is the single writer", await shop.TryAsync(HttpMethod.Put, "job/shop/revert", start));
    }

    [Theory]
    [InlineData("git.test/team/other,bbbb", false, true)]
    [InlineData("git.test/team/other", false, true)]
    [InlineData("git.test/team/other,bbbb", true, false)]
    [InlineData("git.test/team/moved,aaaa", false, false)]
    [InlineData("git.test/team/shop", false, false)]
    [InlineData("", false, false)]
    public async Task An_unrelated_repository_takes_a_job_over_only_by_force(string repository, bool forces, bool isRefused)
    {
        var shop = await ChangingShop.StartAsync(host);
        var definition = WithMeta(shop.Define(ChangingShop.Breaking), "build", "1");
        await shop.DeployAsync(WithMeta(definition, "source_repository", "git.test/team/shop,aaaa"));

        var meta = JobRepositories.With(shop.Job!.Job, new Job(), repository.Split(',', StringSplitOptions.RemoveEmptyEntries), forces).Meta;
        var refusal = await shop.TryAsync(HttpMethod.Put, "jobs", meta.Aggregate(shop.Define(ChangingShop.Breaking), (job, item) => WithMeta(job, item.Key, item.Value)));

        Assert.Equal(isRefused, refusal?.Contains("another repository, git.test/team/shop") == true);
        Assert.Equal(isRefused, shop.Job!.Job.Meta.ContainsKey("build"));
    }

    private static string WithMeta(string definition, string key, string value)
    {
        var request = JsonNode.Parse(definition)!;
        (request["Job"]!["Meta"] ??= new JsonObject())[key] = value;
        return request.ToJsonString();
    }
}

using System.Text.Json;
using Actors.Contracts.Jobs;
using Actors.Deploy;
using Actors.Deploy.Deploying;
using Actors.Deploy.Jobs;
using Actors.Deploy.Promoting;
using Actors.JobSpec;

namespace Actors.Cli.Tests.Deploy;

public sealed class PromotionSpecs : TestSource
{
    private const string Settings = "service \"db\" { image = \"postgres:17\" }\nservice \"cache\" { image = \"memcached:1.6\" }";

    private static readonly BuiltService Shop = Web(dotnet: Configured("ConnectionStrings:Main=Host=localhost") with
    {
        Version = 10,
        HasHubs = true,
        HasMigrations = true,
        Migrations = [new("1_DropText", "drops a column")],
        LocalUris = [new("http://localhost:5001")],
        Packages = new HashSet<string> { "Npgsql" },
    });

    [Fact]
    public void A_recorded_build_gives_the_same_job()
    {
        var json = JsonSerializer.Serialize(Record([]), BuildJson.Default.BuildRecord);

        var read = Assert.Single(JsonSerializer.Deserialize(json, BuildJson.Default.BuildRecord)!.Services).Built;

        Assert.Equal(Map(Target(Settings), Shop), Map(Target(Settings), read));
        Assert.Equal(Shop.Dotnet!.Migrations, read.Dotnet!.Migrations);
    }

    [Fact]
    public void A_record_belongs_to_one_build_however_its_job_is_scaled()
    {
        var job = Map(Target(Settings), Shop);
        var scaled = JobCanonicalizer.Canonicalize(job with { TaskGroups = job.TaskGroups.Map(group => group with { Count = 0 }) });
        var rebuilt = Map(Target(Settings), Shop with { Image = Shop.Image with { Digest = $"sha256:{new string('b', 64)}" } });

        Assert.Equal(BuildRecords.TagOf(job), BuildRecords.TagOf(scaled));
        Assert.NotEqual(BuildRecords.TagOf(job), BuildRecords.TagOf(rebuilt));
    }

    [Theory]
    [InlineData("")]
    [InlineData("service \"web\" { build_env = { API = \"https://shop.test\" } }")]
    public void Another_build_env_is_refused(string settings)
    {
        var promotion = new Promotion("staging", source: null!, new Job(), Record(new() { ["API"] = "/api" }));
        var services = promotion.Take("web", _ => true).Services;
        promotion.CheckBuildEnv(services, Target("service \"web\" { build_env = { API = \"/api\" } }").Settings);

        var refusal = Assert.Throws<DeployException>(() => promotion.CheckBuildEnv(services, Target(settings).Settings));

        Assert.Contains("differs from that of staging: API", refusal.Message);
    }

    [Fact]
    public void Only_a_database_may_have_another_prebuilt_image()
    {
        var promotion = new Promotion("staging", source: null!, Map(Target(Settings), Shop), Record([]));
        var notes = new List<string>();

        promotion.CheckPrebuiltImages(Map(Target(Settings.Replace(":17", ":16")), Shop), notes.Add);

        Assert.Equal(["db gets the image postgres:16, but staging runs postgres:17."], notes);
        Assert.Throws<DeployException>(() => promotion.CheckPrebuiltImages(Map(Target(Settings.Replace("1.6", "1.5")), Shop), notes.Add));
    }

    [Fact]
    public void A_checkout_of_another_commit_needs_force()
    {
        var promotion = new Promotion("staging", source: null!, new Job(), Record([])) { Commit = "3f2a91c0 Add gift cards" };
        var notes = new List<string>();

        Check("3f2a91c Add gift cards", isForced: false);
        Assert.Empty(notes);
        Assert.Contains("git checkout 3f2a91c0", Assert.Throws<DeployException>(() => Check("77b0d1e Add coupons", isForced: false)).Message);
        Check("77b0d1e Add coupons", isForced: true);
        Assert.Single(notes);

        void Check(string commit, bool isForced) => promotion.CheckCheckout(new SourceOrigin(commit, "ci", IsForUser: false), isForced, notes.Add);
    }

    [Fact]
    public void A_clean_checkout_is_told_that_the_source_has_uncommitted_changes()
    {
        var promotion = new Promotion("staging", source: null!, new Job(), Record([])) { Commit = "3f2a91c Add gift cards (with changes)" };
        var notes = new List<string>();

        promotion.CheckCheckout(new SourceOrigin("3f2a91c Add gift cards", "ci", IsForUser: false), isForced: false, notes.Add);

        Assert.Contains("may differ from those that staging runs", Assert.Single(notes));
    }

    private static BuildRecord Record(Dictionary<string, string> buildEnv) =>
        new() { Services = [new RecordedService(Shop, [], buildEnv, "docker", IsSite: false, IsAdded: false)] };
}

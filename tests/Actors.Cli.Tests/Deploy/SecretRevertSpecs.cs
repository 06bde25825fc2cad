using Actors.Contracts.Jobs;
using Actors.Deploy.Compose;
using Actors.Deploy.Deploying;
using Actors.Deploy.Jobs;

namespace Actors.Cli.Tests.Deploy;

public sealed class SecretRevertSpecs : TestCompose
{
    private const string OfWeb = "nomad/jobs/shop/web";
    private const string Project = """
        services:
          web: { image: web, environment: [API_KEY, MAIL_PASSWORD, STORE_URL, STORE_PW, DB_SECRET] }
          db: { image: "postgres:17", environment: [ROOT_SECRET], volumes: ["data:/var/lib/postgresql/data"] }
        volumes: { data: {} }
        """;

    private readonly MemoryVariables _region = new();
    private readonly List<string> _notes = [];
    private Job? _running;

    public SecretRevertSpecs()
    {
        foreach (var name in (string[])["API_KEY", "MAIL_PASSWORD", "ROOT_SECRET", "STORE_PW", "DB_SECRET"])
            Variables[name] = "first";
        Variables["STORE_URL"] = "postgres://shop:first@db.test/shop";

        // In a region, no two variables have the same version.
        _region.Stored[OfWeb] = new StoredItems(new Dictionary<string, string>(), 100);
    }

    private string Key => _region.Stored[OfWeb].Items["API_KEY"];

    [Fact]
    public async Task Each_failed_deployment_restores_the_secret_and_a_corrected_one_replaces_it()
    {
        await DeployAsync("first");
        foreach (var typo in (string[])["typo", "typo", "another"])
        {
            var revert = await DeployAsync(typo);
            Assert.Equal(typo, Key);
            await revert();
            Assert.Equal("first", Key);
        }

        await DeployAsync("second");
        Assert.Equal("second", Key);
    }

    [Theory]
    [InlineData("MAIL_PASSWORD")]
    [InlineData("STORE_URL")]
    [InlineData("STORE_PW")]
    [InlineData("DB_SECRET")]
    [InlineData("ROOT_SECRET")]
    public async Task Nothing_returns_if_the_password_of_a_database_may_have_changed(string name)
    {
        await DeployAsync("first");
        Variables[name] = Variables[name].Replace("first", "second", StringComparison.Ordinal);
        var revert = await DeployAsync("typo");
        var stored = _region.Stored.ToList();

        await revert();

        Assert.Equal(stored, _region.Stored.ToList());
        Assert.Contains("was not rolled back", _notes[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_value_that_a_person_has_set_meanwhile_stays()
    {
        await DeployAsync("first");
        var revert = await DeployAsync("typo");
        await _region.WriteAsync(OfWeb, _region.Stored[OfWeb] with { Items = new Dictionary<string, string> { ["API_KEY"] = "chosen" } });

        await revert();

        Assert.Equal("chosen", Key);
    }

    [Fact]
    public async Task The_value_of_an_earlier_failed_deployment_does_not_return()
    {
        await DeployAsync("first");
        await DeployAsync("typo");
        var revert = await DeployAsync("second");

        await revert();

        Assert.Equal("second", Key);
    }

    /// <returns>What follows if the region reverts the job to its first version.</returns>
    private async Task<Func<Task>> DeployAsync(string key)
    {
        Variables["API_KEY"] = key;
        var project = Valid(Project);
        var secrets = new RegionSecrets(_region, "shop", "default", "pbm up");
        await secrets.ReadRecordAsync(_running);
        foreach (var secret in project.Secrets)
            await secrets.ReadAsync(secret.Path);
        var plan = await secrets.PlanAsync(project.Secrets, []);
        await secrets.StoreAsync(plan.Changes, (_, _) => { });

        var job = ComposeJob.WithSecretVersions(project, secrets.VersionsOf(project.Secrets));
        var release = new Release(new JobDocument(job, new JobSubmission { Source = "" })) { Secrets = project.Secrets };
        await secrets.StoreRecordAsync(release, _notes.Add);
        _running ??= job;
        var revert = new SecretRevert(_region, secrets, _running, _notes.Add);
        return () => revert.RunAsync(job, plan.Replacing);
    }
}

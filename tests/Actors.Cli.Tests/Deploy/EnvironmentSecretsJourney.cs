using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Deploy;

/// <summary>The agent has no container engine, so nothing starts. The test reads the variable that the service would read.</summary>
[Needs(Need.Time)]
public sealed class EnvironmentSecretsJourney : TestCompose
{
    private const string OfWeb = "nomad/jobs/shop/web";
    private const string Record = "nomad/jobs/shop/~deployed";
    private const string Forget = $"var purge {Record}";

    private TestAgent _agent = null!;

    [Fact]
    public async Task A_secret_reaches_its_environment_and_stays_until_somebody_changes_it()
    {
        Write("agent.hocon", "actors.client { cloud-metadata = \"\", driver-allowlist = [raw_exec] }");
        await using var agent = _agent = await TestAgent.StartDevAsync(Folder.At("data"), "-config", Folder.At("agent.hocon"));
        Write("shop/compose.yaml", Service("env_file: web.env\n    environment: [STRIPE_KEY, 'DATABASE_URL=${URL}', 'COLOR=${COLOR}']"));
        Write("shop/deploy.hcl", "environment \"staging\" { namespace = \"staging\" }");
        Write("shop/web.env", "MAIL_TOKEN=live");
        WriteKey("live");
        await PbmAsync("namespace apply staging");
        await UpAsync();

        await ImportForStagingAsync();
        await RotateAsync();
        await RotateWithoutRecordAsync();
        await AlternateWithUnrecordedDeploymentsAsync();
        await RefuseUnrecordedItemAsync();
    }

    private async Task ImportForStagingAsync()
    {
        await PbmAsync("var set -namespace staging nomad/jobs/shop MAIL_TOKEN=test COLOR=red");
        Assert.Contains("reads COLOR from", await UpAsync("-env staging"), StringComparison.Ordinal);

        Write("shop/staging.env", "STRIPE_KEY=test\nDB_PASSWORD=test\nSTRIPE_KYE=test");
        var imported = await PbmAsync("var import -env staging staging.env");
        Assert.Contains("No service of job \"shop\" reads STRIPE_KYE from", imported, StringComparison.Ordinal);
        Assert.Contains("To give DB_PASSWORD, STRIPE_KEY to the running services", imported, StringComparison.Ordinal);
        await UpAsync("-env staging");
        Assert.Equal("test", await ReadAsync("STRIPE_KEY", "staging"));
        Assert.Equal("test", await ReadAsync("MAIL_TOKEN", "staging"));
        Assert.Equal("postgres://shop:test@db.test/shop", await ReadAsync("DATABASE_URL", "staging"));
        Assert.Equal("live", await ReadAsync("STRIPE_KEY"));
        Assert.Contains("web: unchanged", await UpAsync("-env staging"), StringComparison.Ordinal);

        await PbmAsync("var set nomad/jobs/shop STRIPE_KEY=${OTHER}");
        Assert.Contains("not replaced there", await PbmAsync("up -driver docker", exitCode: 1), StringComparison.Ordinal);
        await PbmAsync("var set -remove STRIPE_KEY nomad/jobs/shop");
    }

    private async Task RotateAsync()
    {
        Assert.DoesNotContain("No service", await PbmAsync($"var set {OfWeb} STRIPE_KEY=rotated"), StringComparison.Ordinal);
        Assert.Contains($"STRIPE_KEY: what was set in the variable {OfWeb} wins", await UpAsync(), StringComparison.Ordinal);
        await ExpectAfterUpAsync(local: "live", "rotated");
        await ExpectAfterUpAsync(local: "of-a-colleague", "rotated");
        await ExpectAfterUpAsync(local: "rotated", "rotated");
        await ExpectAfterUpAsync(local: "next", "next");
    }

    private async Task RotateWithoutRecordAsync()
    {
        await PbmAsync(Forget);
        Assert.Contains("web: unchanged", await UpAsync(), StringComparison.Ordinal);
        await PbmAsync(Forget);
        await ExpectAfterUpAsync(local: "deployed", "deployed");
        await PbmAsync(Forget);
        await PbmAsync($"var set {OfWeb} STRIPE_KEY=rotated");
        await ExpectAfterUpAsync(local: "deployed", "rotated");
        await ExpectAfterUpAsync(local: "deployed", "rotated");
    }

    private async Task AlternateWithUnrecordedDeploymentsAsync()
    {
        await UpWithoutRecordingAsync("one");
        await ExpectAfterUpAsync(local: "two", "two");
        await UpWithoutRecordingAsync("three");
        await ExpectAfterUpAsync(local: "four", "four");
        await UpWithoutRecordingAsync("five");
        await ExpectAfterUpAsync(local: "four", "five");
    }

    private async Task RefuseUnrecordedItemAsync()
    {
        await PbmAsync("var set nomad/jobs/shop STRIPE_KEY=imported");
        await PbmAsync("job scale -detach shop web 2");
        await PbmAsync(Forget);
        Assert.Contains("pbm var set nomad/jobs/shop STRIPE_KEY=<value>", await PbmAsync("up -yes -detach -driver docker", exitCode: 1));
        Assert.Equal("five", await ReadAsync("STRIPE_KEY"));
        await PbmAsync("var set nomad/jobs/shop STRIPE_KEY=chosen");
        await ExpectAfterUpAsync(local: "six", "chosen");
    }

    // A token that may not use the record replaces every value, and leaves the record as it is.
    private async Task UpWithoutRecordingAsync(string key)
    {
        var record = await _agent.Api.GetAsync($"/v1/var/{Record}");
        await PbmAsync(Forget);
        await ExpectAfterUpAsync(key, key);
        await _agent.Api.PutAsync($"/v1/var/{Record}", record);
    }

    private async Task ExpectAfterUpAsync(string local, string expected)
    {
        WriteKey(local);
        await UpAsync();
        Assert.Equal(expected, await ReadAsync("STRIPE_KEY"));
    }

    private void WriteKey(string key) =>
        Write("shop/.env", $"STRIPE_KEY={key}\nCOLOR=blue\nDB_PASSWORD=live\nURL=postgres://shop:${{DB_PASSWORD}}@db.test/shop");

    private async Task<string> ReadAsync(string key, string jobNamespace = "default") =>
        (string)(await _agent.Api.GetAsync($"/v1/var/{OfWeb}?namespace={jobNamespace}"))["Items"]![key]!;

    private Task<string> UpAsync(string flags = "") => PbmAsync($"up -yes -detach -driver docker {flags}".Trim());

    private async Task<string> PbmAsync(string command, int exitCode = 0)
    {
        var environment = new Dictionary<string, string> { ["NOMAD_ADDR"] = $"http://{_agent.Api.Address}" };
        var run = await PbmRun.InProcessAsync(command.Split(' '), environment: environment, workingDirectory: Folder.At("shop"));
        Assert.True(run.ExitCode == exitCode, $"pbm {command}\n{run.Output}{run.Error}");
        return run.Output + run.Error;
    }
}

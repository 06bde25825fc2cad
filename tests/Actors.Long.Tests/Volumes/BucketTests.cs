using Actors.Testing;
using Actors.Testing.Machines;
using Actors.Testing.Volumes;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Volumes;

public sealed class BucketFixture : IAsyncLifetime
{
    public SeaweedBucket Store { get; } = new();

    public Task InitializeAsync() =>
        Eventually.Despite<ProgramFailedException>().BecomesAsync(
            () => VolumeRegion.ShellAsync($"curl -fsS -X PUT -d x {Store.Filer}/exists"), _ => true, "the bucket exists");

    public async Task DisposeAsync() => await Store.DisposeAsync();
}

/// <summary>Backups in a bucket of SeaweedFS: hooks, dumps, copies, damage and an outage.</summary>
public sealed class BucketTests(BucketFixture bucket, ITestOutputHelper output)
    : BankCase(output, isReplicated: false, bucket.Store.BackupSettings), IClassFixture<BucketFixture>
{
    [Fact]
    public async Task Backups_in_a_bucket_restore_a_region_and_damage_or_an_outage_raises_an_alert()
    {
        using var alerts = new AlertReceiver("127.0.0.1");
        await Bank.OpenAsync(scale: 1);
        await File.WriteAllTextAsync(Region.At("url"), alerts.Url);
        await Region.PbmAsync($"alert set -url-file {Region.At("url")}");

        var saved = await Steps.BackUpUnderLoadAsync();
        await Steps.RestoreWithResticAloneAsync("export AWS_ACCESS_KEY_ID=key AWS_SECRET_ACCESS_KEY=secret");
        await Steps.RecoverRegionAsync(saved);
        await Region.PbmAsync("volume verify bank");
        await DumpAsync();

        var packs = $"{bucket.Store.Filer}/region/volumes/{(await Bank.ReadVolumeAsync("wal"))["ID"]}/data";
        await VolumeRegion.ShellAsync($$"""
            list() { curl -fsS -H 'Accept: application/json' "$1/" | jq -r '.Entries[].FullPath | split("/")[-1]'; }
            for folder in $(list {{packs}}); do
              for pack in $(list {{packs}}/$folder); do
                curl -fsS {{packs}}/$folder/$pack | tr a b | curl -fsS -X PUT --data-binary @- {{packs}}/$folder/$pack
              done
            done
            """);
        alerts.Clear();
        await Region.PbmAsync("volume verify wal", exitCode: 1);

        // The alert may be sent as soon as the backup is marked as unreadable, which is before the verification ends.
        await WaitForAlertAsync(alerts, "The backups of volume wal need attention");
        Assert.Matches("The last verification failed|could not be read", alerts.Text);

        await bucket.Store.KillAsync();
        await Region.PbmAsync("volume backup bank", exitCode: 1);
        await WaitForAlertAsync(alerts, "The last backup failed");
        Assert.Contains("The last backup failed", await Region.PbmAsync("status"));
        await Region.PbmAsync("volume status bank");
    }

    private async Task DumpAsync()
    {
        await Bank.ConfigureAsync($"""
            before = ["/bin/touch", "/bank/before"]
            after  = ["/bin/mv", "/bank/before", "/bank/after"]
            dump   = ["{Bank.Programs}/pg_dumpall", "-h", "127.0.0.1", "-p", "{Region.TaskPort(await Bank.FindNodeAsync())}", "-U", "bank"]
            """);
        await Region.PbmAsync("volume backup bank");
        Assert.Contains("is a dump", await Region.PbmAsync("volume restore -yes bank", exitCode: 1));
        await Region.PbmAsync("volume restore -as staging bank");
        await Region.PbmAsync($"volume export staging {Region.At("staging.tar")}");
        await VolumeRegion.ShellAsync(
            $"test -e {await Bank.FindDirectoryAsync()}/after; tar -xOf {Region.At("staging.tar")} ./dump | grep -c pgbench_accounts");
    }

    private static Task WaitForAlertAsync(AlertReceiver alerts, string part) => Eventually.BecomesAsync(
        () => Task.FromResult(alerts.Text), text => text.Contains(part, StringComparison.Ordinal), $"an alert says \"{part}\"", VolumeRegion.Patience);
}

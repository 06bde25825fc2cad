using Actors.Testing.Machines;
using Actors.Testing;
using Actors.Testing.Volumes;

namespace Actors.Benchmarks.Volumes;

/// <summary>Backups in a bucket of SeaweedFS, whose program <c>weed</c> must be in the PATH: hooks, dumps, copies, damage and an outage.</summary>
internal sealed class BucketFaults : IAsyncDisposable
{
    private readonly AlertReceiver _alerts = new("127.0.0.1");
    private readonly SeaweedBucket _store = new();

    public string Settings => _store.BackupSettings;

    public async Task RunAsync(VolumeRegion region, Bank bank)
    {
        var steps = new BankSteps(region, bank);
        await Eventually.BecomesAsync(() => VolumeRegion.ShellAsync($"curl -fsS -X PUT -d x {_store.Filer}/exists"), _ => true, "the bucket exists");
        await File.WriteAllTextAsync(region.At("url"), _alerts.Url);
        await region.PbmAsync($"alert set -url-file {region.At("url")}");

        var saved = await steps.BackUpUnderLoadAsync();
        await steps.RestoreWithResticAloneAsync("export AWS_ACCESS_KEY_ID=key AWS_SECRET_ACCESS_KEY=secret");
        await steps.RecoverRegionAsync(saved);
        await region.PbmAsync("volume verify bank");
        await DumpAsync(region, bank);

        var packs = $"{_store.Filer}/region/volumes/{(await bank.ReadVolumeAsync("wal"))["ID"]}/data";
        await VolumeRegion.ShellAsync($$"""
            list() { curl -fsS -H 'Accept: application/json' "$1/" | jq -r '.Entries[].FullPath | split("/")[-1]'; }
            for folder in $(list {{packs}}); do
              for pack in $(list {{packs}}/$folder); do
                curl -fsS {{packs}}/$folder/$pack | tr a b | curl -fsS -X PUT --data-binary @- {{packs}}/$folder/$pack
              done
            done
            """);
        await region.PbmAsync("volume verify wal", exitCode: 1);
        await WaitForAlertAsync("The last verification failed");

        await _store.KillAsync();
        await region.PbmAsync("volume backup bank", exitCode: 1);
        await WaitForAlertAsync("The last backup failed");
        BankSteps.Expect(await region.PbmAsync("status"), "The last backup failed");
        await region.PbmAsync("volume status bank");
    }

    public async ValueTask DisposeAsync()
    {
        await _store.DisposeAsync();
        _alerts.Dispose();
    }

    private static async Task DumpAsync(VolumeRegion region, Bank bank)
    {
        await bank.ConfigureAsync($"""
            before = ["/bin/touch", "/bank/before"]
            after  = ["/bin/mv", "/bank/before", "/bank/after"]
            dump   = ["{Bank.Programs}/pg_dumpall", "-h", "127.0.0.1", "-p", "{region.TaskPort(await bank.FindNodeAsync())}", "-U", "bank"]
            """);
        await region.PbmAsync("volume backup bank");
        BankSteps.Expect(await region.PbmAsync("volume restore -yes bank", exitCode: 1), "is a dump");
        await region.PbmAsync("volume restore -as staging bank");
        await region.PbmAsync($"volume export staging {region.At("staging.tar")}");
        await VolumeRegion.ShellAsync(
            $"test -e {await bank.FindDirectoryAsync()}/after; tar -xOf {region.At("staging.tar")} ./dump | grep -c pgbench_accounts");
    }

    private async Task WaitForAlertAsync(string part) => Console.WriteLine("== Alerts: " + await Eventually.BecomesAsync(
        () => Task.FromResult(_alerts.Text), text => text.Contains(part, StringComparison.Ordinal), $"an alert says \"{part}\"", VolumeRegion.Patience));
}

using Actors.Testing.Machines;
using Actors.Testing;
using Actors.Testing.Volumes;

namespace Actors.Benchmarks.Volumes;

/// <summary>Backups in a bucket of SeaweedFS, whose program <c>weed</c> must be in the PATH: hooks, dumps, copies, damage and an outage.</summary>
internal sealed class BucketFaults : IAsyncDisposable
{
    private const string Identities = """
        {"identities":[{"name":"actors","credentials":[{"accessKey":"key","secretKey":"secret"}],"actions":["Admin","Read","Write","List"]}]}
        """;

    private readonly TemporaryFolder _folder = new("seaweed-");
    private readonly AlertReceiver _alerts = new("127.0.0.1");
    private readonly int[] _ports = FreePorts.Take(8);
    private readonly PbmProcess _store;

    public BucketFaults()
    {
        File.WriteAllText(_folder.At("s3.json"), Identities);
        var ports = ((string[])["s3", "master", "volume", "filer"])
            .Select((part, i) => $"-{part}.port={_ports[2 * i]} -{part}.port.grpc={_ports[(2 * i) + 1]}");
        var arguments = $"server -dir={_folder.Path} -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=20 "
            + $"-s3 -s3.config={_folder.At("s3.json")} -s3.port.iceberg=0 {string.Join(' ', ports)}";
        _store = PbmProcess.StartProgram("weed", arguments.Split(' '));
    }

    public string Settings => $$"""
        server.backups { target = "s3://backups/region", s3 { endpoint = "http://127.0.0.1:{{_ports[0]}}", access-key-id = key, secret-access-key = secret } }
        """;

    private string Filer => $"http://127.0.0.1:{_ports[6]}/buckets/backups";

    public async Task RunAsync(VolumeRegion region, Bank bank)
    {
        var steps = new BankSteps(region, bank);
        await Eventually.BecomesAsync(() => VolumeRegion.ShellAsync($"curl -fsS -X PUT -d x {Filer}/exists"), _ => true, "the bucket exists");
        await File.WriteAllTextAsync(region.At("url"), _alerts.Url);
        await region.PbmAsync($"alert set -url-file {region.At("url")}");

        var saved = await steps.BackUpUnderLoadAsync();
        await steps.RestoreWithResticAloneAsync("export AWS_ACCESS_KEY_ID=key AWS_SECRET_ACCESS_KEY=secret");
        await steps.RecoverRegionAsync(saved);
        await region.PbmAsync("volume verify bank");
        await DumpAsync(region, bank);

        var packs = $"{Filer}/region/volumes/{(await bank.ReadVolumeAsync("wal"))["ID"]}/data";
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

        await _store.KillHardAsync();
        await region.PbmAsync("volume backup bank", exitCode: 1);
        await WaitForAlertAsync("The last backup failed");
        BankSteps.Expect(await region.PbmAsync("status"), "The last backup failed");
        await region.PbmAsync("volume status bank");
    }

    public async ValueTask DisposeAsync()
    {
        await _store.DisposeAsync();
        _alerts.Dispose();
        _folder.Dispose();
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

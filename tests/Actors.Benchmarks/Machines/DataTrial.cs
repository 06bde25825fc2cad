using System.Diagnostics;
using System.Security.Cryptography;
using Actors.Testing.Machines;
using Actors.Testing;
using Actors.Testing.Volumes;

namespace Actors.Benchmarks.Machines;

/// <summary>A site with PostgreSQL keeps its rows through ordinary commands, a drain, and the loss of its machine and of all machines.</summary>
internal sealed class DataTrial(IReadOnlyList<TestMachine> machines, Laptop laptop, string package, Report report)
{
    private const string Target = "/var/backups/actors";
    private const string Authority = "/var/lib/actors/tls/ca.pem";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(3);

    private readonly List<int> _acknowledged = [];
    private int _nextRow;

    private TestMachine A => machines[0];

    private string[] Init =>
    [
        "machine", "init", "-yes", "-package", package, "-config", laptop.SiteFile, "-server-config", laptop.PathOf("servers.hocon"),
        .. machines.Select(machine => machine.Destination),
    ];

    /// <param name="outsideAddress">The address at which the machines see this program.</param>
    public async Task RunAsync(string outsideAddress)
    {
        using var alerts = new AlertReceiver(outsideAddress);
        await DeployAsync(alerts);
        await ChangeUnderLoadAsync();
        await DrainUnderLoadAsync();
        await LoseMachineAsync(alerts);
        await LoseAllMachinesAsync();
    }

    private async Task DeployAsync(AlertReceiver alerts)
    {
        report.Title("The site is deployed, with its database on c");
        await File.WriteAllTextAsync(laptop.PathOf("servers.hocon"), $"actors.server.backups.target = {Target}");
        await PbmAsync(Init);
        await A.RunAsync($"echo {alerts.Url} | pbm alert set -url-file -");
        await PbmAsync("var", "put", "bank/secret", "pin=4711");
        await PbmAsync("operator", "snapshot", "save", laptop.PathOf("before.snap"));

        var shop = laptop.PathOf("shop");
        await Programs.RunAsync("bash", Programs.Script("shop"), shop);
        await Programs.RunAsync("sed", "-i", "s/^  state:$/  state: { x-backup: { interval: 2m } }/", $"{shop}/compose.yaml");
        laptop.BuildOn(A);
        await PbmAsync("up", "-yes", shop);
        await Programs.RunAsync("sed", "-i", "s/hostname == c/hostname != a/", $"{shop}/compose.yaml");
        await PbmAsync("up", "-yes", shop);
        await QueryAsync("create table if not exists receipts (id int); select 'crea' || 'ted'", "created");
    }

    private async Task ChangeUnderLoadAsync()
    {
        report.Title("The database is scaled and renamed under load, and the region returns to a state without the site");
        var shop = laptop.PathOf("shop");
        BankSteps.Expect((await laptop.TryRunAsync("job", "scale", "shop", "db", "2")).Output, "a second instance would damage its data");

        const string Rename = "s/^  db:$/  database:\\n    networks: { default: { aliases: [db] } }/; s/^      - db$/      - database/";
        await Programs.RunAsync("sed", "-i", Rename, $"{shop}/compose.yaml");
        await UnderLoadAsync("up", "-yes", shop);
        await AuditAsync();

        await UnderLoadAsync("operator", "snapshot", "restore", laptop.PathOf("before.snap"));
        await PbmAsync("up", "-yes", shop);
        await AuditAsync();
    }

    private async Task<string> UnderLoadAsync(params string[] command)
    {
        var running = PbmAsync(command);
        while (!running.IsCompleted)
            await Task.WhenAll(InsertAsync(_nextRow++), Task.Delay(TimeSpan.FromMilliseconds(100)));
        return await running;
    }

    private async Task DrainUnderLoadAsync()
    {
        report.Title("Machine c is drained under load");
        BankSteps.Expect(await UnderLoadAsync("node", "drain", "-enable", "-yes", "c"), "Volume shop--data", "Drain complete");
        await AuditAsync();
        await PbmAsync("node", "eligibility", "-enable", "c");
        await PbmAsync("volume", "move", "-node", "c", "shop--data");
        await AuditAsync();
    }

    private async Task LoseMachineAsync(AlertReceiver alerts)
    {
        report.Title("Machine c is switched off for good");
        await PbmAsync("volume", "backup", "shop--data");
        BankSteps.Expect(await PbmAsync("why", "-if-lost", "c"), "would wait for volume shop--data", "majority");
        await machines[2].CutPowerAsync();
        await WaitForAsync("/v1/job/shop/explain", "pbm volume restore shop--data");
        BankSteps.Expect(await PbmAsync("why", "shop"), "Its last backup is from");
        report.Note(await Eventually.BecomesAsync(
            () => Task.FromResult(alerts.Text), text => text.Contains("pbm volume restore", StringComparison.Ordinal), "an alert names the command", Patience));
        await PbmAsync("volume", "restore", "-yes", "shop--data");
        await AuditAsync();
        await PbmAsync("node", "purge", "-yes", "c");
    }

    private async Task LoseAllMachinesAsync()
    {
        report.Title("All machines are deleted. Only its schedule has backed up the volume of the web service");
        await WaitForAsync("/v1/volumes/data", "\"Backups\":[{", times: 2);
        await WaitForAsync("/v1/operator/snapshot/scheduled", "\"HasLatestVolumes\":true");
        var authority = await File.ReadAllTextAsync(A.PathOf(Authority));
        await ReplaceMachinesAsync();

        await File.WriteAllTextAsync(laptop.PathOf("wrong.key"), Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        string[] withWrongKey = [.. Init, "-recover", laptop.PathOf("wrong.key")];
        BankSteps.Expect((await laptop.TryRunAsync(withWrongKey)).Output, "Check the key");
        string[] recover = [.. Init, "-recover", laptop.PathOf("contexts/prod-recovery.key")];
        BankSteps.Expect(await PbmAsync(recover), "✓ 3 nodes ready");
        await AuditAsync();
        BankSteps.Expect(await PbmAsync("var", "get", "bank/secret"), "4711");
        BankSteps.Expect(await File.ReadAllTextAsync(machines[2].PathOf(Authority)), authority);

        report.Title("A repeated command keeps newer rows, and backups continue");
        await QueryAsync("insert into receipts values (-1) returning 'ack' || id", "ack-1");
        _acknowledged.Add(-1);
        BankSteps.Expect((await laptop.TryRunAsync(withWrongKey)).Output, "a region with another key");
        await PbmAsync(recover);
        await AuditAsync();
        await PbmAsync("volume", "backup", "shop--data");
    }

    private async Task ReplaceMachinesAsync()
    {
        await Task.WhenAll(machines.Select(machine => machine.CutPowerAsync()));
        Directory.Move(A.PathOf(Target), laptop.PathOf("backups"));
        await Programs.RunAsync("rm", ["-rf", "--one-file-system", laptop.PathOf("shop"), .. machines.Select(machine => machine.PathOf(""))]);
        await TestMachine.StartAllAsync(machines, laptop);
        Directory.Move(laptop.PathOf("backups"), A.PathOf(Target));
    }

    private async Task InsertAsync(int id)
    {
        try
        {
            var page = await Visitor.QueryAsync(A, $"insert into receipts values ({id}) returning 'ack' || id");
            if (page.Contains($"ack{id}", StringComparison.Ordinal))
                _acknowledged.Add(id);
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            // The database is stopped for the last pass.
        }
    }

    private async Task AuditAsync()
    {
        // The page repeats the statement, so the statement must not contain the expected text.
        var page = await QueryAsync($"select 'fou' || 'nd=' || count(distinct id) from receipts where id in ({string.Join(',', _acknowledged)})", "found=");
        BankSteps.Expect(page, $"found={_acknowledged.Count}<");
        report.Note($"The site has all {_acknowledged.Count} acknowledged rows");
    }

    private Task<string> QueryAsync(string statement, string expected) => Eventually.BecomesAsync(
        () => Visitor.QueryAsync(A, statement), page => page.Contains(expected, StringComparison.Ordinal), "the site answers", Patience);

    private Task<string> WaitForAsync(string path, string expected, int times = 1) => Eventually.BecomesAsync(
        async () =>
        {
            await Task.Delay(LookInterval);
            return await A.RunAsync($"""curl -fsS -m 20 -H "X-Nomad-Token: $(cat /var/lib/actors/management-token)" http://127.0.0.1:4646{path}""");
        },
        text => text.AsSpan().Count(expected) >= times,
        $"{path} has {expected}",
        Patience);

    private async Task<string> PbmAsync(params string[] command)
    {
        var watch = Stopwatch.StartNew();
        var output = await laptop.RunAsync(command);
        report.Note($"pbm {string.Join(' ', command.Take(2))} took {watch.Elapsed.TotalSeconds:0} s\n{output.TrimEnd()}".ReplaceLineEndings("\n        "));
        return output;
    }
}

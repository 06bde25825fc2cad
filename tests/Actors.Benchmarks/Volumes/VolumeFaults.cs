using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Volumes;

namespace Actors.Benchmarks.Volumes;

/// <summary>Three servers with backups on their disks. Agents and restic are killed during backups and moves, and no acknowledged row may be lost.</summary>
internal sealed class VolumeFaults(VolumeRegion region, Bank bank)
{
    private readonly BankSteps _steps = new(region, bank);

    public async Task RunAsync()
    {
        var saved = await _steps.BackUpUnderLoadAsync();
        await CopyWithoutFreezeAsync();
        await _steps.RestoreInPlaceAsync(saved);

        await SurviveAsync("the agent while the database is frozen", KillFreezingAgentAsync);
        await SurviveAsync("restic", () => DuringUploadAsync(restic => VolumeRegion.ShellAsync($"kill -9 {restic}")));
        await SurviveAsync("the leader during the upload", () => DuringUploadAsync(async _ => await RestartAsync(await region.FindLeaderAsync())));
        foreach (var isStopped in (bool[])[true, false])
        {
            foreach (var victim in (string[])["source", "target", "leader"])
                await SurviveAsync($"the {victim} of a move that {(isStopped ? "stops the database" : "copies")}", () => DuringMoveAsync(victim, isStopped));
        }
    }

    /// <summary>Old backups are deleted on all servers. Then the leader's machine is lost with the database, and then the region.</summary>
    public async Task LoseServersAsync()
    {
        await bank.ConfigureAsync("max_pause = \"2m\"\nkeep_daily = 0\nkeep_weekly = 0");
        await ChangeLeaderDuringBackupAsync();
        var saved = await _steps.BackUpUnderLoadAsync();
        var exports = await region.PbmAsync("volume repository bank");
        foreach (var copy in Enumerable.Range(0, 3).Select(server => exports.Replace("backups-n0", $"backups-n{server}", StringComparison.Ordinal)))
            await VolumeRegion.ShellAsync($"{copy}\nrestic --no-cache --no-lock check --read-data; [ $(ls $RESTIC_REPOSITORY/snapshots | wc -l) = 1 ]");

        if (await region.FindLeaderAsync() is not 2 and var leader) await region.PbmAsync($"volume move -node n{leader} bank");
        await bank.AuditAsync(bank.Acknowledged);
        await _steps.LoseNodeAsync(saved);
        await region.WaitForNodesAsync();
        await _steps.RecoverRegionAsync(saved);
    }

    /// <summary>The leader stands still for longer than an election takes, as on an overloaded machine.</summary>
    private async Task ChangeLeaderDuringBackupAsync()
    {
        var leader = await region.FindLeaderAsync();
        region.Entry = (leader + 1) % 3;
        var backup = region.PbmAsync("volume backup bank");
        await WaitAsync(volume => (long?)volume["Data"]!["Operation"]?["Term"] > 0);
        await region.Agent(leader).PauseAsync();
        await Task.Delay(TimeSpan.FromSeconds(3));
        await region.Agent(leader).ResumeAsync();
        await backup;
        region.Entry = 0;
    }

    /// <summary>Shows that the audit notices what the freeze prevents: the accounts are copied before a checkpoint, and the rest after it.</summary>
    private async Task CopyWithoutFreezeAsync()
    {
        var (directory, copy) = (await bank.FindDirectoryAsync(), region.At("live"));
        var accounts = await bank.QueryAsync<string>("select pg_relation_filepath('pgbench_accounts')");
        await bank.UnderLoadAsync(() => VolumeRegion.ShellAsync($"cp -a {directory}/{accounts} {copy}.accounts"));
        await bank.QueryAsync<object>("checkpoint");
        await VolumeRegion.ShellAsync($"cp -a {directory} {copy}; mv {copy}.accounts {copy}/{accounts}; tar -cf {copy}.tar -C {copy} .");
        await region.PbmAsync($"volume import -yes bank {copy}.tar");
        if (await bank.BalancesAgreeAsync()) throw new InvalidOperationException("The audit does not notice a copy without a freeze");
        Console.WriteLine("== A copy without a freeze starts, and its balances disagree");
    }

    private async Task SurviveAsync(string killed, Func<Task> fault)
    {
        var volume = await bank.UnderLoadAsync(async () =>
        {
            await fault();
            return await WaitAsync(found => found["Data"]!["Operation"] is null && (string?)found["State"] == "ready");
        });
        await bank.AuditAsync(bank.Acknowledged);
        var listening = await Task.WhenAll(Enumerable.Range(0, 3).Select(node => TcpPorts.CanConnectAsync("127.0.0.1", region.TaskPort(node))));
        if (listening.Count(listens => listens) != 1) throw new InvalidOperationException("Expected one database");
        var last = volume["Data"]!["Ended"]![0]!;
        Console.WriteLine($"== Killed {killed}: all {bank.Acknowledged.Count} rows are there. {last["Kind"]}: {last["Problem"] ?? "complete"}");

        // The region repeats a failed backup by itself, which shows that no lock is left.
        await WaitAsync(found => (string?)found["BackupProblem"] == "" && found["Data"]!["Operation"] is null);
    }

    private async Task KillFreezingAgentAsync()
    {
        var node = await bank.FindNodeAsync();
        var record = region.At($"n{node}", "client", "frozen");
        var killer = VolumeRegion.ShellAsync($"""
            until read -r control 2>/dev/null <{record} && read -r state <"$control" && [[ $state =~ FROZEN|1 ]]; do :; done
            kill -9 {region.Agent(node).Id}
            """);
        await region.PbmAsync("volume backup -detach bank");
        await killer;
        await bank.QueryAsync<int>(node, "select 1");
        await RestartAsync(node);
    }

    private async Task DuringUploadAsync(Func<string, Task> kill)
    {
        var agent = region.Agent(await bank.FindNodeAsync()).Id;
        await region.PbmAsync("volume backup -detach bank");
        await kill((await VolumeRegion.ShellAsync($"until pgrep --parent {agent} --full 'restic.*--force data'; do sleep .05; done")).Trim());
    }

    private async Task DuringMoveAsync(string victim, bool isStopped)
    {
        var (source, leader) = (await bank.FindNodeAsync(), await region.FindLeaderAsync());
        var target = (source + 1) % 3;
        await region.PbmAsync($"volume move -detach -node n{target} bank");
        await WaitAsync(volume => volume["Data"]!["Operation"] is not { } move || (isStopped ? (bool)move["IsExclusive"]! : (long)move["Term"]! > 0));
        await RestartAsync(victim switch { "source" => source, "target" => target, _ => leader });
    }

    private async Task RestartAsync(int node)
    {
        if (region.Agent(node).Running) await region.Agent(node).KillHardAsync();
        region.Start(node);
        region.Entry = node;
        await Eventually.BecomesAsync(() => region.GetAsync("/v1/agent/health"), _ => true, "the agent is back", VolumeRegion.Patience);
        await region.WaitForNodesAsync();
    }

    private Task<JsonNode> WaitAsync(Func<JsonNode, bool> isReached) =>
        Eventually.BecomesAsync(() => bank.ReadVolumeAsync(), isReached, "the volume reaches the next step", VolumeRegion.Patience);
}

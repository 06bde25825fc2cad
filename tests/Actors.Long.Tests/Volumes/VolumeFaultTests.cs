using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Volumes;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Volumes;

/// <summary>Three servers with backups on their disks. Agents and restic are killed during backups and moves, and no acknowledged row may be lost.</summary>
public sealed class VolumeFaultTests(ITestOutputHelper output) : BankCase(output, isReplicated: true)
{
    /// <summary>Beside other parts, a move copies its 120 MB at about 1 MB/s, and each further pass repeats the WAL segments that PostgreSQL has renamed.</summary>
    private static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(15);

    [Fact]
    public async Task No_row_is_lost_when_agents_and_restic_are_killed_during_backups_and_moves()
    {
        await Bank.OpenAsync(scale: 3);
        var saved = await Steps.BackUpUnderLoadAsync();
        await CopyWithoutFreezeAsync();
        await Steps.RestoreInPlaceAsync(saved);

        await SurviveAsync("the agent while the database is frozen", KillFreezingAgentAsync);
        await SurviveAsync("restic", () => DuringUploadAsync(restic => VolumeRegion.ShellAsync($"kill -9 {restic}")));
        await SurviveAsync("the leader during the upload", () => DuringUploadAsync(async _ => await RestartAsync(await Region.FindLeaderAsync())));
        foreach (var isStopped in (bool[])[true, false])
        {
            foreach (var victim in (string[])["source", "target", "leader"])
                await SurviveAsync($"the {victim} of a move that {(isStopped ? "stops the database" : "copies")}", () => DuringMoveAsync(victim, isStopped));
        }
    }

    /// <summary>Old backups are deleted on all servers. Then the leader's machine is lost with the database, and then the region.</summary>
    [Fact]
    public async Task Backups_on_the_servers_survive_a_new_leader_a_lost_machine_and_a_lost_region()
    {
        await Bank.OpenAsync(scale: 1);
        await Bank.ConfigureAsync("max_pause = \"2m\"\nkeep_daily = 0\nkeep_weekly = 0");
        await ChangeLeaderDuringBackupAsync();
        var saved = await Steps.BackUpUnderLoadAsync();
        var exports = await Region.PbmAsync("volume repository bank");
        foreach (var copy in Enumerable.Range(0, 3).Select(server => exports.Replace("backups-n0", $"backups-n{server}", StringComparison.Ordinal)))
            await VolumeRegion.ShellAsync($"{copy}\nrestic --no-cache --no-lock check --read-data; [ $(ls $RESTIC_REPOSITORY/snapshots | wc -l) = 1 ]");

        if (await Region.FindLeaderAsync() is not 2 and var leader) await Region.PbmAsync($"volume move -node n{leader} bank");
        await Bank.AuditAsync(Bank.Acknowledged);
        await Steps.LoseNodeAsync(saved);
        await Region.WaitForNodesAsync();
        await Steps.RecoverRegionAsync(saved);
    }

    [Fact]
    public async Task A_backup_fails_while_the_absence_of_a_server_prevents_the_repair_of_lost_data()
    {
        await Bank.OpenAsync(scale: 1);
        await Region.PbmAsync("volume backup bank");
        foreach (var target in Enumerable.Range(0, 3).Select(server => Region.At($"backups-n{server}")))
            await VolumeRegion.ShellAsync($"rm $(ls -S {target}/volumes/*/data/*/* | sed -n 1p)");
        await Region.PbmAsync("volume verify bank", exitCode: 1);

        var holder = (string?)(await Bank.ReadVolumeAsync())["NodeName"];
        var absent = holder == "n1" ? 2 : 1;
        await Region.Agent(absent).StopAsync();
        await VolumeRegion.DespiteRestarts.BecomesAsync(
            () => Region.GetAsync("/v1/agent/members"),
            found => found["Members"]!.AsArray().Count(member => (string?)member!["Status"] == "alive") == 2,
            "the server is away",
            VolumeRegion.Patience);
        Assert.Contains("It is stored, but may lack data", await Region.PbmAsync("volume backup bank", exitCode: 1));

        await RestartAsync(absent);
        await Region.PbmAsync("volume backup bank");
        await Region.PbmAsync("volume verify bank");
    }

    /// <summary>The leader stands still for longer than an election takes, as on an overloaded machine.</summary>
    private async Task ChangeLeaderDuringBackupAsync()
    {
        var leader = await Region.FindLeaderAsync();
        Region.Entry = (leader + 1) % 3;
        var backup = Region.PbmAsync("volume backup bank");
        await WaitAsync(volume => (long?)volume["Data"]!["Operation"]?["Term"] > 0);
        await Region.Agent(leader).PauseAsync();
        await Task.Delay(TimeSpan.FromSeconds(3));
        await Region.Agent(leader).ResumeAsync();
        await backup;
        Region.Entry = 0;
    }

    /// <summary>Shows that the audit notices what the freeze prevents: the accounts are copied before a checkpoint, and the rest after it.</summary>
    private async Task CopyWithoutFreezeAsync()
    {
        var (directory, copy) = (await Bank.FindDirectoryAsync(), Region.At("live"));
        var accounts = await Bank.QueryAsync<string>("select pg_relation_filepath('pgbench_accounts')");
        await Bank.UnderLoadAsync(() => VolumeRegion.ShellAsync($"cp -a {directory}/{accounts} {copy}.accounts"));
        await Bank.QueryAsync<object>("checkpoint");

        // The rest and the log must be of one moment, or the database would not start at all.
        await Region.PbmAsync("stop bank");
        await VolumeRegion.ShellAsync($"cp -a {directory} {copy}; mv {copy}.accounts {copy}/{accounts}; tar -cf {copy}.tar -C {copy} .");
        await Region.PbmAsync($"volume import -yes bank {copy}.tar");
        await Region.PbmAsync("job start -detach bank");
        Assert.False(await Bank.BalancesAgreeAsync(), "The audit does not notice a copy without a freeze.");
    }

    private async Task SurviveAsync(string killed, Func<Task> fault)
    {
        var volume = await Bank.UnderLoadAsync(async () =>
        {
            await fault();
            return await WaitAsync(found => found["Data"]!["Operation"] is null && (string?)found["State"] == "ready");
        });
        await Bank.AuditAsync(Bank.Acknowledged);
        var listening = await Task.WhenAll(Enumerable.Range(0, 3).Select(node => TcpPorts.CanConnectAsync("127.0.0.1", Region.TaskPort(node))));
        Assert.True(listening.Count(listens => listens) == 1, $"Killed {killed}, and the nodes have these databases: {string.Join(", ", listening)}");
        var last = volume["Data"]!["Ended"]![0]!;
        Output.WriteLine($"Killed {killed}: all {Bank.Acknowledged.Count} rows are there. {last["Kind"]}: {last["Problem"] ?? "complete"}");

        // The region repeats a failed backup by itself, which shows that no lock is left.
        await WaitAsync(found => (string?)found["BackupProblem"] == "" && found["Data"]!["Operation"] is null);
    }

    private async Task KillFreezingAgentAsync()
    {
        var node = await Bank.FindNodeAsync();
        var record = Region.At($"n{node}", "client", "frozen");
        var killer = VolumeRegion.ShellAsync($"""
            until read -r control 2>/dev/null <{record} && read -r state <"$control" && [[ $state =~ FROZEN|1 ]]; do :; done
            kill -9 {Region.Agent(node).Id}
            """);
        await Region.PbmAsync("volume backup -detach bank");
        await killer;
        await Bank.QueryAsync<int>(node, "select 1");
        await RestartAsync(node);
    }

    private async Task DuringUploadAsync(Func<string, Task> kill)
    {
        var agent = Region.Agent(await Bank.FindNodeAsync()).Id;
        await Region.PbmAsync("volume backup -detach bank");
        await kill((await VolumeRegion.ShellAsync($"until pgrep -d ' ' --parent {agent} --full 'restic.* backup .* data'; do sleep .05; done")).Trim());
    }

    private async Task DuringMoveAsync(string victim, bool isStopped)
    {
        var (source, leader) = (await Bank.FindNodeAsync(), await Region.FindLeaderAsync());
        var target = (source + 1) % 3;
        await Region.PbmAsync($"volume move -detach -node n{target} bank");
        await WaitAsync(volume => volume["Data"]!["Operation"] is not { } move || (isStopped ? (bool)move["IsExclusive"]! : (long)move["Term"]! > 0));
        await RestartAsync(victim switch { "source" => source, "target" => target, _ => leader });
    }

    private async Task RestartAsync(int node)
    {
        if (Region.Agent(node).Running) await Region.Agent(node).KillHardAsync();
        Region.Start(node);
        Region.Entry = node;
        await Eventually.DespiteHttpErrors.BecomesAsync(() => Region.GetAsync("/v1/agent/health"), _ => true, "the agent is back", VolumeRegion.Patience);
        await Region.WaitForNodesAsync();
    }

    private Task<JsonNode> WaitAsync(Func<JsonNode, bool> isReached) =>
        VolumeRegion.DespiteRestarts.BecomesAsync(() => Bank.ReadVolumeAsync(), isReached, "the volume reaches the next step", StepTimeout);
}

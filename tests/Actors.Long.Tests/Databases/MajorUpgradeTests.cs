using Actors.Journey.Fixtures;
using Actors.Testing;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Databases;

public sealed class MajorUpgradeTests(BaseImage dotnet, ITestOutputHelper log) : StandbyCase(dotnet, log)
{
    private const string Later = ReleaseRegion.LaterVersion;

    private static readonly string[] Upgrade = ["up", "-yes", "-upgrade", "db"];

    [Fact]
    public async Task An_upgrade_keeps_all_rows_and_settings_and_can_be_undone()
    {
        await PrepareAsync();
        await ShellAsync(
            "CREATE ROLE reports LOGIN PASSWORD 'secret'",
            "CREATE DATABASE \"odd = name\" OWNER reports",
            "ALTER SYSTEM SET work_mem = '7MB'",
            "SELECT lo_from_bytea(42, 'large object')",
            "CREATE VIEW removed AS SELECT buffers_backend FROM pg_stat_bgwriter");
        var refusal = await App.PbmAsync(Upgrade, exitCode: 1);
        Assert.Contains("buffers_backend", refusal, StringComparison.Ordinal);
        Assert.Contains("Nothing was changed", refusal, StringComparison.Ordinal);
        await ShellAsync("DROP VIEW removed");
        await CheckOrdersAsync("a rehearsal that fails");

        var output = await App.PbmAsync(Upgrade);
        Assert.Contains($"→ PostgreSQL {Later}. Expected pause:", output, StringComparison.Ordinal);
        var volume = await SettleAsync("the upgrade");
        await AssertVersionAsync(Later);
        var found = await ShellAsync("SHOW work_mem", "SELECT convert_from(lo_get(42), 'UTF8')", "SELECT datname, datdba::regrole FROM pg_database");
        Assert.All(["7MB", "large object", "odd = name", "reports"], part => Assert.Contains(part, found, StringComparison.Ordinal));
        Assert.Contains(volume["Copies"]!.AsArray(), copy => (long)copy!["Generation"]! == 0);
        Assert.Contains("db: unchanged", await App.PbmAsync("up -yes"), StringComparison.Ordinal);
        Assert.Contains("cannot open its files", await App.PbmAsync("job revert desk 0", exitCode: 1), StringComparison.Ordinal);

        var early = Orders.Written.Take(10).ToList();
        await App.PbmAsync("undo -yes -data");
        await AssertVersionAsync(ReleaseRegion.PostgresVersion);
        GivenUp.UnionWith(Orders.Written.Except(early));
        await SettleAsync("the undo");
    }

    [Fact]
    public async Task An_interrupted_conversion_leaves_the_old_version_and_a_new_leader_finishes_a_complete_one()
    {
        await PrepareAsync();
        await ShellAsync("CREATE TABLE ballast AS SELECT generate_series(1, 2000000) AS number");

        await InterruptAsync("the end of pbm in the rehearsal", "is rehearsed", _ => Task.CompletedTask);
        await InterruptAsync("the end of the node's agent in the conversion", "converts", async node =>
        {
            await WaitForConversionAsync(node);
            await Region.CrashAgentAsync(node);
        });
        await InterruptAsync("a power cut in the conversion", "converts", async node =>
        {
            await WaitForConversionAsync(node);
            await CutPowerAsync(node);
            await WaitAsync("the standby takes over", found => MachineOf(found) != node);
            await PowerOnAsync(node);
        });

        await using var pbm = App.StartPbm(Upgrade);
        var leader = await Region.FindLeaderAsync();
        await WaitAsync("the files are staged", found => (bool?)found["Data"]!["Operation"]?["IsStaged"] == true);
        await pbm.KillHardAsync();
        await Region.CrashAgentAsync(leader);
        await WaitForMachinesAsync();
        await App.PbmAsync("change status -follow");
        await SettleAsync("the upgrade");
        await AssertVersionAsync(Later);
    }

    /// <param name="progress">What the status says when <c>pbm</c> is killed.</param>
    /// <param name="fault">Gets the machine of the database.</param>
    private async Task InterruptAsync(string step, string progress, Func<int, Task> fault)
    {
        await using var pbm = App.StartPbm(Upgrade);
        var volume = await WaitAsync("the upgrade runs", found => ((string)found["Progress"]!).Contains(progress, StringComparison.Ordinal));
        await pbm.KillHardAsync();
        await fault(MachineOf(volume));
        await WaitAsync("the upgrade ends", found => found["Data"]!["Operation"] is null);
        await WaitForMachinesAsync();
        await SettleAsync(step);
        await AssertVersionAsync(ReleaseRegion.PostgresVersion);
    }

    // The status says "converts" while the database is still stopping. An agent that is killed so early may restart and complete the upgrade.
    private Task<string> WaitForConversionAsync(int machine) => Eventually.BecomesAsync(
        () => BaseImage.RunAsync("docker", "-H", Region.Socket(machine), "ps", "--format", "{{.Names}}"),
        running => running.Contains("actors-upgrade-", StringComparison.Ordinal),
        "the conversion runs",
        RunningAgent.Patience);

    private async Task PrepareAsync()
    {
        await Region.ImportLaterPostgresAsync();
        await DeployAsync();
        App.WriteSettings(Later);
    }

    private Task<string> ShellAsync(params string[] commands) =>
        App.PbmAsync(["db", "shell", "-database", "desk", .. commands.SelectMany(command => (string[])["-c", command])]);

    private async Task AssertVersionAsync(string major) =>
        Assert.Contains($"PostgreSQL {major}.", await ShellAsync("SELECT version()"), StringComparison.Ordinal);
}

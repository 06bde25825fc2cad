using System.Diagnostics;
using System.Net;
using Actors.Testing;
using Xunit.Abstractions;

namespace Actors.Machines.Tests;

/// <summary>When the site breaks, every place where people look says so within a minute, and names the cause. All have their default settings.</summary>
[Collection(MachinesCollection.Name)]
public sealed class OutageJourney(ThreeMachines machines, ITestOutputHelper output) : Journey(machines, output)
{
    private const string InWeb = "docker exec $(docker ps --quiet --filter name=^web)";

    private static readonly TimeSpan Promised = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Dropped_traffic_is_named_with_its_nodes_and_port()
    {
        var cause = $"Node b cannot reach port {await FindPortAsync("db")} of node c";
        await BreakAsync(
            () => Machines.Database.RunAsync("nft 'table ip provider { chain drops { type filter hook prerouting priority raw; tcp dport 20000-32000 drop; }; }'"),
            cause,
            () => Machines.Database.RunAsync("nft delete table ip provider"),
            "pbm doctor");
    }

    /// <summary>Machine a runs nothing of the site, so the region calls the site only degraded.</summary>
    [Fact]
    public async Task Up_fails_when_the_site_does_not_answer_through_one_node()
    {
        await WaitUntilHealthyAsync();
        var rule = $"ip saddr {Machines.A.Address} tcp dport 20000-32000 drop";
        await Machines.Web.RunAsync($"nft 'table ip provider {{ chain drops {{ type filter hook prerouting priority raw; {rule}; }}; }}'");
        try
        {
            var (exitCode, output) = await Machines.Laptop.TryRunAsync("up", "-yes", Machines.A.PathOf("/root/shop"));

            Output.WriteLine(output);
            Assert.Equal(1, exitCode);
            Assert.Contains("✗ web", output, StringComparison.Ordinal);
            Assert.Contains($"Node a cannot reach port {await FindPortAsync("web")} of node b", output, StringComparison.Ordinal);
        }
        finally
        {
            await Machines.Web.RunAsync("nft delete table ip provider");
        }
    }

    [Fact]
    public Task A_stopped_engine_is_named() => BreakAsync(
        () => Machines.Web.RunAsync("systemctl stop docker.socket docker"),
        "Driver docker is unhealthy on node b",
        () => Machines.Web.RunAsync("systemctl start docker"),
        "pbm doctor");

    [Fact]
    public Task A_failing_check_is_named() => BreakAsync(
        () => Machines.Web.RunAsync($"{InWeb} touch /state/unhealthy"),
        "Check \"healthcheck\" failed",
        () => Machines.Web.RunAsync("rm /var/lib/actors/host_volumes/*/unhealthy"));

    [Fact]
    public Task A_crash_loop_is_named_with_the_last_words_of_the_program() => BreakAsync(
        () => Machines.Web.RunAsync($"{InWeb} touch /state/crash"),
        "The licence file is missing",
        () => Machines.Web.RunAsync("rm /var/lib/actors/host_volumes/*/crash"));

    /// <summary>The machine is the leader too, whose successor has never heard from its node.</summary>
    [Fact]
    public async Task A_machine_that_is_off_is_named_with_its_volume()
    {
        var address = Machines.Database.Address;
        if (!await IsLeaderAsync())
            await Machines.A.RunAsync("pbm operator raft transfer-leadership -peer-id c");
        await Eventually.IsSoAsync(IsLeaderAsync, "the database's machine is the leader", Promised);

        await BreakAsync(Machines.Database.CutPowerAsync, "the data of volume shop--data is on that node", Machines.Database.BootAsync);

        async Task<bool> IsLeaderAsync() => ((string)(await Machines.GetAsync("/v1/status/leader"))!).StartsWith($"{address}:", StringComparison.Ordinal);
    }

    /// <param name="commands">Further commands that must name the cause.</param>
    private async Task BreakAsync(Func<Task> breakSite, string cause, Func<Task> repair, params string[] commands)
    {
        await WaitUntilHealthyAsync();
        Machines.Alerts.Clear();
        await breakSite();
        try
        {
            var broken = Stopwatch.StartNew();
            await Task.WhenAll(
            [
                .. commands.Append("pbm status").Append("pbm why shop").Select(command => NamesAsync(command, async () => (await Machines.A.TryRunAsync(command)).Output)),
                NamesAsync("the overview", async () => WebUtility.HtmlDecode(await Machines.ReadOverviewAsync())),
                NamesAsync("an alert", () => Task.FromResult(Machines.Alerts.Text)),
            ]);

            async Task NamesAsync(string place, Func<Task<string>> read)
            {
                var text = await Eventually.BecomesAsync(ReadSlowlyAsync, text => text.Contains(cause, StringComparison.Ordinal), $"{place} says \"{cause}\"", Promised);
                Output.WriteLine($"After {broken.Elapsed.TotalSeconds:0} s, {place}: {text.Split('\n').First(line => line.Contains(cause, StringComparison.Ordinal))}");

                // Commands that run without a pause would take the processors from the machines.
                async Task<string> ReadSlowlyAsync()
                {
                    await Task.Delay(TimeSpan.FromSeconds(2));
                    return await read();
                }
            }
        }
        finally
        {
            await repair();
        }

        await WaitUntilHealthyAsync();
    }

    // Without new visits, the errors that the ingress saw during an outage count for two more minutes.
    private Task WaitUntilHealthyAsync() => Eventually.BecomesAsync(
        async () =>
        {
            await Machines.WaitForSiteAsync();
            await Task.Delay(TimeSpan.FromSeconds(1));
            return await Machines.GetAsync("/v1/jobs/health?job=shop");
        },
        groups => groups.AsArray().Count(group => (string?)group!["Status"] == "healthy") == 2,
        "both services are healthy",
        TimeSpan.FromMinutes(5));
}

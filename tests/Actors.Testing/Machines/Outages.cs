using System.Diagnostics;
using System.Net;

namespace Actors.Testing.Machines;

/// <summary>Breaks the site. Every place where people look must name the cause within a minute, with its default settings.</summary>
public sealed class Outages(ThreeMachines machines, Action<string> log)
{
    private const string InWeb = "docker exec $(docker ps --quiet --filter name=^web)";

    private static readonly TimeSpan Promised = TimeSpan.FromMinutes(1);

    public async Task DropTrafficAsync()
    {
        var cause = $"Node b cannot reach port {await machines.FindPortAsync("db")} of node c";
        await BreakAsync(
            () => machines.Database.RunAsync("nft 'table ip provider { chain drops { type filter hook prerouting priority raw; tcp dport 20000-32000 drop; }; }'"),
            cause,
            () => machines.Database.RunAsync("nft delete table ip provider"),
            "pbm doctor");
    }

    /// <summary>Machine a runs nothing of the site, so the region calls the site only degraded.</summary>
    public async Task DeployWithOneNodeCutOffAsync()
    {
        await WaitUntilHealthyAsync();
        var rule = $"ip saddr {machines.A.Address} tcp dport 20000-32000 drop";
        await machines.Web.RunAsync($"nft 'table ip provider {{ chain drops {{ type filter hook prerouting priority raw; {rule}; }}; }}'");
        try
        {
            var (exitCode, output) = await machines.Laptop.TryRunAsync("up", "-yes", machines.A.PathOf("/root/shop"));

            log(output);
            string[] expected = ["✗ web", $"Node a cannot reach port {await machines.FindPortAsync("web")} of node b"];
            if (exitCode != 1 || !expected.All(output.Contains))
                throw new InvalidOperationException($"pbm up ended with {exitCode}, expected 1 and: {string.Join(", ", expected)}");
        }
        finally
        {
            await machines.Web.RunAsync("nft delete table ip provider");
        }
    }

    public Task StopEngineAsync() => BreakAsync(
        () => machines.Web.RunAsync("systemctl stop docker.socket docker"),
        "Driver docker is unhealthy on node b",
        () => machines.Web.RunAsync("systemctl start docker"),
        "pbm doctor");

    public Task FailCheckAsync() => BreakAsync(
        () => machines.Web.RunAsync($"{InWeb} touch /state/unhealthy"),
        "Check \"healthcheck\" failed",
        () => machines.Web.RunAsync("rm /var/lib/actors/host_volumes/*/unhealthy"));

    public Task CrashProgramAsync() => BreakAsync(
        () => machines.Web.RunAsync($"{InWeb} touch /state/crash"),
        "The licence file is missing",
        () => machines.Web.RunAsync("rm /var/lib/actors/host_volumes/*/crash"));

    /// <summary>The machine is the leader too, whose successor has never heard from its node.</summary>
    public async Task SwitchOffDatabaseAsync()
    {
        var address = machines.Database.Address;
        if (!await IsLeaderAsync())
            await machines.A.RunAsync("pbm operator raft transfer-leadership -peer-id c");
        await Eventually.IsSoAsync(IsLeaderAsync, "the database's machine is the leader", Promised);

        await BreakAsync(machines.Database.CutPowerAsync, "the data of volume shop--data is on that node", machines.Database.BootAsync);

        async Task<bool> IsLeaderAsync() => ((string)(await machines.GetAsync("/v1/status/leader"))!).StartsWith($"{address}:", StringComparison.Ordinal);
    }

    /// <param name="commands">Further commands that must name the cause.</param>
    private async Task BreakAsync(Func<Task> breakSite, string cause, Func<Task> repair, params string[] commands)
    {
        await WaitUntilHealthyAsync();
        machines.Alerts.Clear();
        await breakSite();
        try
        {
            var broken = Stopwatch.StartNew();
            await Task.WhenAll(
            [
                .. commands.Append("pbm status").Append("pbm why shop").Select(command => NamesAsync(command, async () => (await machines.A.TryRunAsync(command)).Output)),
                NamesAsync("the overview", async () => WebUtility.HtmlDecode(await machines.ReadOverviewAsync())),
                NamesAsync("an alert", () => Task.FromResult(machines.Alerts.Text)),
            ]);

            async Task NamesAsync(string place, Func<Task<string>> read)
            {
                var text = await Eventually.BecomesAsync(ReadSlowlyAsync, text => text.Contains(cause, StringComparison.Ordinal), $"{place} says \"{cause}\"", Promised);
                log($"After {broken.Elapsed.TotalSeconds:0} s, {place}: {text.Split('\n').First(line => line.Contains(cause, StringComparison.Ordinal))}");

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
            await machines.WaitForSiteAsync();
            await Task.Delay(TimeSpan.FromSeconds(1));
            return await machines.GetAsync("/v1/jobs/health?job=shop");
        },
        groups => groups.AsArray().Count(group => (string?)group!["Status"] == "healthy") == 2,
        "both services are healthy",
        TimeSpan.FromMinutes(5));
}

using System.Diagnostics;
using System.Net;

namespace Actors.Testing.Machines;

/// <summary>Breaks the site. Every place where people look must name the cause within a minute, with its default settings.</summary>
public sealed class Outages(ThreeMachines machines, Action<string> log)
{
    /// <summary>Runs a command in the container of the web service.</summary>
    public const string InWeb = "docker exec $(docker ps --quiet --filter name=^web)";

    private static readonly TimeSpan Promised = TimeSpan.FromMinutes(1);

    /// <param name="commands">Further commands that must name the cause.</param>
    public async Task BreakAsync(Func<Task> breakSite, string cause, Func<Task> repair, params string[] commands)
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
                var text = await Eventually.Despite<ProgramFailedException>().BecomesAsync(
                    ReadSlowlyAsync, text => text.Contains(cause, StringComparison.Ordinal), $"{place} says \"{cause}\"", Promised);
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

    /// <summary>Visits the site meanwhile. Otherwise the errors that the ingress saw during an outage count for two more minutes.</summary>
    public Task WaitUntilHealthyAsync() => Eventually.Despite<ProgramFailedException>().Or<TimeoutException>().BecomesAsync(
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

using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Actors.Testing;

namespace Actors.Benchmarks.Clusters;

/// <summary>Takes <c>samples/akka-cluster</c> through updates and faults under load. Each fault hits the member that runs the singleton.</summary>
internal sealed partial class AkkaClusterCommand(ClusterRegion region, ClusterVisitors visitors, Report report)
{
    public const string Name = "akka-cluster";

    public const string What = "three members of an Akka.NET cluster on three nodes: updates, a killed member and cut networks under load";

    public const string Job = "counters";

    private static readonly TimeSpan CutTime = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan RecoveryLimit = TimeSpan.FromMinutes(4);

    private readonly List<(string Member, DateTimeOffset Time)> _kills = [];

    /// <returns>0 when all figures met their bar, 1 when not and 2 for wrong arguments.</returns>
    public static async Task<int> RunAsync(string[] arguments)
    {
        var refusal = arguments.Length > 0 ? $"{Name} takes no arguments." : RequiredPrograms.FindMissing(("ip", "iproute2"), ("nft", "nftables"));
        if (refusal is not null)
        {
            await Console.Error.WriteLineAsync(refusal);
            return 2;
        }

        var (report, problem) = (new Report(Console.Out), "");
        await using var region = new ClusterRegion();
        try
        {
            await region.StartAsync();
            await using var visitors = new ClusterVisitors(region.Api);
            await new AkkaClusterCommand(region, visitors, report).RunAsync();
        }
        catch (Exception e) when (e is TimeoutException or HttpRequestException or InvalidOperationException)
        {
            problem = e.Message;
        }

        var log = Path.Combine(Path.GetTempPath(), $"actors-akka-{Environment.ProcessId}.log");
        await File.WriteAllTextAsync(log, region.AgentOutput + region.ReadTaskLogs());
        Console.WriteLine($"\n{problem}\nThe output of agents and members is in {log}");
        return report.Missed.Count == 0 && problem.Length == 0 ? 0 : 1;
    }

    private async Task RunAsync()
    {
        report.Title("An Akka.NET cluster of three members on three nodes");
        report.Note((await DeployAsync(1)).Trim().Split('\n')[^1]);
        visitors.Start();
        await AwaitWholeAsync();
        visitors.TakeFigures();

        await PhaseAsync("update", _ => DeployAsync(2));
        await PhaseAsync("member killed", KillAsync);
        await PhaseAsync("node cut off from the other nodes", member => CutAsync(member, 1, 2, 3));
        await PhaseAsync("node cut off from the server", member => CutAsync(member, 0));
        await PhaseAsync("node cut off from everything", member => CutAsync(member, 0, 1, 2, 3));
        await PhaseAsync("another update", _ => DeployAsync(3));

        var logs = region.ReadTaskLogs();
        var terms = SingletonTerms(logs);
        report.AtMost("clusters that were founded", logs.Split("Founded the cluster").Length - 1, "", 1);
        report.AtMost("moments with two clusters", visitors.Splits, "", 0);

        // Five phases must move the singleton. A node that still reaches the server may win the resolver's lease, and keep it.
        report.AtLeast("singletons, one after the other", terms.Count, "", 6);
        var overlaps = Enumerable.Range(1, Math.Max(0, terms.Count - 1)).Count(next => terms[next].Start < terms[next - 1].End);
        report.AtMost("singletons that started before the last one had stopped", overlaps, "", 0);
    }

    // The SDK takes the version from the environment, so each one is another program.
    private Task<string> DeployAsync(int version) => region.PbmAsync(
        ["up", "-yes", "-driver", "exec", Path.Combine(PublishedPbm.Checkout(), "samples", "akka-cluster")], ("FileVersion", $"1.0.{version}"));

    private async Task PhaseAsync(string name, Func<string, Task> disturb)
    {
        await disturb(await visitors.FindSingletonAsync());
        await AwaitWholeAsync();
        var (answered, failed, gap) = visitors.TakeFigures();
        report.AtMost($"{name}: failed requests of {answered + failed}", failed, "");
        report.AtMost($"{name}: longest time without the singleton", gap.TotalSeconds, "s", 90);
    }

    private async Task AwaitWholeAsync()
    {
        await Eventually.IsSoAsync(() => Task.FromResult(visitors.IsWhole), "three members are up and ready", RecoveryLimit);
        await Eventually.BecomesAsync(visitors.FindSingletonAsync, _ => true, "the singleton answers", RecoveryLimit);
        await Task.Delay(TimeSpan.FromSeconds(5));
    }

    private async Task KillAsync(string member)
    {
        var instances = (await region.Api.GetAsync($"/v1/service/{Job}-akka")).AsArray();
        var allocation = instances.Single(instance => $"{Job}@{instance!["Address"]}:{instance["Port"]}" == member)!["AllocID"];
        await region.Api.PutAsync($"/v1/client/allocation/{allocation}/signal", new JsonObject { ["Signal"] = "SIGKILL" });
        _kills.Add((member, DateTimeOffset.UtcNow));
        await Eventually.IsSoAsync(() => Task.FromResult(!visitors.IsWhole), "the member is gone");
    }

    private async Task CutAsync(string member, params int[] from)
    {
        var host = Enumerable.Range(1, ClusterRegion.Nodes).Single(node => member.Contains($"@{region.Hosts.Address(node)}:", StringComparison.Ordinal));
        foreach (var other in from.Except([host]))
            await region.Hosts.CutAsync(host, other);
        await Task.Delay(CutTime);
        foreach (var other in from.Except([host]))
            await region.Hosts.HealAsync(host, other);
    }

    // All hosts have the clock of this machine. A singleton that never said that it stopped, and was not killed, still runs.
    private List<(DateTimeOffset Start, DateTimeOffset End)> SingletonTerms(string logs)
    {
        var lines = SingletonLine().Matches(logs).ToLookup(
            line => line.Groups[1].Value,
            line => (Member: line.Groups[2].Value, Time: DateTimeOffset.Parse(line.Groups[3].Value, CultureInfo.InvariantCulture)));
        var ends = lines["stopped"].Concat(_kills).OrderBy(end => end.Time).ToList();
        return [.. lines["started"].OrderBy(start => start.Time).Select(start => (start.Time, EndOf(start.Member, start.Time)))];

        DateTimeOffset EndOf(string member, DateTimeOffset start) =>
            ends.Where(end => end.Member == member && end.Time >= start).Select(end => end.Time).FirstOrDefault(DateTimeOffset.MaxValue);
    }

    [GeneratedRegex(@"Singleton (started|stopped) on (\S+) at (\S+)")]
    private static partial Regex SingletonLine();
}

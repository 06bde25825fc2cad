using System.Diagnostics;
using System.Globalization;
using Actors.Testing.Faults.Consistency;

namespace Actors.Testing.Faults;

/// <param name="Rounds">How many faults there are, one after the other.</param>
/// <param name="Seed">Chooses them.</param>
public sealed record FaultOptions(int Rounds, int Seed)
{
    /// <summary>The servers replicate the log among themselves; else they share a PostgreSQL.</summary>
    public bool WithoutDatabase { get; init; } = true;

    /// <summary>The longest pause, cut or full disk.</summary>
    public TimeSpan LongestFault { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>The names of the kinds of faults, separated by commas, or null for all kinds.</summary>
    public string? Only { get; init; }

    public Action<string> Tell { get; init; } = _ => { };
}

/// <param name="Requests">How many requests of the concurrent clients were done.</param>
/// <param name="LongestRecovery">The longest time from the end of a fault until the servers were one working cluster.</param>
public sealed record FaultOutcome(IReadOnlyList<string> Problems, int Writes, int Requests, int Placements, TimeSpan LongestRecovery);

/// <summary>
/// Three servers, each on a host and a disk of its own, to which things happen while jobs are written, read and placed. Afterwards nothing that was acknowledged may be missing, the
/// servers must agree, each job must run exactly once, and the history of the <see cref="ConcurrentClients"/> must be correct.
/// </summary>
public static class FaultTest
{
    private const int DiskMegabytes = 400;
    private const int SimulatedClients = 10;

    private static readonly TimeSpan RecoverWithin = TimeSpan.FromMinutes(4);
    private static readonly TimeSpan SlowRecovery = TimeSpan.FromSeconds(40);

    public static async Task<FaultOutcome> RunAsync(FaultOptions options, CancellationToken cancellationToken)
    {
        var region = new ThreeServers { WithoutDatabase = options.WithoutDatabase, OnHosts = true, OwnClocks = true, WithTokens = true, Clients = 0, DiskMegabytes = DiskMegabytes };
        await region.InitializeAsync();
        try
        {
            return await RunAsync(region, options, cancellationToken);
        }
        finally
        {
            await region.DisposeAsync();
        }
    }

    private static async Task<FaultOutcome> RunAsync(ThreeServers region, FaultOptions options, CancellationToken cancellationToken)
    {
        var random = new Random(options.Seed);
        var problems = new List<string>();
        await using var clients = PbmProcess.Start("bench", "clients", "-servers", region.RpcAddresses, "-count", $"{SimulatedClients}", "-driver", "raw_exec", "-cpu", "4000", "-memory", "40000");
        await using var writes = new AcknowledgedWrites(region, writers: 2, pause: TimeSpan.FromMilliseconds(400));
        await using var placed = new AcknowledgedWrites(region, writers: 1, "placed", count: 1, pause: TimeSpan.FromSeconds(1));
        await using var callers = new ConcurrentClients(region);
        var faults = ChooseFaults(new ServerFaults(region, random, options.LongestFault), callers, options.Only);
        var longestRecovery = TimeSpan.Zero;
        await callers.StartAsync();
        await writes.MoreAsync(10);
        for (var round = 1; round <= options.Rounds && problems.Count == 0; round++)
        {
            cancellationToken.ThrowIfCancellationRequested();

            // Each once before any comes again.
            if ((round - 1) % faults.Count == 0)
                faults = [.. faults.OrderBy(_ => random.Next())];
            var (name, happen) = faults[(round - 1) % faults.Count];
            var watch = Stopwatch.StartNew();
            try
            {
                await happen();
                watch.Restart();
                await RecoverAsync(region, writes);
            }
            catch (TimeoutException e)
            {
                problems.Add($"round {round}, {name}: {e.Message}\n{region.Output}");
            }

            if (watch.Elapsed > longestRecovery) longestRecovery = watch.Elapsed;
            var work = $"{writes.Count} writes, {callers.Successes} requests, {placed.Count} placements";
            options.Tell(string.Create(CultureInfo.InvariantCulture, $"{round} {name}: recovered in {watch.Elapsed.TotalSeconds:0.0} s; {work}"));
            if (watch.Elapsed > SlowRecovery) options.Tell($"{round} {name}: the servers wrote\n{region.Output}");
        }

        // The servers are compared when nothing changes any more.
        await Task.WhenAll(callers.StopAsync(), writes.StopAsync(), placed.StopAsync());
        if (problems.Count == 0)
            problems.AddRange([.. await callers.FindProblemsAsync(), .. await writes.FindProblemsAsync(), .. await FindWronglyPlacedAsync(region, placed)]);
        return new FaultOutcome(problems, writes.Count, callers.Successes, placed.Count, longestRecovery);
    }

    private static List<KeyValuePair<string, Func<Task>>> ChooseFaults(ServerFaults ofServers, ConcurrentClients callers, string? only)
    {
        var all = new Dictionary<string, Func<Task>>(ofServers.All)
        {
            ["overload"] = callers.OverloadAsync,
            [ServerFaults.WrongClock] = () => callers.ExcuseExpiryAsync(ofServers.All[ServerFaults.WrongClock]),
        };
        return [.. all.Where(fault => only is null || only.Split(',').Contains(fault.Key))];
    }

    /// <summary>The next fault may take what this one left: first all servers must have everything, and vote.</summary>
    private static async Task RecoverAsync(ThreeServers region, AcknowledgedWrites writes)
    {
        var before = writes.Count;
        foreach (var server in region.Servers)
        {
            await Eventually.DespiteHttpErrors.IsSoAsync(
                async () => (await server.GetAsync("/v1/operator/autopilot/health"))["Servers"]!.AsArray() is { Count: 3 } all && all.All(s => (bool)s!["Healthy"]! && (bool)s["Voter"]!),
                $"{server.Address} sees three healthy servers",
                RecoverWithin);
        }

        await Eventually.DespiteHttpErrors.BecomesAsync(
            () => Task.WhenAll(Enumerable.Range(0, 3).Select(region.LeaderAsync)),
            leaders => leaders.Distinct().Count() == 1,
            "all servers have the same leader",
            RecoverWithin);
        await Eventually.IsSoAsync(() => Task.FromResult(writes.Count >= before + 5), "writes are acknowledged", RecoverWithin);
    }

    private static async Task<IReadOnlyList<string>> FindWronglyPlacedAsync(ThreeServers region, AcknowledgedWrites placed)
    {
        var wrong = new List<string>();
        try
        {
            await Eventually.DespiteHttpErrors.IsSoAsync(
                async () =>
                {
                    var all = (await region.Servers[0].GetAsync("/v1/allocations")).AsArray();
                    var running = all
                        .Where(a => (string?)a!["DesiredStatus"] == "run" && (string?)a["ClientStatus"] is "running" or "pending").ToLookup(a => (string)a!["JobID"]!);
                    wrong = [.. placed.Jobs.Where(job => running[job].Count() != 1).Select(job => $"job {job} has {running[job].Count()} allocations instead of 1; all: {string.Join(", ", all.Where(a => (string?)a!["JobID"] == job).Select(a => $"{a!["DesiredStatus"]}/{a["ClientStatus"]}"))}")];
                    return wrong.Count == 0;
                },
                "each job runs once",
                TimeSpan.FromMinutes(2));
        }
        catch (TimeoutException)
        {
            foreach (var job in placed.Jobs.Where(job => wrong.Exists(w => w.StartsWith($"job {job} ", StringComparison.Ordinal))))
                wrong.Add($"{job}: {(await region.Servers[0].GetAsync($"/v1/job/{job}")).ToJsonString()}\nevaluations: {(await region.Servers[0].GetAsync($"/v1/job/{job}/evaluations")).ToJsonString()}");
            wrong.Add($"nodes: {string.Join(", ", (await region.Servers[0].GetAsync("/v1/nodes")).AsArray().Select(n => $"{n!["Name"]} {n["Status"]}"))}");
        }

        return wrong;
    }
}

using System.Security.Cryptography;
using System.Text;

namespace Actors.Simulation;

internal static class Program
{
    private const string Usage = """
        Usage: Actors.Simulation [-trace] [-csi] [-minutes=N] SEED|FIRST-LAST ...
          -trace       Print the events of each history.
          -csi         Run jobs on CSI volumes instead of the shop.
          -minutes=N   Stop after this time.
        """;

    private static int Main(string[] arguments)
    {
        if (arguments.Length == 0 || !arguments.All(argument => Options.Pattern().IsMatch(argument)))
        {
            Console.Error.WriteLine(Usage);
            return 2;
        }

        // With one worker, the order of all tasks follows from the seed.
        if (!ThreadPool.SetMinThreads(1, 1) || !ThreadPool.SetMaxThreads(1, 1)) throw new InvalidOperationException("Cannot limit the thread pool");
        return Task.Run(() => RunAsync(new Options(arguments))).GetAwaiter().GetResult();
    }

    private static async Task<int> RunAsync(Options options)
    {
        using var simulator = new Simulator();
        HashSet<(string Phase, string Step)> coverage = [];
        HashSet<string> violated = [];
        var simulated = TimeSpan.Zero;
        var histories = 0;
        foreach (var seed in options.Seeds.TakeWhile(_ => DateTime.UtcNow < options.Deadline))
        {
            var history = options.HasCsi ? History.DrawWithCsi(seed) : History.Draw(seed);
            var world = await simulator.RunAsync(history);
            histories++;
            simulated += world.Time.Elapsed;
            coverage.UnionWith(world.Coverage);
            Console.WriteLine($"Seed {seed}, trace {Hash(world.Trace)}: {(world.Violation is { } found ? $"VIOLATED: {found.Rule}" : "ok")}");
            if (world.Violation is not null && violated.Add(world.Violation.Rule)) PrintViolation(await simulator.ShrinkAsync(world));
            else if (options.PrintsTrace) world.Trace.ForEach(Console.WriteLine);
        }

        PrintCoverage(coverage);
        var processor = Environment.CpuUsage.TotalTime;
        Console.WriteLine($"{histories} histories, {simulated.TotalHours:0.0} simulated hours, {processor.TotalSeconds:0} s of processor time");
        return violated.Count == 0 ? 0 : 1;
    }

    private static string Hash(List<string> trace) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Concat(trace))), 0, 4);

    private static void PrintViolation(World world)
    {
        Console.WriteLine($"  At {world.Time.Elapsed.TotalSeconds:0} s: {world.Violation!.Details}");
        Console.WriteLine("  The shortest list of steps, and its trace:");
        foreach (var step in world.History.Script) Console.WriteLine($"  - {step}");
        foreach (var line in world.Trace) Console.WriteLine($"  {line}");
    }

    private static void PrintCoverage(HashSet<(string Phase, string Step)> coverage)
    {
        var pairs = coverage.Where(pair => !Steps.Commands.ContainsKey(pair.Step) && !Steps.CsiCommands.ContainsKey(pair.Step)).Order().ToList();
        Console.WriteLine($"Reached {pairs.Count} pairs of phase and fault:");
        foreach (var phase in pairs.GroupBy(pair => pair.Phase, pair => pair.Step)) Console.WriteLine($"  {phase.Key}: {string.Join(", ", phase)}");
    }
}

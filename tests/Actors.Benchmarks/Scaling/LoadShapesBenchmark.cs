using System.Globalization;
using Actors.Testing;

namespace Actors.Benchmarks.Scaling;

internal sealed class LoadShapesBenchmark : IBenchmark
{
    private const int FirstCount = 2;
    private const double Allowance = 1.2;

    // wrk has no option for a rate. Its arguments here are the Unix time of the start and the rate of each second.
    private const string Pacing = """
        local ffi = require("ffi")
        ffi.cdef("int clock_gettime(int clock, long *time);")
        local clock, plan, due = ffi.new("long[2]"), nil, 0
        init = function(args) plan = args end
        delay = function()
          ffi.C.clock_gettime(0, clock)
          local now = tonumber(clock[0]) - plan[1] + tonumber(clock[1]) / 1e9
          due = math.max(due, now - 0.2)
          due = due + 1 / plan[math.min(#plan, 2 + math.floor(due))]
          return math.max(0, (due - now) * 1000)
        end
        """;

    private const string Nginx = """
        echo "daemon off; master_process off; pid pid; events {} http { access_log off; server { listen $NOMAD_ADDR_http; return 200; } }" > nginx.conf
        exec /usr/sbin/nginx -p . -e stderr -c nginx.conf
        """;

    private static readonly string Leak = string.Create(CultureInfo.InvariantCulture, $"""
        exec /usr/bin/python3 -c '
        import os, socket, time
        listener, began, kept = socket.create_server(("", int(os.environ["NOMAD_PORT_http"])), backlog=1000), time.time(), []
        while True:
            while int(open("/proc/self/statm").read().split()[1]) / 256 < {LoadShape.FirstMb} + {LoadShape.LeakMbPerSecond} * (time.time() - began):
                kept.append(b"x" * 200000)
            time.sleep(0.5)'
        """);

    public string Name => "scaling";

    public string What => "four shapes of load against a real agent, beside a simulation of the rule (needs wrk, nginx and python3)";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        await using var agent = new ScalingAgent(await PublishedPbm.MakeInStepAsync(report, cancellationToken) + ".dll");
        await agent.Api.ReadyAsync(nodes: 1);
        await File.WriteAllTextAsync(agent.Folder.At("pacing.lua"), Pacing, cancellationToken);
        foreach (var (shape, measured, failures) in await Task.WhenAll(LoadShape.All.Select(shape => PlayAsync(agent, shape, cancellationToken))))
        {
            var simulated = shape.Simulate(FirstCount);
            report.AtMost($"{shape.Name}: instances ÷ the fewest that suffice", Cost(measured), "", Allowance * Cost(simulated), ("simulation", Cost(simulated)));
            report.AtMost($"{shape.Name}: time above 110 % of the target", Above(measured), "%", Allowance * Above(simulated), ("simulation", Above(simulated)));
            if (shape.Rates is not null) report.Note(failures.Length == 0 ? "no request failed" : failures);
        }
    }

    private static double Cost(List<LoadSample> samples) => samples.Sum(sample => sample.Count) / samples.Sum(sample => Math.Ceiling(sample.Load));

    private static double Above(List<LoadSample> samples) => 100d * samples.Count(sample => sample.Load > 1.1 * sample.Serving) / samples.Count;

    private static async Task<(LoadShape, List<LoadSample>, string)> PlayAsync(ScalingAgent agent, LoadShape shape, CancellationToken cancellationToken)
    {
        var (check, target, script) = shape.Rates is null
            ? ("query = \"avg_memory-allocated\"", LoadShape.TargetMb, Leak)
            : ("source = \"ingress\"\nquery = \"requests\"", LoadShape.TargetRate, Nginx);
        await agent.Api.RunAsync(ScalingAgent.Job(shape.Name, FirstCount, LoadShape.CooldownSeconds, check, target, $"sleep {LoadShape.StartSeconds}\n{script}"));
        await Eventually.DespiteHttpErrors.IsSoAsync(async () => await ServingAsync(agent, shape) == FirstCount, $"{shape.Name} serves");
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => shape.Rates is null || await agent.VisitAsync(shape.Name) is (200, _), $"the ingress knows {shape.Name}");

        var start = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 2);
        var sending = shape.Rates is null ? Task.FromResult("") : SendAsync(agent, shape, start);
        await Task.Delay(start - DateTimeOffset.UtcNow, cancellationToken);
        var samples = new List<LoadSample>();
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1) / LoadShape.SamplesPerSecond);
        while (await timer.WaitForNextTickAsync(cancellationToken) && (int)(DateTimeOffset.UtcNow - start).TotalSeconds is < LoadShape.Seconds and var second)
        {
            var load = shape.Rates?[second] ?? await MemoryAsync(agent, shape);
            samples.Add(new LoadSample(load / target, await agent.CountAsync(shape.Name), await ServingAsync(agent, shape)));
        }

        return (shape, samples, await sending);
    }

    /// <returns>What wrk says about failed requests.</returns>
    private static async Task<string> SendAsync(ScalingAgent agent, LoadShape shape, DateTimeOffset start)
    {
        await using var wrk = PbmProcess.StartProgram("wrk",
        [
            "-t1", "-c8", $"-d{LoadShape.Seconds + 2}s", "--timeout", "10s", "-H", $"Host: {shape.Name}.test", "-s", agent.Folder.At("pacing.lua"),
            $"{agent.Visitor.BaseAddress}", "--", $"{start.ToUnixTimeSeconds()}", .. shape.Rates!.Select(rate => $"{rate:0}"),
        ]);
        if (await wrk.EndAsync(TimeSpan.FromSeconds(2 * LoadShape.Seconds)) != 0) throw new InvalidOperationException(wrk.Output);
        return string.Concat(wrk.Output.Split('\n').Where(line => line.Contains("Non-2xx") || line.Contains("errors")));
    }

    private static async Task<int> ServingAsync(ScalingAgent agent, LoadShape shape) =>
        (await agent.Api.GetAsync($"/v1/service/{shape.Name}")).AsArray().Count(instance => (bool)instance!["Ready"]!);

    private static async Task<double> MemoryAsync(ScalingAgent agent, LoadShape shape) =>
        (double)(await agent.Api.GetAsync("/v1/usage"))["Jobs"]!.AsArray().Single(job => (string?)job!["ID"] == shape.Name)!["Values"]!["MemoryMb"]!;
}

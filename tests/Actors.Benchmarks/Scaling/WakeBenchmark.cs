using System.Diagnostics;
using Actors.Testing;

namespace Actors.Benchmarks.Scaling;

internal sealed class WakeBenchmark : IBenchmark
{
    private const int Rounds = 5;
    private const int AllowanceMs = 500;

    public string Name => "wake";

    public string What => "the first requests to a .NET service that has scaled to zero, beside the same program started by hand";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        await using var agent = new ScalingAgent(await PublishedPbm.MakeInStepAsync(report, cancellationToken) + ".dll");
        if (await Shell.RunAsync($"cd '{agent.Folder.Path}' && dotnet new web -o site && dotnet publish site -o out", cancellationToken) != 0)
            throw new InvalidOperationException("The template \"web\" cannot be built.");

        var start = $"cd '{agent.Folder.At("out")}' && exec dotnet site.dll --urls http://";
        await agent.Api.ReadyAsync(nodes: 1);
        await agent.Api.RunAsync(ScalingAgent.Job("site", min: 0, cooldownSeconds: 3, "query = \"avg_cpu\"", target: 70, start + "$NOMAD_ADDR_http"));
        await Eventually.DespiteHttpErrors.IsSoAsync(async () => await agent.VisitAsync("site") is (200, _), "the site answers");
        foreach (var callers in (int[])[1, 500])
        {
            var (woken, byHand, failed) = (new Samples(), new Samples(), 0);
            for (var round = 0; round < Rounds; round++)
            {
                await agent.StoppedAsync("site");
                byHand.Add(await StartByHandAsync(start, cancellationToken));
                var watch = Stopwatch.StartNew();
                var answers = await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => agent.VisitAsync("site")));
                woken.Add(watch.Elapsed.TotalMilliseconds);
                failed += answers.Count(answer => answer != (200, "Hello World!"));
            }

            var name = $"{callers} at once, until the last answer, p50 of {Rounds}";
            report.AtMost(name, woken.Median, "ms", byHand.Median + AllowanceMs, ("its own start", byHand.Median));
            report.AtMost("  failed", failed, "requests", 0);
        }
    }

    /// <returns>Milliseconds until its first answer.</returns>
    private static async Task<double> StartByHandAsync(string start, CancellationToken cancellationToken)
    {
        using var http = new HttpClient();
        var (port, watch) = (FreePorts.Take(1)[0], Stopwatch.StartNew());
        await using var site = PbmProcess.StartProgram("/bin/sh", ["-c", $"{start}127.0.0.1:{port}"]);
        while (site.Running && !site.Output.Contains("Now listening", StringComparison.Ordinal)) await Task.Delay(2, cancellationToken);
        await http.GetStringAsync($"http://127.0.0.1:{port}", cancellationToken);
        return watch.Elapsed.TotalMilliseconds;
    }
}

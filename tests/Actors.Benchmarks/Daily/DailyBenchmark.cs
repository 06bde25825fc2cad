using System.Diagnostics;
using Actors.Testing;

namespace Actors.Benchmarks.Daily;

/// <summary>What a small team waits for every day, with the <c>pbm</c> of the Debian package.</summary>
internal sealed class DailyBenchmark : IBenchmark
{
    private const int Clients = 250;
    private const int Jobs = 50;
    private const int Count = 1_000;

    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(25);
    private static readonly TimeSpan StepWithin = TimeSpan.FromMinutes(20);

    public string Name => "daily";

    public string What => "a changed line with pbm up, pauses, and the bytes that an allocation costs";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        using var folder = new TemporaryFolder("bench-daily-");
        var pbm = await ProvidePackagedAsync(report, folder);
        await using (var agent = new ComparedAgent(pbm, "-dev"))
        {
            await agent.ReadyAsync(nodes: 1);
            await ChangedLine.MeasureAsync(report, pbm, agent.Api, cancellationToken);
        }

        await MeasureBurstAsync(report, pbm);
    }

    /// <returns>The milliseconds that it took.</returns>
    public static async Task<double> RunProgramAsync(string program, string[] arguments, Dictionary<string, string>? environment = null)
    {
        var watch = Stopwatch.StartNew();
        await using var process = PbmProcess.StartProgram(program, arguments, environment);
        return await process.EndAsync(StepWithin) == 0
            ? watch.Elapsed.TotalMilliseconds
            : throw new InvalidOperationException($"{program} failed:\n{process.Output}");
    }

    /// <returns>The managed <c>pbm</c> of the Debian package, or that of <c>ACTORS_PBM</c>.</returns>
    public static async Task<string> ProvidePackagedAsync(Report report, TemporaryFolder folder)
    {
        if (Environment.GetEnvironmentVariable("ACTORS_PBM") is { } given)
            return Path.ChangeExtension(given, null);
        report.Note("building the Debian package");
        await RunProgramAsync(Path.Combine(Builds.FindCheckout(), "src", "packaging", "build"), ["deb", folder.Path]);
        await RunProgramAsync("dpkg-deb", ["-x", Directory.GetFiles(folder.Path, "*.deb").Single(), folder.Path]);
        return folder.At("usr", "lib", "actors", "pbm");
    }

    private static async Task MeasureBurstAsync(Report report, string pbm)
    {
        await using var server = new ComparedAgent(pbm, "-server");
        await server.ReadyAsync(nodes: 0);
        var address = $"-address=http://{server.Api.Address}";
        await using var fleet = PbmProcess.StartProgram(pbm, ["bench", "clients", address, $"-count={Clients}", "-cpu=32000", "-memory=65536"]);
        await server.Api.ReadyAsync(Clients, StepWithin);
        var (before, stored, used) = (await CollectorCounts.ReadAsync(server.Api), server.DataBytes, server.Process.ProcessorTime);

        await RunProgramAsync(pbm, ["bench", "jobs", address, $"-jobs={Jobs}", $"-count={Count}", "-cpu=60-100", "-memory=64-160", "-timeout=10m"]);

        // The server still writes snapshots and takes reports.
        await Task.Delay(Aftermath);
        var after = await CollectorCounts.ReadAsync(server.Api);
        const double Scale = 1000.0 * Jobs * Count;
        report.AtMost("garbage of a server per allocation", (after.AllocatedBytes - before.AllocatedBytes) / Scale, "KB", 5);
        report.AtMost("growth of its data directory per allocation", (server.DataBytes - stored) / Scale, "KB", 0.5);
        report.AtMost($"its processor time for {Jobs * Count:#,0} allocations", (server.Process.ProcessorTime - used).TotalSeconds, "s");
        report.AtMost("its pauses for collections", after.PausedSeconds - before.PausedSeconds, "s");
        report.AtMost("its collections of the whole heap", after.FullCollections - before.FullCollections, "");
    }
}

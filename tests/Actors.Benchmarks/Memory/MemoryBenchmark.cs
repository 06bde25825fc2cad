using Actors.Testing;

namespace Actors.Benchmarks.Memory;

/// <summary>What agent and proxy take from the applications on machines in use.</summary>
internal sealed class MemoryBenchmark(int gibibytes) : IBenchmark
{
    private const int Releases = 10;
    private const int Readings = 7;

    private static readonly TimeSpan ReadingInterval = TimeSpan.FromSeconds(10);

    public string Name => $"memory-{gibibytes}gb";

    public string What =>
        $"agent and proxy on three machines with {gibibytes} GB, after {Releases} releases and a backup "
        + "(needs what the tests of machines need, nomad, traefik, and packages in ACTORS_DEB and ACTORS_RELEASED_DEB)";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        await using var current = new ActorsSite("Actors", Path.GetFullPath(Builds.Package));
        await using var released = new ActorsSite("the last release", Path.GetFullPath(Builds.ReleasedPackage));
        await using var nomad = new NomadSite();
        MeasuredSite[] sites = [current, released, nomad];
        foreach (var site in sites)
            await site.BootAsync(gibibytes << 10);

        var totals = await Task.WhenAll(sites.Select(site => MeasureAsync(site, report, cancellationToken))).WaitAsync(cancellationToken);
        report.AtMost("mean of the machines, beside the last release", totals[0], "MiB", baseline: (released.Name, totals[1]));
        report.AtMost("mean of the machines, beside Nomad", totals[0], "MiB", baseline: (nomad.Name, totals[2]));
    }

    /// <returns>The mean of the machines in MiB, in the median of several readings.</returns>
    private static async Task<double> MeasureAsync(MeasuredSite site, Report report, CancellationToken cancellationToken)
    {
        await site.UseAsync(Releases);
        var readings = new List<MachineMemory[]>();
        while (readings.Count < Readings)
        {
            await Task.Delay(ReadingInterval, cancellationToken);
            await site.VisitAsync(Releases);
            readings.Add(await site.MeasureAsync());
        }

        var median = readings.OrderBy(Mean).ElementAt(Readings / 2);
        foreach (var machine in median)
            report.Note($"{site.Name} on {machine.Name}, anonymous + shared MiB: agent {machine.Agent}, proxy {machine.Proxy}");
        report.Note($"{site.Name}, all readings: {readings.Min(Mean):0} to {readings.Max(Mean):0} MiB");
        return Mean(median);
    }

    private static double Mean(MachineMemory[] machines) => machines.Average(machine => machine.Total);
}

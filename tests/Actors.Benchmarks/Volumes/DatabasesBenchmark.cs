using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Journey.Fixtures;
using Actors.Testing;
using Actors.Testing.Volumes;

namespace Actors.Benchmarks.Volumes;

/// <summary>Three PostgreSQL servers in a region of three machines, which pgbench loads in turn: plain, with an archive, and with a standby.</summary>
internal sealed partial class DatabasesBenchmark : IBenchmark
{
    private const int Rounds = 5;
    private const int Seconds = 10;
    private const int Scale = 3;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);
    private static readonly string[] Kinds = ["plain", "archive", "standby"];

    public string Name => "databases";

    public string What => "what the archive and the standby of PostgreSQL cost";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder("databases-");
        var region = new RegionWithBackups();
        await region.InitializeAsync();
        try
        {
            await DeployAsync(region, folder);
            report.Title($"pgbench with 4 clients, median of {Rounds} runs of {Seconds} s");

            // An agent's first backup, move and archive compile their code and grow its heap, whatever the size of the data.
            report.Note($"largest agent, just started: {await MeasureMemoryAsync(region, Scale):0} MiB");
            var rates = Kinds.ToDictionary(kind => kind, _ => new Samples());
            foreach (var kind in Enumerable.Repeat(Kinds, Rounds).SelectMany(round => round))
                rates[kind].Add(await MeasureRateAsync(region, kind));
            foreach (var kind in Kinds) report.Note($"{kind}: {rates[kind].Percentile(0):0} to {rates[kind].Percentile(1):0} transactions/s");
            var plain = ("plain", rates["plain"].Median);
            report.AtLeast("with an archive", rates["archive"].Median, "transactions/s", bar: 0.95 * plain.Median, plain);
            report.AtLeast("with a standby", rates["standby"].Median, "transactions/s", baseline: plain);
            var small = await MeasureMemoryAsync(region, Scale);
            report.AtMost("largest agent, with ten times the data", await MeasureMemoryAsync(region, 10 * Scale), "MiB", baseline: ($"scale {Scale}", small));
            report.AtMost("with thirty times", await MeasureMemoryAsync(region, 30 * Scale), "MiB", baseline: ($"scale {Scale}", small));
        }
        finally
        {
            await region.DisposeAsync();
        }
    }

    private static async Task DeployAsync(ContainerRegion region, TemporaryFolder folder)
    {
        var sockets = Enumerable.Range(0, ContainerRegion.Machines).Select(region.Socket);
        await BaseImage.RunAsync("bash", [Path.Combine(AppContext.BaseDirectory, "Scripts", "postgres-image.sh"), Bank.Programs, folder.At("root"), .. sockets]);
        var services = Kinds.Select(kind => $$"""
              {{kind}}:
                image: postgres:{{Path.GetFileName(Path.GetDirectoryName(Bank.Programs))}}
                environment: { POSTGRES_PASSWORD: secret }
                volumes: ['{{kind}}:/var/lib/postgresql/data']
                x-standby: {{(kind == "standby" ? "true" : "false")}}
            """);
        var volumes = Kinds.Select(kind => $"  {kind}: {{ x-backup: {{ continuous: {(kind == "archive" ? "true" : "false")} }} }}");
        await File.WriteAllLinesAsync(folder.At("compose.yaml"), ["name: bank", "services:", .. services, "volumes:", .. volumes]);
        await PbmAsync(region, "up", "-yes", folder.At("compose.yaml"));
    }

    /// <returns>The most memory of an agent while the databases are filled, backed up and moved, and a new standby is copied.</returns>
    private static async Task<double> MeasureMemoryAsync(ContainerRegion region, int scale)
    {
        var work = FillAsync();
        var most = 0L;
        while (await Task.WhenAny(work, Task.Delay(250)) != work)
            most = Math.Max(most, Enumerable.Range(0, ContainerRegion.Machines).Max(machine => ProcessUsage.Of(region.Agent(machine)).AnonymousBytes));
        await work;
        return most / (double)(1 << 20);

        async Task FillAsync()
        {
            foreach (var kind in Kinds) await PgbenchAsync(region, kind, "-i", "-q", "-s", $"{scale}");
            await WaitUntilQuietAsync(region);
            await PbmAsync(region, "volume", "backup", "bank--archive");
            await PbmAsync(region, "volume", "verify", "bank--archive");
            await PbmAsync(region, "volume", "move", "bank--standby");
            await WaitUntilQuietAsync(region);
        }
    }

    private static Task WaitUntilQuietAsync(ContainerRegion region) => Eventually.BecomesAsync(
        () => PbmAsync(region, "volume", "status"),
        status => !status.Contains("is copying", StringComparison.Ordinal) && status.Contains("is in sync", StringComparison.Ordinal),
        "the standby is in sync, and no backup runs",
        Patience);

    // Each run ends with the work that it has left to its archive, so that the next one does not pay for it.
    private static async Task<double> MeasureRateAsync(ContainerRegion region, string kind)
    {
        var output = await PgbenchAsync(region, kind, "-c", "4", "-T", $"{Seconds}");
        await Task.Delay(TimeSpan.FromSeconds(3));
        return double.Parse(Rate().Match(output).Groups[1].Value, CultureInfo.InvariantCulture);
    }

    private static Task<string> PgbenchAsync(ContainerRegion region, string kind, params string[] arguments) =>
        PbmAsync(region, ["exec", "bank", kind, "pgbench", "-U", "postgres", .. arguments, "postgres"]);

    private static async Task<string> PbmAsync(ContainerRegion region, params string[] arguments)
    {
        var (code, output) = await PbmProcess.RunAsync(arguments, region.User, Patience);
        return code == 0 ? output : throw new InvalidOperationException($"pbm {string.Join(' ', arguments)} ended with {code}:\n{output}");
    }

    [GeneratedRegex(@"tps = ([0-9.]+)")]
    private static partial Regex Rate();

    private sealed class RegionWithBackups : ContainerRegion
    {
        protected override bool HasBackups => true;
    }
}

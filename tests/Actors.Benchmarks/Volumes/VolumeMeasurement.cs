using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Volumes;

namespace Actors.Benchmarks.Volumes;

/// <summary>The pauses of a backup and a move under load, the time of a backup beside restic alone, and the memory of the agents.</summary>
internal static class VolumeMeasurement
{
    private const int Rounds = 4;

    public static async Task RunAsync(VolumeRegion region, Bank bank, Report report)
    {
        string[] directories = [await bank.FindDirectoryAsync(), await bank.FindDirectoryAsync("wal")];
        var size = directories.SelectMany(path => new DirectoryInfo(path).EnumerateFiles("*", SearchOption.AllDirectories)).Sum(file => file.Length);
        var system = (await VolumeRegion.ShellAsync($"findmnt -no FSTYPE -T {directories[0]}")).Trim();
        report.Title($"{size / 1_000_000} MB on {system}");

        var ratios = new List<double>();
        for (var round = 1; round <= Rounds; round++)
        {
            var plain = await AfterChangesAsync(region, bank, () => BackUpWithResticAsync(region, directories));
            await AfterChangesAsync(region, bank, () => region.PbmAsync("volume backup bank"));
            var data = (await bank.ReadVolumeAsync())["Data"]!;
            var took = DurationOf(data["Ended"]![0]!);
            report.AtMost($"backup {round}: frozen", Milliseconds(data["Backups"]![0]!["Pause"]!), "ms");
            report.AtMost($"backup {round}, at load average {ReadLoad()}", took.TotalSeconds, "s", baseline: ("restic alone", plain));
            ratios.Add(took.TotalSeconds / plain);
        }

        report.AtMost("first backup beside restic alone", ratios[0], "times", 1.5);
        report.AtMost("later backups beside restic alone, median", ratios.Skip(1).Order().ElementAt((Rounds - 1) / 2), "times", 1.5);
        await bank.UnderLoadAsync(() => region.PbmAsync("volume move bank"));
        var move = (await bank.ReadVolumeAsync())["Data"]!["Ended"]![0]!;
        report.AtMost($"move, at load average {ReadLoad()}", DurationOf(move).TotalSeconds, "s");
        report.AtMost("move: predicted last pass", Milliseconds(move["ExpectedPause"]!), "ms");
        report.AtMost("move: time without a commit", bank.LongestGap.TotalSeconds, "s");
        await bank.AuditAsync(bank.Acknowledged);
        foreach (var (number, role) in ((string[])["server", "target", "source"]).Index())
        {
            var peak = File.ReadLines($"/proc/{region.Agent(number).Id}/status").First(line => line.StartsWith("VmHWM:", StringComparison.Ordinal));
            report.AtMost($"peak memory of the {role}", double.Parse(peak[6..^2], CultureInfo.InvariantCulture) / 1024, "MiB");
        }

        await new BankSteps(region, bank).RestoreInPlaceAsync([]);
    }

    /// <summary>A checkpoint lies between any two daily backups, so the files of the tables have changed.</summary>
    private static async Task<T> AfterChangesAsync<T>(VolumeRegion region, Bank bank, Func<Task<T>> backUp)
    {
        await Eventually.IsSoAsync(async () => (bool)(await region.GetAsync("/v1/operator/snapshot/scheduled"))["HasLatestVolumes"]!, "the region is idle");
        return await bank.UnderLoadAsync(async () =>
        {
            await bank.QueryAsync<object>("checkpoint");
            return await backUp();
        });
    }

    private static TimeSpan DurationOf(JsonNode operation) => (DateTimeOffset)operation["EndedAt"]! - (DateTimeOffset)operation["StartedAt"]!;

    private static string ReadLoad() => File.ReadAllText("/proc/loadavg").Split(' ')[0];

    private static double Milliseconds(JsonNode duration) => TimeSpan.Parse((string)duration!, CultureInfo.InvariantCulture).TotalMilliseconds;

    /// <returns>Seconds, with a local repository for each directory.</returns>
    private static async Task<double> BackUpWithResticAsync(VolumeRegion region, string[] directories)
    {
        var watch = Stopwatch.StartNew();
        foreach (var (number, directory) in directories.Index())
        {
            await VolumeRegion.ShellAsync($"""
                export RESTIC_PASSWORD=plain RESTIC_REPOSITORY={region.At($"plain-{number}")} RESTIC_CACHE_DIR={region.At("cache")}
                [ -e $RESTIC_REPOSITORY ] || restic init
                restic backup {directory} || [ $? = 3 ]
                """);
        }

        return watch.Elapsed.TotalSeconds;
    }
}

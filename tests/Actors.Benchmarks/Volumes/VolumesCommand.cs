using System.Globalization;
using Actors.Testing;
using Actors.Testing.Volumes;

namespace Actors.Benchmarks.Volumes;

/// <summary>Measures backups and moves in the file system of a given folder.</summary>
internal static class VolumesCommand
{
    public const string Name = "volumes";

    public const string What = "<folder> <scale> …: backups and moves of PostgreSQL under pgbench";

    /// <returns>0 when all figures met their bar, 1 when not, and 2 for wrong arguments.</returns>
    public static async Task<int> RunAsync(string[] arguments)
    {
        if (arguments is not [var folder, _, ..] || !Directory.Exists(folder) || !arguments[1..].All(scale => ushort.TryParse(scale, out _)))
        {
            await Console.Error.WriteLineAsync($"Found \"{string.Join(' ', arguments)}\", expected: {Name} {What}");
            return 2;
        }

        if (RequiredPrograms.FindMissing(("restic", "restic"), ("runc", "runc"), ("pgbench", "postgresql")) is { } missing)
        {
            await Console.Error.WriteLineAsync(missing);
            return 2;
        }

        var report = new Report(Console.Out);
        foreach (var scale in arguments[1..])
            await MeasureAsync(folder, int.Parse(scale, CultureInfo.InvariantCulture), report);
        return report.Missed.Count == 0 ? 0 : 1;
    }

    private static async Task MeasureAsync(string folder, int scale, Report report)
    {
        await using var region = new VolumeRegion(isReplicated: false, _ => { }, parent: folder);
        try
        {
            var bank = new Bank(region);
            await region.StartAsync();
            await bank.OpenAsync(scale);
            await VolumeMeasurement.RunAsync(region, bank, report);
        }
        catch
        {
            await Console.Error.WriteLineAsync(region.Logs);
            throw;
        }
    }
}

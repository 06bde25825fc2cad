using System.Globalization;
using Actors.Testing;
using Actors.Testing.Volumes;

namespace Actors.Benchmarks.Volumes;

/// <summary>The long tests and the measurements of backups, restores and moves.</summary>
internal static class VolumesCommand
{
    public const string Name = "volumes";

    public const string What = "faults | servers | bucket | measure <folder> <scale> …: backups, restores and moves of PostgreSQL under pgbench";

    /// <returns>0 when everything held, 1 when not, and 2 for wrong arguments.</returns>
    public static async Task<int> RunAsync(string[] arguments)
    {
        if (RequiredPrograms.FindMissing(("restic", "restic"), ("runc", "runc"), ("pgbench", "postgresql")) is { } missing)
        {
            await Console.Error.WriteLineAsync(missing);
            return 2;
        }

        switch (arguments)
        {
            case ["faults"]:
                return await RunAsync(new VolumeRegion(isReplicated: true, Console.WriteLine), 3, (region, bank) => new VolumeFaults(region, bank).RunAsync());
            case ["servers"]:
                return await RunAsync(
                    new VolumeRegion(isReplicated: true, Console.WriteLine), 1, (region, bank) => new VolumeFaults(region, bank).LoseServersAsync());
            case ["bucket"]:
                await using (var bucket = new BucketFaults())
                    return await RunAsync(new VolumeRegion(isReplicated: false, Console.WriteLine, bucket.Settings), 1, bucket.RunAsync);
            case ["measure", var folder, _, ..] when Directory.Exists(folder) && arguments[2..].All(scale => ushort.TryParse(scale, out _)):
                var (code, report) = (0, new Report(Console.Out));
                foreach (var scale in arguments[2..].Select(text => int.Parse(text, CultureInfo.InvariantCulture)))
                {
                    var measured = new VolumeRegion(isReplicated: false, _ => { }, parent: folder);
                    code |= await RunAsync(measured, scale, (region, bank) => VolumeMeasurement.RunAsync(region, bank, report));
                }

                return report.Missed.Count > 0 ? 1 : code;
            default:
                await Console.Error.WriteLineAsync($"Found \"{string.Join(' ', arguments)}\", expected: {Name} {What}");
                return 2;
        }
    }

    private static async Task<int> RunAsync(VolumeRegion region, int scale, Func<VolumeRegion, Bank, Task> run)
    {
        await using var running = region;
        try
        {
            var bank = new Bank(region);
            await region.StartAsync();
            await bank.OpenAsync(scale);
            await run(region, bank);
            Console.WriteLine("Passed");
            return 0;
        }
        catch (Exception e)
        {
            Console.WriteLine($"{region.Logs}\nFailed: {e}");
            return 1;
        }
    }
}

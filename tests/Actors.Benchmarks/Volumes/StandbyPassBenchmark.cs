using System.Diagnostics;
using Actors.Client.Fixtures;
using Actors.Journey.Fixtures;
using Actors.Testing;

namespace Actors.Benchmarks.Volumes;

/// <summary>Both ends run on one disk, as do those of rsync.</summary>
internal sealed class StandbyPassBenchmark : IBenchmark
{
    private const int Rounds = 7;
    private const int FilesPerFolder = 500;

    public string Name => "standby-pass";

    public string What => "a round of a standby whose files are unchanged, beside rsync -a --delete";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"unchanged files, median of {Rounds} rounds");
        foreach (var count in (int[])[10_000, 100_000])
        {
            using var folder = new TemporaryFolder("standby-");
            var source = folder.At("source");
            for (var i = 0; i < count; i++)
                await File.WriteAllTextAsync($"{Directory.CreateDirectory($"{source}/{i / FilesPerFolder}")}/{i}.jpg", $"{i}", cancellationToken);
            await BaseImage.RunAsync("sync", "-f", source);
            var pair = new MirrorPair(source, folder.Path);
            var ours = await MeasureAsync(pair.RunAsync);
            var rsync = await MeasureAsync(() => BaseImage.RunAsync("rsync", "-a", "--delete", source, folder.At("rsync")));
            report.AtMost($"{count:N0} files", ours, "ms", bar: rsync, ("rsync", rsync));
        }
    }

    // The first round copies, and the second reads the files that were too young to be trusted.
    private static async Task<double> MeasureAsync(Func<Task> round)
    {
        await round();
        await round();
        var samples = new Samples();
        for (var i = 0; i < Rounds; i++)
        {
            var watch = Stopwatch.StartNew();
            await round();
            samples.Add(watch.Elapsed.TotalMilliseconds);
        }

        return samples.Median;
    }
}

using Actors.Contracts;
using Actors.Server.Usage;
using Actors.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Actors.Server.Tests.Usage;

public sealed class UsageHistorySpecs : IDisposable
{
    private static readonly DateTimeOffset Start = new(2026, 3, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly NodeId Node = new(Guid.NewGuid());

    private readonly TemporaryFolder _folder = new("usage-");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Minutes_and_hours_have_means_and_sums_also_across_a_restart()
    {
        Record((0, 100), (0.5, 300));
        Record((30, 400), (61, 700));

        Assert.Equal([(0, 200, 2), (30, 400, 1), (61, 700, 1)], Read(HistoryRange.Day, minute: 62));
        Assert.Equal([(0, 300, 3), (60, 700, 1)], Read(HistoryRange.Month, minute: 62));
    }

    [Fact]
    public void The_file_stops_growing_after_a_month()
    {
        const int Hours = 32 * 24;
        Record([.. Enumerable.Range(0, Hours).Select(hour => (hour * 60d, 1d))]);
        var size = new FileInfo(_folder.At("usage.db")).Length;
        Record([.. Enumerable.Range(Hours, Hours).Select(hour => (hour * 60d, 1d))]);

        Assert.InRange(new FileInfo(_folder.At("usage.db")).Length, size, size * 1.2);
        Assert.Equal(31 * 24, Read(HistoryRange.Month, ((2 * Hours) - 1) * 60).Count);
    }

    [Fact]
    public void A_damaged_file_is_set_aside()
    {
        File.WriteAllText(_folder.At("usage.db"), new string('x', 5000));
        Record((0, 100), (1, 200));

        Assert.Equal([(1, 200, 1)], Read(HistoryRange.Hour, minute: 2));
        Assert.True(File.Exists(_folder.At("usage.db.damaged")));
    }

    [Fact]
    public void No_file_is_mapped_into_memory_because_a_full_disk_would_end_the_process()
    {
        using var file = new HistoryFile(_folder.At("usage.db"));

        Assert.Equal(["usage.db", "usage.db-wal"], Directory.GetFiles(_folder.Path).Select(Path.GetFileName).Order());
    }

    private void Record(params (double Minute, double Cpu)[] samples)
    {
        using var history = new UsageHistory(_folder.At("usage.db"), NullLogger.Instance);
        foreach (var (minute, cpu) in samples)
        {
            var values = new UsageValues { [UsageMetric.CpuMhz] = cpu, [UsageMetric.Restarts] = 1 };
            history.Add(new UsageRound(Start.AddMinutes(minute), TimeSpan.FromSeconds(10)) { Nodes = { [Node] = values } });
        }
    }

    private List<(double Minute, double? Cpu, double? Restarts)> Read(HistoryRange range, int minute)
    {
        using var history = new UsageHistory(_folder.At("usage.db"), NullLogger.Instance);
        var points = HistoryFound.Of(history.Read(UsageSeries.Of(Node), range, Start.AddMinutes(minute))).ToPoints();
        return [.. points.Select(point => ((point.At - Start).TotalMinutes, point.Values[UsageMetric.CpuMhz], point.Values[UsageMetric.Restarts]))];
    }
}

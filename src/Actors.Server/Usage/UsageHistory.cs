using System.Runtime.InteropServices;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Usage;

/// <summary>This server's history. It stores each minute when the minute is over. Its calls block, and problems of the file are only logged.</summary>
internal sealed partial class UsageHistory(string path, ILogger log) : IDisposable
{
    /// <summary>Limits the size of the file. The region and its nodes come first.</summary>
    private const int MaxSeries = 20_000;

    private const int SqliteCorrupt = 11;
    private const int SqliteNotADatabase = 26;

    private readonly Lock _lock = new();
    private readonly Dictionary<UsageSeries, UsageMean> _current = [];
    private long _minute;
    private HistoryFile? _file;
    private string? _problem;
    private bool _isClosed;

    public void Add(UsageRound round)
    {
        lock (_lock)
        {
            var minute = HistoryRange.Day.SlotOf(round.At);
            if (minute != _minute) StoreMinute();
            _minute = minute;

            // Another server may know what this one has not heard.
            if (round.Nodes.Count == 0) return;
            Add(UsageSeries.Region, round.Region);
            foreach (var (node, values) in round.Nodes) Add(UsageSeries.Of(node), values);
            foreach (var (job, use) in round.Jobs) Add(UsageSeries.Of(job), use.Values);
        }
    }

    /// <summary>The known steps of a range, with the one that is not over.</summary>
    public List<HistoryPoint> Read(UsageSeries series, HistoryRange range, DateTimeOffset now)
    {
        lock (_lock)
        {
            List<HistoryPoint> points = [];
            Use(file => points = file.Read(series, range, now));
            if (FindUnfinished(series, range, now) is not { } unfinished) return points;
            points.RemoveAll(point => point.At == unfinished.At);
            return [.. points, unfinished];
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            StoreMinute();
            _isClosed = true;
            _file?.Dispose();
        }
    }

    private HistoryPoint? FindUnfinished(UsageSeries series, HistoryRange range, DateTimeOffset now)
    {
        if (range.Step == HistoryRange.Hour.Step)
            return _current.TryGetValue(series, out var minute) ? new HistoryPoint(range.StartOf(_minute), minute.ToValues()) : null;

        var (start, hour) = (range.StartOf(range.SlotOf(now)), new UsageMean());
        var minutes = Read(series, HistoryRange.Hour, now).FindAll(point => point.At >= start);
        minutes.ForEach(point => hour.Add(point.Values));
        return minutes.Count == 0 ? null : new HistoryPoint(start, hour.ToValues());
    }

    private void Add(UsageSeries series, UsageValues values)
    {
        if (_current.Count < MaxSeries || _current.ContainsKey(series))
            (CollectionsMarshal.GetValueRefOrAddDefault(_current, series, out _) ??= new UsageMean()).Add(values);
    }

    private void StoreMinute()
    {
        if (_current.Count == 0) return;
        Use(file => file.Write(_minute, _current.OrderBy(series => series.Key.Key).Select(series => (series.Key, series.Value.ToValues()))));
        _current.Clear();
    }

    private void Use(Action<HistoryFile> action)
    {
        if (_isClosed) return;
        try
        {
            action(_file ??= new HistoryFile(path));
            _problem = null;
        }
        catch (SqliteException e)
        {
            if (e.Message != _problem) LogProblem(path, e.Message);
            _file?.Dispose();
            (_file, _problem) = (null, e.Message);
            if (e.SqliteErrorCode is SqliteCorrupt or SqliteNotADatabase) File.Move(path, path + ".damaged", overwrite: true);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot use the history of usage in {File}: {Problem} Charts will have a gap")]
    private partial void LogProblem(string file, string problem);
}

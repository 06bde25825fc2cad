using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Actors.Testing.Faults;

/// <summary>Writes jobs to a region all the time, remembers each that was acknowledged, and knows what the region must still have.</summary>
public sealed class AcknowledgedWrites : IAsyncDisposable
{
    private readonly IReadOnlyList<AgentApi> _servers;
    private readonly string _prefix;
    private readonly int _allocations;
    private readonly TimeSpan _pause;
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<string, ulong> _acknowledged = new();
    private readonly List<Task> _writers;
    private long _lastAt = Stopwatch.GetTimestamp();
    private long _longest;

    /// <param name="prefix">Of the jobs' ids.</param>
    /// <param name="count">How many allocations each job has.</param>
    /// <param name="pause">Of each writer after a write.</param>
    public AcknowledgedWrites(ThreeServers region, int writers, string prefix = "job", int count = 0, TimeSpan pause = default)
        : this(region.Servers, writers, prefix, count, pause)
    {
    }

    /// <inheritdoc cref="AcknowledgedWrites(ThreeServers, int, string, int, TimeSpan)"/>
    public AcknowledgedWrites(IReadOnlyList<AgentApi> servers, int writers, string prefix = "job", int count = 0, TimeSpan pause = default)
    {
        (_servers, _prefix, _allocations, _pause) = (servers, prefix, count, pause);
        _writers = [.. Enumerable.Range(0, writers).Select(w => Task.Run(() => WriteAsync(w)))];
    }

    public int Count => _acknowledged.Count;

    /// <summary>The jobs that were acknowledged.</summary>
    public IEnumerable<string> Jobs => _acknowledged.Keys;

    /// <summary>The longest time without an acknowledged write since <see cref="Restart"/>.</summary>
    public TimeSpan LongestGap => Stopwatch.GetElapsedTime(0, Interlocked.Read(ref _longest));

    public void Restart()
    {
        Interlocked.Exchange(ref _lastAt, Stopwatch.GetTimestamp());
        Interlocked.Exchange(ref _longest, 0);
    }

    /// <summary>Waits until so many more are acknowledged.</summary>
    public Task MoreAsync(int count)
    {
        var from = Count;
        return Eventually.IsSoAsync(() => Task.FromResult(Count >= from + count), $"{count} more writes are acknowledged", TimeSpan.FromMinutes(4));
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_writers);
    }

    /// <summary>What the servers lack, or have differently.</summary>
    public async Task<IReadOnlyList<string>> FindProblemsAsync()
    {
        var problems = new List<string>();
        var states = new List<Dictionary<string, ulong>>();
        foreach (var server in _servers)
        {
            var jobs = (await server.GetWhenAvailableAsync("/v1/jobs")).AsArray().ToDictionary(j => (string)j!["ID"]!, j => (ulong)j!["JobModifyIndex"]!);
            problems.AddRange(_acknowledged.Where(a => !jobs.TryGetValue(a.Key, out var index) || index != a.Value)
                .Select(a => $"{server.Address} has {a.Key} at {(jobs.TryGetValue(a.Key, out var index) ? index : "no index")}; it was acknowledged at {a.Value}"));
            states.Add(jobs);
        }

        problems.AddRange(states.Skip(1).SelectMany(other => other.Except(states[0]).Concat(states[0].Except(other))).Select(difference => $"the servers differ in {difference}"));
        return problems;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private async Task WriteAsync(int writer)
    {
        for (var n = 0; !_stop.IsCancellationRequested; n++)
        {
            var (id, server) = ($"{_prefix}-{writer}-{n}", _servers[(writer + n) % _servers.Count]);
            try
            {
                var answer = await server.PutAsync("/v1/jobs", Job(id, _allocations));
                _acknowledged[id] = (ulong)answer["JobModifyIndex"]!;
                var now = Stopwatch.GetTimestamp();
                var gap = now - Interlocked.Exchange(ref _lastAt, now);
                if (gap > Interlocked.Read(ref _longest))
                    Interlocked.Exchange(ref _longest, gap);
                await Task.Delay(_pause);
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException or IOException)
            {
                // Refused, or nobody knows: the region may have it or not.
                await Task.Delay(20);
            }
        }
    }

    /// <summary>A small job, as the API takes it.</summary>
    public static JsonObject Job(string id, int count) => new()
    {
        ["Job"] = new JsonObject
        {
            ["ID"] = id,
            ["Name"] = id,
            ["Type"] = "service",
            ["Datacenters"] = new JsonArray("dc1"),
            ["TaskGroups"] = new JsonArray(new JsonObject
            {
                ["Name"] = "main",
                ["Count"] = count,
                ["Tasks"] = new JsonArray(new JsonObject { ["Name"] = "main", ["Driver"] = "raw_exec", ["Config"] = new JsonObject { ["command"] = "/bin/true" }, ["Resources"] = new JsonObject { ["CPU"] = 1, ["MemoryMB"] = 10 } }),
            }),
        },
    };
}

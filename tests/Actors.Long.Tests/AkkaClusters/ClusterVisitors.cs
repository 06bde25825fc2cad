using System.Diagnostics;
using System.Text.Json.Nodes;
using Actors.Testing;

namespace Actors.Long.Tests.AkkaClusters;

/// <summary>Uses the counters and the singleton of the sample through its ready instances, and compares what all instances know about the members.</summary>
internal sealed class ClusterVisitors(AgentApi api) : IAsyncDisposable
{
    private const int Callers = 4;
    private const int CounterNames = 50;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(8) };
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _figures = new();
    private readonly List<Task> _loops = [];
    private readonly HashSet<string> _seen = [];
    private volatile string[] _ready = [];
    private (int Answered, int Failed, TimeSpan LongestGap) _phase;
    private long _ticketAt = Stopwatch.GetTimestamp();

    /// <summary>How often two instances had members, but none in common.</summary>
    public int Splits { get; private set; }

    /// <summary>Three ready instances know the same three members, which are up.</summary>
    public bool IsWhole { get; private set; }

    public void Start()
    {
        _loops.Add(RepeatAsync(WatchAsync));
        _loops.Add(RepeatAsync(() => CallAsync("tickets")));
        _loops.AddRange(Enumerable.Range(0, Callers).Select(_ => RepeatAsync(() => CallAsync($"counters/c{Random.Shared.Next(CounterNames)}"))));
    }

    /// <summary>The address of the member that runs the singleton.</summary>
    public async Task<string> FindSingletonAsync()
    {
        var instance = _ready.FirstOrDefault() ?? throw new HttpRequestException("No instance is ready.");
        using var answer = await _http.PostAsync($"http://{instance}/tickets", null);
        return (string)JsonNode.Parse(await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!["member"]!;
    }

    /// <summary>The requests since the last call, and the longest time between two answers of the singleton.</summary>
    public (int Answered, int Failed, TimeSpan LongestGap) TakeFigures()
    {
        lock (_figures)
        {
            (var taken, _phase, _ticketAt) = (_phase, default, Stopwatch.GetTimestamp());
            return taken;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_loops);
        _http.Dispose();
        _stop.Dispose();
    }

    private async Task RepeatAsync(Func<Task> step)
    {
        while (!_stop.IsCancellationRequested)
        {
            await TryAsync(step);
            await Task.Delay(Pause);
        }
    }

    private static async Task<bool> TryAsync(Func<Task> step)
    {
        try
        {
            await step();
            return true;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }

    private async Task CallAsync(string path)
    {
        if (_ready is not { Length: > 0 } ready)
            return;
        var address = $"http://{ready[Random.Shared.Next(ready.Length)]}/{path}";
        var isAnswered = await TryAsync(async () => (await _http.PostAsync(address, null)).EnsureSuccessStatusCode().Dispose());
        lock (_figures)
        {
            _ = isAnswered ? _phase.Answered++ : _phase.Failed++;
            if (!isAnswered || path != "tickets")
                return;
            var gap = Stopwatch.GetElapsedTime(_ticketAt);
            (_phase.LongestGap, _ticketAt) = (gap > _phase.LongestGap ? gap : _phase.LongestGap, Stopwatch.GetTimestamp());
        }
    }

    // Instances that the region has given up may still run, so all that were ever seen are asked.
    private async Task WatchAsync()
    {
        var instances = (await api.GetAsync($"/v1/service/{AkkaClusterTests.Job}")).AsArray()
            .Select(instance => (Address: $"{instance!["Address"]}:{instance["Port"]}", IsReady: (bool)instance["Ready"]!)).ToList();
        _ready = [.. instances.Where(instance => instance.IsReady).Select(instance => instance.Address)];
        _seen.UnionWith(instances.Select(instance => instance.Address));
        var views = (await Task.WhenAll(_seen.Select(ReadUpMembersAsync))).Where(view => view.Count > 0).ToList();
        if (views.Any(one => views.Any(other => !one.Overlaps(other))))
            Splits++;
        IsWhole = _ready.Length == ClusterRegion.Nodes && views.Count == ClusterRegion.Nodes
            && views.All(view => view.Count == ClusterRegion.Nodes && view.SetEquals(views[0]));
        await Task.Delay(3 * Pause);
    }

    private async Task<HashSet<long>> ReadUpMembersAsync(string instance)
    {
        var members = new HashSet<long>();
        await TryAsync(async () => members.UnionWith(JsonNode.Parse(await _http.GetStringAsync($"http://{instance}/members"))!.AsArray()
            .Where(member => (string?)member!["status"] == "Up").Select(member => (long)member!["uid"]!)));
        return members;
    }
}

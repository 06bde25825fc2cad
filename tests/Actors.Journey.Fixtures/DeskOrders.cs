using System.Collections.Concurrent;
using System.Diagnostics;

namespace Actors.Journey.Fixtures;

/// <summary>Five times a second, a customer commits an order through one machine after the other, and waits as long as it takes.</summary>
internal sealed class DeskOrders : IAsyncDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromMinutes(3) };
    private readonly PeriodicTimer _timer = new(TimeSpan.FromMilliseconds(200));
    private readonly ConcurrentQueue<(long Number, TimeSpan At)> _written = new();
    private readonly Stopwatch _watch = Stopwatch.StartNew();
    private readonly Task _loop;
    private TimeSpan _measuredUntil;

    public DeskOrders(IReadOnlyList<string> sites) => _loop = OrderAsync(sites);

    /// <summary>The orders that the application has acknowledged so far.</summary>
    public IReadOnlyList<long> Written => [.. _written.Select(order => order.Number)];

    /// <summary>The longest time without an acknowledged order since the last call.</summary>
    public TimeSpan TakeLongestPause()
    {
        var now = _watch.Elapsed;
        List<TimeSpan> times = [_measuredUntil, .. _written.Select(order => order.At).Where(at => at > _measuredUntil).Order(), now];
        _measuredUntil = now;
        return times.Zip(times.Skip(1), (earlier, later) => later - earlier).Max();
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _loop;
        _http.Dispose();
    }

    private async Task OrderAsync(IReadOnlyList<string> sites)
    {
        for (var number = 1; await _timer.WaitForNextTickAsync(); number++) _ = SendAsync(sites[number % sites.Count], number);
    }

    private async Task SendAsync(string site, long number)
    {
        try
        {
            using var answer = await _http.PostAsync(new Uri($"{site}/orders/{number}"), null);
            if (answer.IsSuccessStatusCode) _written.Enqueue((number, _watch.Elapsed));
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            // The order may or may not be in the database.
        }
    }
}

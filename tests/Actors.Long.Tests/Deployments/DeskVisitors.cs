using System.Collections.Concurrent;

namespace Actors.Long.Tests.Deployments;

/// <summary>Twice a second, a visitor writes a ticket and another one reads the report, through one machine after the other.</summary>
internal sealed class DeskVisitors : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly PeriodicTimer _timer = new(Interval);
    private readonly ConcurrentQueue<long> _written = new();
    private readonly ConcurrentQueue<Task<string?>> _requests = new();
    private readonly Task _loop;

    public DeskVisitors(IReadOnlyList<string> sites) => _loop = VisitAsync(sites);

    /// <summary>The tickets that the application has acknowledged so far.</summary>
    public IReadOnlyList<long> Written => [.. _written];

    /// <summary>Waits for the requests that were sent since the last call.</summary>
    /// <returns>How many there were, and why some have failed.</returns>
    public async Task<(int Sent, List<string> Failures)> CountAsync()
    {
        var sent = Enumerable.Range(0, _requests.Count).Select(_ => _requests.TryDequeue(out var request) ? request : null!).ToList();
        return (sent.Count, [.. (await Task.WhenAll(sent)).OfType<string>()]);
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _loop;
        await CountAsync();
        _http.Dispose();
    }

    private async Task VisitAsync(IReadOnlyList<string> sites)
    {
        for (var number = 1; await _timer.WaitForNextTickAsync(); number++)
        {
            var site = sites[number % sites.Count];
            _requests.Enqueue(SendAsync(HttpMethod.Post, $"{site}/tickets/{number}", number));
            _requests.Enqueue(SendAsync(HttpMethod.Get, $"{site}/report", ticket: null));
        }
    }

    /// <returns>Why it failed; null: it did not.</returns>
    private async Task<string?> SendAsync(HttpMethod method, string address, long? ticket)
    {
        try
        {
            using var request = new HttpRequestMessage(method, address);
            using var answer = await _http.SendAsync(request);
            if (!answer.IsSuccessStatusCode)
                return $"{method} {(int)answer.StatusCode}";
            if (ticket is { } number)
                _written.Enqueue(number);
            return null;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return $"{method} {e.GetBaseException().Message}";
        }
    }
}

using Actors.Testing;
using Actors.Testing.Machines;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Machines;

/// <summary>Visitors who call port 8080 of each machine 20 times a second.</summary>
internal static class SteadyVisitors
{
    /// <summary>Fails if one of their requests fails during a change.</summary>
    public static async Task LoseNothingAsync(IEnumerable<TestMachine> machines, string path, ITestOutputHelper output, Func<Task> change)
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(20));
        var pages = await Task.WhenAll(machines.Select(machine => WaitForPageAsync(machine, path)));
        var visits = Task.WhenAll(pages.Select(page => VisitAsync(page, output, stop.Token)));
        try
        {
            await change();
        }
        finally
        {
            await stop.CancelAsync();
            await visits;
        }

        var answered = (await visits).Sum(count => count.Answered);
        var failed = (await visits).Sum(count => count.Failed);
        output.WriteLine($"{answered} requests were answered");
        Assert.True(answered >= 100 && failed == 0, $"{answered} requests were answered, and {failed} failed.");
    }

    private static async Task<Uri> WaitForPageAsync(TestMachine machine, string path)
    {
        await Eventually.IsSoAsync(() => TcpPorts.CanConnectAsync(machine.Address, 8080), $"the ingress of {machine.Name} listens");
        return new Uri($"http://{machine.Address}:8080/{path}");
    }

    private static async Task<(int Answered, int Failed)> VisitAsync(Uri page, ITestOutputHelper output, CancellationToken stop)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(30) };
        var (answered, failed) = (0, 0);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(TimeSpan.FromMilliseconds(50), CancellationToken.None);
                await http.GetStringAsync(page, CancellationToken.None);
                answered++;
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
            {
                if (failed++ == 0)
                    output.WriteLine($"{DateTime.UtcNow:T} {page}: {e.GetBaseException().Message}");
            }
        }

        return (answered, failed);
    }
}

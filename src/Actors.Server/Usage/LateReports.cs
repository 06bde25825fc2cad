using Actors.Contracts.Link;

namespace Actors.Server.Usage;

/// <summary>A late report of a node arrives in the same round as its next one. Each request and restart is in only one of the two.</summary>
internal static class LateReports
{
    /// <summary>Limits what piles up from a node that reports too often.</summary>
    private const int MaxCarried = 1_000;

    /// <summary>The samples of the next report, with the restarts and the mean traffic of both.</summary>
    public static UsageReport Merge(UsageReport late, UsageReport next)
    {
        var both = next.Clone();
        both.Restarted.Add(late.Restarted.Take(MaxCarried));
        if (late.IsProxySilent) return both;

        // A round adds up the entries of a service.
        both.Services.Clear();
        both.Services.Add(next.Services.Select(service => Halve(service, service.Open)));
        both.Services.Add(late.Services.Take(MaxCarried).Select(service => Halve(service, open: 0)));
        return both;
    }

    private static ServiceReport Halve(ServiceReport report, int open) => new()
    {
        Service = report.Service,
        Requests = report.Requests / 2,
        Errors = report.Errors / 2,
        Open = open,
        Latencies = { report.Latencies.Select(rate => rate / 2) },
    };
}

using Actors.Ingress;

namespace Actors.Client.Ingress;

/// <summary>Decides from the counters of a proxy whether a service answers with errors. Its verdict changes rarely, because each change is an event in the log.</summary>
/// <param name="Since">When the counting began, with the counters of that time.</param>
internal sealed record ErrorWatch(bool IsFailing, TimeSpan Since, long Requests, long Errors)
{
    private const int LeastErrors = 5;
    private static readonly TimeSpan ShortestWindow = TimeSpan.FromSeconds(15);

    /// <summary>Errors that are further apart do not add up, and a service without requests is no longer called failing.</summary>
    private static readonly TimeSpan LongestWindow = TimeSpan.FromMinutes(2);

    /// <summary>A service begins to fail at a quarter of errors, and stops below a tenth.</summary>
    public ErrorWatch Observe(ServiceStatistics counters, TimeSpan now)
    {
        var (requests, errors) = (counters.Requests - Requests, counters.Errors - Errors);
        ErrorWatch Next(bool isFailing) => new(isFailing, now, counters.Requests, counters.Errors);

        // A new proxy counts from 0.
        if (requests < 0 || errors < 0) return Next(IsFailing);
        if (now - Since < ShortestWindow) return this;
        if (IsFailing) return requests > 0 ? Next(errors * 10 >= requests) : now - Since >= LongestWindow ? Next(false) : this;
        if (errors >= LeastErrors || errors == 0 || now - Since >= LongestWindow) return Next(errors >= LeastErrors && errors * 4 >= requests);
        return this;
    }
}

using Actors.Client.Ingress;
using Actors.Ingress;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>When a node says that a service answers with errors.</summary>
public sealed class ErrorWatchTests
{
    private ErrorWatch _watch = new(false, TimeSpan.Zero, 0, 0);
    private (int Second, long Requests, long Errors) _counted;

    [Fact]
    public void A_service_fails_from_a_quarter_of_errors_until_they_are_below_a_tenth()
    {
        Assert.False(Run(seconds: 60, requests: 10, errors: 2));
        Assert.True(Run(seconds: 15, requests: 10, errors: 3));
        Assert.True(Run(seconds: 60, requests: 10, errors: 2));
        Assert.False(Run(seconds: 15, requests: 20, errors: 1));
    }

    [Fact]
    public void A_few_errors_are_no_failure_and_a_failure_ends_without_requests()
    {
        Run(seconds: 4, requests: 1, errors: 1);
        Assert.False(Run(seconds: 60, requests: 0, errors: 0));
        Assert.True(Run(seconds: 1, requests: 1, errors: 1));
        Assert.True(Run(seconds: 100, requests: 0, errors: 0));
        Assert.False(Run(seconds: 30, requests: 0, errors: 0));
    }

    /// <param name="requests">Per second.</param>
    private bool Run(int seconds, int requests, int errors)
    {
        for (var i = 0; i < seconds; i++)
        {
            _counted = (_counted.Second + 1, _counted.Requests + requests, _counted.Errors + errors);
            _watch = _watch.Observe(new ServiceStatistics("default", "web", _counted.Requests, _counted.Errors, 0, [], 0), TimeSpan.FromSeconds(_counted.Second));
        }

        return _watch.IsFailing;
    }
}

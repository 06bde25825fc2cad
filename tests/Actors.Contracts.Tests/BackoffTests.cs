using Xunit;

namespace Actors.Contracts.Tests;

public sealed class BackoffTests
{
    [Theory]
    [InlineData(0, 3, 6)]
    [InlineData(3, 24, 30)]
    [InlineData(int.MaxValue, 30, 30)]
    public void Delays_double_up_to_the_limit(int retries, int seconds, int nextSeconds)
    {
        var backoff = new Backoff(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(30));
        var delay = backoff.Delay(retries);
        Assert.Equal((seconds, nextSeconds), (delay.TotalSeconds, backoff.After(delay).TotalSeconds));
    }
}

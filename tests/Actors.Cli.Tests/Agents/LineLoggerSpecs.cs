using Actors.Agent.Logging;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Actors.Cli.Tests.Agents;

public sealed class LineLoggerSpecs
{
    [Fact]
    public void Shows_an_exception_that_repeats_once_a_minute_and_how_often_it_was_left_out()
    {
        var time = new FakeTimeProvider();
        var lines = WhatIsLogged(time, log =>
        {
            for (var second = 0; second <= 60; second++)
            {
                log.LogError(new IOException("No space left on device"), "Request {Number} failed", second);
                time.Advance(TimeSpan.FromSeconds(1));
            }
        });

        Assert.Collection(
            lines,
            first => Assert.EndsWith("Request 0 failed: IOException: No space left on device", first),
            second => Assert.EndsWith("Request 60 failed: IOException: No space left on device (repeated 59 times since it was last logged)", second));
    }

    [Fact]
    public void Shows_other_exceptions_and_lines_without_one_at_once()
    {
        var lines = WhatIsLogged(new FakeTimeProvider(), log =>
        {
            log.LogError(new IOException("No space left on device"), "Failed");
            log.LogError(new IOException("Permission denied"), "Failed");
            log.LogError("Failed");
            log.LogError("Failed");
        });

        Assert.Equal(4, lines.Length);
    }

    private static string[] WhatIsLogged(TimeProvider time, Action<ILogger> log)
    {
        using var output = new StringWriter();
        using (var provider = new LineLoggerProvider(output, time))
            log(provider.CreateLogger("Library.Server"));
        return output.ToString().Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);
    }
}

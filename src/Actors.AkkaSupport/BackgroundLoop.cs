using Microsoft.Extensions.Logging;

namespace Actors.AkkaSupport;

/// <summary>Runs loops outside of actors, where no supervisor would see their exceptions. The returned tasks never fail.</summary>
public static class BackgroundLoop
{
    /// <summary>Runs a loop that cannot begin again, and logs the exception that ends it.</summary>
    /// <param name="purpose">Completes the words "Cannot …".</param>
    public static Task Start(Func<Task> loop, string purpose, ILogger log, CancellationToken stop) => Task.Run(async () =>
    {
        try
        {
            await loop().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            if (!stop.IsCancellationRequested) log.LogError(e, "Cannot {Purpose} any more: {Problem}", purpose, e.Message);
        }
    }, CancellationToken.None);

    /// <summary>Repeats a step until it is cancelled. A failure that repeats is logged once.</summary>
    /// <param name="purpose">Completes the words "Cannot …".</param>
    /// <param name="isExpected">Which exceptions need no stack trace.</param>
    public static Task Repeat(
        Func<CancellationToken, Task> step, string purpose, TimeSpan pause, TimeProvider time, ILogger log, CancellationToken stop,
        Func<Exception, bool>? isExpected = null) => Task.Run(async () =>
    {
        string? problem = null;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await step(stop).ConfigureAwait(false);
                problem = null;
            }
            catch (Exception e)
            {
                if (!stop.IsCancellationRequested && problem != e.Message)
                    log.LogWarning(isExpected?.Invoke(e) == true ? null : e, "Cannot {Purpose}: {Problem}. Retrying", purpose, e.Message.TrimEnd('.'));
                problem = e.Message;
            }

            await Task.Delay(pause, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }, CancellationToken.None);
}

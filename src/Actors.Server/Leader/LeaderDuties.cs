using System.Collections.Concurrent;
using Actors.Server.Variables;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Leader;

/// <summary>The duties of a server. They outlive its terms, so that two runs of one duty never overlap.</summary>
internal sealed class LeaderDuties(IEnumerable<ILeaderDuty> duties, TimeProvider time, ILogger<LeaderDuties> log)
{
    public static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<ILeaderDuty, Task> _runs = new();

    public IReadOnlyList<ILeaderDuty> All { get; } = [.. duties.Where(duty => duty.IsConfigured)];

    /// <summary>Done when all duties that were started have resigned.</summary>
    public Task Resigned => Task.WhenAll(_runs.Values);

    /// <summary>Repeats a step until it is cancelled. No failure of a step ends the agent, and one that repeats is logged once.</summary>
    public static async Task RepeatAsync(
        Func<CancellationToken, Task> step, string purpose, TimeSpan pause, TimeProvider time, ILogger log, CancellationToken cancellationToken)
    {
        string? problem = null;
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                await step(cancellationToken).ConfigureAwait(false);
                problem = null;
            }
            catch (Exception e)
            {
                var unexpected = e is RegionUnavailableException or KeyringException ? null : e;
                if (!cancellationToken.IsCancellationRequested && problem != e.Message)
                    log.LogWarning(unexpected, "Cannot {Purpose}: {Problem}. Retrying", purpose, e.Message.TrimEnd('.'));
                problem = e.Message;
            }

            await Task.Delay(pause, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <param name="ready">The first step waits for it.</param>
    public void Start(ILeaderDuty duty, Task ready, CancellationToken cancellationToken)
    {
        var previous = _runs.GetValueOrDefault(duty, Task.CompletedTask);
        _runs[duty] = Task.Run(RunAsync, CancellationToken.None);

        async Task RunAsync()
        {
            await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await ready.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await RepeatAsync(duty.StepAsync, duty.Purpose, duty.Pause, time, log, cancellationToken).ConfigureAwait(false);
            await duty.ResignAsync().ConfigureAwait(false);
        }
    }
}

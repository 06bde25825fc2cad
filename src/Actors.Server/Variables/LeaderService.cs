using Actors.State.Variables;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Variables;

/// <summary>Work with the outside world that the leader does while the region has records for it. Without such records, no timer runs.</summary>
/// <param name="prefix">The start of the records' names.</param>
/// <param name="purpose">The work, to be read after "Cannot".</param>
public abstract class LeaderService(string prefix, string purpose, IRegion region, TimeProvider time, ILogger log) : BackgroundService
{
    public static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    /// <summary>Calls a step every second until it is cancelled. No failure of a step ends the agent, and one that repeats is logged once.</summary>
    public static async Task RepeatAsync(Func<CancellationToken, Task> step, string purpose, TimeProvider time, ILogger log, CancellationToken cancellationToken)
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
                if (!cancellationToken.IsCancellationRequested && problem != e.Message)
                    log.LogWarning(e is RegionUnavailableException or KeyringException ? null : e, "Cannot {Purpose}: {Problem}. Retrying", purpose, e.Message.TrimEnd('.'));
                problem = e.Message;
            }

            await Task.Delay(Tick, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Called every second while this server leads.</summary>
    protected abstract Task WorkAsync(CancellationToken cancellationToken);

    /// <summary>Called when this server no longer leads, or has nothing to do.</summary>
    protected abstract Task ResignAsync();

    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var isWorking = false;
        await RepeatAsync(StepAsync, purpose, time, log, stoppingToken).ConfigureAwait(false);
        await ResignAsync().ConfigureAwait(false);

        async Task StepAsync(CancellationToken cancellationToken)
        {
            if (region.Leader?.Name != region.ServerName || !RegionRecords.NamesIn(region.State, prefix).Any())
            {
                if (isWorking) await ResignAsync().ConfigureAwait(false);
                isWorking = false;
                await WaitForRecordsAsync(cancellationToken).ConfigureAwait(false);
                return;
            }

            // A new leader continues from everything that the previous one stored.
            if (!isWorking) await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
            isWorking = true;
            await WorkAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task WaitForRecordsAsync(CancellationToken cancellationToken)
    {
        var found = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        VariableState? seen = null;
        using var subscription = region.Replica.Subscribe(update =>
        {
            if (ReferenceEquals(seen, update.State.Operator.Variables)) return;
            seen = update.State.Operator.Variables;
            if (RegionRecords.NamesIn(update.State, prefix).Any()) found.TrySetResult();
        });
        await found.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }
}

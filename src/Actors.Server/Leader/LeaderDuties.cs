using System.Collections.Concurrent;
using Actors.AkkaSupport;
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

    /// <summary>Whether a failure is one that passes when the region works again.</summary>
    public static bool IsOutage(Exception e) => e is RegionUnavailableException or KeyringException;

    /// <param name="ready">The first step waits for it.</param>
    public void Start(ILeaderDuty duty, Task ready, CancellationToken cancellationToken)
    {
        var previous = _runs.GetValueOrDefault(duty, Task.CompletedTask);
        _runs[duty] = Task.Run(RunAsync, CancellationToken.None);

        async Task RunAsync()
        {
            await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await ready.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await BackgroundLoop.Repeat(duty.StepAsync, duty.Purpose, duty.Pause, time, log, cancellationToken, IsOutage).ConfigureAwait(false);
            await duty.ResignAsync().ConfigureAwait(false);
        }
    }
}

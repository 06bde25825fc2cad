using Actors.Connection.Answers;
using Actors.Connection.Operations;

namespace Actors.Connection;

/// <summary>Has a region carry out its moves, a few at a time. If this is interrupted, the moves that have begun still finish.</summary>
public static class Rebalancing
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <param name="report">Gets each move when it begins and when it ends.</param>
    /// <returns>The moves that were followed, each with its outcome.</returns>
    public static async Task<IReadOnlyList<ApiMove>> RunAsync(
        RegionClient region, RebalanceScope scope, Action<ApiMove> report, TimeProvider time, CancellationToken cancellation)
    {
        var followed = new Dictionary<string, ApiMove>(StringComparer.Ordinal);
        var begun = time.GetTimestamp();
        while (true)
        {
            // A node that fails during this run stays avoided, or the run would never end.
            var current = scope with { MaxPause = scope.MaxPause + time.GetElapsedTime(begun) };
            var answer = await region.Nodes.RebalanceAsync(current, cancellation).ConfigureAwait(false);
            foreach (var move in answer.Moves)
            {
                var wasRunning = followed.GetValueOrDefault(move.AllocId)?.IsRunning == true;
                if (move.IsRunning == wasRunning) continue;
                followed[move.AllocId] = move;
                report(move);
            }

            if (answer.Planned.Count == 0 && !answer.Moves.Any(move => move.IsRunning)) return [.. followed.Values];
            await Task.Delay(PollInterval, time, cancellation).ConfigureAwait(false);
        }
    }
}

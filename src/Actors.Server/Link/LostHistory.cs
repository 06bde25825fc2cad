using System.Globalization;
using Actors.Contracts;
using Actors.Contracts.Log;
using Actors.Contracts.Operators;
using Actors.Server.Entities;
using Actors.Server.Hosting;
using Actors.Server.RegionLog;
using Actors.State;
using Actors.State.Operators;

namespace Actors.Server.Link;

/// <summary>Applies <see cref="HistoryRules"/> to the clients that connect to this server.</summary>
internal sealed class LostHistory(ServerOptions options, IReplica replica, CommandRouter commands, RegionLogExtension log, TimeProvider time)
{
    private const int SkippedAtOnce = 500;

    /// <summary>A client that has to wait longer is refused, and continues the work with its next attempt.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Whether a state is older than what a node knows, because this server lags or has lost changes.</summary>
    public static bool IsBehind(ServerOptions options, RegionState state, NodeId node, LogPoint point) =>
        HistoryRules.Judge(state, node, point) == HistoryVerdict.Lost && !options.Storage.AcceptDataLoss && !DataLossStart.IsDue(options.DataDir);

    /// <summary>Waits until this server knows what a client knows, or has skipped those indexes.</summary>
    /// <returns>Why the client is refused, or null if it may connect.</returns>
    /// <exception cref="RegionUnavailableException">There is no leader that answers.</exception>
    public async Task<string?> FindRefusalAsync(NewerNode node)
    {
        if (HistoryRules.Judge(replica.State, node.Id, node.Point) == HistoryVerdict.Shared)
            return null;

        // This server may only be lagging.
        var state = await replica.ReadConsistentAsync(CancellationToken.None).ConfigureAwait(false);
        if (!IsBehind(options, state, node.Id, node.Point))
        {
            var isSkipped = await TrySkipAsync(node.Point.Index).ConfigureAwait(false);
            return isSkipped ? null : $"The region is still skipping the lost indexes up to {node.Point.Index}";
        }

        // If this fails, the client's next attempt repeats it.
        if (log.Supports(LogPoint.Feature))
        {
            var context = commands.ContextFor(Guid.NewGuid().ToString(), WriteTimeout);
            await commands.SendAsync(new ReportLostHistory(context, node), CancellationToken.None).ConfigureAwait(false);
        }

        return HistoryRules.Describe([node]);
    }

    /// <summary>A client takes an allocation only with a higher index than it knows.</summary>
    private async Task<bool> TrySkipAsync(ulong known)
    {
        var began = time.GetTimestamp();
        for (var state = replica.State; state.Index < known; state = await replica.ReadConsistentAsync(CancellationToken.None).ConfigureAwait(false))
        {
            if (time.GetElapsedTime(began) > WriteTimeout)
                return false;
            var empty = new StateCollected(state.Term, [], [], [], time.GetUtcNow());
            Task appended = Task.WhenAll(Enumerable.Range(0, (int)Math.Min(known - state.Index, SkippedAtOnce)).Select(_ => log.AppendOwnAsync(empty)));
            await appended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!appended.IsCompletedSuccessfully)
                return false;
        }

        return true;
    }
}

/// <summary>A <see cref="LogPoint"/> as clients store it. They do not read it.</summary>
internal static class HistoryMark
{
    private const string TimeFormat = "O";

    public static string Write(LogPoint point) =>
        point.TermStartedAt is { } started ? $"{point.Index} {started.ToString(TimeFormat, CultureInfo.InvariantCulture)}" : "";

    /// <summary>The mark of a client that knows a point and now learns of a change. Empty if its mark covers that change.</summary>
    public static string Advance(RegionState state, LogPoint known, ulong change) =>
        state.HasPassed(known) && known.Index >= change ? "" : Write(state.PointAt(change));

    /// <returns>Null if the text is no mark.</returns>
    public static LogPoint? Read(string mark)
    {
        if (mark.Split(' ') is not [var first, var second]) return null;
        if (!ulong.TryParse(first, CultureInfo.InvariantCulture, out var index)) return null;
        if (!DateTimeOffset.TryParseExact(second, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out var started)) return null;
        return new LogPoint(index, started);
    }
}

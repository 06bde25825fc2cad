using System.Text.Json.Serialization;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Operations.Changes;
using Actors.Server.Variables;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Server.Changes;

/// <summary>Begins and cancels recorded changes, for the API, the web page and the region itself. <see cref="ChangeRunner"/> carries them out.</summary>
public sealed class AppChanges(IRegion region, RegionRecords records, TimeProvider time)
{
    private const int CancelAttempts = 5;

    /// <param name="planned">The state on which the change was planned. It is refused if the job has changed since.</param>
    /// <returns>The refusal, or null.</returns>
    public async Task<CommandRefused?> BeginAsync(RegionState planned, JobId job, AppChange change, ChangeOrder order, CancellationToken cancellationToken)
    {
        // The order comes first, so that no change lacks it. The runner deletes one whose change has not begun.
        await records.ChangeAsync(StoredOrder.KeyOf(change.Id), _ => new StoredOrder(job, order, time.GetUtcNow()), cancellationToken).ConfigureAwait(false);
        var begin = new RecordAppChange(records.NewCommand(), job, change, planned.Index);
        return await region.SendAsync(begin, cancellationToken).ConfigureAwait(false) as CommandRefused;
    }

    /// <param name="changeId">The change that the caller has seen; null for the running one.</param>
    /// <returns>The refusal, or null.</returns>
    public async Task<CommandRefused?> CancelAsync(JobId job, string? changeId, string? author, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var state = await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
            var now = time.GetUtcNow();
            if (state.FindJob(job)?.RunningChange is not { } running) return new CommandRefused(RefusalKind.Conflict, $"No change of job {job.Id} is running");
            changeId ??= running.Id;
            if (running.Id != changeId) return new CommandRefused(RefusalKind.Conflict, $"That change has ended. {ChangeTexts.Busy(job, running)}");

            // Without its order, nothing else would ever end it.
            var hasOrder = RegionRecords.NamesIn(state, StoredOrder.Prefix).Contains(running.Id);
            if (hasOrder && AppChangeRules.WhyNotCancellable(running, now) is { } obstacle) return new CommandRefused(RefusalKind.Conflict, obstacle);
            var cancelled = hasOrder ? AppChangeRules.Cancel(running, author, now) : running.Fail("Its record was deleted", now);
            var reply = await region.SendAsync(new RecordAppChange(records.NewCommand(), job, cancelled), cancellationToken).ConfigureAwait(false);
            if (reply is not CommandRefused { Kind: RefusalKind.Conflict } || attempt == CancelAttempts) return reply as CommandRefused;
        }
    }
}

internal sealed record StoredOrder(JobId Job, ChangeOrder Order, DateTimeOffset StoredAt)
{
    public const string Prefix = "change/";

    public static RecordKey<StoredOrder> KeyOf(string changeId) => new(Prefix + changeId, ChangeJson.Default.StoredOrder);
}

[JsonSerializable(typeof(StoredOrder))]
internal sealed partial class ChangeJson : JsonSerializerContext;

using System.Text.Json.Serialization;
using Actors.Contracts;
using Actors.Ingress;
using Actors.Server.Variables;
using Actors.State;

namespace Actors.Server.Ingress;

/// <summary>The record of the jobs whose instances somebody restarts. While one of their services has no instance, the ingress holds its requests.</summary>
/// <param name="Ends">By <see cref="RegionRecords.NameOf"/>.</param>
public sealed record JobRestarts(IReadOnlyDictionary<string, DateTimeOffset> Ends)
{
    /// <summary>Long enough for an instance to drain and to start.</summary>
    private static readonly TimeSpan Duration = TimeSpan.FromMinutes(2);

    /// <summary>The restarts of a job's other instances within this time need no write.</summary>
    private static readonly TimeSpan Reserve = TimeSpan.FromSeconds(30);

    /// <summary>Longer than the rest of <see cref="ClaimFeed"/>.</summary>
    private static readonly TimeSpan DeliveryTime = TimeSpan.FromSeconds(1.5);

    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(5);

    private static RecordKey<JobRestarts> Key { get; } = new("restarts", JobRestartsJson.Default.JobRestarts);

    /// <summary>Records a restart, and gives the proxies time to learn of it.</summary>
    public static async Task AnnounceAsync(RegionState state, RegionRecords records, JobId id, DateTimeOffset now, CancellationToken cancellationToken)
    {
        if (state.FindJob(id) is not { } job || JobClaim.Of(job.Job) is null) return;
        if (Find(state, records)?.FindEnd(id) >= now + Duration) return;
        try
        {
            await records.ChangeAsync(Key, Add, cancellationToken).WaitAsync(WriteTimeout, cancellationToken).ConfigureAwait(false);
            await Task.Delay(DeliveryTime, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RegionUnavailableException or KeyringException or TimeoutException)
        {
            // A restart may be the repair, so it works also while the region stores nothing.
        }

        JobRestarts Add(JobRestarts? known)
        {
            var ends = known?.Ends.Where(end => end.Value > now).ToDictionary() ?? [];
            ends[RegionRecords.NameOf(id)] = now + Duration + Reserve;
            return new JobRestarts(ends);
        }
    }

    internal static JobRestarts? Find(RegionState state, RegionRecords records)
    {
        try
        {
            return records.Find(state, Key);
        }
        catch (KeyringException)
        {
            // Without the master key, this server cannot tell which jobs restart.
            return null;
        }
    }

    internal DateTimeOffset? FindEnd(JobId job) => Ends.TryGetValue(RegionRecords.NameOf(job), out var end) ? end : null;
}

[JsonSerializable(typeof(JobRestarts))]
internal sealed partial class JobRestartsJson : JsonSerializerContext;

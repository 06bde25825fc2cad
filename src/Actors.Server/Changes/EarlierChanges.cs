using System.Security.Cryptography;
using System.Text;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Operations.Releases;
using Actors.Server.Ingress;
using Actors.Server.Variables;
using Actors.Server.Volumes;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Server.Changes;

/// <summary>Takes over what servers of Actors 0.2 have begun in the record of a job's releases.</summary>
internal sealed class EarlierChanges(IRegion region, RegionRecords records, AppChanges changes, VolumeRecords volumes, TimeProvider time)
{
    public static bool AreIn(ReleaseRecord record) => record.Undo is { IsRunning: true } || record.Next is { Wanted.Count: > 0, Problem: null };

    /// <returns>The record without what was taken over.</returns>
    public async Task<ReleaseRecord> TakeOverAsync(RegionState state, JobState job, ReleaseRecord record, CancellationToken cancellationToken)
    {
        if (record.Undo is not { IsRunning: true } undo)
            return record with { Next = record.Next! with { Problem = "The upgrade of the servers has interrupted the backup. Deploy again after it" } };

        // Each attempt gives it the same ID.
        var id = new Guid(SHA256.HashData(Encoding.UTF8.GetBytes($"{job.Id} {undo.At:O}")).AsSpan(0, 16));
        var change = undo.ToChange(job, id, time.GetUtcNow());
        if (job.Changes?.Any(known => known.Id == change.Id) != true)
        {
            await volumes.ChangeAsync(current => ClaimRestores(current, undo, change.Id), cancellationToken).ConfigureAwait(false);
            if (await changes.BeginAsync(state, job.Id, change, undo.ToOrder(), cancellationToken).ConfigureAwait(false) is not null) return record;
        }

        if (undo.OwnsMaintenance) await records.DeleteAsync(JobMaintenance.KeyOf(job.Id), cancellationToken).ConfigureAwait(false);
        await region.SendAsync(new UntagJobVersion(records.NewCommand(), job.Id, EarlierUndo.TargetTag), cancellationToken).ConfigureAwait(false);
        return record with { Undo = null };
    }

    private static IEnumerable<HostVolume> ClaimRestores(RegionState state, EarlierUndo undo, string changeId) =>
        from restore in undo.Restores
        let volume = state.Operator.HostVolumes.GetValueOrDefault(restore.Mark.VolumeId)
        let operation = volume?.Data?.Operation
        where operation?.Kind == VolumeOperationKind.Restore && operation.Backup?.Id == restore.Mark.BackupId
        select volume.With(operation with { ChangeId = changeId });
}

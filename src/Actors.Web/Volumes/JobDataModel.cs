using Actors.Api.Explaining;
using Actors.Api.Volumes;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Operations.Volumes;
using Actors.Server.Volumes;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;
using Actors.Web.Jobs;
using Actors.Web.Parts;

namespace Actors.Web.Volumes;

/// <param name="HasTarget">The region has a target for backups.</param>
public sealed record JobDataModel(JobHeadModel Head, IReadOnlyList<JobVolume> Volumes, bool HasTarget)
{
    public IReadOnlyList<CsiVolumeRow> Csi { get; private init; } = [];

    public KeptFilesModel Kept { get; private init; } = new([], []);

    internal static async Task<JobDataModel> OfAsync(PageRequest visit, JobHeadModel head, JobState job) =>
        new(head, [.. JobVolume.UsedBy(visit.State, job.Job).Select(volume => JobVolume.Of(visit, job, volume))], visit.Api.Region.HasBackupTarget)
        {
            Kept = await KeptFileEndpoints.ListAsync(visit.Api, visit.State, new KeptFileCalls(visit.Api.Region, job.Id, visit.Api.Time)),
            Csi = CsiVolumeRow.Of(visit.State, visit.May, CsiVolumeRow.UsedBy(visit.State, job.Job)),
        };
}

/// <summary>A volume on the Data tab of a job.</summary>
/// <param name="Users">The names of the groups that use it.</param>
public sealed record JobVolume(string Id, string Name, string Status, string Users, IReadOnlyList<VolumeBackup> Backups)
{
    public IReadOnlyList<VolumeRemark> Remarks { get; private init; } = [];

    public IReadOnlyList<(string Topic, VolumeFact Fact)> Facts { get; private init; } = [];

    /// <summary>The last operation of each kind, the newest first.</summary>
    public IReadOnlyList<VolumeOperation> History { get; private init; } = [];

    /// <summary>The generation of an old copy that may have files which the volume lacks, or null.</summary>
    public long? MergeableCopy { get; private init; }

    public bool CanSwitchOver { get; private init; }

    /// <summary>A failover is possible, and the primary does not look well.</summary>
    public bool CanForceFailover { get; private init; }

    public LastRestore? LastRestore { get; private init; }

    public RecoveryTimeline? Timeline { get; private init; }

    /// <summary>The latest second that its archive has, or null if it cannot be restored to a second.</summary>
    public DateTimeOffset? RestorableUntil { get; private init; }

    internal static IEnumerable<HostVolume> UsedBy(RegionState state, Job job)
    {
        // The users of a volume are searched in all jobs, so its name is compared first. A volume per instance has an index after the name.
        var sources = job.TaskGroups.SelectMany(group => group.Volumes.Values).Select(request => request.Source).ToList();
        return from volume in state.Operator.HostVolumes.Values
               where volume.Namespace == job.Namespace && sources.Exists(source => volume.Name.StartsWith(source, StringComparison.Ordinal))
               where GroupsOf(state, job, volume).Any()
               orderby volume.Name
               select volume;
    }

    /// <summary>One sentence for each volume that has backups or should have them, by group.</summary>
    internal static ILookup<string, string> Summarize(RegionState state, Job job, DateTimeOffset now)
    {
        var uses = from volume in UsedBy(state, job)
                   where volume.WantsBackups()
                   from name in GroupsOf(state, job, volume)
                   let until = VolumeTexts.ArchiveEnd(volume) ?? volume.LastBackup()?.At
                   select (Group: name, Text: $"{volume.Name}: {(until is { } at ? $"latest restore point {Format.Ago(now, at)}" : "no backup")}");
        return uses.ToLookup(use => use.Group, use => use.Text);
    }

    internal static JobVolume Of(PageRequest visit, JobState job, HostVolume volume)
    {
        var data = volume.Data ?? new VolumeData();
        var users = string.Join(", ", GroupsOf(visit.State, job.Job, volume));
        var remarks = VolumeRemark.Of(visit.State, volume, visit.Api.Region.HasBackupTarget, visit.Now);
        return new JobVolume(volume.Id, volume.Name, visit.State.StatusOf(volume), users, data.Backups)
        {
            Remarks = [.. remarks.Select(remark => new VolumeRemark(HideNodes(remark.Title), HideNodes(remark.Details)))],
            Facts = [.. ListFacts(visit, volume)],
            History = [.. data.Ended.OrderByDescending(ended => ended.EndedAt).Select(HideNodesOfProblem)],
            MergeableCopy = FindMergeableCopy(visit.State, volume),
            CanSwitchOver = volume.Admits(VolumeOperationKind.Move, Requester.Person) && visit.State.CanSwitch(volume, visit.Now),
            CanForceFailover = !Serves(visit.State, volume) && FailoverPlan.Of(visit.State, volume, isForced: true, Guid.Empty, visit.Now).Volumes.Count > 0,
            LastRestore = LastRestore.Of(visit.State, volume),
            Timeline = RecoveryTimeline.Of(volume, visit.ReleasesOf(job).Timeline, visit.Query("range"), visit.Now),
            RestorableUntil = volume.RestorableTimes().Max(span => (DateTimeOffset?)span.Until) ?? volume.BaseFor(visit.Now)?.Wal?.ThawedAt.AddSeconds(1),
        };

        string HideNodes(string text) => visit.Api.HideNodes(visit.State, text);

        VolumeOperation HideNodesOfProblem(VolumeOperation ended) => ended.Problem is null ? ended : ended with { Problem = HideNodes(ended.Problem) };
    }

    private static bool Serves(RegionState state, HostVolume volume) =>
        state.NodeOf(volume) is { Status: NodeStatus.Ready } && state.ClaimsOf(volume).Any(claim => claim.Serves());

    private static long? FindMergeableCopy(RegionState state, HostVolume volume)
    {
        if (volume.IsDisputed() || state.HoldsDatabase(volume)) return null;
        return state.CopiesOf(volume).FirstOrDefault(found => found.Copy.IsKept)?.Copy.Generation;
    }

    private static IEnumerable<string> GroupsOf(RegionState state, Job job, HostVolume volume) =>
        state.UsersOf(volume).Where(user => user.Job.Id == job.Id).Select(user => user.Group.Name).Distinct();

    private static IEnumerable<(string Topic, VolumeFact Fact)> ListFacts(PageRequest visit, HostVolume volume)
    {
        yield return ("Primary", HideNode(VolumeFact.OfPrimary(visit.State, volume, visit.Now)));
        yield return ("Standby", HideNode(VolumeFact.OfStandby(visit.State, volume, visit.Now)));
        yield return ("Last backup", VolumeFact.OfBackups(volume, visit.Api.Region.HasBackupTarget, visit.Now));
        if (VolumeFact.OfRecovery(visit.State, volume, visit.Now) is { } recovery) yield return ("Point-in-time recovery", recovery);

        VolumeFact HideNode(VolumeFact fact) => visit.May.SeesNodes ? fact : fact with { Value = "" };
    }
}

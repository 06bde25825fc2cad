using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Operations.Changes;
using Actors.State;
using Actors.State.Jobs;
using Actors.Web.Parts;

namespace Actors.Web.Jobs;

/// <summary>The header of a job's pages.</summary>
/// <param name="Tab">The address of the current tab; "" for the first one.</param>
/// <param name="Note">Type and version.</param>
public sealed record JobHeadModel(JobId Id, string State, Tone Tone, string Note, bool IsStopped, string Tab, IReadOnlyList<JobTab> Tabs)
{
    public bool HasEarlierVersion { get; init; }

    /// <summary>The change that runs or has failed, or null.</summary>
    public AppChange? Change { get; init; }

    public bool CanCancelChange { get; init; }

    public static JobHeadModel Of(RegionState state, JobState job, string tab, DateTimeOffset now)
    {
        var row = JobRow.Of(state, job).WithHealth(state, now);
        var waits = row.Share.Waiting;
        return new JobHeadModel(
            job.Id,
            waits > 0 && row.Tone != Tone.Bad ? $"{Format.Number(waits)} pending" : row.State,
            row.Tone,
            $"{row.Note}, version {job.Job.Version}{(job.Id.Namespace == JobId.DefaultNamespace ? "" : $", in {job.Id.Namespace}")}",
            job.Job.Stop == true,
            tab,
            [
                new("", "Now", null),
                new("allocations", "Allocations", state.AllocationsOfJob(job.Id).Count),
                new("versions", "Versions", job.Versions.Count()),
                new("timeline", "Timeline", null),
                new("definition", "Definition", null),
            ])
        {
            HasEarlierVersion = job.Versions.Skip(1).Any(),
            Change = job.RunningChange ?? AppChangeRules.FindTroubled(job, now),
            CanCancelChange = job.RunningChange is { } running && AppChangeRules.WhyNotCancellable(running, now) is null,
        };
    }
}

/// <param name="Count">The number of items, or null.</param>
public sealed record JobTab(string Address, string Name, int? Count);

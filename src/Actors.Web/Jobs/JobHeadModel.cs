using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Operations.Changes;
using Actors.Server.Problems;
using Actors.State;
using Actors.State.Jobs;
using Actors.Web.Overview;
using Actors.Web.Parts;
using Actors.Web.Releases;
using Actors.Web.Variables;
using Actors.Web.Volumes;

namespace Actors.Web.Jobs;

/// <summary>The header of a job's pages.</summary>
/// <param name="Tab">The address of the current tab; "" for the first one.</param>
/// <param name="Note">Type and version.</param>
public sealed record JobHeadModel(JobId Id, string State, Tone Tone, string Note, bool IsStopped, string Tab, IReadOnlyList<JobTab> Tabs)
{
    public bool LacksRoom { get; private init; }

    public bool HasInstances { get; private init; }

    public bool HasEarlierVersion { get; init; }

    /// <summary>The change that runs, or null.</summary>
    public AppChange? Change { get; init; }

    public IReadOnlyList<Need> Needs { get; private init; } = [];

    public bool CanCancelChange { get; init; }

    public DateTimeOffset Now { get; init; }

    /// <summary>The commit that runs, and who has deployed it.</summary>
    public Origin? Origin { get; init; }

    public IReadOnlyList<JobAddress> Addresses { get; init; } = [];

    /// <summary>The other environments of the application that the visitor may see.</summary>
    public IReadOnlyList<JobId> Environments { get; init; } = [];

    /// <summary>The pages below the tab <i>More</i>.</summary>
    public static IReadOnlyList<JobTab> More { get; } =
        [new("details", "Details"), new("allocations", "Allocations"), new("timeline", "Timeline"), new("definition", "Definition")];

    public bool IsBelowMore => More.Any(page => page.Address == Tab);

    public static JobHeadModel Of(RegionState state, JobState job, string tab, DateTimeOffset now)
    {
        var row = JobRow.Of(state, job).WithHealth(state, now);

        // The header names the new version, which does not serve yet.
        var isDeploying = state.LatestDeployment(job.Id) is { Active: true };
        if (isDeploying && row.Tone == Tone.Ok) row = row with { State = "Deploying", Tone = Tone.Wait };
        var waits = job.Job.Stop == true ? 0 : row.Share.Waiting;
        return new JobHeadModel(
            job.Id,
            waits > 0 && row.Tone != Tone.Bad ? $"{Format.Number(waits)} pending" : row.State,
            row.Tone,
            $"{row.Note}, version {job.Job.Version}",
            job.Job.Stop == true,
            tab,
            [])
        {
            LacksRoom = waits > 0,
            HasInstances = state.AllocationsOfJob(job.Id).Any(allocation => !allocation.Terminal),
            HasEarlierVersion = job.Versions.Skip(1).Any(),
            Change = job.RunningChange,
            CanCancelChange = job.RunningChange is { } running && AppChangeRules.WhyNotCancellable(running, now) is null,
            Now = now,
        };
    }

    /// <summary>Adds what depends on the visitor and on the records of the region.</summary>
    internal JobHeadModel For(PageRequest visit, JobState job) => WithProblems(visit.State, visit.ProblemsOf(job)) with
    {
        Tabs = [.. TabsOf(visit, job).Where(tab => visit.May.Allows(Links.Job(Id, tab.Address)))],
        Origin = visit.ReleasesOf(job).DescribeCurrent(),
        Addresses = JobAddress.Of(visit, job),
        Environments = [.. FindEnvironments(visit.State, job).Where(other => visit.May.Sees(other.Namespace))],
    };

    // The worst problem is the state of a job whose instances run. Of the warnings, only maintenance keeps visitors away.
    private JobHeadModel WithProblems(RegionState state, IReadOnlyList<Problem> problems)
    {
        var head = this with { Needs = Overview.Needs.Of(state, problems) };
        var worst = problems.Where(problem => problem.Kind == ProblemKind.Maintenance).Concat(problems.Where(problem => problem.Severity == Severity.Error));
        var isCalm = Tone != Tone.Bad && !IsStopped && !LacksRoom;
        return isCalm && Overview.Needs.Of(state, worst) is [var first, ..] ? head with { State = first.State, Tone = first.Tone } : head;
    }

    private static IEnumerable<JobTab> TabsOf(PageRequest visit, JobState job)
    {
        yield return new("", "Now");
        yield return new("releases", "Releases");
        yield return new("logs", "Logs");
        var hasVolumes = JobVolume.UsedBy(visit.State, job.Job).Any() || CsiVolumeRow.UsedBy(visit.State, job.Job).Any();
        if (hasVolumes || Server.Volumes.KeptFileCalls.FindHolders(visit.State, job.Id).Any()) yield return new("data", "Data");
        if (SecretsModel.VisiblePaths(visit, job.Job).Any()) yield return new("secrets", "Secrets");
        yield return new(More[0].Address, "More");
    }

    // An environment has the same job in a namespace of its own, or else a job such as "shop-staging" with the same services.
    private static IEnumerable<JobId> FindEnvironments(RegionState state, JobState job)
    {
        var namesakes = state.Operator.AllNamespaces.Select(other => state.FindJob(new JobId(other.Name, job.Id.Id))).OfType<JobState>();
        var isApplication = AppJobs.IsGenerated(job.Job) || job.Versions.Any(version => job.FindSubmission(version.Version)?.Commit is not null);
        var neighbours = isApplication ? state.JobsOfNamespace(job.Id.Namespace, job.Id.Id.Split('-')[0]) : [];
        var copies = neighbours.Where(other => IsCopyOf(other.Job, job.Job) || IsCopyOf(job.Job, other.Job));
        return namesakes.Concat(copies).Select(other => other.Id).Where(id => id != job.Id);
    }

    private static bool IsCopyOf(Job copy, Job original) => copy.Id.StartsWith($"{original.Id}-", StringComparison.Ordinal)
        && copy.TaskGroups.Select(group => group.Name).SequenceEqual(original.TaskGroups.Select(group => group.Name));
}

public sealed record JobTab(string Address, string Name);

using Actors.Contracts;
using Actors.Contracts.Deployments;
using Actors.Server.Problems;
using Actors.State;
using Actors.Web.Frame;
using Actors.Web.Logs;
using Actors.Web.Parts;

namespace Actors.Web.Overview;

/// <summary>Gives the errors and warnings of <see cref="ProblemRules"/> their words, links and buttons.</summary>
public static class Needs
{
    /// <summary>The overview with each problem by itself.</summary>
    public const string All = "./?problems=all";

    private const int FewestCombined = 3;

    private static readonly Dictionary<ProblemKind, (string State, string Section)> Looks = new()
    {
        [ProblemKind.Region] = ("Region", Sections.Servers),
        [ProblemKind.ServerLost] = ("Down", Sections.Servers),
        [ProblemKind.NodeLost] = ("Down", Sections.Nodes),
        [ProblemKind.NodeUnhealthy] = ("Unhealthy", Sections.Nodes),
        [ProblemKind.DiskFull] = ("Disk full", Sections.Nodes),
        [ProblemKind.MachinesStopped] = ("Stopped", Sections.Nodes),
        [ProblemKind.ServiceDown] = ("Failing", Sections.Jobs),
        [ProblemKind.ServiceDegraded] = ("Unstable", Sections.Jobs),
        [ProblemKind.UnsavedFiles] = ("Unsaved files", Sections.Jobs),
        [ProblemKind.DataSetAside] = ("Data set aside", Sections.Jobs),
        [ProblemKind.DatabaseSplit] = ("Data at risk", Sections.Jobs),
        [ProblemKind.ScalingFailed] = ("Not scaled", Sections.Jobs),
        [ProblemKind.ReleaseFailed] = ("Bad release", Sections.Jobs),
        [ProblemKind.ChangeFailed] = ("Change failed", Sections.Jobs),
        [ProblemKind.DeploymentFailed] = ("Rollout failed", Sections.Deployments),
        [ProblemKind.DeploymentWaits] = ("Waiting", Sections.Deployments),
        [ProblemKind.Unplaced] = ("Pending", Sections.Jobs),
        [ProblemKind.Unbalanced] = ("One node", Sections.Jobs),
        [ProblemKind.TasksFailed] = ("Not running", Sections.Jobs),
        [ProblemKind.PeriodicFailed] = ("Run failed", Sections.Jobs),
        [ProblemKind.PeriodicStuck] = ("Run stuck", Sections.Jobs),
        [ProblemKind.Maintenance] = ("Maintenance", Sections.Jobs),
        [ProblemKind.EntranceFailed] = ("Unreachable", Sections.Services),
        [ProblemKind.Certificate] = ("Expiring", Sections.Servers),
        [ProblemKind.CertificateMissing] = ("No certificate", Sections.Services),
        [ProblemKind.FollowFailed] = ("Out of sync", Sections.Git),
        [ProblemKind.VolumeStuck] = ("Storage", Sections.Volumes),
        [ProblemKind.BackupFailed] = ("Data at risk", Sections.Volumes),
    };

    public static IReadOnlyList<Need> Of(RegionState state, IEnumerable<Problem> problems) => [.. problems.Where(IsShown).Select(problem => Of(state, problem))];

    /// <summary>Lost nodes, and problems that have the same reason, take one row.</summary>
    public static IReadOnlyList<Need> Combine(RegionState state, IEnumerable<Problem> problems) =>
    [
        .. problems.Where(IsShown).GroupBy(problem => (problem.Kind, problem.Severity, problem.Kind == ProblemKind.NodeLost ? "" : problem.Reason))
            .SelectMany(alike => alike.Count() < FewestCombined ? Of(state, alike) : [Join(state, [.. alike])]),
    ];

    private static bool IsShown(Problem problem) => problem.Severity is Severity.Error or Severity.Warning;

    private static Need Join(RegionState state, List<Problem> alike)
    {
        var first = alike[0];
        var names = alike.Select(problem => problem.Namespace.Length == 0 ? problem.Subject : problem.Subject + ProblemTexts.In(problem.Namespace));
        return Of(state, first) with
        {
            Title = $"{first.Title}, and {Format.Number(alike.Count - 1)} more like it",
            Reason = $"{first.Reason}\nAffected: {Format.Names([.. names.Distinct()])}.",
            ActionButtons = [new ActionButton("Show all", All)],
            Symptoms = [.. alike.SelectMany(problem => problem.Symptoms)],
        };
    }

    private static Need Of(RegionState state, Problem problem)
    {
        var (word, section) = Looks[problem.Kind];
        var need = new Need(word, problem.Severity == Severity.Error ? Tone.Bad : Tone.Wait, problem.Title, section, problem.Reason, section, [])
        {
            Command = problem.Details,
            Symptoms = problem.Symptoms,
        };
        if (problem.Jobs is [var job, ..]) return need with { Link = Links.Job(job), ActionButtons = [.. ButtonsOf(state, problem, job)] };
        if (section == Sections.Nodes && problem.Machine is { } machine) need = need with { Link = $"{section}?q={Uri.EscapeDataString(machine)}" };
        return need with { ActionButtons = [new ActionButton("Show", need.Link)] };
    }

    private static IEnumerable<ActionButton> ButtonsOf(RegionState state, Problem problem, JobId job)
    {
        if (problem.Logs is { HasFailedRequests: true } failing)
        {
            yield return new("Error lines", LinkOf(job, failing, LogChoices.Errors));
            yield return new("Failed requests", LinkOf(job, failing, LogChoices.FailedRequests));
        }
        else if (problem.Logs is { } logs)
        {
            yield return new(logs.Command is null ? "Logs" : "Output", LinkOf(job, logs, show: ""));
        }

        if (problem.Kind == ProblemKind.DeploymentWaits && state.LatestDeployment(job) is { } deployment)
        {
            var (label, verb) = deployment.Status == DeploymentStatus.Paused ? ("Resume", "resume") : ("Promote", "promote");
            yield return new(label, Links.Deployment(deployment.Id, verb), Changes: true, Main: true);
            yield return new("Compare", Links.Job(job, "releases"));
        }
        else if (problem.Kind == ProblemKind.ReleaseFailed)
        {
            yield return problem.Severity == Severity.Error ? new("Undo", Links.Job(job, "undo"), Main: true) : new("Releases", Links.Job(job, "releases"));
        }
        else
        {
            yield return problem.Kind == ProblemKind.BackupFailed || problem.Kind == ProblemKind.DataSetAside ? new("Data", Links.Job(job, "data")) : new("Why?", Links.Job(job));
        }

        var services = problem.Symptoms.Prepend(problem).Where(own => own.Service is not null);
        if (services.FirstOrDefault(own => own.Jobs.Contains(job))?.Service is { } service)
            yield return new("Instances", $"{Links.Job(job, "allocations")}?group={Uri.EscapeDataString(service.Group)}");
    }

    private static string LinkOf(JobId job, LogHint logs, string show) =>
        new LogChoices { Service = logs.Service ?? "", Command = logs.Command ?? "", Version = $"{logs.Version}", Show = show }.ToAddress(job);
}

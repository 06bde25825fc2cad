using System.Globalization;
using Actors.Api.Explaining;
using Actors.Api.Http;
using Actors.Api.Sizing;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Operations.Previews;
using Actors.Server.Scaling;
using Actors.Server.Usage;
using Actors.State;
using Actors.State.Images;
using Actors.State.Jobs;
using Actors.Web.Access;
using Actors.Web.Allocations;
using Actors.Web.Charts;
using Actors.Web.Deployments;
using Actors.Web.Editor;
using Actors.Web.Events;
using Actors.Web.Files;
using Actors.Web.Following;
using Actors.Web.Frame;
using Actors.Web.Jobs;
using Actors.Web.Logs;
using Actors.Web.Nodes;
using Actors.Web.Overview;
using Actors.Web.Parts;
using Actors.Web.Releases;
using Actors.Web.Search;
using Actors.Web.Servers;
using Actors.Web.Services;
using Actors.Web.Settings;
using Actors.Web.Terminal;
using Actors.Web.Variables;
using Actors.Web.Volumes;
using Actors.Web.Why;

namespace Actors.Web;

/// <summary>Maps addresses to pages.</summary>
internal static class Routes
{
    private const int ShownEvents = 200;
    private const int SecondsBetweenMeasures = 5;
    private const int SecondsBetweenCharts = 30;

    private static readonly WatchTarget[] Everything = [WatchTarget.Jobs, WatchTarget.Nodes, WatchTarget.Allocations, WatchTarget.Evaluations, WatchTarget.Deployments];

    /// <exception cref="ApiException">There is no such page, or nothing of the name that it has: 404.</exception>
    public static async Task<Page> PageAsync(PageRequest visit) => visit.Path switch
    {
        [] => await OverviewAsync(visit),
        [PageAccess.SignIn] =>
            Page.Of<SignInPage>("Sign in", null, new SignInModel("This region requires a token.", visit.Query("ott"), visit.Query("next"))),
        ["search"] => Page.Of<SearchPage>("Search", null, new SearchModel(visit.Query("q"), Found.In(visit.State, visit.May, visit.Query("q")))),
        ["jobs"] => Jobs(visit),
        ["jobs", "run"] => Page.Of<EditorPage>("Run a job", Sections.Jobs, EditorModel.New(visit.State, visit.May.Sees)),
        ["jobs", var job, "why"] => await WhyAsync(visit, visit.Job(job)),
        ["jobs", var job, .. var rest] => await JobAsync(visit, visit.Job(job), rest),
        ["clients"] or ["topology"] => Nodes(visit),
        ["clients", var node, .. var rest] => await NodeAsync(visit, visit.Node(node), rest),
        ["allocations", var allocation, "fs", .. var path] => await FilesAsync(visit, visit.Allocation(allocation), path),
        ["allocations", var allocation] => await AllocationAsync(visit, visit.Allocation(allocation)),

        // Nomad's address for a task.
        ["allocations", var allocation, not ("logs" or "stop" or "restart")] => await AllocationAsync(visit, visit.Allocation(allocation)),
        ["allocations", var allocation, .. var rest] => await AllocationAsync(visit, visit.Allocation(allocation), rest),
        ["exec", _, _, var task] => Terminal(visit.Allocation(visit.Query("alloc")), task),
        ["logs"] => await LogsAsync(visit, LogSource.Read(visit)),
        ["deployments"] => Deployments(visit),
        ["git"] => GitOps(visit),
        ["deployments", var deployment, .. var rest] => Deployment(visit, visit.Deployment(deployment), rest),

        // Nomad has a page for evaluations. What they led to is among the events.
        ["events"] or ["evaluations"] => Page.Of<EventsPage>("Events", Sections.Events, Timeline(visit, History.OfRegion(visit.State, visit.May, ShownEvents)), WatchTarget.Jobs, WatchTarget.Nodes, WatchTarget.Deployments),
        ["incidents"] => Page.Of<IncidentsPage>("Incidents", Sections.Events, IncidentsModel.Of(visit)) with { Every = SecondsBetweenCharts },
        ["services"] => Page.Of<ServicesPage>("Services", Sections.Services, ServicesModel.Of(visit.State, visit.May, visit.Query("q"), visit.Query("after"), visit.Api.Options.IngressTags), WatchTarget.Services),
        ["variables"] => Page.Of<VariablesPage>("Variables", Sections.Variables, VariablesModel.Of(visit.State, visit.May, visit.Query("q"), visit.Query("after"), visit.Now)),
        ["variables", "var", .. var path] => Page.Of<VariablePage>("Variable", Sections.Variables, VariableModel.Of(visit, path)),
        ["storage", "volumes"] => Page.Of<VolumesPage>(
            "Volumes", Sections.Volumes, VolumesModel.Of(visit.State, visit.May, visit.Api.Region.HasBackupTarget, visit.Now), WatchTarget.Nodes),
        ["servers"] => Page.Of<ServersPage>("Servers", Sections.Servers, new ServersModel(visit.Api.Region.Members, visit.Api.Region.WriteProblem, visit.Api.Region.Warning, visit.State.Index), WatchTarget.Jobs),
        ["settings"] => Page.Of<SettingsPage>("Settings", Sections.Settings, new SettingsModel(Site.ThemeOf(visit) ?? "", visit.Api.Region.Name, visit.Api.Options.Name, visit.Api.Options.Version, visit.May.SeesConfiguration ? visit.State.SchedulerConfiguration : null)),
        _ => throw NoPage(visit),
    };

    private static ApiException NoPage(PageRequest visit) => ApiException.NotFound($"There is no page {visit.Address}.");

    private static async Task<Page> OverviewAsync(PageRequest visit)
    {
        var charts = visit.May.SeesNodes && visit.State.Nodes.Count > 0 ? await ChartsAsync(visit, UsageSeries.Region, "./") : null;
        var model = OverviewModel.Of(visit.State, visit.May, visit.Problems, showsAll: visit.Query("problems") == "all", visit.Now);
        model = model with { Charts = charts, Lately = History.WithVerdicts(visit, model.Lately) };
        return Page.Of<OverviewPage>("Overview", Sections.Overview, model, Everything) with { Every = SecondsBetweenCharts };
    }

    private static async Task<ChartsModel?> ChartsAsync(PageRequest visit, UsageSeries series, string address, bool isJob = false)
    {
        var range = HistoryRange.Find(visit.Query("range")) ?? HistoryRange.Hour;
        return visit.Api.Region.Usage is { } usage ? ChartsModel.Of(await usage.ReadHistoryAsync(series, range), range, address, isJob, visit.Now) : null;
    }

    private static Page Jobs(PageRequest visit)
    {
        var query = new JobsQuery(visit.Query("q"), visit.Query("status"), visit.Query("type"), visit.Query("namespace"), visit.Query("after"));
        return Page.Of<JobsPage>("Jobs", Sections.Jobs, JobsModel.Of(visit.State, query, visit.May.Sees, visit.Now), WatchTarget.Jobs, WatchTarget.Allocations, WatchTarget.Nodes);
    }

    private static async Task<Page> JobAsync(PageRequest visit, JobState job, string[] rest)
    {
        var name = Format.Job(job.Id);
        WatchTarget[] watches =
        [
            WatchTarget.Of(job.Id),
            WatchTarget.AllocationsOf(job.Id),
            WatchTarget.EvaluationsOf(job.Id),
            WatchTarget.DeploymentsOf(job.Id),
            WatchTarget.Nodes,
        ];
        return rest switch
        {
            ["edit"] => Page.Of<EditorPage>($"Edit {name}", Sections.Jobs, EditorModel.Of(job), watches[0]),
            ["releases" or "versions"] => Page.Of<ReleasesPage>($"{name} releases", Sections.Jobs, Releases(visit, job), watches),
            ["logs"] => Page.Of<JobLogsPage>($"{name} logs", Sections.Jobs, await JobLogsModel.OfAsync(visit, Head(visit, job, "logs"), job), watches),
            ["data"] => Polled(Page.Of<JobDataPage>($"{name} data", Sections.Jobs, await JobDataModel.OfAsync(visit, Head(visit, job, "data"), job), watches)),
            ["data", "files", var run, "restore"] => Ask(Sections.Jobs, await new KeptFileForm(visit, job, run).AskToRestoreAsync()),
            ["data", "files", var run, "discard"] => Ask(Sections.Jobs, await new KeptFileForm(visit, job, run).AskToDiscardAsync()),
            ["data", var volume, "backup"] => Ask(Sections.Jobs, await new VolumeForm(visit, job, volume).AskToBackUpAsync()),
            ["data", var volume, "restore"] => Ask(Sections.Jobs, await new VolumeForm(visit, job, volume).AskToRestoreAsync()),
            ["data", var volume, "failover"] => Ask(Sections.Jobs, new VolumeForm(visit, job, volume).AskToFailOver()),
            ["data", var volume, "merge"] => Ask(Sections.Jobs, await new VolumeForm(visit, job, volume).AskToMergeAsync()),
            ["secrets"] => Polled(Page.Of<SecretsPage>($"{name} secrets", Sections.Jobs, SecretsModel.Of(visit, Head(visit, job, "secrets"), job), watches)),
            ["secrets", .. var path] => Page.Of<SecretPage>($"{name} secrets", Sections.Jobs, SecretForm.Of(visit, job, path)),
            ["details"] => Page.Of<JobDetailsPage>($"{name} details", Sections.Jobs, JobDetails(visit, job), watches),
            ["timeline"] => Page.Of<JobTimelinePage>($"{name} timeline", Sections.Jobs, JobTimeline(visit, job), watches),
            ["definition"] => Page.Of<DefinitionPage>($"{name} definition", Sections.Jobs, DefinitionModel.Of(Head(visit, job, "definition"), job), watches[0]),
            ["allocations"] => Page.Of<JobAllocationsPage>($"{name} allocations", Sections.Jobs, JobAllocations(visit, job), watches),
            ["stop"] => Page.Of<ConfirmPage>($"Stop {name}", Sections.Jobs, JobQuestions.Stop(visit.State, job)),
            ["scale"] when ScaleOf(visit, job) is { } confirm => Page.Of<ConfirmPage>($"Scale {name}", Sections.Jobs, confirm),
            ["restart"] => Page.Of<ConfirmPage>($"Restart {name}", Sections.Jobs, JobQuestions.Restart(visit.State, job)),
            ["undo"] => Page.Of<UndoPage>($"Undo {name}", Sections.Jobs, UndoPageModel.Of(job.Id, visit.Releases.PlanUndo(visit.State, job))),
            ["revert"] when Number(visit, "version") is { } number && job.FindVersion(number) is { } version => Revert(visit, job, version),
            ["cancel-change"] when job.RunningChange is { } change => Page.Of<ConfirmPage>(name, Sections.Jobs, JobQuestions.Cancel(job, change)),
            ["purge"] => Page.Of<ConfirmPage>($"Remove {name}", Sections.Jobs, JobQuestions.Remove(job)),

            // Nomad's address for a group.
            [] or [_] => Page.Of<JobPage>(name, Sections.Jobs, await JobModelAsync(visit, job), watches) with { Every = SecondsBetweenCharts },
            _ => throw NoPage(visit),
        };
    }

    private static JobHeadModel Head(PageRequest visit, JobState job, string tab) => JobHeadModel.Of(visit.State, job, tab, visit.Now).For(visit, job);

    private static Page Ask(string section, Confirm question) => Page.Of<ConfirmPage>(question.Title, section, question);

    // Volumes and variables have no watch targets.
    private static Page Polled(Page page) => page with { Every = SecondsBetweenMeasures };

    private static async Task<JobModel> JobModelAsync(PageRequest visit, JobState job)
    {
        var model = JobModel.Of(visit.State, job, visit.Api.Options.IngressTags, visit.Now);
        var charts = job.Job.ParentId.Length == 0 ? await ChartsAsync(visit, UsageSeries.Of(job.Id), Links.Job(job.Id), isJob: true) : null;
        var schedules = ScheduleRow.Of(visit, job);
        return model with
        {
            Head = model.Head.For(visit, job),
            Schedules = schedules,
            Previews = [.. PreviewSummary.RelatedTo(visit.State, job.Id).Where(preview => visit.May.Sees(preview.Job.Namespace))],
            Backups = visit.May.SeesVolumes(job.Id.Namespace) ? JobVolume.Summarize(visit.State, job.Job, visit.Now) : null,
            Charts = charts?.WithReleases(visit.ReleasesOf(job).Timeline),
            Scaling = [.. ScalingReport.Of(job, visit.Api.Region.Usage).Except(schedules.Select(schedule => schedule.Result))],
            Sizing = SizingLines.OfJob(visit.Api, visit.State, job.Job),
        };
    }

    private static ReleasesModel Releases(PageRequest visit, JobState job) =>
        ReleasesModel.Of(Head(visit, job, "releases"), job, visit.ReleasesOf(job), Number(visit, "from"), Number(visit, "to"));

    private static JobDetailsModel JobDetails(PageRequest visit, JobState job) => new(
        Head(visit, job, "details"),
        ImageUse.ShownImagesOf(job.Job),
        [.. job.Job.ServicesFirst()],
        ServiceRow.Of(visit.State, job.Id, visit.Api.Options.IngressTags));

    private static JobTimelineModel JobTimeline(PageRequest visit, JobState job) =>
        new(Head(visit, job, "timeline"), Timeline(visit, History.OfJob(visit.State, job)));

    private static JobAllocationsModel JobAllocations(PageRequest visit, JobState job)
    {
        var group = visit.Query("group");
        return new JobAllocationsModel(Head(visit, job, "allocations"), group, AllocationsModel.Of(visit.State.AllocationsOfJob(job.Id).Where(a => group.Length == 0 || a.TaskGroup == group), PageNumber(visit), visit.Now));
    }

    // A return to the release before is an undo, which can also return the data.
    private static Page Revert(PageRequest visit, JobState job, Job version)
    {
        var plan = visit.Releases.TryRead(visit.State, job) is null ? null : visit.Releases.PlanUndo(visit.State, job);
        var isUndo = plan?.Target is { } target && JobDecisions.IsSameRelease(target, version) && !JobDecisions.IsSameRelease(job.Job, version);
        return isUndo && UndoPageModel.Of(job.Id, plan!) is { Obstacle: null } undo
            ? Page.Of<UndoPage>($"Undo {Format.Job(job.Id)}", Sections.Jobs, undo)
            : Ask(Sections.Jobs, JobQuestions.Revert(job, version, visit.Releases.WarnOfReturn(visit.State, job, version)));
    }

    private static Confirm? ScaleOf(PageRequest visit, JobState job)
    {
        if (job.Job.GroupNamed(visit.Query("group")) is not { } group || Number(visit, "count") is not ({ } count and <= int.MaxValue)) return null;
        return JobQuestions.Scale(visit.State, job, group, (int)count);
    }

    private static async Task<Page> WhyAsync(PageRequest visit, JobState job)
    {
        var group = visit.Query("group") is { Length: > 0 } named ? named : job.Job.TaskGroups[0].Name;
        var nodes = await NodeSurvey.AskAsync(visit.Api, visit.State, job.Job, [group]);
        var model = NodeByNodeModel.Of(Head(visit, job, "why"), group, nodes.GetValueOrDefault(group) ?? [], visit.Query("q"), PageNumber(visit));
        return Page.Of<NodeByNodePage>($"{job.Id.Id} node by node", Sections.Jobs, model);
    }

    private static Page Nodes(PageRequest visit)
    {
        var query = QueryOf(visit);
        var model = NodesModel.Of(visit.State, visit.May, query) with { Machines = SizingLines.OfPools(visit.Api, visit.State) };
        return Page.Of<NodesPage>("Nodes", Sections.Nodes, model, WatchTarget.Nodes, WatchTarget.Allocations);
    }

    public static NodeMap Map(PageRequest visit) => NodeMap.Of(visit.State, visit.May, QueryOf(visit));

    private static NodesQuery QueryOf(PageRequest visit) => new(visit.Query("q"), visit.Query("status"), visit.Query("view"), visit.Query("by"), visit.Query("color"), visit.Query("job"), PageNumber(visit));

    private static async Task<Page> NodeAsync(PageRequest visit, Node node, string[] rest) => rest switch
    {
        [] => await NodeAsync(visit, node),
        ["drain"] => Page.Of<DrainPage>($"Drain {node.Name}", Sections.Nodes, DrainModel.Of(visit.State, node)),
        ["purge"] => Ask(Sections.Nodes, JobQuestions.Remove(node)),
        _ => throw NoPage(visit),
    };

    private static async Task<Page> NodeAsync(PageRequest visit, Node node)
    {
        var charts = await ChartsAsync(visit, UsageSeries.Of(node.Id), Links.Node(node.Id));
        var model = NodeModel.Of(visit.State, visit.May, node, PageNumber(visit), visit.Now) with { Charts = charts };
        var page = Page.Of<NodePage>(node.Name, Sections.Nodes, model, WatchTarget.Of(node.Id), WatchTarget.AllocationsOf(node.Id));
        return page with { Every = SecondsBetweenCharts };
    }

    private static async Task<Page> AllocationAsync(PageRequest visit, Allocation allocation, string[] rest)
    {
        return rest switch
        {
            ["logs"] => await LogsAsync(visit, [LogSource.Read($"alloc:{allocation.Id}")!]),
            [var task, "logs"] => await LogsAsync(visit, [LogSource.Read($"alloc:{allocation.Id}/{Uri.UnescapeDataString(task)}")!]),
            [var task, "exec"] => Terminal(allocation, task),
            ["stop"] => Page.Of<ConfirmPage>($"Stop {allocation.Name}", Sections.Jobs, JobQuestions.Stop(allocation)),
            ["restart"] => Ask(Sections.Jobs, JobQuestions.Restart(allocation)),
            _ => throw NoPage(visit),
        };
    }

    private static async Task<Page> AllocationAsync(PageRequest visit, Allocation allocation)
    {
        var model = AllocationModel.Of(visit.State, allocation, await ClientAnswers.AskAsync(visit, allocation), visit.Now);
        return Page.Of<AllocationPage>(allocation.Name, Sections.Jobs, model, WatchTarget.Of(allocation.Id)) with { Every = allocation.Terminal ? 0 : SecondsBetweenMeasures };
    }

    private static Page Terminal(Allocation allocation, string task) =>
        Page.Of<TerminalPage>($"{Uri.UnescapeDataString(task)} terminal", Sections.Jobs, new TerminalModel(AllocationRow.Of(allocation), Uri.UnescapeDataString(task)));

    private static async Task<Page> FilesAsync(PageRequest visit, Allocation allocation, string[] path) =>
        Page.Of<FilesPage>($"{allocation.Name} files", Sections.Jobs, await FilesModel.OfAsync(visit.Api, allocation, string.Join('/', path.Select(Uri.UnescapeDataString)), visit.Now));

    private static async Task<Page> LogsAsync(PageRequest visit, IReadOnlyList<LogSource> sources) =>
        Page.Of<LogsPage>(sources.Count == 0 ? "Logs" : $"Logs of {sources[0].NameIn(visit.State)}", Sections.Logs, await LogsModel.OfAsync(visit, sources));

    private static Page GitOps(PageRequest visit)
    {
        var model = GitModel.Of(visit.Records, visit.State, visit.May);
        return Page.Of<GitPage>("GitOps", Sections.Git, model, WatchTarget.Jobs) with { Every = SecondsBetweenMeasures };
    }

    private static Page Deployments(PageRequest visit)
    {
        var model = DeploymentsModel.Of(visit.State, visit.May, visit.Now);
        model = model with { Rows = [.. model.Rows.Select(row => row.WithVerdict(visit))] };
        return Page.Of<DeploymentsPage>("Deployments", Sections.Deployments, model, WatchTarget.Deployments);
    }

    private static Page Deployment(PageRequest visit, Deployment deployment, string[] rest) => rest switch
    {
        [] => Deployment(visit, deployment),
        ["promote"] => Ask(Sections.Deployments, JobQuestions.Promote(deployment)),
        ["resume"] => Ask(Sections.Deployments, JobQuestions.Resume(deployment)),
        ["fail"] => Ask(Sections.Deployments, JobQuestions.Fail(visit.State, deployment)),
        _ => throw NoPage(visit),
    };

    private static Page Deployment(PageRequest visit, Deployment deployment)
    {
        var model = DeploymentPageModel.Of(visit.State, deployment, PageNumber(visit), visit.Now);
        model = model with { Deployment = model.Deployment.WithVerdict(visit) };
        var title = $"{Format.Job(deployment.JobId)} version {deployment.JobVersion}";
        return Page.Of<DeploymentPage>(title, Sections.Deployments, model, WatchTarget.Of(deployment.Id), WatchTarget.AllocationsOf(deployment.JobId));
    }

    private static TimelineModel Timeline(PageRequest visit, IReadOnlyList<TimelineEvent> items) =>
        TimelineModel.Of(History.WithVerdicts(visit, items), Time(visit, "from"), Time(visit, "to"), visit.Now);

    // Unix time in milliseconds, as in JavaScript.
    private static DateTimeOffset? Time(PageRequest visit, string name) =>
        Number(visit, name) is { } milliseconds && milliseconds <= (ulong)DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() ? DateTimeOffset.FromUnixTimeMilliseconds((long)milliseconds) : null;

    private static ulong? Number(PageRequest visit, string name) => ulong.TryParse(visit.Query(name), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static int PageNumber(PageRequest visit) => int.TryParse(visit.Query("page"), NumberStyles.None, CultureInfo.InvariantCulture, out var page) ? page : 0;
}

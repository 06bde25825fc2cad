using System.Text.Json;
using Actors.Commands.CommandLine;
using Actors.Commands.Deployments;
using Actors.Commands.Http;
using Actors.Commands.Regions;
using Actors.Commands.Terminal;
using Actors.Commands.Volumes;
using Actors.Contracts.Jobs;
using Actors.Contracts.Periodic;
using Actors.State.Images;

namespace Actors.Commands.Jobs;

/// <summary><c>pbm job status</c>.</summary>
internal static class JobStatusCommand
{
    public static Command Make() => new(
        "job status",
        "[job]",
        "List jobs, or show the groups, latest deployment and allocations of one. To list the jobs of all regions, use -region '*'.",
        [
            Output.Verbose,
            Flag.Switch("json", "Show the Summary, Allocations, LatestDeployment and Evaluations of each job as JSON. For the job itself, use \"pbm job inspect\"."),
            Flag.Text("t", "template", "Format the JSON with a Go template."),
            Flag.Switch("short", "Show only basic information."),
            Flag.Switch("evals", "Also show the evaluations of the job."),
            Flag.Switch("all-allocs", "Include allocations of earlier jobs with the same ID."),
        ],
        0,
        1,
        RunAsync);

    public static async Task<int> RunAsync(Invocation invocation)
    {
        if (invocation.Setting("region") == RegionOverview.All)
            return await RegionOverview.RunAsync(invocation).ConfigureAwait(false);
        using var api = new ApiClient(invocation);
        if (invocation.Arguments.Count == 0)
        {
            var code = await ListReadableAsync(invocation, api).ConfigureAwait(false);
            if (!Output.IsRaw(invocation))
                await RegionWarnings.WriteHealthAsync(api, invocation.Cli, invocation.Cancellation).ConfigureAwait(false);
            return code;
        }

        var (id, ns) = await Lookup.JobAsync(api, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        return await ShowAsync(invocation, api, id, ns).ConfigureAwait(false);
    }

    public static async Task<int> ShowAsync(Invocation invocation, ApiClient api, string id, string ns)
    {
        if (Output.IsRaw(invocation))
        {
            Output.TryRaw(invocation, JsonText.Array([await DataAsync(invocation, api, id, ns).ConfigureAwait(false)]));
            return 0;
        }

        var job = await api.Jobs.GetAsync(id, ns, invocation.Cancellation).ConfigureAwait(false);
        var output = invocation.Cli.Out;
        var summary = await api.Jobs.FindSummaryAsync(id, ns, invocation.Cancellation).ConfigureAwait(false) ?? new();
        var submission = await api.Jobs.FindSubmissionAsync(id, null, ns, invocation.Cancellation).ConfigureAwait(false) ?? new();
        var health = await JobHealthView.OfJobAsync(api, id, ns, invocation.Cancellation).ConfigureAwait(false);
        var batch = await BatchStatusView.ReadAsync(api, job, ns, invocation.Cancellation).ConfigureAwait(false);
        var status = batch.HasFailed ? JobStatusText.Failed : health.StatusOf(job, summary);
        await output.WriteLineAsync(Facts(job, status, ns, invocation.Cli.Time, submission)).ConfigureAwait(false);
        var problems = await api.Jobs.FindProblemsAsync(id, ns, invocation.Cancellation).ConfigureAwait(false);
        var lines = problems is null ? health.Lines(withJob: false) : LinesOf(problems, problem => problem.Line);
        await ShowHealthAsync(invocation, lines).ConfigureAwait(false);
        if (job.TaskGroups.SelectMany(group => group.Tasks).Any(task => task.Meta[TaskMeta.Standby] is not "" || task.Meta[TaskMeta.VolumeStandby] is not ""))
        {
            var volumes = await api.Volumes.ListStatusAsync(ns, invocation.Cancellation).ConfigureAwait(false);
            VolumeDataView.ShowStandbys(invocation, volumes.Where(volume => volume.Jobs.Contains(id)));
        }

        if (invocation.Flags.IsOn("short"))
            return 0;
        if (job.Periodic is not null || IsParameterized(job))
            await ShowChildrenAsync(invocation, api, job, summary, ns).ConfigureAwait(false);
        else
            await ShowAllAsync(invocation, api, summary, batch, id, ns).ConfigureAwait(false);
        return 0;
    }

    private static async Task ShowHealthAsync(Invocation invocation, IEnumerable<string> lines)
    {
        if (string.Join('\n', lines) is { Length: > 0 } text)
            await invocation.Cli.Out.WriteLineAsync($"\n{Output.Heading(invocation, "Health")}\n{invocation.Cli.QualifyHints(text)}").ConfigureAwait(false);
    }

    private static IEnumerable<string> LinesOf(ApiDiagnosis problems, Func<ApiFinding, string> describe)
    {
        foreach (var problem in problems.Grouped)
        {
            yield return problem.Symptoms.Count > 0 ? problem.Line : describe(problem);
            foreach (var symptom in problem.Symptoms) yield return $"  {describe(symptom)}";
        }

        if (problems.Omitted != 0) yield return $"{problems.Omitted} more problems are not shown.";
    }

    private static string LineWithJob(ApiFinding problem, bool withNamespace)
    {
        var job = withNamespace ? $"{problem.Namespace}/{problem.JobId}" : problem.JobId;
        return problem.JobId.Length == 0 ? problem.Line : $"{job}: {problem.Line}";
    }

    // A parent has no allocations of its own: what it launched takes their place.
    private static async Task ShowChildrenAsync(Invocation invocation, ApiClient api, ApiJob job, ApiJobSummary summary, string ns)
    {
        var (output, id) = (invocation.Cli.Out, job.Id);
        var isParameterized = IsParameterized(job);
        if (isParameterized && job.ParameterizedJob is { } takes)
        {
            await output.WriteLineAsync($"\n{Output.Heading(invocation, "Parameterized Job")}\n{Columns.Pairs([
                ("Payload", takes.Payload),
                ("Required Metadata", Listed(takes.MetaRequired)),
                ("Optional Metadata", Listed(takes.MetaOptional)),
            ])}").ConfigureAwait(false);
        }

        await output.WriteLineAsync(ChildrenSummary(invocation, summary.Children ?? new())).ConfigureAwait(false);

        var launched = await api.Jobs.ListChildrenAsync(id, ns, invocation.Cancellation).ConfigureAwait(false);
        var heading = isParameterized ? "Dispatched Jobs" : "Previously Launched Jobs";
        var rows = launched.OrderBy(child => child.CreateIndex).Select(child => Output.Row(child.Id, JobStatusText.Of(child, child.JobSummary ?? new())));
        var table = Columns.Table([["ID", "Status"], .. rows]);
        await output.WriteLineAsync(launched.Count == 0
            ? $"\nNo {(isParameterized ? "dispatched instances" : "previously launched jobs")} of the job found"
            : $"\n{Output.Heading(invocation, heading)}\n{table}").ConfigureAwait(false);
    }

    private static bool IsParameterized(ApiJob job) => job.ParameterizedJob is not null && !job.Dispatched;

    private static string ChildrenSummary(Invocation invocation, ApiChildren children) =>
        $"\n{Output.Heading(invocation, "Children Job Summary")}\n"
        + Columns.Table([["Pending", "Running", "Dead"], [$"{children.Pending}", $"{children.Running}", $"{children.Dead}"]]);

    private static string Listed(IEnumerable<string> keys) => string.Join(", ", keys) is { Length: > 0 } list ? list : "<none>";

    /// <summary>A token that may not read the default namespace gets the jobs of those that it may read.</summary>
    private static async Task<int> ListReadableAsync(Invocation invocation, ApiClient api)
    {
        try
        {
            return await ListAsync(invocation, api).ConfigureAwait(false);
        }
        catch (ApiException e) when (e.IsForbidden && api.Namespace is null && !Output.IsRaw(invocation))
        {
            var readable = await OtherNamespaces.ListAsync(api, invocation.Cancellation).ConfigureAwait(false);
            if (readable.Count == 0)
                throw;
            var everywhere = invocation with { Flags = invocation.Flags.With("namespace", ["*"]) };
            using var all = new ApiClient(everywhere);
            var code = await ListAsync(everywhere, all).ConfigureAwait(false);
            invocation.Cli.Error.WriteLine($"\nNamespaces of this token: {string.Join(", ", readable)}. Choose one with -namespace.");
            return code;
        }
    }

    private static async Task<int> ListAsync(Invocation invocation, ApiClient api)
    {
        var jobs = await api.Jobs.ListAsync(null, invocation.Cancellation).ConfigureAwait(false);
        if (Output.IsRaw(invocation))
        {
            var all = new List<JsonElement>();
            foreach (var job in jobs)
                all.Add(await DataAsync(invocation, api, job.Id, job.Namespace).ConfigureAwait(false));
            Output.TryRaw(invocation, JsonText.Array(all));
            return 0;
        }

        var withNamespace = invocation.Setting("namespace") == "*";
        var health = await JobHealthView.OfFailingAsync(api, null, invocation.Cancellation).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync(jobs.Count == 0
            ? "No running jobs"
            : List(jobs, health, withNamespace, invocation.Cli.Time)).ConfigureAwait(false);
        var problems = await api.Jobs.FindProblemsAsync(null, null, invocation.Cancellation).ConfigureAwait(false);
        var lines = problems is null ? health.Lines(withJob: true) : LinesOf(problems, problem => LineWithJob(problem, withNamespace));
        await ShowHealthAsync(invocation, lines).ConfigureAwait(false);
        var volumes = await api.Volumes.ListStatusAsync(null, invocation.Cancellation).ConfigureAwait(false);
        VolumeDataView.ShowStandbys(invocation, volumes);
        if (problems is null) VolumeDataView.WarnOfProblems(invocation.Cli, volumes);
        await OtherNamespaces.MentionAsync(invocation, api, (all, cancellation) => api.Jobs.ListAsync(all, cancellation), "jobs").ConfigureAwait(false);
        return 0;
    }

    private static string List(ApiList<ApiJob> jobs, JobHealthView health, bool withNamespace, TimeProvider clock) => Columns.Table([
        withNamespace ? ["ID", "Namespace", "Type", "Priority", "Status", "Submit Date"] : ["ID", "Type", "Priority", "Status", "Submit Date"],
        .. jobs.Select(job =>
        {
            var type = job.Type + (job.Periodic is not null ? "/periodic" : "") + (job.ParameterizedJob is not null ? "/parameterized" : "");
            var status = health.StatusOf(job, job.JobSummary ?? new());
            string[] rest = [type, $"{job.Priority}", status, Times.Show(job.SubmitTime, clock)];
            return withNamespace ? Output.Row([job.Id, job.Namespace, .. rest]) : Output.Row([job.Id, .. rest]);
        })]);

    /// <summary>The job's own facts.</summary>
    /// <param name="submission">From what the version was made; empty if that is unknown.</param>
    private static string Facts(ApiJob job, string status, string ns, TimeProvider clock, ApiSubmission submission) => Columns.Pairs([
        ("ID", job.Id),
        ("Name", job.Name),
        ("Submit Date", Times.Show(job.SubmitTime, clock)),
        ("Type", job.Type),
        ("Priority", $"{job.Priority}"),
        ("Datacenters", string.Join(",", job.Datacenters)),
        ("Namespace", job.Namespace is { Length: > 0 } own ? own : ns),
        ("Node Pool", job.NodePool),
        ("Status", status),
        ("Periodic", job.Periodic is null ? "false" : "true"),
        ("Parameterized", IsParameterized(job) ? "true" : "false"),
        .. NextLaunch(job, clock),
        .. Origin(job, submission),
    ]);

    // What runs, and who brought it there.
    private static IEnumerable<(string, string)> Origin(ApiJob job, ApiSubmission submission)
    {
        var images = job.TaskGroups.SelectMany(group => group.Tasks).Select(task => task.Config["image"]).Where(image => image.Length > 0).Distinct().ToList();
        if (images.Count > 0)
            yield return (images.Count == 1 ? "Image" : "Images", string.Join(", ", images.Select(ImageUse.Shorten)));
        foreach (var fact in Source(submission))
            yield return fact;
    }

    /// <summary>The commit of a job's version, and who deployed it.</summary>
    public static IEnumerable<(string, string)> Source(ApiSubmission submission)
    {
        if (submission.Commit is { Length: > 0 } commit)
            yield return ("Commit", commit);
        if (submission.SubmittedBy is { Length: > 0 } user)
            yield return ("Deployed By", user);
    }

    private static IEnumerable<(string, string)> NextLaunch(ApiJob job, TimeProvider clock) =>
        job.Periodic is not { } periodic || IsParameterized(job) || job.Stop
            ? []
            : [("Next Periodic Launch", NextLaunch(periodic.Json.Deserialize(Contracts.Jobs.JobJson.Default.PeriodicConfig), clock))];

    public static string NextLaunch(Contracts.Jobs.PeriodicConfig? periodic, TimeProvider clock)
    {
        var now = clock.GetUtcNow();
        return periodic is null || PeriodicSchedule.Of(periodic)?.Next(now) is not { } next
            ? "none (disabled, or the schedule has ended)"
            : $"{Times.Show(next, clock)} ({GoDuration.Format(TimeSpan.FromSeconds(Math.Ceiling((next - now).TotalSeconds)))} from now)";
    }

    /// <summary>The summary of a job's groups.</summary>
    public static string Summary(ApiJobSummary summary)
    {
        return Columns.Table([
            ["Task Group", "Queued", "Starting", "Running", "Failed", "Complete", "Lost", "Unknown"],
            .. summary.Summary.Select(group => Output.Row([group.Name, .. Counts(group.Value)]))]);

        static string[] Counts(ApiGroupSummary group) =>
            [$"{group.Queued}", $"{group.Starting}", $"{group.Running}", $"{group.Failed}", $"{group.Complete}", $"{group.Lost}", $"{group.Unknown}"];
    }

    /// <summary>Shows a list of allocations, as data if that is asked for.</summary>
    public static async Task<int> ShowAsync(Invocation invocation, ApiList<ApiAllocation> allocations)
    {
        if (!Output.TryRaw(invocation, () => Output.NewestFirst(allocations.Json)))
        {
            await invocation.Cli.Out.WriteLineAsync(allocations.Count == 0
                ? "No allocations placed"
                : Allocations(allocations, invocation.Flags.IsOn("verbose"), invocation.Cli.Time)).ConfigureAwait(false);
        }

        return 0;
    }

    /// <summary>Allocations, newest first.</summary>
    public static string Allocations(IEnumerable<ApiAllocation> allocations, bool whole, TimeProvider clock) => Columns.Table([
        whole
            ? ["ID", "Eval ID", "Node ID", "Node Name", "Task Group", "Version", "Desired", "Status", "Created", "Modified"]
            : ["ID", "Node ID", "Task Group", "Version", "Desired", "Status", "Created", "Modified"],
        .. allocations
            .OrderByDescending(allocation => allocation.CreateIndex)
            .ThenBy(allocation => allocation.Name, StringComparer.Ordinal)
            .Select(allocation =>
        {
            string[] tail = [allocation.TaskGroup, $"{allocation.JobVersion}", allocation.DesiredStatus, allocation.ClientStatus,
                Times.Ago(allocation.CreateTime, clock), Times.Ago(allocation.ModifyTime, clock)];
            return whole
                ? Output.Row([allocation.Id, allocation.EvalId, allocation.NodeId, allocation.NodeName, .. tail])
                : Output.Row([Output.Id(allocation.Id, false), Output.Id(allocation.NodeId, false), .. tail]);
        })]);

    /// <summary>A job as <c>nomad job status -json</c> has it.</summary>
    private static async Task<JsonElement> DataAsync(Invocation invocation, ApiClient api, string id, string ns)
    {
        var cancellation = invocation.Cancellation;
        var summary = await api.Jobs.FindSummaryAsync(id, ns, cancellation).ConfigureAwait(false);
        var allocations = await api.Jobs.ListAllocationsAsync(id, ns, cancellation, all: invocation.Flags.IsOn("all-allocs")).ConfigureAwait(false);
        var deployment = await api.Jobs.FindLatestDeploymentAsync(id, ns, cancellation).ConfigureAwait(false);
        var evaluations = await api.Jobs.ListEvaluationsAsync(id, ns, cancellation).ConfigureAwait(false);
        (string Name, JsonElement Value)[] parts =
        [
            ("Summary", summary?.Json ?? default),
            ("Allocations", Output.NewestFirst(allocations.Json)),
            ("LatestDeployment", deployment?.Json ?? default),
            ("Evaluations", Output.NewestFirst(evaluations.Json)),
        ];
        return JsonText.Element(writer =>
        {
            writer.WriteStartObject();
            foreach (var (name, value) in parts)
            {
                writer.WritePropertyName(name);
                if (value.ValueKind == JsonValueKind.Undefined)
                    writer.WriteNullValue();
                else
                    value.WriteTo(writer);
            }

            writer.WriteEndObject();
        });
    }

    private static async Task ShowAllAsync(Invocation invocation, ApiClient api, ApiJobSummary summary, BatchStatusView batch, string id, string ns)
    {
        var (output, clock, whole) = (invocation.Cli.Out, invocation.Cli.Time, invocation.Flags.IsOn("verbose"));
        if (summary.Exists)
        {
            await output.WriteLineAsync($"\n{Output.Heading(invocation, "Summary")}\n{Summary(summary)}").ConfigureAwait(false);
            if (summary.Children is { } children && children.Pending + children.Running + children.Dead > 0)
                await output.WriteLineAsync(ChildrenSummary(invocation, children)).ConfigureAwait(false);
        }

        var evaluations = await api.Jobs.ListEvaluationsAsync(id, ns, invocation.Cancellation).ConfigureAwait(false);
        var list = evaluations.OrderByDescending(evaluation => evaluation.CreateIndex).ToList();
        if (invocation.Flags.IsOn("evals") || whole)
            await output.WriteLineAsync($"\n{Output.Heading(invocation, "Evaluations")}\n{Evaluations(list, whole)}").ConfigureAwait(false);
        batch.Show(invocation);
        if (!batch.IsQueued) await ShowFailuresAsync(invocation, api, list).ConfigureAwait(false);
        var deployment = await api.Jobs.FindLatestDeploymentAsync(id, ns, invocation.Cancellation).ConfigureAwait(false);
        if (deployment is not null)
        {
            var facts = Columns.Pairs([
                ("ID", Output.Id(deployment.Id, whole)), ("Status", deployment.Status), ("Description", deployment.StatusDescription),
                .. DeploymentView.Details(deployment)]);
            await output.WriteLineAsync($"\n{Output.Heading(invocation, "Latest Deployment")}\n{facts}").ConfigureAwait(false);
            await output.WriteLineAsync($"\n{Output.Heading(invocation, "Deployed")}\n{DeploymentView.Groups(deployment, clock)}").ConfigureAwait(false);
        }

        var allocations = await api.Jobs.ListAllocationsAsync(id, ns, invocation.Cancellation, all: invocation.Flags.IsOn("all-allocs")).ConfigureAwait(false);
        await output.WriteLineAsync($"\n{Output.Heading(invocation, "Allocations")}").ConfigureAwait(false);
        await output.WriteLineAsync(allocations.Count == 0
            ? "No allocations placed"
            : Allocations(allocations, whole, clock)).ConfigureAwait(false);
        if (Problems(allocations, whole) is { Length: > 0 } problems)
            await output.WriteLineAsync($"\n{Output.Heading(invocation, "Problems")}\n{problems}").ConfigureAwait(false);
    }

    /// <summary>The root cause of what fails, each once with its newest allocation. What was replaced is history.</summary>
    public static string Problems(IEnumerable<ApiAllocation> allocations, bool whole) => string.Join('\n', allocations
        .Where(allocation => allocation.Problem.Length > 0 && allocation.NextAllocation.Length == 0 && allocation.DesiredStatus == "run")
        .GroupBy(allocation => allocation.Problem, StringComparer.Ordinal)
        .Select(group => (Newest: group.MaxBy(allocation => allocation.CreateIndex)!, Problem: group.Key, More: group.Count() - 1))
        .Select(problem => $"{Output.Id(problem.Newest.Id, whole)}{(problem.More > 0 ? $" and {problem.More} more" : "")}: {problem.Problem}"));

    // What is still waiting for room, and why: the latest evaluation that blocks, told by what its forerunner saw.
    private static async Task ShowFailuresAsync(Invocation invocation, ApiClient api, List<ApiEvaluation> evaluations)
    {
        var blocked = evaluations.Find(evaluation => evaluation.Status == "blocked");
        if (blocked is null)
            return;
        var failed = evaluations.Find(evaluation => evaluation.BlockedEval == blocked.Id && evaluation.FailedGroups.Count > 0);
        failed ??= blocked.FailedGroups.Count > 0 ? blocked : evaluations.Find(evaluation => evaluation.FailedGroups.Count > 0);
        if (failed is null)
            return;
        var explanations = await PlacementFailures.ExplainAsync(api, failed, invocation.Cancellation).ConfigureAwait(false);
        var failures = string.Join('\n', PlacementFailures.Describe(failed.FailedGroups, explanations));
        await invocation.Cli.Out.WriteLineAsync($"\n{Output.Heading(invocation, "Placement Failures")}\n{failures}").ConfigureAwait(false);
    }

    private static string Evaluations(IEnumerable<ApiEvaluation> evaluations, bool whole) => Columns.Table([
        ["ID", "Priority", "Triggered By", "Status", "Placement Failures"],
        .. evaluations.Select(evaluation => Output.Row(
            Output.Id(evaluation.Id, whole),
            $"{evaluation.Priority}",
            evaluation.TriggeredBy,
            evaluation.Status,
            evaluation.Status == "blocked" ? "N/A - In Progress" : evaluation.FailedGroups.Count > 0 ? "true" : "false"))]);
}

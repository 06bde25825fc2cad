using Actors.Cli.Commands.Volumes;
using Actors.Contracts.Jobs;
using System.Net;
using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Deployments;
using Actors.Cli.Commands.Regions;
using Actors.Cli.Http;
using Actors.Cli.Terminal;
using Actors.Contracts.Periodic;
using Actors.State.Images;

namespace Actors.Cli.Commands.Jobs;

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

        var path = "/v1/job/" + Uri.EscapeDataString(id);
        var job = (await api.GetAsync(path, invocation.Cancellation, ("namespace", ns)).ConfigureAwait(false)).Body;
        var output = invocation.Cli.Out;
        var summary = await PartAsync(invocation, api, path, ns, "summary").ConfigureAwait(false);
        var submission = await PartAsync(invocation, api, path, ns, "submission").ConfigureAwait(false);
        var health = await JobHealthView.OfJobAsync(api, id, ns, invocation.Cancellation).ConfigureAwait(false);
        await output.WriteLineAsync(Facts(job, health.StatusOf(job, summary), ns, invocation.Cli.Time, submission)).ConfigureAwait(false);
        await ShowHealthAsync(invocation, health.Lines(withJob: false)).ConfigureAwait(false);
        if (invocation.Flags.IsOn("short"))
            return 0;
        if (job.Child("Periodic") is not null || IsParameterized(job))
            await ShowChildrenAsync(invocation, api, job, summary, ns).ConfigureAwait(false);
        else
            await ShowAllAsync(invocation, api, summary, path, ns).ConfigureAwait(false);
        return 0;
    }

    private static async Task ShowHealthAsync(Invocation invocation, IEnumerable<string> lines)
    {
        if (string.Join('\n', lines) is { Length: > 0 } text)
            await invocation.Cli.Out.WriteLineAsync($"\n{Output.Heading(invocation, "Health")}\n{text}").ConfigureAwait(false);
    }

    // A parent has no allocations of its own: what it launched takes their place.
    private static async Task ShowChildrenAsync(Invocation invocation, ApiClient api, JsonElement job, JsonElement summary, string ns)
    {
        var (output, id) = (invocation.Cli.Out, job.Text("ID"));
        var isParameterized = IsParameterized(job);
        if (isParameterized && job.Child("ParameterizedJob") is { } takes)
        {
            await output.WriteLineAsync($"\n{Output.Heading(invocation, "Parameterized Job")}\n{Columns.Pairs([
                ("Payload", takes.Text("Payload")),
                ("Required Metadata", Listed(takes.Items("MetaRequired"))),
                ("Optional Metadata", Listed(takes.Items("MetaOptional"))),
            ])}").ConfigureAwait(false);
        }

        await output.WriteLineAsync($"\n{Output.Heading(invocation, "Children Job Summary")}\n{Columns.Table([["Pending", "Running", "Dead"], [Count(summary, "Pending"), Count(summary, "Running"), Count(summary, "Dead")]])}").ConfigureAwait(false);

        var children = (await api.GetAsync("/v1/jobs", invocation.Cancellation, ("namespace", ns), ("prefix", id + "/")).ConfigureAwait(false)).Body;
        var launched = children.ValueKind == JsonValueKind.Array ? children.EnumerateArray().Where(child => child.Text("ParentID") == id).ToList() : [];
        var heading = isParameterized ? "Dispatched Jobs" : "Previously Launched Jobs";
        await output.WriteLineAsync(launched.Count == 0
            ? $"\nNo {(isParameterized ? "dispatched instances" : "previously launched jobs")} of the job found"
            : $"\n{Output.Heading(invocation, heading)}\n{Columns.Table([["ID", "Status"], .. launched.Select(child => Output.Row(child.Text("ID"), JobStatusText.Of(child, child.Child("JobSummary") ?? default)))])}").ConfigureAwait(false);
    }

    private static bool IsParameterized(JsonElement job) => job.Child("ParameterizedJob") is not null && !job.Flag("Dispatched");

    private static string Count(JsonElement summary, string name) => summary.Child("Children") is { } children ? children.Text(name) : "0";

    private static string Listed(IEnumerable<JsonElement> keys) => string.Join(", ", keys.Select(key => key.Show())) is { Length: > 0 } list ? list : "<none>";

    /// <summary>A token that may not read the default namespace gets the jobs of those that it may read.</summary>
    private static async Task<int> ListReadableAsync(Invocation invocation, ApiClient api)
    {
        try
        {
            return await ListAsync(invocation, api).ConfigureAwait(false);
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.Forbidden && api.Namespace is null && !Output.IsRaw(invocation))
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
        var jobs = (await api.GetAsync("/v1/jobs", invocation.Cancellation).ConfigureAwait(false)).Body;
        if (Output.IsRaw(invocation))
        {
            var all = new List<JsonElement>();
            foreach (var job in jobs.EnumerateArray())
                all.Add(await DataAsync(invocation, api, job.Text("ID"), job.Text("Namespace")).ConfigureAwait(false));
            Output.TryRaw(invocation, JsonText.Array(all));
            return 0;
        }

        var health = await JobHealthView.OfFailingAsync(api, null, invocation.Cancellation).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync(jobs.ValueKind != JsonValueKind.Array || jobs.GetArrayLength() == 0
            ? "No running jobs"
            : List(jobs, health, invocation.Setting("namespace") == "*", invocation.Cli.Time)).ConfigureAwait(false);
        await ShowHealthAsync(invocation, health.Lines(withJob: true)).ConfigureAwait(false);
        VolumeDataView.WarnOfBackups(invocation.Cli, await VolumeDataView.ReadAsync(api, invocation.Cancellation).ConfigureAwait(false));
        await OtherNamespaces.MentionAsync(invocation, api, "/v1/jobs", "jobs").ConfigureAwait(false);
        return 0;
    }

    private static string List(JsonElement jobs, JobHealthView health, bool withNamespace, TimeProvider clock) => Columns.Table([
        withNamespace ? ["ID", "Namespace", "Type", "Priority", "Status", "Submit Date"] : ["ID", "Type", "Priority", "Status", "Submit Date"],
        .. jobs.EnumerateArray().Select(job =>
        {
            var type = job.Text("Type") + (job.Flag("Periodic") ? "/periodic" : "") + (job.Flag("ParameterizedJob") ? "/parameterized" : "");
            var status = health.StatusOf(job, job.Child("JobSummary") ?? default);
            string[] rest = [type, job.Text("Priority"), status, Times.Show(job.Time("SubmitTime"), clock)];
            return withNamespace ? Output.Row([job.Text("ID"), job.Text("Namespace"), .. rest]) : Output.Row([job.Text("ID"), .. rest]);
        })]);

    /// <summary>The job's own facts.</summary>
    /// <param name="submission">From what the version was made, or undefined.</param>
    private static string Facts(JsonElement job, string status, string ns, TimeProvider clock, JsonElement submission) => Columns.Pairs([
        ("ID", job.Text("ID")),
        ("Name", job.Text("Name")),
        ("Submit Date", Times.Show(job.Time("SubmitTime"), clock)),
        ("Type", job.Text("Type")),
        ("Priority", job.Text("Priority")),
        ("Datacenters", string.Join(",", job.Items("Datacenters").Select(name => name.Show()))),
        ("Namespace", job.Text("Namespace") is { Length: > 0 } own ? own : ns),
        ("Node Pool", job.Text("NodePool")),
        ("Status", status),
        ("Periodic", job.Child("Periodic") is null ? "false" : "true"),
        ("Parameterized", IsParameterized(job) ? "true" : "false"),
        .. NextLaunch(job, clock),
        .. Origin(job, submission),
    ]);

    // What runs, and who brought it there.
    private static IEnumerable<(string, string)> Origin(JsonElement job, JsonElement submission)
    {
        var images = job.Items("TaskGroups").SelectMany(group => group.Items("Tasks")).Select(task => task.Child("Config")?.Text("image") ?? "").Where(image => image.Length > 0).Distinct().ToList();
        if (images.Count > 0)
            yield return (images.Count == 1 ? "Image" : "Images", string.Join(", ", images.Select(ImageUse.Shorten)));
        foreach (var fact in Source(submission))
            yield return fact;
    }

    /// <summary>The commit of a job's version, and who deployed it.</summary>
    public static IEnumerable<(string, string)> Source(JsonElement submission)
    {
        if (submission.Text("Commit") is { Length: > 0 } commit)
            yield return ("Commit", commit);
        if (submission.Text("SubmittedBy") is { Length: > 0 } user)
            yield return ("Deployed By", user);
    }

    private static IEnumerable<(string, string)> NextLaunch(JsonElement job, TimeProvider clock) =>
        job.Child("Periodic") is not { } periodic || IsParameterized(job) || job.Flag("Stop") ? [] : [("Next Periodic Launch", NextLaunch(periodic.Deserialize(Contracts.Jobs.JobJson.Default.PeriodicConfig), clock))];

    public static string NextLaunch(Contracts.Jobs.PeriodicConfig? periodic, TimeProvider clock)
    {
        var now = clock.GetUtcNow();
        return periodic is null || PeriodicSchedule.Of(periodic)?.Next(now) is not { } next
            ? "none (disabled, or the schedule has ended)"
            : $"{Times.Show(next, clock)} ({GoDuration.Format(TimeSpan.FromSeconds(Math.Ceiling((next - now).TotalSeconds)))} from now)";
    }

    /// <summary>The summary of a job's groups.</summary>
    public static string Summary(JsonElement summary)
    {
        string[] counts = ["Queued", "Starting", "Running", "Failed", "Complete", "Lost", "Unknown"];
        return Columns.Table([
            ["Task Group", .. counts],
            .. summary.Members("Summary").Select(group => Output.Row([group.Name, .. counts.Select(name => group.Value.Text(name) is { Length: > 0 } count ? count : "0")]))]);
    }

    /// <summary>Shows a list of allocations, as data if that is asked for.</summary>
    public static async Task<int> ShowAsync(Invocation invocation, JsonElement allocations)
    {
        if (!Output.TryRaw(invocation, () => Output.NewestFirst(allocations)))
        {
            await invocation.Cli.Out.WriteLineAsync(allocations.GetArrayLength() == 0
                ? "No allocations placed"
                : Allocations(allocations.EnumerateArray(), invocation.Flags.IsOn("verbose"), invocation.Cli.Time)).ConfigureAwait(false);
        }

        return 0;
    }

    /// <summary>Allocations, newest first.</summary>
    public static string Allocations(IEnumerable<JsonElement> allocations, bool whole, TimeProvider clock) => Columns.Table([
        whole
            ? ["ID", "Eval ID", "Node ID", "Node Name", "Task Group", "Version", "Desired", "Status", "Created", "Modified"]
            : ["ID", "Node ID", "Task Group", "Version", "Desired", "Status", "Created", "Modified"],
        .. allocations.OrderByDescending(allocation => allocation.Number("CreateIndex")).ThenBy(allocation => allocation.Text("Name"), StringComparer.Ordinal).Select(allocation =>
        {
            string[] tail = [allocation.Text("TaskGroup"), allocation.Text("JobVersion") is { Length: > 0 } version ? version : "0", allocation.Text("DesiredStatus"), allocation.Text("ClientStatus"), Times.Ago(allocation.Time("CreateTime"), clock), Times.Ago(allocation.Time("ModifyTime"), clock)];
            return whole
                ? Output.Row([allocation.Text("ID"), allocation.Text("EvalID"), allocation.Text("NodeID"), allocation.Text("NodeName"), .. tail])
                : Output.Row([Output.Id(allocation.Text("ID"), false), Output.Id(allocation.Text("NodeID"), false), .. tail]);
        })]);

    /// <summary>A job as <c>nomad job status -json</c> has it.</summary>
    private static async Task<JsonElement> DataAsync(Invocation invocation, ApiClient api, string id, string ns)
    {
        var path = "/v1/job/" + Uri.EscapeDataString(id);
        (string Name, JsonElement Value)[] parts =
        [
            ("Summary", await PartAsync(invocation, api, path, ns, "summary").ConfigureAwait(false)),
            ("Allocations", Output.NewestFirst(await PartAsync(invocation, api, path, ns, "allocations", ("all", invocation.Flags.IsOn("all-allocs") ? "true" : null)).ConfigureAwait(false))),
            ("LatestDeployment", await PartAsync(invocation, api, path, ns, "deployment").ConfigureAwait(false)),
            ("Evaluations", Output.NewestFirst(await PartAsync(invocation, api, path, ns, "evaluations").ConfigureAwait(false))),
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

    public static async Task<JsonElement> PartAsync(Invocation invocation, ApiClient api, string path, string ns, string part, params (string, string?)[] query)
    {
        try
        {
            return (await api.GetAsync($"{path}/{part}", invocation.Cancellation, [("namespace", ns), .. query]).ConfigureAwait(false)).Body;
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return default;
        }
    }

    private static async Task ShowAllAsync(Invocation invocation, ApiClient api, JsonElement summary, string path, string ns)
    {
        var (output, clock, whole) = (invocation.Cli.Out, invocation.Cli.Time, invocation.Flags.IsOn("verbose"));
        Task<JsonElement> Get(string part, params (string, string?)[] query) => PartAsync(invocation, api, path, ns, part, query);

        if (summary.ValueKind == JsonValueKind.Object)
        {
            await output.WriteLineAsync($"\n{Output.Heading(invocation, "Summary")}\n{Summary(summary)}").ConfigureAwait(false);
            if (summary.Child("Children") is { } children && children.Number("Pending") + children.Number("Running") + children.Number("Dead") > 0)
                await output.WriteLineAsync($"\n{Output.Heading(invocation, "Children Job Summary")}\n{Columns.Table([["Pending", "Running", "Dead"], [children.Text("Pending"), children.Text("Running"), children.Text("Dead")]])}").ConfigureAwait(false);
        }

        var evaluations = await Get("evaluations").ConfigureAwait(false);
        var list = evaluations.ValueKind == JsonValueKind.Array ? evaluations.EnumerateArray().OrderByDescending(evaluation => evaluation.Number("CreateIndex")).ToList() : [];
        if (invocation.Flags.IsOn("evals") || whole)
            await output.WriteLineAsync($"\n{Output.Heading(invocation, "Evaluations")}\n{Evaluations(list, whole)}").ConfigureAwait(false);
        await ShowFailuresAsync(invocation, api, list).ConfigureAwait(false);
        var deployment = await Get("deployment").ConfigureAwait(false);
        if (deployment.ValueKind == JsonValueKind.Object)
        {
            await output.WriteLineAsync($"\n{Output.Heading(invocation, "Latest Deployment")}\n{Columns.Pairs([("ID", Output.Id(deployment.Text("ID"), whole)), ("Status", deployment.Text("Status")), ("Description", deployment.Text("StatusDescription")), .. DeploymentView.Details(deployment)])}").ConfigureAwait(false);
            await output.WriteLineAsync($"\n{Output.Heading(invocation, "Deployed")}\n{DeploymentView.Groups(deployment, clock)}").ConfigureAwait(false);
        }

        var allocations = await Get("allocations", ("all", invocation.Flags.IsOn("all-allocs") ? "true" : null)).ConfigureAwait(false);
        await output.WriteLineAsync($"\n{Output.Heading(invocation, "Allocations")}").ConfigureAwait(false);
        await output.WriteLineAsync(allocations.ValueKind != JsonValueKind.Array || allocations.GetArrayLength() == 0
            ? "No allocations placed"
            : Allocations(allocations.EnumerateArray(), whole, clock)).ConfigureAwait(false);
        if (allocations.ValueKind == JsonValueKind.Array && Problems(allocations.EnumerateArray(), whole) is { Length: > 0 } problems)
            await output.WriteLineAsync($"\n{Output.Heading(invocation, "Problems")}\n{problems}").ConfigureAwait(false);
    }

    /// <summary>The root cause of what fails, each once with its newest allocation. What was replaced is history.</summary>
    public static string Problems(IEnumerable<JsonElement> allocations, bool whole) => string.Join('\n', allocations
        .Where(allocation => allocation.Text("Problem").Length > 0 && allocation.Text("NextAllocation").Length == 0 && allocation.Text("DesiredStatus") == "run")
        .GroupBy(allocation => allocation.Text("Problem"), StringComparer.Ordinal)
        .Select(group => (Newest: group.MaxBy(allocation => allocation.Number("CreateIndex")), Problem: group.Key, More: group.Count() - 1))
        .Select(problem => $"{Output.Id(problem.Newest.Text("ID"), whole)}{(problem.More > 0 ? $" and {problem.More} more" : "")}: {problem.Problem}"));

    // What is still waiting for room, and why: the latest evaluation that blocks, told by what its forerunner saw.
    private static async Task ShowFailuresAsync(Invocation invocation, ApiClient api, List<JsonElement> evaluations)
    {
        var blocked = evaluations.Find(evaluation => evaluation.Text("Status") == "blocked");
        if (blocked.ValueKind != JsonValueKind.Object)
            return;
        var failed = evaluations.Find(evaluation => evaluation.Text("BlockedEval") == blocked.Text("ID") && evaluation.Members("FailedTGAllocs").Count > 0);
        if (failed.ValueKind != JsonValueKind.Object)
            failed = blocked.Members("FailedTGAllocs").Count > 0 ? blocked : evaluations.Find(evaluation => evaluation.Members("FailedTGAllocs").Count > 0);
        if (failed.ValueKind != JsonValueKind.Object)
            return;
        var explanations = await PlacementFailures.ExplainAsync(api, failed, invocation.Cancellation).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync($"\n{Output.Heading(invocation, "Placement Failures")}\n{string.Join('\n', PlacementFailures.Describe(failed, explanations))}").ConfigureAwait(false);
    }

    private static string Evaluations(IEnumerable<JsonElement> evaluations, bool whole) => Columns.Table([
        ["ID", "Priority", "Triggered By", "Status", "Placement Failures"],
        .. evaluations.Select(evaluation => Output.Row(
            Output.Id(evaluation.Text("ID"), whole),
            evaluation.Text("Priority"),
            evaluation.Text("TriggeredBy"),
            evaluation.Text("Status"),
            evaluation.Text("Status") == "blocked" ? "N/A - In Progress" : evaluation.Members("FailedTGAllocs").Count > 0 ? "true" : "false"))]);
}

using System.Net.WebSockets;
using System.Text.Json;
using Actors.Connection.Answers;
using Actors.Contracts.Jobs;

namespace Actors.Connection.Operations;

public sealed record RegisterRequest(Job Job)
{
    /// <summary>The text of the job and who deploys it. A text that is too long for the region to keep is not sent.</summary>
    public JobSubmission? Submission { get; init; }

    /// <summary>The user for whom a CI system or an assistant deploys, or null.</summary>
    public string? StartedBy { get; init; }

    /// <summary>The modify index that the job must have; 0: it must not exist. See <see cref="ApiException.IsJobIndexOutdated"/>.</summary>
    public ulong? ExpectedIndex { get; init; }

    public long? EvalPriority { get; init; }

    public bool? PreserveCounts { get; init; }

    public bool? PolicyOverride { get; init; }
}

public sealed record StopRequest
{
    public bool Purge { get; init; }

    public bool InAllRegions { get; init; }

    public bool NoShutdownDelay { get; init; }

    public long? EvalPriority { get; init; }
}

public sealed record DispatchRequest(ReadOnlyMemory<byte> Payload, IEnumerable<KeyValuePair<string, string>> Meta)
{
    public string? IdPrefixTemplate { get; init; }

    public long? Priority { get; init; }

    public string? IdempotencyToken { get; init; }
}

/// <summary>Asks for the differences of each version to the one before it, or to the version with this tag or number.</summary>
public sealed record VersionDiffs(string? Tag, long? Version);

/// <param name="Type">"stdout" or "stderr"; null: both.</param>
public sealed record LogQuery(string? Task, string? Type, DateTimeOffset? Since, DateTimeOffset? Until, string? Search, int Limit);

/// <summary>An action of a job. The region chooses what is null.</summary>
public sealed record ActionRequest(string Name, string? AllocationId, string? Group, string? Task, bool HasTerminal);

public sealed class JobOperations(RegionClient client) : ApiArea(client)
{
    public Task<ApiList<ApiJob>> ListAsync(string? jobNamespace, CancellationToken cancellation, string? prefix = null, BlockingQuery? after = null) =>
        Get("/v1/jobs").In(jobNamespace).With("prefix", prefix).After(after).ListAsync<ApiJob>(cancellation);

    public Task<ApiList<ApiPreview>> ListPreviewsAsync(string jobNamespace, CancellationToken cancellation) =>
        Get("/v1/previews").In(jobNamespace).ListAsync<ApiPreview>(cancellation);

    /// <summary>The jobs that a periodic or parameterized job has launched.</summary>
    public async Task<IReadOnlyList<ApiJob>> ListChildrenAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        [.. (await ListAsync(jobNamespace, cancellation, prefix: id + "/").ConfigureAwait(false)).Where(child => child.ParentId == id)];

    public Task<ApiJob> GetAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        Get($"/v1/job/{id}").In(jobNamespace).ReadAsync<ApiJob>(cancellation);

    public Task<ApiJob?> FindAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        Get($"/v1/job/{id}").In(jobNamespace).FindAsync<ApiJob>(cancellation);

    public Task<ApiChange> RegisterAsync(RegisterRequest request, string? jobNamespace, CancellationToken cancellation) =>
        Put("/v1/jobs").In(jobNamespace).Members(json => Write(json, request)).ReadAsync<ApiChange>(cancellation);

    public Task<ApiPlan> PlanAsync(Job job, string? jobNamespace, CancellationToken cancellation, bool withDiff = true, bool? policyOverride = null) =>
        Put($"/v1/job/{job.Id}/plan").In(jobNamespace)
            .Members(json => Write(json, job).Add("Diff", withDiff).Add("PolicyOverride", policyOverride))
            .ReadAsync<ApiPlan>(cancellation);

    public Task<ApiChange> StopAsync(string id, StopRequest request, string? jobNamespace, CancellationToken cancellation) =>
        Delete($"/v1/job/{id}").In(jobNamespace)
            .With("purge", request.Purge)
            .With("global", request.InAllRegions)
            .With("no_shutdown_delay", request.NoShutdownDelay)
            .With("eval_priority", request.EvalPriority)
            .ReadAsync<ApiChange>(cancellation);

    public Task PurgeAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        StopAsync(id, new StopRequest { Purge = true }, jobNamespace, cancellation);

    /// <param name="expectedVersion">The version that the job must have now; null: any.</param>
    public Task<ApiChange> RevertAsync(string id, ulong version, long? expectedVersion, string? jobNamespace, CancellationToken cancellation) =>
        Put($"/v1/job/{id}/revert").In(jobNamespace).Members(json =>
        {
            json.Add("JobID", id).WriteNumber("JobVersion", version);
            json.Add("EnforcePriorVersion", expectedVersion);
        }).ReadAsync<ApiChange>(cancellation);

    public Task<ApiChange> EvaluateAsync(string id, bool forceReschedule, string? jobNamespace, CancellationToken cancellation) =>
        Put($"/v1/job/{id}/evaluate").In(jobNamespace)
            .Members(json => json.Add("JobID", id).AddObject("EvalOptions", options => options.Add("ForceReschedule", forceReschedule)))
            .ReadAsync<ApiChange>(cancellation);

    public Task<ApiChange> DispatchAsync(string id, DispatchRequest request, string? jobNamespace, CancellationToken cancellation) =>
        Put($"/v1/job/{id}/dispatch").In(jobNamespace).With("idempotency_token", request.IdempotencyToken).Members(json =>
        {
            json.Add("JobID", id);
            if (!request.Payload.IsEmpty)
                json.WriteBase64String("Payload", request.Payload.Span);
            json.Add("Meta", request.Meta).Add("IdPrefixTemplate", request.IdPrefixTemplate).Add("Priority", request.Priority);
        }).ReadAsync<ApiChange>(cancellation);

    /// <summary>Launches a periodic job now.</summary>
    public Task<ApiChange> LaunchAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        Put($"/v1/job/{id}/periodic/force").In(jobNamespace).ReadAsync<ApiChange>(cancellation);

    public Task<ApiChange> ScaleAsync(string id, string group, int count, string message, string? jobNamespace, CancellationToken cancellation) =>
        Put($"/v1/job/{id}/scale").In(jobNamespace)
            .Members(json => json.Add("Count", count).AddObject("Target", target => target.Add("Job", id).Add("Group", group)).Add("Message", message))
            .ReadAsync<ApiChange>(cancellation);

    /// <summary>Starts the groups of a job that have scaled to zero.</summary>
    /// <param name="names">Groups or tasks. If the job has none of them, all its groups are meant.</param>
    /// <returns>Those that do not serve yet. None if the server cannot or may not start them.</returns>
    public async Task<IReadOnlyList<string>> WakeAsync(string id, IEnumerable<string> names, string? jobNamespace, CancellationToken cancellation)
    {
        try
        {
            var request = Put($"/v1/job/{id}/wake").With("names", string.Join(',', names)).In(jobNamespace);
            return (await request.ReadAsync<ApiWakeAnswer>(cancellation).ConfigureAwait(false)).Starting;
        }
        catch (ApiException)
        {
            return [];
        }
    }

    public Task<ApiScaleStatus> GetScaleStatusAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        Get($"/v1/job/{id}/scale").In(jobNamespace).ReadAsync<ApiScaleStatus>(cancellation);

    public Task<ApiList<ApiScalingPolicy>> ListScalingPoliciesAsync(
        string? jobNamespace, CancellationToken cancellation, string? id = null, string? type = null, string? policyPrefix = null) =>
        Get("/v1/scaling/policies").With("job", id).With("type", type).With("prefix", policyPrefix).In(jobNamespace).ListAsync<ApiScalingPolicy>(cancellation);

    public Task<ApiScalingPolicy> GetScalingPolicyAsync(string policyId, CancellationToken cancellation) =>
        Get($"/v1/scaling/policy/{policyId}").ReadAsync<ApiScalingPolicy>(cancellation);

    /// <param name="version">Null: the latest.</param>
    public Task TagAsync(string id, string tag, string description, long? version, string? jobNamespace, CancellationToken cancellation) =>
        Put($"/v1/job/{id}/versions/{tag}/tag").In(jobNamespace)
            .Members(json => json.Add("Name", tag).Add("Description", description).Add("Version", version))
            .SendAsync(cancellation);

    public Task RemoveTagAsync(string id, string tag, string? jobNamespace, CancellationToken cancellation) =>
        Delete($"/v1/job/{id}/versions/{tag}/tag").In(jobNamespace).SendAsync(cancellation);

    public Task<ApiJobVersions> GetVersionsAsync(string id, string? jobNamespace, CancellationToken cancellation, VersionDiffs? diffs = null) =>
        Get($"/v1/job/{id}/versions").In(jobNamespace)
            .With("diffs", diffs is not null)
            .With("diff_tag", diffs?.Tag)
            .With("diff_version", diffs?.Version)
            .ReadAsync<ApiJobVersions>(cancellation);

    public Task<ApiJobVersions?> FindVersionsAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        Get($"/v1/job/{id}/versions").In(jobNamespace).FindAsync<ApiJobVersions>(cancellation);

    /// <param name="version">Null: the latest.</param>
    public Task<ApiSubmission?> FindSubmissionAsync(string id, long? version, string? jobNamespace, CancellationToken cancellation) =>
        Get($"/v1/job/{id}/submission").In(jobNamespace).With("version", version).FindAsync<ApiSubmission>(cancellation);

    public Task<ApiJobSummary?> FindSummaryAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        Get($"/v1/job/{id}/summary").In(jobNamespace).FindAsync<ApiJobSummary>(cancellation);

    public Task<ApiDeployment?> FindLatestDeploymentAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        Get($"/v1/job/{id}/deployment").In(jobNamespace).FindAsync<ApiDeployment>(cancellation);

    /// <param name="all">Include those of earlier jobs with the same ID.</param>
    public Task<ApiList<ApiDeployment>> ListDeploymentsAsync(string id, string? jobNamespace, CancellationToken cancellation, bool all = false) =>
        Get($"/v1/job/{id}/deployments").In(jobNamespace).With("all", all).OrEmpty().ListAsync<ApiDeployment>(cancellation);

    /// <param name="all">Include those of earlier jobs with the same ID.</param>
    public Task<ApiList<ApiAllocation>> ListAllocationsAsync(
        string id, string? jobNamespace, CancellationToken cancellation, bool withResources = false, bool all = false, BlockingQuery? after = null) =>
        Get($"/v1/job/{id}/allocations").In(jobNamespace).With("resources", withResources).With("all", all).After(after)
            .OrEmpty().ListAsync<ApiAllocation>(cancellation);

    public Task<ApiList<ApiEvaluation>> ListEvaluationsAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        Get($"/v1/job/{id}/evaluations").In(jobNamespace).OrEmpty().ListAsync<ApiEvaluation>(cancellation);

    public Task<ApiList<ApiServiceInstance>> ListServicesAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        Get($"/v1/job/{id}/services").In(jobNamespace).ListAsync<ApiServiceInstance>(cancellation);

    /// <summary>The lines of all instances that a job has had.</summary>
    public Task<ApiLogSearch> SearchLogsAsync(string id, LogQuery query, string? jobNamespace, CancellationToken cancellation) =>
        Get("/v1/jobs/logs").With("job", id).In(jobNamespace)
            .With("task", query.Task)
            .With("type", query.Type)
            .With("since", query.Since?.ToString("O"))
            .With("until", query.Until?.ToString("O"))
            .With("search", query.Search)
            .With("limit", query.Limit)
            .ReadAsync<ApiLogSearch>(cancellation);

    public Task<WebSocket> OpenActionAsync(string id, ActionRequest request, string? jobNamespace, CancellationToken cancellation) =>
        Get($"/v1/job/{id}/action").With("tty", request.HasTerminal ? "true" : "false").In(jobNamespace)
            .With("action", request.Name)
            .With("allocID", request.AllocationId)
            .With("group", request.Group)
            .With("task", request.Task)
            .OpenSocketAsync(cancellation);

    /// <summary>The region's verdict on groups. Nomad has none, and a token may list jobs without reading them.</summary>
    /// <param name="id">Null: all jobs.</param>
    public async Task<IReadOnlyList<ApiGroupHealth>> ListHealthAsync(string? id, string? jobNamespace, CancellationToken cancellation, bool onlyFailing = false)
    {
        try
        {
            var request = Get("/v1/jobs/health").With("job", id).With("failing", onlyFailing).In(jobNamespace);
            return await request.ListAsync<ApiGroupHealth>(cancellation).ConfigureAwait(false);
        }
        catch (ApiException e) when (e.IsNotFound || e.IsForbidden)
        {
            return [];
        }
    }

    /// <summary>The errors and warnings of a job, or of a namespace and the machines. Null if the server has no such list, or the token may not read jobs.</summary>
    public async Task<ApiDiagnosis?> FindProblemsAsync(string? id, string? jobNamespace, CancellationToken cancellation)
    {
        try
        {
            return await Get("/v1/jobs/problems").With("job", id).In(jobNamespace).ReadAsync<ApiDiagnosis>(cancellation).ConfigureAwait(false);
        }
        catch (ApiException e) when (e.IsNotFound || e.IsForbidden)
        {
            return null;
        }
    }

    /// <summary>Lets the nodes connect to the services of a job.</summary>
    public Task<ApiList<ApiProbe>> ProbeAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        Get("/v1/jobs/probe").With("job", id).In(jobNamespace).ListAsync<ApiProbe>(cancellation);

    public Task<ApiList<ApiPageProbe>> ProbePageAsync(string id, string address, string? jobNamespace, CancellationToken cancellation) =>
        Get("/v1/jobs/probe/page").With("job", id).With("address", address).In(jobNamespace).ListAsync<ApiPageProbe>(cancellation);

    public Task<ApiExplanation> ExplainAsync(string id, string? jobNamespace, CancellationToken cancellation, bool withNodes = false, bool isBrief = false) =>
        Get($"/v1/job/{id}/explain").In(jobNamespace).With("nodes", withNodes).With("brief", isBrief).ReadAsync<ApiExplanation>(cancellation);

    private static Utf8JsonWriter Write(Utf8JsonWriter json, Job job)
    {
        json.WritePropertyName("Job");
        JsonSerializer.Serialize(json, job, JobJson.Default.Job);
        return json;
    }

    internal static void Write(Utf8JsonWriter json, RegisterRequest request)
    {
        Write(json, request.Job);
        if (request.ExpectedIndex is { } index)
            json.Add("EnforceIndex", true).WriteNumber("JobModifyIndex", index);
        json.Add("EvalPriority", request.EvalPriority).Add("PreserveCounts", request.PreserveCounts).Add("PolicyOverride", request.PolicyOverride);

        // With a text that the region would not keep, the request could be larger than it takes.
        if (request.Submission is not { Source.Length: <= JobSubmission.MaxSource } submission)
            return;
        json.AddObject("Submission", inner => inner
            .Add("Source", submission.Source)
            .Add("Format", submission.Format)
            .Add("VariableFlags", submission.VariableFlags)
            .Add("Variables", submission.Variables)
            .Add("Commit", submission.Commit)
            .Add("SubmittedBy", submission.SubmittedBy)
            .Add("PromotedFrom", submission.PromotedFrom)
            .Add("StartedBy", request.StartedBy));
    }
}

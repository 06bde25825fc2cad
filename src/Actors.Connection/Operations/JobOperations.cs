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

public sealed class JobOperations(RegionClient client) : ApiArea(client)
{
    public Task<ApiJob?> FindAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        Get($"/v1/job/{id}").In(jobNamespace).FindAsync<ApiJob>(cancellation);

    public async Task<ApiChange> RegisterAsync(RegisterRequest request, string? jobNamespace, CancellationToken cancellation)
    {
        try
        {
            return await SendAsync(request).ConfigureAwait(false);
        }
        catch (ApiException e) when (request.Submission is { } submission && e.LacksFeature("job-origin"))
        {
            // A server of an earlier release would lose the origin.
            var anonymous = submission with { Commit = null, SubmittedBy = null };
            return await SendAsync(request with { Submission = anonymous, StartedBy = null }).ConfigureAwait(false);
        }

        Task<ApiChange> SendAsync(RegisterRequest sent) =>
            Put("/v1/jobs").In(jobNamespace).Members(writer => Write(writer, sent)).ReadAsync<ApiChange>(cancellation);
    }

    public Task<ApiPlan> PlanAsync(Job job, string? jobNamespace, CancellationToken cancellation, bool withDiff = true, bool? policyOverride = null) =>
        Put($"/v1/job/{job.Id}/plan").In(jobNamespace).Members(writer =>
        {
            Write(writer, job);
            writer.WriteBoolean("Diff", withDiff);
            writer.WriteOptional("PolicyOverride", policyOverride);
        }).ReadAsync<ApiPlan>(cancellation);

    public Task<ApiJobVersions?> FindVersionsAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        Get($"/v1/job/{id}/versions").In(jobNamespace).FindAsync<ApiJobVersions>(cancellation);

    /// <param name="version">Null: the latest.</param>
    public Task<ApiSubmission?> FindSubmissionAsync(string id, long? version, string? jobNamespace, CancellationToken cancellation) =>
        Get($"/v1/job/{id}/submission").In(jobNamespace).With("version", version).FindAsync<ApiSubmission>(cancellation);

    public Task<ApiList<ApiDeployment>> ListDeploymentsAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        Get($"/v1/job/{id}/deployments").In(jobNamespace).OrEmpty().ListAsync<ApiDeployment>(cancellation);

    public Task<ApiList<ApiAllocation>> ListAllocationsAsync(string id, string? jobNamespace, CancellationToken cancellation, bool withResources = false) =>
        Get($"/v1/job/{id}/allocations").In(jobNamespace).With("resources", withResources).OrEmpty().ListAsync<ApiAllocation>(cancellation);

    /// <summary>The region's verdict on groups. Nomad and earlier releases have none, and a token may list jobs without reading them.</summary>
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

    /// <summary>Lets the nodes connect to the services of a job. Servers of earlier releases answer with an error.</summary>
    public Task<ApiList<ApiProbe>> ProbeAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        Get("/v1/jobs/probe").With("job", id).In(jobNamespace).ListAsync<ApiProbe>(cancellation);

    public Task<ApiExplanation> ExplainAsync(string id, string? jobNamespace, CancellationToken cancellation, bool withNodes = false) =>
        Get($"/v1/job/{id}/explain").In(jobNamespace).With("nodes", withNodes).ReadAsync<ApiExplanation>(cancellation);

    private static void Write(Utf8JsonWriter writer, Job job)
    {
        writer.WritePropertyName("Job");
        JsonSerializer.Serialize(writer, job, JobJson.Default.Job);
    }

    private static void Write(Utf8JsonWriter writer, RegisterRequest request)
    {
        Write(writer, request.Job);
        if (request.ExpectedIndex is { } index)
        {
            writer.WriteBoolean("EnforceIndex", true);
            writer.WriteNumber("JobModifyIndex", index);
        }

        writer.WriteOptional("EvalPriority", request.EvalPriority);
        writer.WriteOptional("PreserveCounts", request.PreserveCounts);
        writer.WriteOptional("PolicyOverride", request.PolicyOverride);

        // With a text that the region would not keep, the request could be larger than it takes.
        if (request.Submission is not { Source.Length: <= JobSubmission.MaxSource } submission)
            return;
        writer.WriteStartObject("Submission");
        writer.WriteString("Source", submission.Source);
        writer.WriteString("Format", submission.Format);
        writer.WriteMap("VariableFlags", submission.VariableFlags);
        writer.WriteString("Variables", submission.Variables);
        writer.WriteOptional("Commit", submission.Commit);
        writer.WriteOptional("SubmittedBy", submission.SubmittedBy);
        writer.WriteOptional("StartedBy", request.StartedBy);
        writer.WriteEndObject();
    }
}

using System.Text.Json.Serialization;
using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;

namespace Actors.Contracts.Queries;

/// <summary>Reads a job and how far it is. Answered with <see cref="JobFound"/>.</summary>
/// <param name="JobId">The job.</param>
public sealed record FindJob(JobId JobId) : RegionQuery<JobFound>;

/// <summary>The answer to <see cref="FindJob"/>.</summary>
/// <param name="Index">The index of the job's last change, its allocations and deployments included.</param>
/// <param name="Report">The job; null: there is none of this ID.</param>
public sealed record JobFound(ulong Index, JobReport? Report) : IQueryAnswer;

/// <summary>The state of a job: its health with the reason, and the counts of its task groups.</summary>
/// <param name="Job">The job as it was registered last.</param>
/// <param name="Health">Whether it runs as it should.</param>
/// <param name="Reason">Why it does not run as it should, or what it waits for; "" when there is nothing to say.</param>
/// <param name="Groups">The numbers of its allocations, by task group.</param>
/// <param name="Deployment">Its latest deployment, or null.</param>
public sealed record JobReport(Job Job, JobHealth Health, string Reason, IReadOnlyDictionary<string, GroupCounts> Groups, Deployment? Deployment)
{
    /// <summary>The job's ID with its namespace.</summary>
    [JsonIgnore]
    public JobId Id => new(Job.Namespace, Job.Id);

    /// <summary>The steps of a workflow, each after those that it waits for. Null for other jobs.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<JobStep>? Steps { get; init; }
}

/// <summary>Whether the latest version of a job runs as it should.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<JobHealth>))]
public enum JobHealth
{
    /// <summary>It is being placed, started or rolled out.</summary>
    [JsonStringEnumMemberName("pending")] Pending,

    /// <summary>All that is wanted runs (or has completed), and its deployment was successful. Also a periodic or parameterized job that waits for its next launch.</summary>
    [JsonStringEnumMemberName("healthy")] Healthy,

    /// <summary>Its deployment failed or was cancelled, or its allocations failed.</summary>
    [JsonStringEnumMemberName("failed")] Failed,

    /// <summary>It was stopped.</summary>
    [JsonStringEnumMemberName("stopped")] Stopped,
}

/// <summary>The allocations of a task group in numbers.</summary>
/// <param name="Wanted">How many the job asks for; 0 for jobs of the types system and sysbatch, which run on every node that fits.</param>
/// <param name="Queued">Not placed yet.</param>
/// <param name="Starting">Placed, and not running yet.</param>
/// <param name="Running">Running.</param>
/// <param name="Complete">Ended without an error.</param>
/// <param name="Failed">Failed.</param>
public readonly record struct GroupCounts(int Wanted, int Queued, int Starting, int Running, int Complete, int Failed);

/// <summary>Lists jobs by ID. Answered with <see cref="JobsListed"/>.</summary>
/// <param name="Namespace">Their namespace.</param>
/// <param name="Prefix">What their IDs begin with; "": all.</param>
/// <param name="After">The last ID of the page before; "": the first page.</param>
/// <param name="Limit">The most jobs to list, up to <see cref="QueryPages.MaxItems"/>.</param>
public sealed record ListJobs(string Namespace = JobId.DefaultNamespace, string Prefix = "", string After = "", int Limit = QueryPages.MaxItems) : RegionQuery<JobsListed>;

/// <summary>The answer to <see cref="ListJobs"/>.</summary>
/// <param name="Index">The index of the last change of any job.</param>
/// <param name="Jobs">The jobs, by ID.</param>
/// <param name="HasMore">There are more after these.</param>
public sealed record JobsListed(ulong Index, IReadOnlyList<JobListing> Jobs, bool HasMore) : IQueryAnswer;

/// <summary>What <see cref="ListJobs"/> returns for each job.</summary>
/// <param name="Id">Its ID with its namespace.</param>
/// <param name="Type">Its type: service, batch, system or sysbatch.</param>
/// <param name="Status">Its status: pending, running or dead.</param>
/// <param name="Version">The number of its latest version, from 0.</param>
public sealed record JobListing(JobId Id, string Type, string Status, ulong Version);

/// <summary>Lists the allocations of a job by ID, ended ones included. Answered with <see cref="AllocationsListed"/>.</summary>
/// <param name="JobId">The job.</param>
/// <param name="After">The last allocation of the page before; null: the first page.</param>
/// <param name="Limit">The most allocations to list, up to <see cref="QueryPages.MaxItems"/>.</param>
public sealed record ListAllocations(JobId JobId, AllocationId? After = null, int Limit = QueryPages.MaxItems) : RegionQuery<AllocationsListed>;

/// <summary>The answer to <see cref="ListAllocations"/>.</summary>
/// <param name="Index">The index of the last change of any of the job's allocations.</param>
/// <param name="Allocations">The allocations, by ID, without their <see cref="Allocation.Metrics"/>.</param>
/// <param name="HasMore">There are more after these.</param>
public sealed record AllocationsListed(ulong Index, IReadOnlyList<Allocation> Allocations, bool HasMore) : IQueryAnswer;

/// <summary>Reads an evaluation: how far the placement of a change is, and what found no node. Answered with <see cref="EvaluationFound"/>.</summary>
/// <param name="EvaluationId">The evaluation, as in <see cref="JobChanged.EvaluationId"/>.</param>
public sealed record FindEvaluation(EvaluationId EvaluationId) : RegionQuery<EvaluationFound>;

/// <summary>The answer to <see cref="FindEvaluation"/>.</summary>
/// <param name="Index">The index of its last change.</param>
/// <param name="Evaluation">The evaluation; null: there is none of this ID, or it was garbage collected.</param>
public sealed record EvaluationFound(ulong Index, Evaluation? Evaluation) : IQueryAnswer;

/// <summary>Turns a job file (HCL2) into a job that can be registered. Files and environment variables of the server are not read. Answered with <see cref="JobParsed"/>.</summary>
/// <param name="Source">The text, up to 1,000,000 characters.</param>
/// <param name="Variables">The text of a variable file, <c>name = value</c> per line; "": none.</param>
public sealed record ParseJob(string Source, string Variables = "") : RegionQuery<JobParsed>;

/// <summary>The answer to <see cref="ParseJob"/>.</summary>
/// <param name="Index">The server's index.</param>
/// <param name="Job">The job with its defaults. It is not validated before it is registered.</param>
public sealed record JobParsed(ulong Index, Job Job) : IQueryAnswer;

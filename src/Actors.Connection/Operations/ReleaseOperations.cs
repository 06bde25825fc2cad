using System.Text.Json;
using Actors.Connection.Answers;
using Actors.Contracts.Jobs;

namespace Actors.Connection.Operations;

public sealed record ReleaseRequest(Job Job)
{
    /// <summary>Whether releases that fail their users are undone. Null: as before, and for a new job they are.</summary>
    public bool? Rollback { get; init; }

    /// <summary>Make no backup before its migrations.</summary>
    public bool SkipsMarks { get; init; }
}

/// <param name="ReturnsData">True: the data returns to the marks. False: it stays. Null: it stays if that is safe.</param>
/// <param name="ReturnsSecrets">Changed secrets get their earlier values.</param>
public sealed record UndoRequest(bool? ReturnsData, bool ReturnsSecrets)
{
    /// <summary>No version is skipped because of its verdict.</summary>
    public bool IsForced { get; init; }

    /// <summary>Only the data returns, to before the breaking migrations that the job's version lacks.</summary>
    public bool KeepsCode { get; init; }
}

public sealed class ReleaseOperations(RegionClient client) : ApiArea(client)
{
    /// <returns>Null if the token may not read the job.</returns>
    public async Task<ApiRelease?> FindAsync(string id, string? jobNamespace, CancellationToken cancellation)
    {
        try
        {
            return await Get($"/v1/job/{id}/release").In(jobNamespace).FindAsync<ApiRelease>(cancellation).ConfigureAwait(false);
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            return null;
        }
    }

    /// <summary>Announces a release. The region then makes its marks.</summary>
    /// <returns>Null if the token may not read the job, and so cannot follow the release.</returns>
    public async Task<ApiRelease?> BeginAsync(ReleaseRequest request, string? jobNamespace, CancellationToken cancellation)
    {
        if (await FindAsync(request.Job.Id, jobNamespace, cancellation).ConfigureAwait(false) is null) return null;
        return await Put($"/v1/job/{request.Job.Id}/release").In(jobNamespace).Members(writer => Write(writer, request)).FindAsync<ApiRelease>(cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>Lets the nodes with the job's volumes pull the images of this version.</summary>
    /// <returns>False: they still do.</returns>
    public async Task<bool> PrefetchAsync(Job job, string? jobNamespace, CancellationToken cancellation)
    {
        var request = Put($"/v1/job/{job.Id}/prefetch").In(jobNamespace).Members(writer => Write(writer, new ReleaseRequest(job)));
        return (await request.SendAsync(cancellation).ConfigureAwait(false)).Body.Flag("IsComplete");
    }

    /// <summary>Compares the images of a version's databases with the files of their volumes.</summary>
    public Task<ApiDatabaseCheck> CheckDatabasesAsync(Job job, string? jobNamespace, CancellationToken cancellation) =>
        Put($"/v1/job/{job.Id}/database-check").In(jobNamespace).Members(writer => Write(writer, new ReleaseRequest(job)))
            .ReadAsync<ApiDatabaseCheck>(cancellation);

    public Task<ApiChangePlan> PlanUndoAsync(string id, UndoRequest request, string? jobNamespace, CancellationToken cancellation) =>
        Undo(id, request, jobNamespace).With("dry_run", true).ReadAsync<ApiChangePlan>(cancellation);

    /// <param name="version">That of the plan.</param>
    public Task<ApiChangePlan> UndoAsync(string id, UndoRequest request, long version, string? jobNamespace, CancellationToken cancellation) =>
        Undo(id, request, jobNamespace).With("version", version).ReadAsync<ApiChangePlan>(cancellation);

    /// <summary>Brings back the variables of a removed job, and begins to restore its volumes.</summary>
    public Task<ApiAppParts> RestorePartsAsync(string id, string? jobNamespace, CancellationToken cancellation) =>
        Put($"/v1/job/{id}/parts").In(jobNamespace).ReadAsync<ApiAppParts>(cancellation);

    private static void Write(Utf8JsonWriter writer, ReleaseRequest request)
    {
        writer.WritePropertyName("Job");
        JsonSerializer.Serialize(writer, request.Job, JobJson.Default.Job);
        writer.Add("Rollback", request.Rollback).Add("SkipsMarks", request.SkipsMarks);
    }

    private ApiRequest Undo(string id, UndoRequest request, string? jobNamespace) => Put($"/v1/job/{id}/undo").In(jobNamespace)
        .With("data", FormatDataChoice(request.ReturnsData))
        .With("secrets", request.ReturnsSecrets)
        .With("force", request.IsForced)
        .With("keep_code", request.KeepsCode);

    private static string? FormatDataChoice(bool? returnsData) => returnsData switch
    {
        true => "return",
        false => "keep",
        null => null,
    };
}

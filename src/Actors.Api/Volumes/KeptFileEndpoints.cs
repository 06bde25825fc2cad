using System.Text.Json.Serialization;
using Actors.Api.Explaining;
using Actors.Api.Http;
using Actors.Contracts.Volumes;
using Actors.Server.Volumes;
using Actors.State;

namespace Actors.Api.Volumes;

/// <param name="State">Kept, SetAside, Restored or Discarded.</param>
/// <param name="ExpiresAt">Null while the files wait for a decision.</param>
public sealed record KeptRunModel(
    [property: JsonPropertyName("ID")] string Id,
    string Group,
    string Task,
    [property: JsonPropertyName("AllocID")] string AllocationId,
    string NodeName,
    DateTimeOffset EndedAt,
    DateTimeOffset? ExpiresAt,
    long Bytes,
    IReadOnlyList<string> Paths,
    IReadOnlyList<string> Databases,
    string State,
    bool IsDropped)
{
    /// <summary>The text that lists show. It also says if the files were dropped or not copied.</summary>
    public required string Status { get; init; }
}

/// <param name="Warnings">One for each node that has not answered.</param>
public sealed record KeptFilesModel(IReadOnlyList<KeptRunModel> Runs, IReadOnlyList<string> Warnings);

/// <param name="InVolumes">The files that were left out, because the task now has a volume at their path.</param>
public sealed record RestoredFilesModel([property: JsonPropertyName("AllocID")] string AllocationId, int Files, int InVolumes);

/// <summary>The files that nodes keep of a job's ended containers. They outlast the job. The web UI calls the public methods too.</summary>
internal static class KeptFileEndpoints
{
    private const string Route = "/v1/job/{id}/kept-files";

    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Volumes";
        routes.Get(Route, "Lists the files that nodes keep of a job's ended containers", AnswerListAsync).Answers<KeptFilesModel>();
        routes.Get($"{Route}/archive", "Exports the kept files of a container as a tar archive", ExportAsync);
        routes.Put($"{Route}/restore", "Restarts a service with the kept files of an earlier container", AnswerRestoreAsync).Answers<RestoredFilesModel>();
        routes.Delete(Route, "Lets kept files expire, which ends their problem", AnswerDiscardAsync);
    }

    public static async Task<KeptFilesModel> ListAsync(ApiRequest request, RegionState state, KeptFileCalls calls)
    {
        if (!await request.TryConfirmCallerAsync()) return new KeptFilesModel([], ["The kept files cannot be listed, because no leader answers."]);
        var list = await calls.ListAsync(state, request.Aborted);
        var warnings = list.SilentNodes.Select(node => request.HideNodes(state, $"Node {node.Name} does not answer, and may keep more files."));
        return new KeptFilesModel([.. list.Runs.Select(found => ToModel(found.Run, request.HideNodes(state, found.Node.Name)))], [.. warnings]);
    }

    /// <param name="id">The ID of a run, or its beginning.</param>
    public static async Task<NodeRun> FindAsync(ApiRequest request, RegionState state, KeptFileCalls calls, string id)
    {
        if (id.Length == 0) throw ApiException.BadRequest("run: expected the ID of kept files");
        var list = await calls.ListAsync(state, request.Aborted);
        return list.Runs.Where(found => found.Run.Id.StartsWith(id, StringComparison.Ordinal)).ToList() switch
        {
            [var only] => only,
            [] => throw ApiException.NotFound($"No node that answers keeps files of this job with the ID \"{id}\""),
            _ => throw ApiException.BadRequest($"The IDs of several kept files begin with \"{id}\""),
        };
    }

    public static async Task<RestoredFilesModel> RestoreAsync(ApiRequest request, RegionState state, KeptFileCalls calls, string id, string? path)
    {
        var source = await FindAsync(request, state, calls, id);
        var receiver = KeptFileCalls.FindReceiver(state, source.Run);
        var (files, inVolumes) = await calls.RestoreAsync(source, receiver, path, request.Aborted);
        if (files > 0) return new RestoredFilesModel(receiver.Id.ToString(), files, inVolumes);
        throw new VolumeException(inVolumes == 0
            ? "The container has only changed files of its image there. Name one of them as the path, or export the files"
            : $"Service {source.Run.Task} now has a volume where these files were, so nothing was restored. Export them, and import them into the volume");
    }

    private static KeptFileCalls CallsOf(ApiRequest request) => new(request.Region, request.JobId, request.Time);

    private static string? ReadPath(ApiRequest request) => request.Parameter("path") switch
    {
        "" or "/" => null,
        ['/', ..] path => path.TrimEnd('/'),
        var other => throw ApiException.BadRequest($"path: found \"{other}\", expected an absolute path of the container"),
    };

    private static KeptRunModel ToModel(KeptRun run, string node)
    {
        var expiresAt = run.State == KeptState.SetAside ? (DateTimeOffset?)null : run.ExpiresAt;
        return new KeptRunModel(
            run.Id, run.Group, run.Task, run.Allocation.ToString(), node, run.EndedAt, expiresAt, run.Bytes,
            [.. run.Paths.Union(run.Databases)], run.Databases, run.State.ToString(), run.IsDropped)
        {
            Status = run switch
            {
                { IsDropped: true } => "dropped for disk space",
                { Container: { } container } => $"in the container {container}",
                { State: KeptState.SetAside } => "set aside",
                _ => run.State.ToString().ToLowerInvariant(),
            },
        };
    }

    private static async Task AnswerListAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var model = await ListAsync(request, state, CallsOf(request));
        if (model.Runs.Count == 0 && state.FindJob(request.JobId) is null) throw ApiException.NotFound("job not found");
        await request.WriteJsonAsync(model, state.Index);
    }

    private static async Task ExportAsync(ApiRequest request)
    {
        var calls = CallsOf(request);
        var source = await FindAsync(request, await request.ReadOnceAsync(), calls, request.Parameter("run"));
        await using var call = await calls.ExportAsync(source, ReadPath(request), request.Aborted);

        // An error after the first bytes breaks the connection, so that nobody takes a part for the whole.
        request.Http.Response.ContentType = "application/x-tar";
        await foreach (var piece in call.ReadAllAsync(request.Aborted)) await request.Http.Response.Body.WriteAsync(piece, request.Aborted);
    }

    private static async Task AnswerRestoreAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        await request.WriteJsonAsync(await RestoreAsync(request, state, CallsOf(request), request.Parameter("run"), ReadPath(request)));
    }

    private static async Task AnswerDiscardAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var calls = CallsOf(request);
        if (request.Flag("all"))
        {
            var holders = (await calls.ListAsync(state, request.Aborted)).Runs.Select(found => found.Node).DistinctBy(node => node.Id).ToList();
            if (holders.Count == 0) throw ApiException.NotFound("No node keeps files of this job");
            await Task.WhenAll(holders.Select(node => calls.DiscardAsync(node, run: null, request.Aborted)));
            return;
        }

        var source = await FindAsync(request, state, calls, request.Parameter("run"));
        await calls.DiscardAsync(source.Node, source.Run.Id, request.Aborted);
    }
}

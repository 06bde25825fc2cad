using System.Globalization;
using Actors.Api.Http;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Operations.Releases;
using Actors.Server.Releases;
using Actors.Server.Volumes;
using Actors.State;
using Actors.State.Access;
using Actors.State.Jobs;
using Actors.State.Volumes;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Releases;

/// <summary>Announces, reads and undoes the releases of a job. What takes time is stored and answered at once, and the leader carries it out.</summary>
internal static class ReleaseEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Jobs";
        routes.Get("/v1/job/{id}/release", "Reads the verdict on a job's latest release", ReadAsync).Answers<ReleaseModel>();
        routes.Put("/v1/job/{id}/release", "Announces a release, and backs up what its migrations change", BeginAsync)
            .Takes<ReleaseRequest>().Answers<ReleaseModel>();
        routes.Put("/v1/job/{id}/prefetch", "Lets the nodes with a job's volumes fetch the images of its next version", ImagePrefetch.RunAsync)
            .Takes<ReleaseRequest>().Answers<PrefetchModel>();
        routes.Put("/v1/job/{id}/database-check", "Tells whether the databases of a job's next version open their files", ImagePrefetch.CheckDatabasesAsync)
            .Takes<ReleaseRequest>().Answers<DatabaseCheckModel>();
        routes.Put("/v1/job/{id}/undo", "Undoes a job's latest release", UndoAsync).Answers<UndoModel>();
    }

    public static ReleaseRecords RecordsOf(ApiRequest request) => request.Http.RequestServices.GetRequiredService<ReleaseRecords>();

    public static async Task<ReleaseRequest> ReadBodyAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<ReleaseRequest>(request.Options.MaxJobBytes, "a release");
        return body.Job is null ? throw ApiException.BadRequest("Job must be specified") : body;
    }

    /// <summary>Stores an undo, if the caller may do all that it does.</summary>
    /// <param name="version">That of the release which the caller has seen; null: the latest.</param>
    /// <exception cref="ApiException">It cannot be done.</exception>
    public static Task OrderUndoAsync(ApiRequest request, JobId id, UndoChoice choice, ulong? version) => RecordsOf(request).ChangeAsync(
        id,
        (state, record) =>
        {
            var plan = RecordsOf(request).PlanUndo(state, state.FindJob(id) ?? throw ApiException.NotFound("job not found"));
            var hasChanged = version is not null && version != plan.Release.Version;
            if ((hasChanged ? $"Version {plan.Release.Version} was deployed meanwhile" : plan.FindObstacle(choice)) is { } obstacle)
                throw new ApiException(409, $"{obstacle}.");
            var order = plan.ToOrder(choice);
            foreach (var requirement in RequirementsOf(request, state, id, order))
                request.Demand(requirement);
            return record with { Undo = order };
        },
        request.Aborted);

    private static IEnumerable<Requirement> RequirementsOf(ApiRequest request, RegionState state, JobId id, UndoOrder order) =>
    [
        .. MessageRequirements.Of(new RevertJob(request.NewCommand(), id, order.Target), state),
        .. order.Restores.Select(_ => Requirement.InNamespace(id.Namespace, Capabilities.HostVolumeWrite)),
        .. order.Secrets.Select(values => Requirement.OfVariable(id.Namespace, values.Path, Capabilities.Write)),
    ];

    private static async Task ReadAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var model = ReleaseModel.Of(RecordsOf(request).Read(state, request.JobId), state.FindJob(request.JobId));
        var archives = request.Region.HasBackupTarget && request.Region.Supports(WalArchive.Feature);
        await request.WriteJsonAsync(model with { Archives = archives, Standbys = request.Region.HasServersForStandbys() }, state.Index);
    }

    private static async Task BeginAsync(ApiRequest request)
    {
        var body = await ReadBodyAsync(request);
        var id = request.JobId;
        if (!request.Region.Supports(VolumeBackup.MarkFeature))
            throw ApiException.NotFound("Some servers run a release without this feature");
        var record = await RecordsOf(request).ChangeAsync(id, (state, known) => Announce(request, state, known, body), request.Aborted);
        await request.WriteJsonAsync(ReleaseModel.Of(record, job: null), request.Region.State.Index);
    }

    private static ReleaseRecord Announce(ApiRequest request, RegionState state, ReleaseRecord record, ReleaseRequest body)
    {
        if (record.Undo is { IsRunning: true } undo)
            throw new ApiException(409, $"Version {undo.Release} is being undone. Wait until that has ended.");
        var running = state.FindJob(record.Job)?.Job;
        var added = running is null ? [] : JobSchema.Added(running, body.Job!);
        var names = added.Count > 0 && !body.SkipsMarks && request.Region.HasBackupTarget ? JobSchema.VolumesOf(body.Job!) : [];
        var wanted =
            from volume in state.Operator.HostVolumes.Values
            where volume.Namespace == record.Job.Namespace && names.Contains(volume.Name) && volume.WantsBackups()
            where state.UsersOf(volume).Any(user => user.Job.Id == record.Job.Id)
            select new WantedMark(volume.Id);
        var next = new NextRelease(request.Time.GetUtcNow(), [.. added.Select(change => change.Id)], [.. wanted]);
        return record with { Next = next, RollsBack = body.Rollback ?? (running is null || record.RollsBack) };
    }

    private static async Task UndoAsync(ApiRequest request)
    {
        var data = request.Parameter("data") switch
        {
            "" => DataChoice.None,
            "keep" => DataChoice.Keep,
            "return" => DataChoice.Return,
            var other => throw ApiException.BadRequest($"data: found \"{other}\", expected keep or return"),
        };
        var choice = new UndoChoice(data, request.Flag("secrets"));
        var state = await request.ReadOnceAsync();
        var plan = RecordsOf(request).PlanUndo(state, state.FindJob(request.JobId) ?? throw ApiException.NotFound("job not found"));
        if (!request.Flag("dry_run"))
            await OrderUndoAsync(request, request.JobId, choice, ReadVersion(request));
        var lines = plan.Describe(choice).Select(line => new UndoLine(line.Topic, line.Text));
        await request.WriteJsonAsync(new UndoModel(plan.Release.Version, [.. lines], plan.FindObstacle(choice) ?? ""), request.Region.State.Index);
    }

    private static ulong? ReadVersion(ApiRequest request)
    {
        var text = request.Parameter("version");
        if (text.Length == 0) return null;
        return ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var version)
            ? version
            : throw ApiException.BadRequest($"version: found \"{text}\", expected a number");
    }
}

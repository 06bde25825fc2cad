using System.Globalization;
using Actors.Api.Changes;
using Actors.Api.Endpoints;
using Actors.Api.Http;
using Actors.Operations.Changes;
using Actors.Operations.Previews;
using Actors.Operations.Releases;
using Actors.Server.Releases;
using Actors.Server.Volumes;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Previews;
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
        routes.Put("/v1/job/{id}/undo", "Undoes a job's latest release", UndoAsync).Answers<ChangePlanModel>();
    }

    public static ReleaseRecords RecordsOf(ApiRequest request) => request.Http.RequestServices.GetRequiredService<ReleaseRecords>();

    public static async Task<ReleaseRequest> ReadBodyAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<ReleaseRequest>(request.Options.MaxJobBytes, "a release");
        return body.Job is null ? throw ApiException.BadRequest("Job must be specified") : body;
    }

    private static async Task ReadAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var model = ReleaseModel.Of(RecordsOf(request).Read(state, request.JobId), state.FindJob(request.JobId));
        var standbys = request.Region.HasServersForStandbys();
        model = model with { Archives = request.Region.HasBackupTarget, Standbys = standbys, FileStandbys = standbys };
        model = model with { LacksVariable = state.Operator.Variables.Find(request.JobId.Namespace, $"nomad/jobs/{request.JobId.Id}") is null };
        if (state.HoldsPreviews(request.SingleNamespace)) model = model with { SeedObstacle = PreviewData.FindObstacle(state, request.SingleNamespace) };
        model = model with { SeedBackups = PreviewData.DescribeBackups(state, request.SingleNamespace, request.Time.GetUtcNow()) };
        await request.WriteJsonAsync(model, state.Index);
    }

    private static async Task BeginAsync(ApiRequest request)
    {
        var body = await ReadBodyAsync(request);
        var id = request.JobId;
        var state = await request.ReadOnceAsync();
        var job = state.FindJob(id);
        var backup = job is null ? null : PlanBackup(request, state, job, body);
        var added = job is null ? [] : JobSchema.Pending(job.Job, body.Job!);
        var next = new NextRelease(request.Time.GetUtcNow(), [.. added.Select(change => change.Id)], Wanted: []) { Problem = backup?.Obstacle };
        if (job is null && !body.SkipsMarks) next = KeptDataBackup.Plan(state, id, body.Job!, next, request.Region.CreateId, request.Region.HasBackupTarget);
        await RecordsOf(request).ChangeAsync(id, (current, record) => Announce(current.FindJob(id), record, next, body.Rollback), request.Aborted);
        if (backup?.Order is not null) await ChangeEndpoints.BeginAsync(request, state, job!, backup);

        var after = request.Region.State;
        await request.WriteJsonAsync(ReleaseModel.Of(RecordsOf(request).Read(after, id), after.FindJob(id)), after.Index);
    }

    private static ChangePlan? PlanBackup(ApiRequest request, RegionState state, JobState job, ReleaseRequest body) =>
        body.SkipsMarks ? null : MigrationBackupOrder.Plan(state, job, body.Job!, request.Time.GetUtcNow(), request.Region.HasBackupTarget);

    private static ReleaseRecord Announce(JobState? job, ReleaseRecord record, NextRelease next, bool? rollsBack)
    {
        if (job is not null && record.WhyBusy(job) is { } busy) throw new ApiException(409, $"{busy}.");
        return record with { Next = next, RollsBack = rollsBack ?? (job is null || record.RollsBack) };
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
        var job = JobEndpoints.Find(state, request.JobId);
        var plan = RecordsOf(request).PlanUndo(state, job, request.Flag("force"), request.Flag("keep_code"));

        // The latest release may itself have gone back to older code. Then the data can follow, however many releases ago it was migrated.
        if (data == DataChoice.Return && plan.Schema.Changes.Count == 0)
            plan = RecordsOf(request).PlanUndo(state, job, keepsCode: true) is { Schema.IsBreaking: true } ofData ? ofData : plan;
        if (!request.Flag("dry_run")) ChangeEndpoints.DemandVersion(ReadVersion(request), plan.Release.Version);
        await ChangeEndpoints.AnswerAsync(request, state, job, plan.ToPlan(choice), plan.Release.Version);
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

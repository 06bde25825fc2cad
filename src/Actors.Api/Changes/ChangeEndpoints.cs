using Actors.Api.Endpoints;
using Actors.Api.Http;
using Actors.Api.Models;
using Actors.Api.Releases;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Operations.Changes;
using Actors.Operations.Previews;
using Actors.Server.Backups.Repositories;
using Actors.Server.Changes;
using Actors.Server.Releases;
using Actors.Server.Variables;
using Actors.State;
using Actors.State.Access;
using Actors.State.Jobs;
using Actors.State.Previews;
using Actors.State.Variables;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Changes;

/// <summary>Plans, begins, shows and cancels the recorded changes of a job. The web page calls the same methods.</summary>
internal static class ChangeEndpoints
{
    private const string Route = "/v1/changes/{id}";

    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Jobs";
        routes.Get(Route, "Lists the latest changes of a job, the newest first", ListAsync).Answers<List<ChangeModel>>();
        routes.Put(Route, "Begins a change of a job, or only plans it with dry_run", OrderAsync).Takes<ChangeRequest>().Answers<ChangePlanModel>();
        routes.Delete(Route, "Cancels the running change of a job", request => CancelAsync(request, request.JobId, request.Parameter("change_id")));
    }

    /// <summary>Begins a planned change, if nothing is in its way and the caller may do all that it does.</summary>
    /// <returns>Its ID.</returns>
    /// <exception cref="ApiException">It is refused.</exception>
    public static async Task<string> BeginAsync(ApiRequest request, RegionState state, JobState job, ChangePlan plan)
    {
        if (plan.Order is null) throw new ApiException(409, $"{plan.Obstacle!.TrimEnd('.')}.");
        foreach (var right in plan.Rights) request.Demand(right);
        var change = AppChangeRules.Begin(plan.Order, job, Guid.NewGuid(), request.Caller.Author, request.Time.GetUtcNow());
        var refused = await Service<AppChanges>(request).BeginAsync(state, job.Id, change, plan.Order, request.Aborted);
        return refused is null ? change.Id : throw ApiRequest.Refusal(refused);
    }

    /// <summary>Begins a change unless the request is a dry run, and answers with its plan.</summary>
    /// <param name="version">That of the release to which it applies.</param>
    public static async Task AnswerAsync(ApiRequest request, RegionState state, JobState job, ChangePlan plan, ulong version)
    {
        var id = request.Flag("dry_run") ? "" : await BeginAsync(request, state, job, plan);
        var missing = plan.Rights.Where(right => !right.IsMetBy(request.Caller.Rights)).Select(right => right.Suggestion);
        var model = new ChangePlanModel(version, [.. plan.Lines.Select(line => new ChangePlanLine(line.Topic, line.Text))], plan.Obstacle ?? "", id)
        {
            MissingRules = [.. missing.Distinct().Order(StringComparer.Ordinal)],
        };
        await request.WriteJsonAsync(model, request.Region.State.Index);
    }

    /// <param name="changeId">The change that the caller has seen; "" for the running one.</param>
    public static async Task CancelAsync(ApiRequest request, JobId job, string changeId)
    {
        var refused = await Service<AppChanges>(request).CancelAsync(job, changeId.Length > 0 ? changeId : null, request.Caller.Author, request.Aborted);
        if (refused is not null) throw ApiRequest.Refusal(refused);
    }

    /// <exception cref="ApiException">A change of the job is running.</exception>
    public static void DemandIdle(JobState job)
    {
        if (AppChangeRules.WhyBusy(job) is { } busy) throw new ApiException(409, $"{busy}.");
    }

    /// <exception cref="ApiException">The caller has confirmed the plan of another release.</exception>
    public static void DemandVersion(ulong? confirmed, ulong version)
    {
        if (confirmed is not null && confirmed != version) throw new ApiException(409, $"Version {version} was deployed meanwhile.");
    }

    private static T Service<T>(ApiRequest request) where T : notnull => request.Http.RequestServices.GetRequiredService<T>();

    private static async Task ListAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Of(request.JobId));
        var changes = JobEndpoints.Find(state, request.JobId).Changes ?? [];
        await request.WriteJsonAsync(changes.Select(change => ChangeModel.Of(change, request.Time.GetUtcNow())).ToList(), index);
    }

    private static async Task OrderAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<ChangeRequest>(request.Options.MaxJobBytes, "a change");
        request.Demand(Requirement.InNamespace(request.JobId.Namespace, Capabilities.ReadJob));
        var state = await request.ReadOnceAsync();
        var job = JobEndpoints.Find(state, request.JobId);
        var record = ReleaseEndpoints.RecordsOf(request).Read(state, job.Id);
        if (body is { Kind: nameof(AppChangeKind.Load), ChangeId: not null })
        {
            await ReportLoadAsync(request, job, body);
            return;
        }

        DemandVersion(body.Version, record.Current!.Version);
        var plan = record.WhyBusy(job) is { } busy ? ChangePlan.Refuse(busy) : Plan(request, state, job, body);
        await AnswerAsync(request, state, job, plan, record.Current.Version);
    }

    private static async Task ReportLoadAsync(ApiRequest request, JobState job, ChangeRequest body)
    {
        foreach (var right in LoadOrder.Plan(job).Rights) request.Demand(right);
        if (job.RunningChange is not { Kind: AppChangeKind.Load, Phase: AppChangePhase.Staging } load || load.Id != body.ChangeId)
            throw new ApiException(409, "The database load was cancelled, or has missed its deadline.");
        var reported = LoadOrder.Report(load, body.Phase, request.Time.GetUtcNow())
            ?? throw ApiException.BadRequest($"Phase: found \"{body.Phase}\", expected Staging, Done or Failed");
        var command = new RecordAppChange(Service<RegionRecords>(request).NewCommand(), job.Id, reported);
        if (!request.Flag("dry_run") && await request.Region.SendAsync(command, request.Aborted) is CommandRefused refused) throw ApiRequest.Refusal(refused);
        await request.WriteJsonAsync(new ChangePlanModel(job.Job.Version, [], "", load.Id), request.Region.State.Index);
    }

    private static ChangePlan Plan(ApiRequest request, RegionState state, JobState job, ChangeRequest body) => body.Kind switch
    {
        nameof(AppChangeKind.Remove) =>
            RemovalOrder.Plan(state, job, Service<AppRemovals>(request).Find(state, job), request.Region.HasBackupTarget, request.Time.GetUtcNow()),
        nameof(AppChangeKind.Password) =>
            PasswordOrder.Plan(state, job, body.Task, Service<SecretLedgers>(request).VariablesOf(state, job.Id), GeneratedPasswords.Create()),
        nameof(AppChangeKind.Refresh) when body.FromJob is null && state.HoldsPreviews(job.Id.Namespace) => PlanPreviewData(request, state, job, body),
        nameof(AppChangeKind.Refresh) => PlanRefresh(request, state, job, body),
        nameof(AppChangeKind.Upgrade) => PlanUpgrade(request, state, job, body),
        nameof(AppChangeKind.Load) => LoadOrder.Plan(job),
        _ => throw ApiException.BadRequest($"Kind: found \"{body.Kind}\", expected Remove, Refresh, Password, Load or Upgrade. For an undo: PUT /v1/job/<id>/undo"),
    };

    private static ChangePlan PlanRefresh(ApiRequest request, RegionState state, JobState job, ChangeRequest body)
    {
        if (string.IsNullOrEmpty(body.FromJob)) throw ApiException.BadRequest("FromJob: expected the ID of the job that has the data");
        var source = new JobId(string.IsNullOrEmpty(body.FromNamespace) ? job.Id.Namespace : body.FromNamespace, body.FromJob);
        request.Demand(Requirement.InNamespace(source.Namespace, Capabilities.ReadJob));
        if (!request.Region.HasBackupTarget) return ChangePlan.Refuse(BackupRepositories.NoTarget);
        return RefreshOrder.Plan(state, job, JobEndpoints.Find(state, source), body.At, request.Time.GetUtcNow());
    }

    private static ChangePlan PlanUpgrade(ApiRequest request, RegionState state, JobState job, ChangeRequest body)
    {
        if (body.Registration is null || body.Volume is null) throw ApiException.BadRequest("An upgrade needs Volume and Registration");
        var registration = ReadRegistration(request, job, body.Registration);
        return UpgradeOrder.Plan(state, job, body.Volume, registration, command => Decide(request, state, command), request.Time.GetUtcNow());
    }

    private static ChangePlan PlanPreviewData(ApiRequest request, RegionState state, JobState job, ChangeRequest body)
    {
        var next = body.Registration is null ? null : ReadRegistration(request, job, body.Registration);
        return PreviewData.Plan(state, job, next, command => Decide(request, state, command), request.Time.GetUtcNow());
    }

    private static Decision Decide(ApiRequest request, RegionState state, RegisterJob command) =>
        request.Admission.Decide(state, command.JobId, command, new DecisionContext(request.Time.GetUtcNow(), Guid.NewGuid));

    private static RegisterJob ReadRegistration(ApiRequest request, JobState job, JobRegisterRequest body)
    {
        var registration = JobWriteEndpoints.ToCommand(request, body);
        if (registration.JobId != job.Id) throw ApiException.BadRequest($"Registration: found the job {registration.JobId}, expected {job.Id}");

        // The reasons of a refusal may name the images of other namespaces.
        foreach (var right in MessageRequirements.OfImages(job.Id, registration.Job)) request.Demand(right);
        return registration;
    }
}

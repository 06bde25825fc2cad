using Actors.Api.Http;
using Actors.Api.Jobs;
using Actors.Api.Mapping;
using Actors.Api.Models;
using Actors.Api.Regions;
using Actors.Api.Releases;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.JobSpec;
using Actors.Operations.Scaling;
using Actors.Server.Admission;
using Actors.State.Access;
using Actors.State.Images;
using Actors.State.Jobs;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/jobs</c>, <c>/v1/job/…</c>: changing.</summary>
internal static class JobWriteEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Jobs";
        routes.Put("/v1/jobs", "Registers a job", RegisterAsync).Takes<JobRegisterRequest>().Answers<JobRegisterResponse>();
        routes.Put("/v1/jobs/parse", "Converts a job file to JSON", ParseAsync).Takes<JobsParseRequest>().Answers<ParsedJobModel>();
        routes.Put("/v1/validate/job", "Validates a job", ValidateAsync).Takes<JobValidateRequest>().Answers<JobValidateResponse>();
        routes.Put("/v1/job/{id}", "Registers a job", RegisterAsync).Takes<JobRegisterRequest>().Answers<JobRegisterResponse>();
        routes.Delete("/v1/job/{id}", "Stops a job", DeregisterAsync).Answers<JobDeregisterResponse>();
        routes.Put("/v1/job/{id}/plan", "Plans a job", PlanAsync).Takes<JobPlanRequest>().Answers<JobPlanResponse>();
        routes.Put("/v1/job/{id}/evaluate", "Re-evaluates a job", EvaluateAsync).Takes<JobEvaluateRequest>().Answers<JobRegisterResponse>();
        routes.Put("/v1/job/{id}/revert", "Reverts a job to an earlier version", RevertAsync).Takes<JobRevertRequest>().Answers<JobRegisterResponse>();
        routes.Put("/v1/job/{id}/stable", "Marks a version of a job as stable or not", StableAsync).Takes<JobStabilityRequest>().Answers<JobStabilityResponse>();
        routes.Put("/v1/job/{id}/periodic/force", "Runs a periodic job now", ForceAsync).Answers<PeriodicForceResponse>();
        routes.Put("/v1/job/{id}/dispatch", "Dispatches a parameterized job", DispatchAsync).Takes<JobDispatchRequest>().Answers<JobDispatchResponse>();
        routes.Put("/v1/job/{id}/dispatch/payload", "Dispatches a parameterized job with the request body as its payload", DispatchPayloadAsync).Answers<JobDispatchResponse>();
        routes.Put("/v1/job/{id}/versions/{tag}/tag", "Tags a version of a job", TagAsync).Takes<JobTagRequest>().Answers<JobTagResponse>();
        routes.Delete("/v1/job/{id}/versions/{tag}/tag", "Removes a tag from a version of a job", UntagAsync).Answers<JobTagResponse>();
        routes.Put("/v1/job/{id}/scale", "Changes the count of a group", ScaleAsync).Takes<ScalingRequest>().Answers<JobRegisterResponse>();
        routes.Put("/v1/job/{id}/wake", "Starts groups that have scaled to zero, and lists those that do not serve yet", WakeAsync).Answers<WakeResponse>();
    }

    /// <summary>The registration that a body asks for, with the name of its caller.</summary>
    public static RegisterJob ToCommand(ApiRequest request, JobRegisterRequest body)
    {
        var (id, job) = JobOf(request, body.Job, body.Namespace);
        var command = new RegisterJob(
            request.NewRepeatableCommand(),
            id,
            job,
            body.EnforceIndex ? body.JobModifyIndex : null,
            body.PreserveCounts,
            Priority(body.EvalPriority),
            JobSubmissions.Of(body.Submission));
        return request.Caller.Sign(command, JobSubmissions.Short(body.Submission?.StartedBy));
    }

    private static async Task RegisterAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<JobRegisterRequest>(request.Options.MaxJobBytes, "a job");
        if (body.Job is { } undivided && RegionalJobs.IsUndivided(undivided))
        {
            await MultiregionJobs.RegisterAsync(request, undivided);
            return;
        }

        // An image may have been pushed to another server a moment ago.
        if (body.Job is not null && ImageUse.ImagesOf(body.Job).Any())
            await request.ReadOnceAsync();
        var command = ToCommand(request, body);
        var changed = await request.SendAsync<JobChanged>(command);
        await ReleaseEndpoints.RecordsOf(request).CatchUpAsync(command.JobId, request.Aborted);
        await request.WriteJsonAsync(JobMapping.ToResponse(changed), changed.Index);
    }

    private static async Task ParseAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<JobsParseRequest>(request.Options.MaxJobBytes, "a job to parse");
        if (request.Flag("diagnostics"))
            await request.WriteJsonAsync(JobTexts.ParseWithDiagnostics(request, body));
        else
            await request.WriteJsonAsync(new ParsedJobModel(JobTexts.Parse(request, body)));
    }

    private static async Task ValidateAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<JobValidateRequest>(request.Options.MaxJobBytes, "a job");
        var (id, job) = JobOf(request, body.Job, body.Namespace);
        var found = request.Admission.Check(request.Region.State, id.Namespace, job);
        if (found.Misplaced is { Kind: RefusalKind.UnknownRegion } elsewhere)
            throw ApiRequest.Refusal(elsewhere);

        // Which images exist is hidden from a caller who may not read their namespace.
        if (!MessageRequirements.OfImages(id, job).All(requirement => requirement.IsMetBy(request.Caller.Rights)))
            found = found with { Findings = [.. found.Findings.Where(finding => finding.Code != DiagnosticCodes.UnknownImage)] };

        // Nomad's command line takes an error status for an unreachable agent: it then checks the file by itself, and reports success.
        List<string> errors = found.Misplaced is { } misplaced ? [misplaced.Message] : [.. DiagnosticTexts.Of(found.Findings, DiagnosticSeverity.Error)];

        // The defaults take the name for a missing ID, but a registration does not.
        if (job.Id.Length == 0 && found.Job.Id.Length > 0)
            errors.Insert(0, "Missing job ID");
        await request.WriteJsonAsync(new JobValidateResponse
        {
            DriverConfigValidated = true,
            ValidationErrors = errors.Count == 0 ? null : errors,
            Error = DiagnosticTexts.Join(errors),
            Warnings = JobMapping.Warnings(found.Warnings),
            Diagnostics = [.. found.Findings.Select(DiagnosticModel.Of)],
            Index = request.Region.State.Index,
            KnownLeader = request.Region.Leader is not null,
        });
    }

    private static async Task PlanAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<JobPlanRequest>(request.Options.MaxJobBytes, "a job");
        var (id, job) = JobOf(request, body.Job, body.Namespace);
        var plan = await JobPlanner.PlanAsync(request, id, job, body.Diff);
        await request.WriteJsonAsync(plan, plan.Index);
    }

    private static async Task DeregisterAsync(ApiRequest request)
    {
        var priority = (int)Math.Min(QueryOptions.Unsigned(request.Http.Request.Query, "eval_priority"), int.MaxValue);
        var known = request.Flag("global") ? (await request.ReadCurrentAsync()).FindJob(request.JobId)?.Job : null;
        JobChanged changed;
        try
        {
            changed = await request.SendAsync<JobChanged>(new DeregisterJob(request.NewRepeatableCommand(), request.JobId, request.Flag("purge"), Priority(priority), request.Flag("no_shutdown_delay")));
        }
        catch (ApiException e) when (e.Status == 404)
        {
            // What does not exist is stopped: scripts that clean up run more than once.
            changed = new JobChanged(0, 0, null, []);
        }

        if (known is not null && await MultiregionJobs.StopElsewhereAsync(request, known) is { Count: > 0 } problems)
            throw new ApiException(502, $"The job is stopped in this region, but not everywhere. {string.Join("; ", problems)}");
        await request.WriteJsonAsync(
            new JobDeregisterResponse
            {
                EvalId = changed.EvaluationId?.ToString() ?? "",
                EvalCreateIndex = changed.EvaluationId is null ? 0 : changed.Index,
                JobModifyIndex = changed.JobModifyIndex,
                Index = changed.Index,
                KnownLeader = true,
            },
            changed.Index);
    }

    private static async Task EvaluateAsync(ApiRequest request)
    {
        var body = await request.ReadOptionalJsonAsync<JobEvaluateRequest>(request.Options.MaxBodyBytes, "an evaluation request");
        SameJob(request, body.JobId);
        await ChangeAsync(request, new EvaluateJob(request.NewRepeatableCommand(), request.JobId, body.EvalOptions?.ForceReschedule ?? false));
    }

    private static async Task RevertAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<JobRevertRequest>(request.Options.MaxBodyBytes, "a revert request");
        SameJob(request, body.JobId);
        var state = request.Region.State;
        List<string> warnings = state.FindJob(request.JobId) is { } job && job.FindVersion(body.JobVersion) is { } version
            ? [.. ReleaseEndpoints.RecordsOf(request).WarnOfReturn(state, job, version)]
            : [];
        var revert = new RevertJob(request.NewRepeatableCommand(), request.JobId, body.JobVersion, body.EnforcePriorVersion);
        var changed = await request.SendAsync<JobChanged>(request.Caller.Sign(revert));
        changed = changed with { Warnings = [.. changed.Warnings, .. warnings] };
        await request.WriteJsonAsync(JobMapping.ToResponse(changed), changed.Index);
    }

    private static async Task StableAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<JobStabilityRequest>(request.Options.MaxBodyBytes, "a stability request");
        SameJob(request, body.JobId);
        var index = await request.SendAnyAsync(new SetJobStability(request.NewCommand(), request.JobId, body.JobVersion, body.Stable)) switch
        {
            CommandAccepted accepted => accepted.Index,
            JobChanged changed => changed.Index,
            var other => throw new InvalidOperationException($"a stability request was answered with {other.GetType().Name}"),
        };
        await request.WriteJsonAsync(new JobStabilityResponse { Index = index, KnownLeader = true }, index);
    }

    private static async Task ScaleAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<ScalingRequest>(request.Options.MaxBodyBytes, "a scaling request");
        if (body.Target?.GetValueOrDefault("Group") is not { Length: > 0 } group)
            throw ApiException.BadRequest("Target must name the group: {\"Target\": {\"Group\": \"…\"}}");
        if (body.Count is < int.MinValue or > int.MaxValue)
            throw ApiException.BadRequest(JobDecisions.NotACount(body.Count.Value));
        var scale = new ScaleJob(request.NewRepeatableCommand(), request.JobId, group, (int?)body.Count, body.Message ?? "", body.Error ? true : null, body.Meta);
        await ChangeAsync(request, scale with { EnforceIndex = body.JobModifyIndex > 0 ? body.JobModifyIndex : null });
    }

    // "?names=" has groups or tasks, separated by commas. If the job has none of them, all its groups are meant.
    private static async Task WakeAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var job = JobEndpoints.Find(state, request.JobId);
        var names = request.Parameter("names").Split(',');
        var named = job.Job.TaskGroups.Where(group => names.Contains(group.Name) || group.Tasks.Any(task => names.Contains(task.Name))).ToList();
        var needs = (named.Count > 0 ? named : [.. job.Job.TaskGroups]).Where(group => job.Job.Stop != true && ScaledCounts.MaySleep(group))
            .Select(group => new GroupNeed(job.Id, group.Name, "somebody wants to connect to it")).ToList();
        foreach (var need in needs) request.Region.Usage?.KeepAwake(need);
        await request.WriteJsonAsync(new WakeResponse([.. needs.Where(need => !SleepRules.IsMet(state, need)).Select(need => need.Group)]));
    }

    private static async Task ForceAsync(ApiRequest request)
    {
        var launched = await request.SendAsync<ChildLaunched>(new LaunchJob(request.NewRepeatableCommand(), request.JobId, Due: null));
        await request.WriteJsonAsync(
            new PeriodicForceResponse
            {
                EvalId = launched.EvaluationId?.ToString() ?? "",
                EvalCreateIndex = launched.EvaluationId is null ? 0 : launched.Index,
                Index = launched.Index,
                KnownLeader = true,
            },
            launched.Index);
    }

    private static async Task DispatchAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<JobDispatchRequest>(request.Options.MaxBodyBytes, "a dispatch request");
        SameJob(request, body.JobId);
        await DispatchAsync(request, body);
    }

    private static async Task DispatchPayloadAsync(ApiRequest request)
    {
        using var payload = new MemoryStream();
        var piece = new byte[4096];
        while (payload.Length <= DispatchJob.MaxPayload && await request.Http.Request.Body.ReadAsync(piece, request.Aborted) is var read and > 0)
            payload.Write(piece, 0, read);
        JobPathConflict.CheckPayload(request, payload.ToArray());
        await DispatchAsync(request, new JobDispatchRequest { Payload = Convert.ToBase64String(payload.ToArray()) });
    }

    private static async Task DispatchAsync(ApiRequest request, JobDispatchRequest body)
    {
        var launched = await request.SendAsync<ChildLaunched>(new DispatchJob(
            request.NewRepeatableCommand(),
            request.JobId,
            body.Payload ?? "",
            body.Meta ?? new Dictionary<string, string>(),
            body.IdPrefixTemplate ?? "",
            request.Parameter("idempotency_token"),
            Priority(body.Priority)));
        await request.WriteJsonAsync(
            new JobDispatchResponse
            {
                DispatchedJobId = launched.Child?.Id ?? "",
                EvalId = launched.EvaluationId?.ToString() ?? "",
                EvalCreateIndex = launched.EvaluationId is null ? 0 : launched.Index,
                JobCreateIndex = launched.Index,
                Index = launched.Index,
                KnownLeader = true,
            },
            launched.Index);
    }

    private static async Task TagAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<JobTagRequest>(request.Options.MaxBodyBytes, "a version's name");
        var name = TagOf(request);
        if (!string.IsNullOrEmpty(body.Name) && body.Name != name)
            throw ApiException.BadRequest($"Tag name does not match: the path names \"{name}\", the body \"{body.Name}\"");
        await AcceptAsync(request, new TagJobVersion(request.NewCommand(), request.JobId, body.Version, name, body.Description ?? ""), name, body.Description ?? "");
    }

    private static Task UntagAsync(ApiRequest request)
    {
        var name = TagOf(request);
        return AcceptAsync(request, new UntagJobVersion(request.NewCommand(), request.JobId, name), name, "");
    }

    private static async Task AcceptAsync(ApiRequest request, IJobCommand command, string name, string description)
    {
        var index = (await request.SendAsync<CommandAccepted>(command)).Index;
        await request.WriteJsonAsync(new JobTagResponse { Name = name, Description = description, Index = index, KnownLeader = true }, index);
    }

    private static string TagOf(ApiRequest request) => request.Part is { Length: > 0 } name
        ? name
        : throw ApiException.BadRequest("the path must name the tag: /v1/job/:id/versions/:tag/tag");

    private static async Task ChangeAsync(ApiRequest request, IJobCommand command)
    {
        var changed = await request.SendAsync<JobChanged>(command);
        await request.WriteJsonAsync(JobMapping.ToResponse(changed), changed.Index);
    }

    private static void SameJob(ApiRequest request, string? named)
    {
        if (!string.IsNullOrEmpty(named) && named != request.Id)
            throw ApiException.BadRequest($"Job ID does not match: the path names \"{request.Id}\", the body \"{named}\"");
    }

    private static int? Priority(int asked) => asked == 0 ? null : asked;

    /// <summary>The region that a job asks for, if it is another one. As in Nomad, a request that names a region wins over the job, and "global" also stands for the region of the agent.</summary>
    private static string? RegionOf(ApiRequest request, Job job) =>
        job.Region.Length == 0 || job.Region == request.Region.Name || job.Region == "global" || request.Parameter("region").Length > 0 || request.Http.Request.Headers.ContainsKey(RegionForwarding.Target) ? null : job.Region;

    /// <summary>Which job a request is about: the body names it, and says its namespace in the job, beside it, or leaves it to the query.</summary>
    private static (JobId Id, Job Job) JobOf(ApiRequest request, Job? job, string? bodyNamespace)
    {
        if (job is null)
            throw ApiRequest.Refusal(JobAdmission.NoJob);
        if (request.Id.Length > 0 && job.Id.Length > 0 && request.Id != job.Id)
            throw ApiException.BadRequest($"Job ID does not match name: the path names \"{request.Id}\", the job is \"{job.Id}\"");
        if (RegionOf(request, job) is { } region)
            throw new OtherRegionException(region, request.Body);
        if (RegionalJobs.IsUndivided(job))
            job = MultiregionJobs.PartOf(request, job);
        job = job with { Region = "" };
        var home = HomeOf(request, job, bodyNamespace);
        return (new JobId(home, job.Id), job);
    }

    /// <summary>The namespace of a job that a request contains.</summary>
    /// <exception cref="ApiException">The caller may not use it: 403.</exception>
    public static string HomeOf(ApiRequest request, Job job, string? bodyNamespace = null)
    {
        var home = job.Namespace.Length > 0 ? job.Namespace : bodyNamespace is { Length: > 0 } ? bodyNamespace : request.SingleNamespace;
        request.Demand(home);
        return home;
    }
}

using Actors.Api.Explaining;
using Actors.Api.Http;
using Actors.Api.Mapping;
using Actors.Api.Models;
using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Log;
using Actors.Contracts.Periodic;
using Actors.Contracts.Scheduling;
using Actors.Ingress;
using Actors.Operations.Volumes;
using Actors.Scheduling.Planning;
using Actors.Scheduling.Reconciliation;
using Actors.Server.Evaluations;
using Actors.Server.Scaling;
using Actors.Server.Volumes;
using Actors.State;
using Actors.State.Access;
using Actors.State.Volumes;

namespace Actors.Api.Jobs;

/// <summary>
/// Says what registering a job would do: takes the decision that the job's owner would take, applies it to a copy of the state,
/// reconciles that, and asks the scheduler where it would place things. Nothing is stored or reserved.
/// </summary>
internal static class JobPlanner
{
    /// <summary>The plan.</summary>
    /// <param name="id">The id that the job would be registered under.</param>
    /// <param name="job">The job as its author wrote it.</param>
    /// <param name="withDiff">Say how it differs from what is registered.</param>
    /// <exception cref="ApiException">It could not be registered: as registering would answer.</exception>
    public static async Task<JobPlanResponse> PlanAsync(ApiRequest request, JobId id, Job job, bool withDiff)
    {
        // A plan shows whether an image exists, and its digest.
        foreach (var requirement in MessageRequirements.OfImages(id, job))
            request.Demand(requirement);
        var resolved = await request.Region.ResolveImagesAsync(id, job, request.Aborted);
        var state = await request.Region.Replica.ReadConsistentAsync(request.Aborted);
        var admitted = request.Admission.Admit(state, id, resolved.Job);
        if (admitted.Refusal is { } unfit)
            throw ApiRequest.Refusal(unfit);

        job = admitted.Job;
        var now = request.Time.GetUtcNow();
        var registered = state.FindJob(id)?.Job;

        var decision = request.Admission.DecideAdmitted(state, id, new RegisterJob(request.NewCommand(), id, job), new DecisionContext(now, RandomIds.Next));
        if (decision.Reply(state.Index) is CommandRefused refused)
            throw ApiException.BadRequest(refused.Message);

        var after = Apply(state, id, decision);
        var evaluation = decision.Events.OfType<IJobEvent>().Select(e => e.Evaluation).FirstOrDefault(e => e is not null);
        var (annotations, failed) = evaluation is null
            ? (new PlanAnnotations(new Dictionary<string, DesiredUpdates>(), new Dictionary<AllocationId, string>(), []), null)
            : await ReconcileAsync(request, state, after, evaluation, now);
        if (after.FindJob(id)?.Job.Version != registered?.Version)
            annotations = PlanAnnotator.CountWaitingUpdates(annotations, allocation => after.FindAllocation(allocation)!.TaskGroup);

        var removed = registered is null ? [] : AddressCheck.FindRemoved(registered, job);
        var offline = removed.Select(address => $"This version removes the public address {address}");
        var keptCounts = ScalingReport.OfKeptCounts(job, after.FindJob(id)?.Job ?? job);
        var stripped = UnusedData.OfJob(after, id).Where(finding => finding.IsProblem).Select(finding => $"{finding.Text} {finding.Advice}");

        // A version that drops the last standby is told what that costs, too.
        var hasStandby = Standbys.IsAskedFor(job) || (registered is not null && Standbys.IsAskedFor(registered));
        var hosts = hasStandby ? await Endpoints.IngressEndpoints.HostsOf(request).ResolveAsync(state, job, request.Aborted) : null;
        var files = await CheckFilesAsync(request, state, id, job, annotations);
        return new JobPlanResponse
        {
            Annotations = ToModel(annotations, after, request),
            Sizing = Sizing.SizingLines.OfTasks(request, state, job) is { Count: > 0 } sizing ? sizing : null,
            SinglePoints = hosts is null ? null : [.. SinglePoints.Of(state, job, hosts)],
            UnsavedFiles = files.Count > 0 ? files : null,
            FailedTgAllocs = failed is { Count: > 0 } ? failed.ToDictionary(f => f.Key, f => EvaluationMapping.ToModel(f.Value)) : null,
            Failed = failed is { Count: > 0 } ? failed.ToDictionary(f => f.Key, f => Placements.Failed(f.Value)) : null,
            JobModifyIndex = registered?.JobModifyIndex ?? 0,
            CreatedEvals = evaluation is null ? null : [EvaluationMapping.ToModel(evaluation)],
            Diff = withDiff ? JobDiffs.Between(registered, after.FindJob(id)?.Job ?? job, annotations) : null,
            NextPeriodicLaunch = job.IsScheduled() ? PeriodicSchedule.Of(job.Periodic!)?.Next(now) : null,
            Warnings = JobMapping.Warnings([.. admitted.Warnings, .. resolved.Warnings, .. keptCounts, .. stripped, .. offline]),
            Index = state.Index,
            KnownLeader = true,
        };
    }

    private static async Task<List<FileNoticeModel>> CheckFilesAsync(ApiRequest request, RegionState state, JobId id, Job job, PlanAnnotations annotations)
    {
        var notices = await UnsavedFileCheck.RunAsync(request.Region, state, id, job, IsReplaced, request.Time, request.Aborted);
        return [.. notices.Select(ToModel)];

        static FileNoticeModel ToModel(FileNotice notice) => new(notice.Text, notice.Volumes, notice.Node?.Id.ToString() ?? "", notice.Node?.Name ?? "")
        {
            DatabaseGroup = notice.DatabaseGroup ?? "",
        };

        bool IsReplaced(string group) =>
            annotations.DesiredUpdates.TryGetValue(group, out var updates) && updates.DestructiveUpdate + updates.Canary + updates.Stop > 0;
    }

    private static RegionState Apply(RegionState state, JobId id, Decision decision)
    {
        var owner = PersistenceIds.Of(id);
        var (number, index) = (state.PositionOf(owner).SequenceNr, state.Index);
        return decision.Events.Count == 0 ? state : state.Apply([.. decision.Events.Select(e => new LogEntry(++index, owner, ++number, e))], out _);
    }

    private static async Task<(PlanAnnotations Annotations, IReadOnlyDictionary<string, AllocationMetric>? Failed)> ReconcileAsync(
        ApiRequest request, RegionState state, RegionState after, Evaluation evaluation, DateTimeOffset now)
    {
        var reconciled = Reconciler.Reconcile(after, evaluation, now, RandomIds.Next);
        var deadline = now + request.Options.ReadTimeout;
        if (UnfitSystemJobs.FindDryRun(evaluation, reconciled, deadline) is { } probe)
            return (PlanAnnotator.Annotate(reconciled, null), UnfitSystemJobs.FailedGroups(await PlaceAsync(request, state, probe)));

        var placed = reconciled.ToPlaceRequest(evaluation.Id, deadline, dryRun: true) is { } place ? await PlaceAsync(request, state, place) : null;
        return (PlanAnnotator.Annotate(reconciled, placed), placed?.Failed);
    }

    private static async Task<PlaceResult> PlaceAsync(ApiRequest request, RegionState state, PlaceRequest dryRun)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(request.Aborted);
        patience.CancelAfter(request.Options.ReadTimeout);
        // The copy is ahead of the log: the scheduler looks at what is really there.
        return await request.Region.PlanAsync(dryRun with { AtIndex = state.Index }, patience.Token);
    }

    private static PlanAnnotationsModel ToModel(PlanAnnotations annotations, RegionState state, ApiRequest request) => new()
    {
        DesiredTgUpdates = annotations.DesiredUpdates.ToDictionary(u => u.Key, u => new DesiredUpdatesModel
        {
            Ignore = (ulong)u.Value.Ignore,
            Place = (ulong)u.Value.Place,
            Migrate = (ulong)u.Value.Migrate,
            Stop = (ulong)u.Value.Stop,
            InPlaceUpdate = (ulong)u.Value.InPlaceUpdate,
            DestructiveUpdate = (ulong)u.Value.DestructiveUpdate,
            Canary = (ulong)u.Value.Canary,
            Preemptions = (ulong)u.Value.Preemptions,
            Disconnect = (ulong)u.Value.Disconnect,
            Reconnect = (ulong)u.Value.Reconnect,
            RescheduleNow = (ulong)u.Value.RescheduleNow,
            RescheduleLater = (ulong)u.Value.RescheduleLater,
        }),
        PreemptedAllocs = annotations.PreemptedAllocations.Count == 0
            ? null
            : [.. annotations.PreemptedAllocations.Select(state.FindAllocation).OfType<Contracts.Allocations.Allocation>().Select(a => Requirement.InNamespace(a.JobId.Namespace, Capabilities.ReadJob).IsMetBy(request.Caller.Rights) ? AllocationMapping.ToStub(a, "") : AllocationMapping.ToUnnamed(a))],
    };
}

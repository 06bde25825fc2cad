using Actors.Api.Models;
using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Queries;
using Actors.Scheduling.Workflows;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Api.Mapping;

/// <summary>Jobs in Nomad's shape.</summary>
internal static class JobMapping
{
    public static JobListStub ToStub(RegionState region, JobState state, bool withMeta)
    {
        var job = state.Job;
        var summary = region.SummaryOf(state.Id);
        return new JobListStub
        {
            Id = job.Id,
            ParentId = job.ParentId,
            Name = job.Name,
            Namespace = job.Namespace,
            Datacenters = [.. job.Datacenters],
            NodePool = job.NodePool,
            HasFailedStep = Workflow.StepsOf(region, state.Id).Any(step => step.State == StepState.Failed),
            Multiregion = job.Multiregion,
            Type = job.Type,
            Priority = job.Priority ?? Job.DefaultPriority,
            Periodic = job.Periodic is not null,
            ParameterizedJob = job.IsParameterized(),
            Stop = job.Stop ?? false,
            Status = job.Status,
            StatusDescription = job.StatusDescription,
            JobSummary = summary is null ? null : ToModel(summary),
            CreateIndex = job.CreateIndex,
            ModifyIndex = job.ModifyIndex,
            JobModifyIndex = job.JobModifyIndex,
            SubmitTime = job.SubmitTime,
            Meta = withMeta ? job.Meta.ToDictionary(m => m.Key, m => m.Value) : null,
        };
    }

    /// <summary>A job with its allocations and latest deployment.</summary>
    public static JobStatusesModel ToStatuses(JobState state, RegionState region)
    {
        var job = state.Job;
        return new JobStatusesModel
        {
            Id = job.Id,
            Namespace = job.Namespace,
            Name = job.Name,
            Type = job.Type,
            NodePool = job.NodePool,
            Datacenters = [.. job.Datacenters],
            Priority = job.Priority ?? Job.DefaultPriority,
            Version = job.Version,
            SubmitTime = job.SubmitTime,
            ModifyIndex = job.ModifyIndex,
            Allocs = [.. region.AllocationsOfJob(state.Id).Where(a => a.CreateIndex >= job.CreateIndex).Select(ToStatuses)],
            GroupCountSum = job.TaskGroups.Sum(g => g.Count ?? 1),
            ChildStatuses = job.Periodic is null && job.ParameterizedJob is null
                ? null
                : [.. region.JobsOfNamespace(job.Namespace, job.Id + "/").Where(c => c.Job.ParentId == job.Id).Select(c => c.Job.Status)],
            ParentId = job.ParentId,
            LatestDeployment = region.LatestDeployment(state.Id) is { } latest && latest.JobCreateIndex == job.CreateIndex ? ToStatuses(latest) : null,
            Stop = job.Stop ?? false,
            IsPack = job.Meta.ContainsKey(MetaKeys.PackName),
            Status = job.Status,
        };
    }

    private static AllocStatusesModel ToStatuses(Allocation allocation) => new(
        allocation.Id.ToString(),
        allocation.TaskGroup,
        Wire.Word(allocation.ClientStatus),
        allocation.NodeId.ToString(),
        new AllocHealthModel(allocation.Canary, allocation.Health?.Healthy),
        allocation.JobVersion,
        allocation.FollowupEvaluation?.ToString() ?? "",
        HasPausedTask: false);

    private static DeploymentStatusesModel ToStatuses(Deployment deployment)
    {
        var waiting = deployment.TaskGroups.Values.Where(g => g is { DesiredCanaries: > 0, Promoted: false }).ToList();
        return new DeploymentStatusesModel(
            deployment.Id.ToString(),
            deployment.Active,
            deployment.JobVersion,
            Wire.Word(deployment.Status),
            deployment.StatusDescription,
            AllAutoPromote: deployment.TaskGroups.Values.All(g => g.AutoPromote),
            RequiresPromotion: waiting.Exists(g => !g.AutoPromote));
    }

    /// <summary>How many of a job's allocations are what.</summary>
    public static JobSummaryModel ToModel(JobSummary summary) => new()
    {
        JobId = summary.JobId.Id,
        Namespace = summary.JobId.Namespace,
        Summary = summary.Groups.ToDictionary(g => g.Key, g => new TaskGroupSummaryModel
        {
            Queued = g.Value.Queued,
            Starting = g.Value.Starting,
            Running = g.Value.Running,
            Complete = g.Value.Complete,
            Failed = g.Value.Failed,
            Lost = g.Value.Lost,
            Unknown = g.Value.Unknown,
        }),
        Children = summary.Children is { } children ? new JobChildrenModel(children.Pending, children.Running, children.Dead) : null,
        CreateIndex = summary.CreateIndex,
        ModifyIndex = summary.ModifyIndex,
    };

    /// <summary>A job's counts, wanted and real.</summary>
    public static JobScaleStatusModel ToScaleStatus(JobState state, RegionState region)
    {
        var job = state.Job;
        var deployment = region.LatestDeployment(state.Id) is { } latest && latest.JobCreateIndex == job.CreateIndex ? latest : null;
        var live = region.AllocationsOfJob(state.Id).Where(a => !a.Terminal).ToList();
        return new JobScaleStatusModel
        {
            JobId = job.Id,
            Namespace = job.Namespace,
            JobCreateIndex = job.CreateIndex,
            JobModifyIndex = job.JobModifyIndex,
            JobStopped = job.Stop ?? false,
            TaskGroups = job.TaskGroups.ToDictionary(g => g.Name, g =>
            {
                var rollout = deployment?.TaskGroups.GetValueOrDefault(g.Name);
                var mine = live.Where(a => a.TaskGroup == g.Name).ToList();
                return new TaskGroupScaleStatusModel
                {
                    Desired = g.Count ?? 1,
                    Placed = mine.Count,
                    Running = mine.Count(a => a.ClientStatus == Contracts.Allocations.AllocationClientStatus.Running),
                    Healthy = rollout?.HealthyAllocs ?? 0,
                    Unhealthy = rollout?.UnhealthyAllocs ?? 0,
                    Events = Events(state, g.Name),
                };
            }),
        };
    }

    private static List<ScalingEventModel>? Events(JobState state, string group)
    {
        var events = (state.Scalings ?? []).Where(s => s.Group == group).Reverse().Select(s => new ScalingEventModel
        {
            Time = Wire.UnixNanoseconds(s.Time),
            Count = s.Count,
            PreviousCount = s.PreviousCount,
            Message = s.Message,
            Error = s.Error,
            Meta = s.Meta,
            EvalId = s.EvaluationId?.ToString(),
            CreateIndex = s.CreateIndex,
        }).ToList();
        return events.Count == 0 ? null : events;
    }

    /// <summary>The answer to a job's change.</summary>
    public static JobRegisterResponse ToResponse(JobChanged changed) => new()
    {
        EvalId = changed.EvaluationId?.ToString() ?? "",
        EvalCreateIndex = changed.EvaluationId is null ? 0 : changed.Index,
        JobModifyIndex = changed.JobModifyIndex,
        Warnings = Warnings(changed.Warnings),
        NoEffect = changed.NoEffect,
        Index = changed.Index,
        KnownLeader = true,
    };

    /// <summary>Several warnings as one text, in the form that Nomad's tools show.</summary>
    public static string Warnings(IEnumerable<string> warnings)
    {
        var all = warnings.Distinct().ToList();
        return all.Count switch
        {
            0 => "",
            1 => $"1 warning:\n\n* {all[0]}",
            _ => $"{all.Count} warnings:\n\n{string.Join("\n", all.Select(w => $"* {w}"))}",
        };
    }
}

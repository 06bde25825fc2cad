using Actors.Api.Endpoints;
using Actors.Api.Http;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Server.Machines;
using Actors.State;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Sizing;

/// <summary>The sentences about sizes and machines in explanations, plans and pages.</summary>
internal static class SizingLines
{
    public static IReadOnlyList<string> OfTasks(ApiRequest request, RegionState state, Job version) => [.. request.Admission.Sizes?.Explain(state, version) ?? []];

    public static IReadOnlyList<string> OfJob(ApiRequest request, RegionState state, Job job) =>
        [.. OfTasks(request, state, job), .. SearchEndpoints.SeesNodes(request) ? AdvisorOf(request).Explain(state, new JobId(job.Namespace, job.Id)) : []];

    public static IReadOnlyList<string> OfPools(ApiRequest request, RegionState state) =>
        [.. AdvisorOf(request).Report(state).SelectMany(pool => pool.Findings(request.Time.GetUtcNow()).Concat(pool.History()))];

    private static MachineAdvisor AdvisorOf(ApiRequest request) => request.Http.RequestServices.GetRequiredService<MachineAdvisor>();
}

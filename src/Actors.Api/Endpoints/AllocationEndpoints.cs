using Actors.Api.Filtering;
using Actors.Api.Http;
using Actors.Api.Mapping;
using Actors.Api.Models;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;
using Actors.Server.Ingress;
using Actors.Server.Variables;
using Actors.State;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/allocations</c>, <c>/v1/allocation/…</c>.</summary>
internal static class AllocationEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Allocations";
        routes.Get("/v1/allocations", "Lists the allocations", ListAsync).Answers<List<AllocListStub>>();
        routes.Get("/v1/allocation/{id}", "Reads an allocation", ReadAsync).Answers<AllocModel>();
        routes.Put("/v1/allocation/{id}/stop", "Stops an allocation and replaces it", StopAsync).Answers<AllocStopResponse>();
        routes.Get("/v1/allocation/{id}/services", "Lists the registered services of an allocation", ServicesAsync).Answers<List<ServiceRegistrationModel>>();
    }

    /// <summary>Finds an allocation by its full id.</summary>
    /// <exception cref="ApiException">There is none: 404.</exception>
    public static Allocation Find(RegionState state, string id, string unknown = "alloc not found") =>
        (AllocationId.TryParse(id, out var allocation) ? state.FindAllocation(allocation) : null) ?? throw ApiException.NotFound(unknown);

    /// <summary>Finds the allocation whose client a request is for.</summary>
    /// <exception cref="ApiException">There is none: 404.</exception>
    public static Allocation FindForClient(ApiRequest request) => Find(request.Region.State, request.Id, UnknownToClients(request.Id));

    /// <summary>Nomad's text where an allocation's client is needed.</summary>
    public static string UnknownToClients(string id) => $"Unknown allocation \"{id}\"";

    /// <summary>An allocation in a list, with the type of the job's version that it runs.</summary>
    public static AllocListStub ToStub(ApiRequest request, RegionState state, Allocation allocation) => AllocationMapping.ToStub(
        allocation,
        state.FindJobVersion(allocation.JobId, allocation.JobVersion)?.Type ?? "",
        withTaskStates: request.Parameter("task_states").Length == 0 || request.Flag("task_states"),
        withResources: request.Flag("resources"));

    private static async Task ListAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Allocations);
        var query = request.Query;
        IEnumerable<Allocation> allocations = query.Prefix.Length > 0 ? state.Allocations.WithPrefix(query.Prefix) : state.Allocations;
        allocations = allocations.Where(a => query.AllNamespaces ? request.Sees(a.JobId.Namespace) : a.JobId.Namespace == query.Namespace);
        var wanted = ItemFilter.Wanted(allocations, query.Filter, a => ToStub(request, state, a));
        await request.WriteListAsync(index, wanted, ListOrders.Allocations, a => ToStub(request, state, a));
    }

    private static async Task ReadAsync(ApiRequest request)
    {
        var (state, _) = await request.ReadAsync(WatchTarget.Of(request.IdAs<AllocationId>()));
        var allocation = Find(state, request.Id);
        await request.WriteJsonAsync(AllocationMapping.ToModel(allocation, state.FindJobVersion(allocation.JobId, allocation.JobVersion)), allocation.ModifyIndex);
    }

    /// <summary>Lets the ingress hold the requests that would find no instance.</summary>
    public static Task AnnounceRestartAsync(ApiRequest request, JobId job) => JobRestarts.AnnounceAsync(
        request.Region.State, request.Http.RequestServices.GetRequiredService<RegionRecords>(), job, request.Time.GetUtcNow(), request.Aborted);

    private static async Task StopAsync(ApiRequest request)
    {
        var allocation = Find(request.Region.State, request.Id, "allocation not found");
        await AnnounceRestartAsync(request, allocation.JobId);
        INodeCommand command = request.Flag("migrate")
            ? new MigrateAllocation(request.NewCommand(), allocation.NodeId, allocation.Id, IsCancelled: false)
            : new StopAllocation(request.NewCommand(), allocation.NodeId, allocation.Id, request.Flag("no_shutdown_delay"));
        var reply = await request.SendAsync<NodeEvaluationsCreated>(command);
        await request.WriteJsonAsync(
            new AllocStopResponse { EvalId = reply.Evaluations.Count > 0 ? reply.Evaluations[0].ToString() : "", Index = reply.Index, KnownLeader = true },
            reply.Index);
    }

    private static async Task ServicesAsync(ApiRequest request)
    {
        var (state, _) = await request.ReadAsync(WatchTarget.Of(request.IdAs<AllocationId>()));
        var allocation = Find(state, request.Id, "allocation not found");
        await request.WriteJsonAsync(RegionState.ServicesOf(allocation).Select(s => ServiceMapping.ToModel(s, state)).ToList(), allocation.ModifyIndex);
    }
}

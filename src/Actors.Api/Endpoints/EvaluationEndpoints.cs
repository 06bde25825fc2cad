using Actors.Api.Filtering;
using Actors.Api.Http;
using Actors.Api.Mapping;
using Actors.Api.Models;
using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Server;
using Actors.State;
using Actors.State.Collection;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/evaluations</c>, <c>/v1/evaluation/…</c>.</summary>
internal static class EvaluationEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Evaluations";
        routes.Get("/v1/evaluations", "Lists the evaluations", ListAsync).Answers<List<EvaluationModel>>();
        routes.Delete("/v1/evaluations", "Deletes evaluations that have ended", DeleteAsync).Takes<EvaluationDeleteRequest>().Answers<EvaluationDeleteResponse>();
        routes.Get("/v1/evaluations/count", "Counts the evaluations", CountAsync).Answers<EvaluationCountResponse>();
        routes.Get("/v1/evaluation/{id}", "Reads an evaluation", ReadAsync).Answers<EvaluationModel>();
        routes.Get("/v1/evaluation/{id}/allocations", "Lists the allocations that an evaluation placed", AllocationsAsync).Answers<List<AllocListStub>>();
    }

    private static async Task ListAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Evaluations);
        await request.WriteListAsync(index, Wanted(request, state), ListOrders.Evaluations, e => EvaluationMapping.ToModel(e));
    }

    private static async Task CountAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Evaluations);
        await request.WriteJsonAsync(new EvaluationCountResponse(Wanted(request, state).Count()), index);
    }

    private static IEnumerable<Evaluation> Wanted(ApiRequest request, RegionState state)
    {
        var query = request.Query;
        var (job, status) = (request.Parameter("job"), request.Parameter("status"));
        if (query.Filter.Length > 0 && (job.Length > 0 || status.Length > 0))
            throw ApiException.BadRequest("filter cannot be combined with job or status. Add them to the filter");

        IEnumerable<Evaluation> evaluations = query.Prefix.Length > 0 ? state.Evaluations.WithPrefix(query.Prefix)
            : job.Length > 0 && !query.AllNamespaces ? state.EvaluationsOfJob(new JobId(query.Namespace, job))
            : state.Evaluations;
        evaluations = evaluations.Where(e => query.AllNamespaces ? request.Sees(e.JobId.Namespace) : e.JobId.Namespace == query.Namespace);
        if (job.Length > 0)
            evaluations = evaluations.Where(e => e.JobId.Id == job);
        if (status.Length > 0)
            evaluations = evaluations.Where(e => Wire.Word(e.Status) == status);
        return ItemFilter.Wanted(evaluations, query.Filter, e => EvaluationMapping.ToModel(e));
    }

    private static async Task DeleteAsync(ApiRequest request)
    {
        var operations = request.Http.RequestServices.GetService<IServerOperations>() ?? throw new ApiException(501, "This agent is not a server.");
        var body = await request.ReadJsonAsync<EvaluationDeleteRequest>(request.Options.MaxBodyBytes, "which evaluations to delete");
        var ids = body.EvalIds ?? [];
        if (ids.Count > 0 == body.Filter is { Length: > 0 }) throw ApiException.BadRequest("evals must be deleted by either ID or filter");
        var state = await request.ReadOnceAsync();
        if (!state.Operator.Scheduler.PauseEvaluations) throw new ApiException(500, "eval broker is enabled; eval broker must be paused to delete evals");

        List<EvaluationId> wanted = [.. ids.Count > 0 ? ids.Select(id => Find(state, id).Id) : ItemFilter.Wanted(state.Evaluations, body.Filter!, e => EvaluationMapping.ToModel(e)).Select(e => e.Id)];
        var needed = wanted.Except(StateGc.CollectableOf(state, wanted, request.Time.GetUtcNow()).Evaluations).ToList();
        if (ids.Count > 0 && needed.Count > 0) throw new ApiException(409, $"evaluation {needed[0]} is not safe to delete: it has not ended, or its job still needs an allocation that it placed");
        await operations.DeleteEvaluationsAsync(wanted, request.Aborted);
        await request.WriteJsonAsync(new EvaluationDeleteResponse(wanted.Count - needed.Count, request.Region.State.Index), request.Region.State.Index);
    }

    private static async Task ReadAsync(ApiRequest request)
    {
        var (state, _) = await request.ReadAsync(WatchTarget.Of(request.IdAs<EvaluationId>()));
        var evaluation = Find(state, request.Id);
        await request.WriteJsonAsync(EvaluationMapping.ToModel(evaluation, request.Flag("related") ? Related(state, evaluation) : null), evaluation.ModifyIndex);
    }

    private static async Task AllocationsAsync(ApiRequest request)
    {
        var id = request.IdAs<EvaluationId>();
        var (state, index) = await request.ReadAsync(WatchTarget.AllocationsOf(id));
        await request.WriteListAsync(index, state.AllocationsOfEvaluation(id), ListOrders.Allocations, a => AllocationEndpoints.ToStub(request, state, a));
    }

    /// <summary>Finds an evaluation by its full id.</summary>
    /// <exception cref="ApiException">There is none: 404.</exception>
    public static Evaluation Find(RegionState state, string id) =>
        (EvaluationId.TryParse(id, out var evaluation) ? state.FindEvaluation(evaluation) : null) ?? throw ApiException.NotFound("eval not found");

    // Those that are linked with it, directly or over others.
    private static List<Evaluation> Related(RegionState state, Evaluation of)
    {
        var found = new Dictionary<EvaluationId, Evaluation> { [of.Id] = of };
        var open = new Queue<Evaluation>([of]);
        while (open.TryDequeue(out var next))
        {
            foreach (var link in (EvaluationId?[])[next.PreviousEvaluation, next.NextEvaluation, next.BlockedEvaluation])
            {
                if (link is { } id && !found.ContainsKey(id) && state.FindEvaluation(id) is { } evaluation)
                {
                    found[id] = evaluation;
                    open.Enqueue(evaluation);
                }
            }
        }

        found.Remove(of.Id);
        return [.. found.Values.OrderBy(e => e.CreateIndex)];
    }
}

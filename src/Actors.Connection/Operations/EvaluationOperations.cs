using Actors.Connection.Answers;

namespace Actors.Connection.Operations;

public sealed class EvaluationOperations(RegionClient client) : ApiArea(client)
{
    public Task<ApiList<ApiEvaluation>> ListAsync(
        ListOptions options, string? jobNamespace, CancellationToken cancellation, string? jobId = null, string? status = null) =>
        Get("/v1/evaluations").With("job", jobId).With("status", status).With(options).In(jobNamespace).ListAsync<ApiEvaluation>(cancellation);

    public Task<ApiEvaluation> GetAsync(string id, CancellationToken cancellation, BlockingQuery? after = null) =>
        Get($"/v1/evaluation/{id}").After(after).ReadAsync<ApiEvaluation>(cancellation);

    public Task<ApiList<ApiAllocation>> ListAllocationsAsync(string id, CancellationToken cancellation) =>
        Get($"/v1/evaluation/{id}/allocations").ListAsync<ApiAllocation>(cancellation);

    public Task<ApiExplanation> ExplainAsync(string id, CancellationToken cancellation, bool withNodes = false) =>
        Get($"/v1/evaluation/{id}/explain").With("nodes", withNodes).ReadAsync<ApiExplanation>(cancellation);
}

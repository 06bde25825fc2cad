using Actors.Api.Http;
using Actors.Server.Machines;

namespace Actors.Api.Sizing;

/// <param name="Nodes">The number of nodes that are not down.</param>
/// <param name="Superfluous">The IDs of nodes that can all be removed together.</param>
internal sealed record PoolAdviceModel(string Pool, int Nodes, int Missing, IReadOnlyList<string> Superfluous, bool IsManaged, bool IsStopped)
{
    public required IReadOnlyList<string> Text { get; init; }

    public required IReadOnlyList<string> History { get; init; }
}

internal sealed record NodeAdviceModel(IReadOnlyList<PoolAdviceModel> Pools);

/// <summary><c>/v1/nodes/advice</c>: which machines are missing, and which are superfluous.</summary>
internal sealed class MachineEndpoints(MachineAdvisor advisor)
{
    public void Map(ApiRoutes routes)
    {
        routes.Group = "Nodes";
        routes.Get("/v1/nodes/advice", "Lists the missing and superfluous nodes of each pool", AdviseAsync).Answers<NodeAdviceModel>();
        routes.Put("/v1/node/pool/{id}/resume", "Lets the region add and remove the machines of a pool again after failures", ResumeAsync).Answers<NodeAdviceModel>();
    }

    private async Task AdviseAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        var pools = from pool in advisor.Report(state)
                    let advice = pool.Advice
                    let spare = advice.Spare.Select(found => found.Node.Id.ToString()).ToList()
                    select new PoolAdviceModel(advice.Pool, advice.Nodes, advice.Missing, spare, pool.Ledger is not null, pool.Ledger?.IsStopped() == true)
                    {
                        Text = [.. pool.Describe(request.Time.GetUtcNow())],
                        History = [.. pool.History()],
                    };
        await request.WriteJsonAsync(new NodeAdviceModel([.. pools]), state.Index);
    }

    private async Task ResumeAsync(ApiRequest request)
    {
        if (!await advisor.ResumeAsync(request.Id, request.Aborted))
            throw ApiException.NotFound($"The region does not manage the machines of pool \"{request.Id}\". Check the name, and server.machines.pools of the servers.");
        await AdviseAsync(request);
    }
}

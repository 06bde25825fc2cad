using Actors.Api.Http;
using Actors.Api.Models;
using Actors.Contracts;
using Actors.Contracts.Operators;
using Actors.Scheduling.Quotas;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/quotas</c>, <c>/v1/quota/…</c>: how much namespaces may use.</summary>
internal static class QuotaEndpoints
{
    private const string NotFound = "Quota not found";

    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Quotas";
        routes.Get("/v1/quotas", "Lists the quotas", ListAsync).Answers<List<QuotaModel>>();
        routes.Get("/v1/quota-usages", "Lists the usage of all quotas", UsagesAsync).Answers<List<QuotaUsageModel>>();
        routes.Get("/v1/quota/{id}", "Reads a quota", ReadAsync).Answers<QuotaModel>();
        routes.Get("/v1/quota/usage/{id}", "Returns the usage of a quota", UsageAsync).Answers<QuotaUsageModel>();
        routes.Put("/v1/quota", "Creates or updates a quota", ApplyAsync).Takes<QuotaModel>();
        routes.Put("/v1/quota/{id}", "Creates or updates a quota", ApplyAsync).Takes<QuotaModel>();
        routes.Delete("/v1/quota/{id}", "Deletes a quota", DeleteAsync);
    }

    private static async Task ListAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadOperatorsAsync(s => s.ModifyIndex);
        await request.WriteJsonAsync(state.Quotas.Values.Where(q => q.Name.StartsWith(request.Query.Prefix, StringComparison.Ordinal)).Select(q => ToModel(request, q)).ToList(), index);
    }

    private static async Task UsagesAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        await request.WriteJsonAsync(state.Operator.Quotas.Values.Select(q => UsageOf(request, q)).ToList(), state.Index);
    }

    private static async Task ReadAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadOperatorsAsync(s => s.Quotas.GetValueOrDefault(request.Id)?.ModifyIndex ?? s.ModifyIndex);
        await request.WriteJsonAsync(ToModel(request, state.Quotas.GetValueOrDefault(request.Id) ?? throw ApiException.NotFound(NotFound)), index);
    }

    private static async Task UsageAsync(ApiRequest request)
    {
        var state = await request.ReadOnceAsync();
        await request.WriteJsonAsync(UsageOf(request, state.Operator.Quotas.GetValueOrDefault(request.Id) ?? throw ApiException.NotFound(NotFound)), state.Index);
    }

    private static async Task ApplyAsync(ApiRequest request)
    {
        var body = await request.ReadJsonAsync<QuotaModel>(request.Options.MaxBodyBytes, "a quota");
        if (request.Id.Length > 0 && request.Id != body.Name) throw ApiException.BadRequest($"Quota name does not match: the path names \"{request.Id}\", the body \"{body.Name}\"");
        if (body.Limits is not [{ RegionLimit: { } limit, Region: var region }] || (region is { Length: > 0 } other && other != request.Region.Name))
            throw ApiException.BadRequest($"a quota needs exactly one limit, with a RegionLimit for the region \"{request.Region.Name}\"");
        var accepted = await request.SendAsync<CommandAccepted>(new ApplyQuota(request.NewCommand(), new Quota
        {
            Name = body.Name ?? "",
            Description = body.Description ?? "",
            CpuMhz = limit.Cpu ?? 0,
            Cores = limit.Cores ?? 0,
            MemoryMb = limit.MemoryMb ?? 0,
        }));
        request.SetIndex(accepted.Index);
    }

    private static async Task DeleteAsync(ApiRequest request) =>
        request.SetIndex((await request.SendAsync<CommandAccepted>(new DeleteQuota(request.NewCommand(), request.Id))).Index);

    private static QuotaModel ToModel(ApiRequest request, Quota quota) => new()
    {
        Name = quota.Name,
        Description = quota.Description,
        Limits = [new QuotaLimitModel(request.Region.Name, new QuotaResourcesModel(quota.CpuMhz, quota.Cores, quota.MemoryMb))],
        CreateIndex = quota.CreateIndex,
        ModifyIndex = quota.ModifyIndex,
    };

    private static QuotaUsageModel UsageOf(ApiRequest request, Quota quota)
    {
        var used = QuotaUsage.Of(request.Region.State, quota);
        var region = request.Region.Name;
        return new QuotaUsageModel(quota.Name, new Dictionary<string, QuotaLimitModel> { [region] = new(region, new QuotaResourcesModel(used.CpuMhz, used.Cores, used.MemoryMb)) });
    }
}

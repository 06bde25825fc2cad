using System.Text.Json.Serialization;

namespace Actors.Api.Models;

internal sealed record QuotaModel
{
    public string? Name { get; init; }

    public string? Description { get; init; }

    public IReadOnlyList<QuotaLimitModel>? Limits { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}

internal sealed record QuotaLimitModel(string? Region, QuotaResourcesModel? RegionLimit);

/// <summary>0: no limit.</summary>
internal sealed record QuotaResourcesModel(
    [property: JsonPropertyName("CPU")] int? Cpu,
    int? Cores,
    [property: JsonPropertyName("MemoryMB")] int? MemoryMb);

/// <param name="Used">By region.</param>
internal sealed record QuotaUsageModel(string Name, IReadOnlyDictionary<string, QuotaLimitModel> Used);

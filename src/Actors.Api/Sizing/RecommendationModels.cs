using System.Text.Json.Serialization;

namespace Actors.Api.Sizing;

internal sealed record RecommendationModel(
    [property: JsonPropertyName("ID")] string Id,
    string Region,
    string Namespace,
    [property: JsonPropertyName("JobID")] string JobId,
    ulong JobVersion,
    string Group,
    string Task,
    string Resource,
    int Value,
    int Current)
{
    public required IReadOnlyDictionary<string, string> Meta { get; init; }

    public required IReadOnlyDictionary<string, double> Stats { get; init; }

    public bool EnforceVersion { get; init; }

    public required long SubmitTime { get; init; }

    public required ulong CreateIndex { get; init; }

    public required ulong ModifyIndex { get; init; }
}

internal sealed record RecommendationApplyRequest(IReadOnlyList<string>? Apply, IReadOnlyList<string>? Dismiss);

internal sealed record RecommendationApplyResponse(List<ResizedJobModel> UpdatedJobs, List<ResizeErrorModel> Errors);

internal sealed record ResizedJobModel(
    string Namespace,
    [property: JsonPropertyName("JobID")] string JobId,
    ulong JobModifyIndex,
    [property: JsonPropertyName("EvalID")] string EvalId,
    ulong EvalCreateIndex,
    string Warnings,
    IReadOnlyList<string> Recommendations);

internal sealed record ResizeErrorModel(string Namespace, [property: JsonPropertyName("JobID")] string JobId, IReadOnlyList<string> Recommendations, string Error);

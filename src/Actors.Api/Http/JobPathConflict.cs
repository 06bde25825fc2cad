using System.Text.Json;
using Actors.Contracts;

namespace Actors.Api.Http;

/// <summary>Decides what a path such as <c>/v1/job/build/release</c> means: a route of the job "build", or the job "build/release".</summary>
/// <param name="request">The request as one for the route.</param>
/// <param name="suffix">The end of the route's pattern, after the ID.</param>
/// <param name="wholeId">All that follows <c>/v1/job/</c>.</param>
internal sealed class JobPathConflict(ApiRequest request, string suffix, string wholeId)
{
    private const string Payload = "/dispatch/payload";

    // These ends mean the route in Nomad too. All others are additions, which must not take an ID away from Nomad's clients.
    private static readonly string[] NomadSuffixes =
    [
        "/actions", "/allocations", "/deployment", "/deployments", "/dispatch", Payload, "/evaluate", "/evaluations", "/periodic/force", "/plan",
        "/revert", "/scale", "/services", "/stable", "/submission", "/summary", "/versions", "/versions/{tag}/tag",
    ];

    private bool IsAddition => !NomadSuffixes.Contains(suffix);

    private string EscapedPath => $"/v1/job/{Uri.EscapeDataString(wholeId)}";

    /// <exception cref="ApiException">The request fits neither meaning, or would delete something and fits both.</exception>
    public async Task<bool> MeansWholeIdAsync()
    {
        var method = request.Http.Request.Method;
        if (method is "PUT" or "POST") return suffix != Payload && await IsRegistrationAsync();
        if (!IsAddition || !Exists(wholeId)) return false;
        if (method == "GET") return !Exists(request.Id);
        throw new ApiException(409, $"The path can mean the job \"{wholeId}\" or a part of \"{request.Id}\". To stop or purge the first, use {EscapedPath}");
    }

    /// <summary>A payload may be any document in any encoding, also another job. So its route reads it, and asks here.</summary>
    /// <exception cref="ApiException">It is the job that the whole path names.</exception>
    public static void CheckPayload(ApiRequest request, ReadOnlyMemory<byte> payload)
    {
        var wholeId = request.Id + Payload;
        if (JobIdIn(payload) == wholeId) throw new JobPathConflict(request, Payload, wholeId).Mismatch(wholeId);
    }

    private bool Exists(string id) => request.Region.State.FindJob(new JobId(request.SingleNamespace, id)) is not null;

    private async Task<bool> IsRegistrationAsync()
    {
        var id = JobIdIn(await request.ReadBodyAsync(request.Options.MaxJobBytes, "a job"));
        if (id == wholeId && IsAddition) return true;
        return id.Length == 0 || id == request.Id ? false : throw Mismatch(id);
    }

    private ApiException Mismatch(string id)
    {
        var advice = id == wholeId ? $". To register it, use {EscapedPath}" : "";
        return ApiException.BadRequest($"Job ID does not match name: the path names \"{request.Id}\", the job is \"{id}\"{advice}");
    }

    /// <returns>The ID of the job in a body, or "" if it has none.</returns>
    private static string JobIdIn(ReadOnlyMemory<byte> body)
    {
        if (body.IsEmpty) return "";
        try
        {
            using var document = JsonDocument.Parse(body);
            var id = Member(Member(document.RootElement, "Job"), "ID");
            return id.ValueKind == JsonValueKind.String ? id.GetString()! : "";
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // A route that needs JSON explains the mistake itself.
            return "";
        }
    }

    private static JsonElement Member(JsonElement parent, string name) => parent.ValueKind == JsonValueKind.Object
        ? parent.EnumerateObject().LastOrDefault(member => member.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).Value
        : default;
}

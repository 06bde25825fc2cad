using Actors.Api.Http;
using Actors.Operations.Health;
using Actors.Operations.Volumes;
using Actors.State;
using Actors.State.Access;

namespace Actors.Api.Endpoints;

/// <param name="Nodes">The number of nodes that were examined.</param>
/// <param name="Omitted">The number of findings that are not listed.</param>
internal sealed record DoctorModel(int Nodes, IReadOnlyList<NodeFinding> Findings, int Omitted);

/// <summary><c>/v1/nodes/doctor</c>: what is wrong with the machines, and with the network between them.</summary>
internal static class DoctorEndpoints
{
    private const int MaxFindings = 200;

    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Nodes";
        routes.Get("/v1/nodes/doctor", "Lists the problems of nodes and of the connections between them", ExamineAsync).Answers<DoctorModel>();
    }

    private static async Task ExamineAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Nodes, WatchTarget.Services);
        var ofVolumes = VolumeFindings.Of(state, home => Requirement.InNamespace(home, Capabilities.HostVolumeRead).IsMetBy(request.Caller.Rights));
        List<NodeFinding> findings = [.. ofVolumes, .. NodeFindings.Of(state)];
        await request.WriteJsonAsync(new DoctorModel(state.Nodes.Count, [.. findings.Take(MaxFindings)], Math.Max(0, findings.Count - MaxFindings)), index);
    }
}

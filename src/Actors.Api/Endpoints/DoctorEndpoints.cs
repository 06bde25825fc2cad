using Actors.Api.Http;
using Actors.Contracts.Nodes;
using Actors.Machine;
using Actors.Operations.Health;
using Actors.Operations.Volumes;
using Actors.Server;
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
        List<NodeFinding> findings = [.. ofVolumes, .. OfVoters(request.Region), .. OfRestic(state, request.Region), .. NodeFindings.Of(state)];
        await request.WriteJsonAsync(new DoctorModel(state.Nodes.Count, [.. findings.Take(MaxFindings)], Math.Max(0, findings.Count - MaxFindings)), index);
    }

    private static IEnumerable<NodeFinding> OfVoters(IRegion region) =>
        from voter in region.Leader?.Log?.Voters ?? []
        let server = region.Members.FirstOrDefault(member => member.Log?.Address == voter)
        where server?.Status != "alive"
        let text = $"Server {server?.Name ?? voter} counts for the majority, but does not run."
        select new NodeFinding(server?.Name ?? "", IsProblem: true, text, $"Start it. If it is gone: pbm operator raft remove-peer -peer-address {voter}");

    private static IEnumerable<NodeFinding> OfRestic(RegionState state, IRegion region) =>
        from node in state.Nodes
        let version = NodeKeys.OldRestic.Read(node.Attributes)
        where version is not null
        select new NodeFinding(node.Name, IsProblem: region.HasBackupTarget, $"Node {node.Name} has restic {version}.", Restic.HowToUpdate);
}

using System.Text.Json.Serialization;
using Actors.Api.Access;
using Actors.Api.Http;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Machine;
using Actors.Operations.Health;
using Actors.Operations.Volumes;
using Actors.Server;
using Actors.Server.Alerts;
using Actors.Server.Entrance;
using Actors.Server.Variables;
using Actors.State;
using Actors.State.Access;

namespace Actors.Api.Endpoints;

/// <param name="Nodes">The number of nodes that were examined.</param>
/// <param name="Omitted">The number of findings that are not listed.</param>
internal sealed record DoctorModel(int Nodes, IReadOnlyList<NodeFinding> Findings, int Omitted);

/// <param name="Problems">Why not every node is known to reach every other one through the mesh.</param>
/// <param name="Outside">The instances of services whose dynamic ports are not in the mesh yet, although those of their node are.</param>
internal sealed record MeshModel(IReadOnlyList<string> Problems, IReadOnlyList<OutsideMeshModel> Outside);

internal sealed record OutsideMeshModel([property: JsonPropertyName("ID")] string Id, string Namespace, string Job, string Group);

/// <summary><c>/v1/nodes/doctor</c>: what is wrong with the machines and the network between them, and the open alerts.</summary>
internal sealed class DoctorEndpoints(RequestAccess access, RegionRecords records, AlertSurvey alerts, PublicHosts hosts)
{
    private const int MaxFindings = 200;

    public void Map(ApiRoutes routes)
    {
        routes.Group = "Nodes";
        routes.Get("/v1/nodes/doctor", "Lists the problems of nodes and of the connections between them", ExamineAsync).Answers<DoctorModel>();
        routes.Get("/v1/nodes/mesh", "Tells whether the encrypted network works, and what does not use it yet", ReadMeshAsync).Answers<MeshModel>();
    }

    private static async Task ReadMeshAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Nodes, WatchTarget.Allocations);
        var outside =
            from allocation in NetworkFindings.FindOutsideMesh(state)
            let job = allocation.JobId
            where SeesJobs(request, job.Namespace) && state.FindJob(job)?.Job.Type is JobTypes.Service or JobTypes.System
            select new OutsideMeshModel(allocation.Id.ToString(), job.Namespace, job.Id, allocation.TaskGroup);
        await request.WriteJsonAsync(new MeshModel(NetworkFindings.FindUnproven(state), [.. outside]), index);
    }

    private async Task ExamineAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Nodes, WatchTarget.Services);
        var ofVolumes = VolumeFindings.Of(state, home => Requirement.InNamespace(home, Capabilities.HostVolumeRead).IsMetBy(request.Caller.Rights));
        var ofNodes = NodeFindings.Of(state, home => SeesJobs(request, home));
        List<NodeFinding> all = [.. ofVolumes, .. OfVoters(request.Region), .. OfRestic(state, request.Region), .. ofNodes];
        all.AddRange(await OfHostsAsync(request, state));
        all.AddRange(OfRecords(request, state, all));
        var findings = all.OrderByDescending(finding => finding.IsProblem).ToList();
        await request.WriteJsonAsync(new DoctorModel(state.Nodes.Count, [.. findings.Take(MaxFindings)], Math.Max(0, findings.Count - MaxFindings)), index);
    }

    private async Task<IEnumerable<NodeFinding>> OfHostsAsync(ApiRequest request, RegionState state)
    {
        var tied = from host in await hosts.ResolveAsync(state, job: null, request.Aborted)
                   where host is { DependsOnNodes: true, DeadNode: null } && state.Nodes.Count > 1 && SeesJobs(request, host.Namespace)
                   select new NodeFinding(host.Nodes[0].Name, IsProblem: false, $"{host.Dependence}.", host.Remedy);
        var withIpv6 = hosts.FindSettings(state)?.WithIpv6 ?? [];
        return tied.Concat(withIpv6.Select(name => new NodeFinding("", IsProblem: false, ManagedDns.DescribeIpv6(name), "Details: pbm ingress dns")));
    }

    /// <param name="known">Alerts that repeat one of these are left out.</param>
    private List<NodeFinding> OfRecords(ApiRequest request, RegionState state, List<NodeFinding> known)
    {
        try
        {
            var open = alerts.ListOpen(state).Where(alert => Sees(request, alert) && !IsKnown(alert));
            return [.. open.Select(alert => new NodeFinding("", IsProblem: true, $"{alert.Title}.", alert.Reason)), .. OfRegion(request.Region, state)];
        }
        catch (KeyringException e)
        {
            return [new NodeFinding(request.Region.ServerName, IsProblem: true, $"Server {request.Region.ServerName} cannot read the alerts.", e.Message)];
        }

        bool IsKnown(Alert alert) => alert.Kind == AlertKind.NodeLost || alert.Kind == AlertKind.ServerLost
            ? known.Exists(finding => finding.IsProblem && finding.Node == alert.Subject)
            : known.Exists(finding => finding.IsProblem && alert.Reason.StartsWith(finding.Advice, StringComparison.Ordinal));
    }

    private IEnumerable<NodeFinding> OfRegion(IRegion region, RegionState state)
    {
        if (records.Find(state, HeartbeatSettings.Key) is { Problem.Length: > 0 } heartbeat)
            yield return new("", IsProblem: true, $"The heartbeat does not arrive: {heartbeat.Problem}.", "Check its URL: pbm alert heartbeat");
        if (access.IsEnabled && region.HasBackupTarget && records.Find(state, RecoveryKeyCopy.Key) is null)
        {
            const string Advice = "Get it with \"pbm operator recovery-key\", store it, and run: pbm operator recovery-key -confirm <copy>";
            yield return new("", IsProblem: false, "Nobody has confirmed a copy of the recovery key. Backups cannot be read without it.", Advice);
        }
    }

    private static bool Sees(ApiRequest request, Alert alert) => alert switch
    {
        { Namespace.Length: 0 } => true,
        _ when alert.Kind == AlertKind.BackupFailed => Requirement.InNamespace(alert.Namespace, Capabilities.HostVolumeRead).IsMetBy(request.Caller.Rights),
        _ => SeesJobs(request, alert.Namespace),
    };

    private static bool SeesJobs(ApiRequest request, string home) => Requirement.InNamespace(home, Capabilities.ReadJob).IsMetBy(request.Caller.Rights);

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

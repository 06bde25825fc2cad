using System.Text.Json;
using Actors.Api.Http;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Services;
using Actors.Contracts.Text;
using Actors.Ingress;
using Actors.Server;
using Actors.State;
using Actors.State.Nodes;

namespace Actors.Api.Endpoints;

/// <summary>What one node found when it connected to one instance of a service.</summary>
/// <param name="From">The name of the node that connected.</param>
/// <param name="IsCaller">That node runs a part of the job.</param>
/// <param name="Result"><c>Open</c>, <c>Refused</c> or <c>Unreachable</c>.</param>
/// <param name="Problem">What is wrong and what would help, or "".</param>
internal sealed record ServiceProbeModel(string Group, string PortLabel, string From, bool IsCaller, string Result, string Problem);

/// <summary><c>/v1/jobs/probe?job=</c>: lets nodes connect to the services of a job now. Their regular probes need up to 20 s to report a failure.</summary>
internal static class ProbeEndpoints
{
    private const int MaxNodes = 10;
    private const int MaxTargets = 50;

    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Jobs";
        routes.Get("/v1/jobs/probe", "Lets nodes connect to the services of a job, and lists the results", ProbeAsync).Answers<List<ServiceProbeModel>>();
    }

    private static async Task ProbeAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Allocations);
        var job = new JobId(request.SingleNamespace, request.Parameter("job"));
        var live = state.AllocationsOfJob(job).Where(allocation => !allocation.Terminal).ToList();
        var targets = FindTargets(state, live);
        var callers = live.Select(allocation => allocation.NodeId).ToHashSet();
        var datacenters = targets.Select(target => target.Node.Datacenter).ToHashSet();

        // Simulated nodes have no firewall attribute, and cannot probe.
        var sources = state.Nodes
            .Where(node => node.Status == NodeStatus.Ready && NodeKeys.Firewall.Read(node.Attributes) is not null)
            .Where(node => callers.Contains(node.Id) || datacenters.Contains(node.Datacenter))
            .OrderByDescending(node => callers.Contains(node.Id))
            .Take(MaxNodes);
        var answers = await Task.WhenAll(sources.Select(async source => (Source: source, Results: await AskAsync(request, source, targets))));
        var found =
            from answer in answers
            from probe in targets.Zip(answer.Results, (target, result) => (Target: target, Result: result))
            where probe.Result != ProbeResult.Skipped
            select ToModel(state, answer.Source, callers.Contains(answer.Source.Id), probe.Target, probe.Result);
        await request.WriteJsonAsync(found.ToList(), index);
    }

    // A job can give a service any port. Only those that its allocation holds are probed. Each group has its turn before one has a second.
    private static List<Target> FindTargets(RegionState state, List<Allocation> live) =>
    [
        .. (from allocation in live
            let node = state.FindNode(allocation.NodeId)
            where node is { Status: NodeStatus.Ready }
            from instance in JobNames.ToProbe(RegionState.ServicesOf(allocation))
            where instance.Service.Ready && allocation.Resources.Ports.Any(port => port.Value == instance.Service.Port)
            orderby allocation.NameIndex
            select new Target(node, allocation, instance.Service)).Take(MaxTargets),
    ];

    private static async Task<ProbeResult[]> AskAsync(ApiRequest request, Node source, List<Target> targets)
    {
        var addresses = new ProbeArguments { Targets = [.. targets.Select(target => $"{HostText.Bracket(target.Service.Address)}:{target.Service.Port}")] };
        var arguments = JsonSerializer.SerializeToUtf8Bytes(addresses, StreamJson.Default.ProbeArguments);
        try
        {
            await using var call = await request.Region.CallClientAsync(source.Id, StreamMethods.ProbePorts, arguments, request.Aborted);
            return JsonSerializer.Deserialize((await ClientReply.ReadWholeAsync(request, call)).Span, StreamJson.Default.ProbeResultArray) ?? [];
        }
        catch (Exception e) when (e is ClientUnreachableException or ClientCallException or OperationCanceledException
            && !request.Aborted.IsCancellationRequested)
        {
            // A node that does not answer says nothing about the service.
            return [];
        }
    }

    private static ServiceProbeModel ToModel(RegionState state, Node source, bool isCaller, Target target, ProbeResult result)
    {
        var route = new BrokenRoute(source, target.Node, target.Allocation, target.Service, BrokenRoutes.IsBridged(state, target.Allocation));
        var problem = result switch
        {
            ProbeResult.Unreachable => $"{route.Problem} {route.Advice}",
            ProbeResult.Refused => $"Nothing listens on port \"{target.Service.PortLabel}\" on node {target.Node.Name}. "
                + "The program may still be starting, or it listens only on localhost or on another port.",
            _ => "",
        };
        return new ServiceProbeModel(target.Allocation.TaskGroup, target.Service.PortLabel, source.Name, isCaller, result.ToString(), problem);
    }

    private sealed record Target(Node Node, Allocation Allocation, ServiceInstance Service);
}

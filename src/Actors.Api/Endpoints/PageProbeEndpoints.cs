using System.Globalization;
using System.Text.Json;
using Actors.Api.Http;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Link;
using Actors.Contracts.Services;
using Actors.Ingress;
using Actors.Server;
using Actors.State;

namespace Actors.Api.Endpoints;

/// <summary>What one instance answers to a request for its public address.</summary>
/// <param name="Status">The HTTP status code, or 0 if it does not answer.</param>
internal sealed record PageProbeModel(string Node, int Status);

/// <summary>
/// <c>/v1/jobs/probe/page?job=&amp;address=</c>: asks the instances behind a login or an allowlist, which a deployment cannot pass.
/// The caller chooses neither the path nor a header, and gets only the status.
/// </summary>
internal static class PageProbeEndpoints
{
    private const int MaxInstances = 5;

    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Jobs";
        routes.Get("/v1/jobs/probe/page", "Lets nodes request a public address of a job from its instances", ProbeAsync).Answers<List<PageProbeModel>>();
    }

    private static async Task ProbeAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Allocations);
        var job = new JobId(request.SingleNamespace, request.Parameter("job"));
        var wanted = request.Parameter("address");
        var targets = (
            from allocation in state.AllocationsOfJob(job)
            where !allocation.Terminal
            from instance in RegionState.ServicesOf(allocation)
            where instance.Service.Ready
            let rule = RuleReader.Read(instance.Service.Meta)
            from address in rule.Addresses
            where address.Protocol is IngressProtocol.Http or IngressProtocol.Https && address.ToString() == wanted
            select (Allocation: allocation, Page: DescribeRequest(allocation, instance.Service, rule, address))).Take(MaxInstances);
        var answers = await Task.WhenAll(targets.Select(target => AskAsync(request, state, target.Allocation, target.Page)));
        await request.WriteJsonAsync(answers.OfType<PageProbeModel>().ToList(), index);
    }

    private static PageArguments DescribeRequest(Allocation allocation, ServiceInstance service, IngressRule rule, PublicAddress address)
    {
        Dictionary<string, string> headers = new() { ["X-Forwarded-Proto"] = address.Protocol == IngressProtocol.Https ? "https" : "http" };
        if (address.Host.Length > 0) headers["X-Forwarded-Host"] = address.WithSampleHost().Host;
        if (address.Host.Length > 0 && !rule.RewriteHost) headers["Host"] = address.WithSampleHost().Host;
        var isStripped = rule.StripPrefix.Length > 0 && $"{address.Path}/".StartsWith($"{rule.StripPrefix}/", StringComparison.Ordinal);
        if (isStripped) headers["X-Forwarded-Prefix"] = rule.StripPrefix;
        return new PageArguments
        {
            AllocationId = allocation.Id,
            Port = service.Port,
            Path = isStripped ? address.Path[rule.StripPrefix.Length..] : address.Path,
            IsTls = rule.Protocol == InstanceProtocol.Https,
            IsHttp2 = rule.Protocol == InstanceProtocol.H2C,
            Headers = headers,
        };
    }

    /// <returns>Null if the node does not answer. That says nothing about the instance.</returns>
    private static async Task<PageProbeModel?> AskAsync(ApiRequest request, RegionState state, Allocation allocation, PageArguments page)
    {
        var arguments = JsonSerializer.SerializeToUtf8Bytes(page, StreamJson.Default.PageArguments);
        try
        {
            await using var call = await request.Region.CallClientAsync(allocation.NodeId, StreamMethods.RequestPage, arguments, request.Aborted);
            var status = int.Parse((await ClientReply.ReadWholeAsync(request, call)).Span, CultureInfo.InvariantCulture);
            return new PageProbeModel(state.FindNode(allocation.NodeId)?.Name ?? "", status);
        }
        catch (Exception e) when (e is ClientUnreachableException or ClientCallException or OperationCanceledException
            && !request.Aborted.IsCancellationRequested)
        {
            return null;
        }
    }
}

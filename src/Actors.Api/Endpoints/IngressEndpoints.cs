using System.Text.Json;
using Actors.Api.Http;
using Actors.Api.Models;
using Actors.Contracts.Link;
using Actors.Ingress;
using Actors.Operations.Health;
using Actors.Server.Certificates;
using Actors.Server.Entrance;
using Actors.Server.Ingress;
using Actors.Server.Variables;
using Actors.State;
using Actors.State.Nodes;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/ingress/…</c>: the public addresses and the stable ports of services.</summary>
internal static class IngressEndpoints
{
    private const int MaxBrokenRoutes = 10;

    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Ingress";
        routes.Get("/v1/ingress/routes", "Lists the public addresses of services", RoutesAsync).Answers<List<IngressRouteModel>>();
        routes.Get("/v1/ingress/ports", "Lists the stable ports of services", PortsAsync).Answers<List<IngressPortModel>>();
        routes.Get("/v1/ingress/why", "Explains where a request to a URL is sent", ExplainAsync).Answers<IngressExplanation>();
        routes.Get("/v1/client/ingress/stats", "Returns the status and statistics of a node's proxy", StatisticsAsync);
    }

    public static PublicHosts HostsOf(ApiRequest request) => request.Http.RequestServices.GetRequiredService<PublicHosts>();

    private static async Task RoutesAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Services, WatchTarget.Jobs);
        var certificates = (request.Http.RequestServices.GetService<IRegionCertificates>()?.List(state) ?? []).ToDictionary(certificate => certificate.Host);
        var hosts = (await HostsOf(request).ResolveAsync(state, job: null, request.Aborted)).ToLookup(host => host.Host);
        var routes = Table(request, state).Routes.Where(route => IsVisible(request, route.Service)).Select(route => ToModel(route) with
        {
            Entrance = hosts[route.Address.Host].FirstOrDefault()?.Describe(state) ?? "",
            LeadsToDeadNode = hosts[route.Address.Host].Any(host => host.DeadNode is not null),
            Certificate = route is { Conflict.Length: 0, Address.Protocol: IngressProtocol.Https } ? certificates.GetValueOrDefault(route.Address.Host) : null,
        });
        await request.WriteJsonAsync(routes.ToList(), index);
    }

    private static async Task PortsAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Services, WatchTarget.Jobs);
        var ports = Table(request, state).StablePorts.Where(port => IsVisible(request, port.Service));
        await request.WriteJsonAsync(ports.Select(ToModel).ToList(), index);
    }

    private static async Task ExplainAsync(ApiRequest request)
    {
        var text = request.Parameter("url");
        if (!Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? text : $"http://{text}", UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
            throw ApiException.BadRequest($"url: expected one such as https://shop.example.com/api, found \"{text}\"");

        var (state, index) = await request.ReadAsync(WatchTarget.Services, WatchTarget.Jobs, WatchTarget.Nodes);
        var ports = IngressPorts.Of(state.Nodes, url.Port);
        var found = RouteFinder.Explain(Table(request, state), url, ports);

        // The answer is the same whether a service that the caller can't read has the address, or none.
        if (found.Route is null || !request.Sees(found.Route.Service.Namespace))
        {
            found = new RouteSearch(null, RouteFinder.Explain(Table(request, state, request.Sees), url, ports).Reasons);
            if (state.Services.Any(i => !request.Sees(i.JobId.Namespace))) found = found with { Reasons = [.. found.Reasons, "Services that your token cannot read are left out."] };
        }

        var isClosed = false;
        if (found.Route is { } matched && IngressHealth.ClosedPort(state, matched.Address, out isClosed) is { } closed)
            found = found with { Reasons = [.. found.Reasons, $"{closed}."] };

        var instances = found.Route?.Destination.Instances ?? [];
        var broken = instances.SelectMany(instance => BrokenRoutes.Of(state)[instance.AllocationId].Where(route => route.Service.Port == instance.Service.Port));
        found = found with { Reasons = [.. found.Reasons, .. broken.Select(route => $"{route.Problem} {route.Advice}").Distinct().Take(MaxBrokenRoutes)] };

        var hosts = await HostsOf(request).ResolveAsync(state, job: null, request.Aborted);
        if (hosts.FirstOrDefault(host => host.Host == found.Route?.Address.Host)?.Describe(state) is { } entrance)
            found = found with { Reasons = [.. found.Reasons, entrance] };
        var model = found.Route is { } route ? ToModel(route) : null;
        await request.WriteJsonAsync(new IngressExplanation(url.ToString(), found.Reasons, model) { IsPortClosed = isClosed }, index);
    }

    private static async Task StatisticsAsync(ApiRequest request)
    {
        await using var call = await request.Region.CallClientAsync(ClientEndpoints.NodeOf(request), StreamMethods.IngressStats, "{}"u8.ToArray(), request.Aborted);
        var answer = await ClientReply.ReadWholeAsync(request, call);
        if (!request.Caller.Rights.IsManagement && JsonSerializer.Deserialize(answer.Span, ProxyJson.Default.ProxyStatus) is { Services: not null } status)
            answer = JsonSerializer.SerializeToUtf8Bytes(status with { Services = [.. status.Services.Where(service => request.Sees(service.Namespace))] }, ProxyJson.Default.ProxyStatus);
        await request.WriteBytesAsync(answer, "application/json");
    }

    /// <param name="includes">The namespaces that count; null: all.</param>
    private static RouteTable Table(ApiRequest request, RegionState state, Func<string, bool>? includes = null)
    {
        var instances = state.Services.Where(instance => includes?.Invoke(instance.JobId.Namespace) != false);
        var claims = JobMaintenance.ClaimsOf(state, request.Http.RequestServices.GetRequiredService<RegionRecords>()).Where(claim => includes?.Invoke(claim.Namespace) != false);
        return IngressRules.Routes(instances, request.Options.IngressTags, claims);
    }

    private static bool IsVisible(ApiRequest request, ServiceId service) => request.Query.AllNamespaces ? request.Sees(service.Namespace) : service.Namespace == request.Query.Namespace;

    private static IngressRouteModel ToModel(Route route) => new(
        route.Address.ToString(), route.Address.Host, route.Address.Port, route.Address.Path, route.Service.Name, route.Service.Namespace, route.Conflict, route.Rule.Problems,
        Instances(route.Destination))
    {
        Jobs = [.. route.Destination.Jobs],
        RedirectsTo = route.RedirectsTo ?? "",
        InMaintenance = route.Destination.Maintenance is not null && route.Address.Protocol is IngressProtocol.Http or IngressProtocol.Https,
    };

    private static IngressPortModel ToModel(StablePort port) =>
        new(port.Port, port.Service.Name, port.Service.Namespace, port.Conflict, Instances(port.Destination)) { Jobs = [.. port.Destination.Jobs] };

    private static List<IngressInstanceModel> Instances(Destination destination) =>
        [.. destination.Instances.Select(i => new IngressInstanceModel(i.AllocationId.ToString(), i.Service.Address, i.Service.Port, i.Service.Ready, RuleReader.WeightOf(i.Service)))];
}

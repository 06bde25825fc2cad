using System.Text.Json;
using Actors.Api.Http;
using Actors.Api.Models;
using Actors.Contracts.Link;
using Actors.Ingress;
using Actors.Server.Certificates;
using Actors.State;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/ingress/…</c>: the public addresses and the stable ports of services.</summary>
internal static class IngressEndpoints
{
    public static void Map(ApiRoutes routes)
    {
        routes.Group = "Ingress";
        routes.Get("/v1/ingress/routes", "Lists the public addresses of services", RoutesAsync).Answers<List<IngressRouteModel>>();
        routes.Get("/v1/ingress/ports", "Lists the stable ports of services", PortsAsync).Answers<List<IngressPortModel>>();
        routes.Get("/v1/ingress/why", "Explains where a request to a URL is sent", ExplainAsync).Answers<IngressExplanation>();
        routes.Get("/v1/client/ingress/stats", "Returns the status and statistics of a node's proxy", StatisticsAsync);
    }

    private static async Task RoutesAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Services);
        var certificates = (request.Http.RequestServices.GetService<IRegionCertificates>()?.List(state) ?? []).ToDictionary(certificate => certificate.Host);
        var routes = Table(request, state).Routes.Where(route => IsVisible(request, route.Service)).Select(route => ToModel(route, state) with
        {
            Certificate = route is { Conflict.Length: 0, Address.Protocol: IngressProtocol.Https } ? certificates.GetValueOrDefault(route.Address.Host) : null,
        });
        await request.WriteJsonAsync(routes.ToList(), index);
    }

    private static async Task PortsAsync(ApiRequest request)
    {
        var (state, index) = await request.ReadAsync(WatchTarget.Services);
        var ports = Table(request, state).StablePorts.Where(port => IsVisible(request, port.Service));
        await request.WriteJsonAsync(ports.Select(port => new IngressPortModel(port.Port, port.Service.Name, port.Service.Namespace, port.Conflict, Instances(port.Service, state))).ToList(), index);
    }

    private static async Task ExplainAsync(ApiRequest request)
    {
        var text = request.Parameter("url");
        if (!Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? text : $"http://{text}", UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
            throw ApiException.BadRequest($"url: expected one such as https://shop.example.com/api, found \"{text}\"");

        var (state, index) = await request.ReadAsync(WatchTarget.Services);
        var ports = IngressPorts.Of(state.Nodes, url.Port);
        var found = RouteFinder.Explain(Table(request, state), url, ports);

        // The answer is the same whether a service that the caller can't read has the address, or none.
        if (found.Route is null || !request.Sees(found.Route.Service.Namespace))
        {
            var visible = state.Services.Where(i => request.Sees(i.JobId.Namespace)).ToList();
            found = new RouteSearch(null, RouteFinder.Explain(IngressRules.Routes(visible, request.Options.IngressTags), url, ports).Reasons);
            if (state.Services.Any(i => !request.Sees(i.JobId.Namespace))) found = found with { Reasons = [.. found.Reasons, "Services that your token cannot read are left out."] };
        }

        await request.WriteJsonAsync(new IngressExplanation(url.ToString(), found.Reasons, found.Route is { } route ? ToModel(route, state) : null), index);
    }

    private static async Task StatisticsAsync(ApiRequest request)
    {
        await using var call = await request.Region.CallClientAsync(ClientEndpoints.NodeOf(request), StreamMethods.IngressStats, "{}"u8.ToArray(), request.Aborted);
        var answer = await ClientReply.ReadWholeAsync(request, call);
        if (!request.Caller.Rights.IsManagement && JsonSerializer.Deserialize(answer.Span, ProxyJson.Default.ProxyStatus) is { Services: not null } status)
            answer = JsonSerializer.SerializeToUtf8Bytes(status with { Services = [.. status.Services.Where(service => request.Sees(service.Namespace))] }, ProxyJson.Default.ProxyStatus);
        await request.WriteBytesAsync(answer, "application/json");
    }

    private static RouteTable Table(ApiRequest request, RegionState state) => IngressRules.Routes(state.Services, request.Options.IngressTags);

    private static bool IsVisible(ApiRequest request, ServiceId service) => request.Query.AllNamespaces ? request.Sees(service.Namespace) : service.Namespace == request.Query.Namespace;

    private static IngressRouteModel ToModel(Route route, RegionState state) => new(
        route.Address.ToString(), route.Address.Host, route.Address.Port, route.Address.Path, route.Service.Name, route.Service.Namespace, route.Conflict, route.Rule.Problems, Instances(route.Service, state));

    private static List<IngressInstanceModel> Instances(ServiceId service, RegionState state) =>
        [.. state.InstancesOf(service.Namespace, service.Name).Select(i => new IngressInstanceModel(i.AllocationId.ToString(), i.Service.Address, i.Service.Port, i.Service.Ready, RuleReader.WeightOf(i.Service)))];
}

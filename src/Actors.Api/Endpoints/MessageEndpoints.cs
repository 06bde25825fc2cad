using Actors.Api.Access;
using Actors.Api.Http;
using Actors.Contracts;
using Actors.Contracts.Serialization;
using Actors.Server.Access;
using Actors.Server.Gateway;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Endpoints;

/// <summary><c>/v1/message</c>: the commands and queries that .NET services also send over Akka.</summary>
internal static class MessageEndpoints
{
    public static void Map(ApiRoutes routes, IEndpointRouteBuilder endpoints)
    {
        routes.Group = "Messages";
        var services = endpoints.ServiceProvider;
        RegionGateway? gateway = null;
        routes.Put("/v1/message", "Processes a command or a query of the .NET SDK", request => AnswerAsync(request, gateway ??= ActivatorUtilities.CreateInstance<RegionGateway>(services)));
    }

    private static async Task AnswerAsync(ApiRequest request, RegionGateway gateway)
    {
        var type = request.Parameter("type");
        if (type.Length == 0)
            throw ApiException.BadRequest("must provide the type of the message: /v1/message?type=find-job/1");
        var body = await request.ReadBodyAsync(GatewayProtocol.MaxRequestBytes, "a message");
        var message = Read(request, type, body);
        request.Subject = AuditSubject.Of(message);
        var answer = await gateway.AnswerAsync(message, RequestAccess.SecretOf(request.Http.Request), request.Aborted);
        if (answer is CommandRefused refused)
            throw ApiRequest.Refusal(refused);
        request.Http.Response.Headers[GatewayProtocol.HttpTypeHeader] = Manifests.Of(answer);
        await request.WriteBytesAsync(Manifests.Write(answer), "application/json");
    }

    private static object Read(ApiRequest request, string type, ReadOnlyMemory<byte> body)
    {
        using var clock = WireClock.By(request.Time);
        return GatewayProtocol.ReadRequest(type, body.Span);
    }
}

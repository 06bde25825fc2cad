using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Access;
using Actors.Server;
using Actors.Server.Access;
using Actors.Server.Hosting;
using Actors.Tls;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Agent.Security;

/// <summary>The HTTP routes by which servers sign certificates for other agents.</summary>
internal static class CertificateRoutes
{
    private const int MaxQueryBytes = 16 * 1024;

    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(20);

    /// <summary>Maps the routes by which agents get certificates. They need a join token or a certificate instead of an access token.</summary>
    public static void Map(IEndpointRouteBuilder endpoints, OwnCertificates store, ServerOptions server, TimeProvider time)
    {
        List<string> others = [.. server.Seeds.Skip(1).Select(AutomaticTls.HostOf)];
        endpoints.MapMethods(CertificateClient.AuthorityPath, ["GET"], context => context.Response.WriteAsync(File.ReadAllText(store.Options.CaFile!), context.RequestAborted));
        endpoints.MapMethods(CertificateClient.CertificatePath, ["PUT"], async context =>
        {
            var name = "";
            try
            {
                if (!context.Request.IsHttps)
                    throw new TlsException("Certificates are signed over HTTPS only.");
                if (context.Request.ContentLength is not <= MaxQueryBytes)
                    throw new TlsException($"Expected a request of at most {MaxQueryBytes} bytes.");
                var query = await JsonSerializer.DeserializeAsync(context.Request.Body, TlsJson.Default.CertificateQuery, context.RequestAborted) ?? throw new TlsException("The request is empty.");
                name = query.Name;
                var (certificate, caller) = (context.Connection.ClientCertificate, context.Connection.RemoteIpAddress ?? IPAddress.Loopback);
                var isFirstServer = query.Token is null && certificate is null;
                if (isFirstServer)
                    await store.FirstServers.AdmitAsync(caller, others, AutomaticTls.FirstCount(server) - 1, context.RequestAborted);

                // Before the region exists, nothing can remember which tokens were used.
                if (query.Token is not null && !store.FirstServers.IsOpen && await UseAsync(store.Verify(query.Token), query.Request, context.RequestServices.GetRequiredService<IRegion>(), time, context.RequestAborted) is { } refused)
                {
                    await RefuseAsync(refused.Status, refused.Reason);
                    return;
                }

                var answer = store.Sign(query, certificate, caller, isFirstServer);
                Audit(StatusCodes.Status200OK, null);
                await context.Response.WriteAsJsonAsync(answer, TlsJson.Default.CertificateAnswer, cancellationToken: context.RequestAborted);
            }
            catch (Exception e) when (e is TlsException or JsonException)
            {
                await RefuseAsync(StatusCodes.Status403Forbidden, e.Message);
            }

            Task RefuseAsync(int status, string reason)
            {
                Audit(status, reason);
                context.Response.StatusCode = status;
                return context.Response.WriteAsync(reason, context.RequestAborted);
            }

            void Audit(int status, string? reason) => context.RequestServices.GetRequiredService<AuditLog>().Write(new AuditEntry(
                time.GetUtcNow(), AccessPolicy.Anonymous, name, $"{context.Connection.RemoteIpAddress}", context.Request.Method, CertificateClient.CertificatePath, "", status, reason));
        });
    }

    /// <summary>Counts the agents that join with a token.</summary>
    /// <returns>Why this one may not; null: it may.</returns>
    private static async Task<(int Status, string Reason)?> UseAsync(JoinToken token, string request, IRegion region, TimeProvider time, CancellationToken cancellationToken)
    {
        // An agent that got no answer asks again with the same request.
        var agent = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(request)));
        var context = new CommandContext($"join-{token.Id}-{agent}", time.GetUtcNow() + AnswerWithin) { SeenIndex = region.State.Index };
        return await region.SendAsync(new UseJoinToken(context, new JoinTokenUse(token.Id, agent, token.Expires), token.Agents), cancellationToken).ConfigureAwait(false) switch
        {
            CommandRefused { Kind: RefusalKind.Unavailable or RefusalKind.Timeout or RefusalKind.Overloaded } busy => (StatusCodes.Status503ServiceUnavailable, busy.Message),
            CommandRefused refused => (StatusCodes.Status403Forbidden, refused.Message),
            _ => null,
        };
    }
}

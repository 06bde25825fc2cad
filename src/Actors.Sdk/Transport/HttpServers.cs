using Actors.Contracts.Queries;

namespace Actors.Sdk.Transport;

/// <summary>Where the HTTP API answers: the servers of the service's settings, or, when these are for Akka.NET, what the servers say of themselves.</summary>
internal sealed class HttpServers(IReadOnlyList<Uri> configured, IAkkaTransport? akka)
{
    /// <exception cref="HttpRequestException">No server is known.</exception>
    public async Task<IReadOnlyList<Uri>> FindAsync(CancellationToken cancellationToken)
    {
        if (akka is null)
            return configured;
        return await akka.AskAsync(new ListServers(), isRepeated: false, cancellationToken).ConfigureAwait(false) is ServersListed { Servers: var servers } && servers.Any(server => server.Status == "alive")
            ? [.. servers.Where(server => server.Status == "alive").Select(server => new Uri($"{SchemeOf(akka)}://{server.HttpAddress}"))]
            : throw new HttpRequestException("no server is ready");
    }

    private static string SchemeOf(IAkkaTransport transport) => transport.IsEncrypted ? "https" : "http";
}

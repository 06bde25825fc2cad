using Actors.Connection;
using Actors.Connection.Answers;
using Actors.Contracts;

namespace Actors.Deploy.Deploying;

/// <summary>Keeps requests from servers that are too old, and would ignore parts of them.</summary>
public static class ServerRelease
{
    /// <exception cref="DeployException">A server of the region is too old.</exception>
    public static async Task RequireAsync(RegionClient region, CancellationToken cancellation)
    {
        if (await FindRefusalAsync(region, cancellation).ConfigureAwait(false) is { } refusal)
            throw new DeployException(refusal);
    }

    /// <returns>Null if all servers are recent enough, or the token may not list them.</returns>
    private static async Task<string?> FindRefusalAsync(RegionClient region, CancellationToken cancellation)
    {
        try
        {
            var servers = await region.Agent.ListAliveServersAsync(cancellation).ConfigureAwait(false);
            var refusals = servers.Select(server => ReleaseRule.FindRefusal($"Server {server.Name}", server.Tags["build"], AgentConnection.OwnVersion));
            return refusals.OfType<string>().FirstOrDefault() is { } refusal ? $"{refusal}. To begin, run: pbm machine upgrade" : null;
        }
        catch (ApiException)
        {
            // The request that follows reports what is wrong with the region or the token.
            return null;
        }
    }
}

using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands;

/// <summary>Warnings for operators below a list of nodes or servers.</summary>
internal static class RegionWarnings
{
    /// <summary>Writes what the servers' health says beside "ok".</summary>
    public static async Task WriteHealthAsync(ApiClient api, CliContext cli, CancellationToken cancellation)
    {
        var health = await HealthAsync(api, cancellation).ConfigureAwait(false);
        if (health?.Server?.Message is { Length: > 0 } message and not "ok")
            await cli.Error.WriteLineAsync($"\nWarning: {message}").ConfigureAwait(false);
    }

    /// <summary>Warns about a clock that differs from the others. Writes nothing when it is right.</summary>
    /// <param name="offset">How far it is ahead, such as <c>-12s</c>; "": it is right.</param>
    /// <param name="reference">Whose clock it is compared with.</param>
    public static async Task WriteClockAsync(CliContext cli, string name, string offset, string reference)
    {
        if (offset.Length > 0)
            await cli.Error.WriteLineAsync($"\nWarning: the clock of {name} is {offset[1..]} {(offset[0] == '-' ? "behind" : "ahead of")} that of {reference}. Synchronize the clocks (NTP).").ConfigureAwait(false);
    }

    /// <param name="copy">The agent that runs on a copy of the node's data directory; "": none does.</param>
    public static async Task WriteCopyAsync(CliContext cli, string name, string copy)
    {
        const string Remedy = "Stop that agent, delete the folders alloc, client and tls in its data directory, and let it join again.";
        if (copy.Length > 0)
            await cli.Error.WriteLineAsync($"\nWarning: the data directory of node {name} was copied to {copy}, which is rejected and runs nothing. {Remedy}").ConfigureAwait(false);
    }

    // An agent without this route has nothing to say.
    private static async Task<ApiAgentHealth?> HealthAsync(ApiClient api, CancellationToken cancellation)
    {
        try
        {
            return await api.Agent.GetServerHealthAsync(cancellation).ConfigureAwait(false);
        }
        catch (ApiException)
        {
            return null;
        }
    }
}

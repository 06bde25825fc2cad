using System.Net;
using Actors.Commands.CommandLine;

namespace Actors.Commands.Http;

/// <summary>Repeats a diagnostic command with the state of one server if the region has no leader, which is when it is needed most.</summary>
internal static class StaleFallback
{
    /// <returns>The exit code, which is 1 without a leader.</returns>
    public static async Task<int> RunAsync(Invocation invocation, Func<Invocation, Task<int>> run)
    {
        try
        {
            return await run(invocation);
        }
        catch (ApiException e) when (e.Server is { } server && (e.LacksLeader || e.Status == HttpStatusCode.GatewayTimeout))
        {
            invocation.Cli.Error.WriteLine($"Warning: {e.Body.TrimEnd('.')}. Showing the last state that server {server.OriginalString} knows.");
            if (e.LacksLeader)
            {
                invocation.Cli.Error.WriteLine("A leader needs a majority of the servers. Start those that are stopped (on Linux: systemctl start actors).");
                invocation.Cli.Error.WriteLine("If they are lost for good, see \"Recover from lost quorum\" in docs/recovery.md.");
            }

            await run(invocation with { StaleServer = server });
            return 1;
        }
    }
}

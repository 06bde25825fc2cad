using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Contracts.Jobs;
using Actors.Tls;

namespace Actors.Commands.Tls;

/// <summary><c>pbm server token</c> and <c>pbm node token</c>.</summary>
internal static class JoinTokenCommands
{
    private static readonly TimeSpan DefaultLifetime = TimeSpan.FromHours(1);
    private static readonly TimeSpan LongestLifetime = TimeSpan.FromDays(7);
    private const int MaxAgents = 10_000;

    public static Command MakeServer() => Make("server token", "server", "Create a join token for servers. Anyone with the token can read and change everything in the region, so store it safely.");

    public static Command MakeNode() => Make("node token", "client", "Create a join token for clients.");

    private static Command Make(string name, string role, string help) => new(
        name,
        "",
        $"{help}\n\nRun the command on a server, as the user of its agent. Start the new agent with -join-token, or set ACTORS_JOIN_TOKEN.",
        [
            Flag.Duration("ttl", $"Lifetime of the token. Default: {GoDuration.Format(DefaultLifetime)}."),
            Flag.Number("uses", "count", "Number of agents that can join with the token. Default: 1."),
            Flag.Text("data-dir", "path", "Data directory of the server. Default: the one that the agent reports."),
        ],
        0,
        0,
        invocation => RunAsync(invocation, role));

    private static async Task<int> RunAsync(Invocation invocation, string role)
    {
        var lifetime = invocation.Flags.Duration("ttl") ?? DefaultLifetime;
        if (lifetime <= TimeSpan.Zero || lifetime > LongestLifetime)
            throw new UsageException($"-ttl: found {GoDuration.Format(lifetime)}, expected up to {GoDuration.Format(LongestLifetime)}");
        var agents = invocation.Flags.Number("uses", otherwise: 1, least: 1, most: MaxAgents);
        var folder = invocation.Flags.Text("data-dir") is { } given ? invocation.Cli.FullPath(given) : await FindFolderAsync(invocation).ConfigureAwait(false);
        var region = invocation.Setting("region") ?? OwnCertificates.FindRegion(folder) ?? "global";
        try
        {
            var (text, token) = new OwnCertificates(folder, region, invocation.Cli.Time).CreateToken(role, lifetime, agents);
            await invocation.Cli.Out.WriteLineAsync(text).ConfigureAwait(false);
            await invocation.Cli.Error.WriteLineAsync($"Valid until {Times.Show(token.Expires, invocation.Cli.Time)} for {(agents == 1 ? $"one {role}" : $"{agents} {role}s")}.").ConfigureAwait(false);
            return 0;
        }
        catch (Exception e) when (e is TlsException or IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException(e.Message, 1, e);
        }
    }

    private static async Task<string> FindFolderAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        try
        {
            var folder = (await api.Agent.GetSelfAsync(invocation.Cancellation).ConfigureAwait(false)).Config?.DataDir ?? "";
            return api.Address.IsLoopback || Directory.Exists(OwnCertificates.FolderIn(folder))
                ? folder
                : throw new CommandFailedException($"Join tokens are made on a server: ssh {api.Address.Host} sudo pbm {invocation.Command.Name}\n"
                    + "\"pbm machine add\" needs no token.");
        }
        catch (ApiException e) when (api.Address.IsLoopback)
        {
            // Until a region has a leader, it has no access tokens.
            var packaged = Path.GetDirectoryName(invocation.Cli.TokenFile)!;
            return invocation.Setting("address") is null && OwnCertificates.FindRegion(packaged) is not null
                ? packaged
                : throw new CommandFailedException($"{e.Message}. With -data-dir, the command needs neither a leader nor an access token.", 1, e);
        }
    }
}

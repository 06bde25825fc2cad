using Actors.Agent.Security;
using Akka.Actor;
using Akka.Configuration;

namespace Actors.Agent.Configuration;

/// <summary>The keys of Akka.NET that concern more than the actor system: certificates and the replicated log need the seed nodes too.</summary>
internal static class AkkaKeys
{
    private const string SeedNodes = "akka.cluster.seed-nodes";
    private const string SystemName = "actors";

    private static readonly (string Key, string Replacement)[] OfPlainTransport =
    [
        ("akka.remote.dot-netty.tcp.hostname", "actors.bind-addr"),
        ("akka.remote.dot-netty.tcp.public-hostname", "actors.advertise-addr"),
        ("akka.remote.dot-netty.tcp.port", "actors.ports.cluster"),
    ];

    /// <summary>Makes the seed nodes the default of <c>server.join</c>.</summary>
    /// <exception cref="AgentException">A seed node is not the address of a server.</exception>
    public static async Task<AgentSettings> ApplySeedNodesAsync(AgentSettings settings, Action<string> warn, CancellationToken cancellation)
    {
        if (Parse(settings) is not { } config || !config.HasPath(SeedNodes))
            return settings;
        var written = config.GetStringList(SeedNodes);
        if (written.Count == 0 && config.GetString(SeedNodes) is { Length: > 0 } text)
            throw Invalid(text);

        // Akka's own joining would race with that of the server, and could not begin without the first seed node.
        settings = settings with { AkkaConfig = $"{settings.AkkaConfig}\n{SeedNodes} = []" };
        if (settings.Server.Seeds.Count > 0)
        {
            if (written.Count > 0 && !written.Select(ReadSeed).SequenceEqual(settings.Server.Seeds))
                warn($"{SeedNodes} has no effect, because -join or server.join is set");
            return settings;
        }

        // Many clusters list each server first in its own file. The first one creates the CA, so all must mean the same one.
        List<string> seeds = [.. written.Select(seed => ReadSeed(seed) ?? throw Invalid(seed)).Order(StringComparer.OrdinalIgnoreCase)];
        var isOwnSeed = seeds.Count == 1 && await AutomaticTls.IsThisAsync(settings, seeds[0], cancellation).ConfigureAwait(false);
        return isOwnSeed ? settings : settings with { Server = settings.Server with { Seeds = seeds } };
    }

    /// <summary>Warnings of the keys that the encrypted transport does not read.</summary>
    public static IEnumerable<string> FindIgnored(AgentSettings settings)
    {
        if (!settings.Tls.Rpc || Parse(settings) is not { } config)
            return [];
        return OfPlainTransport.Where(key => config.HasPath(key.Key)).Select(key => $"{key.Key} has no effect in an encrypted region. Set {key.Replacement}");
    }

    private static Config? Parse(AgentSettings settings) =>
        settings is { ServerEnabled: true, AkkaConfig: { } text } ? ConfigurationFactory.ParseString(text) : null;

    private static string? ReadSeed(string text) =>
        Address.TryParse(text, out var address) && address is { System: SystemName, Port: > 0 } ? $"{address.Host}:{address.Port}" : null;

    private static AgentException Invalid(string found) =>
        new($"Found \"{found}\" for {SeedNodes}, expected a list such as [\"akka.tcp://{SystemName}@server-1:4648\"].")
        {
            IsMisconfiguration = true,
        };
}

using System.Collections.Frozen;
using Actors.Contracts;
using Actors.Contracts.Serialization;

namespace Actors.Server.Hosting;

/// <summary>Which features a region can use while its servers are upgraded one after the other.</summary>
internal static class FeatureRules
{
    /// <summary>The features that not all servers have, each with a server that lacks it.</summary>
    /// <param name="servers">What each server last told of itself, also if it is away: it will return and read what was written meanwhile.</param>
    /// <param name="wanted">The features of this server.</param>
    public static FrozenDictionary<string, string> FindMissing(IEnumerable<ServerInfo> servers, IReadOnlySet<string> wanted)
    {
        var missing = new Dictionary<string, string>();
        foreach (var server in servers)
        {
            foreach (var feature in wanted.Except(server.Features ?? []))
                missing.TryAdd(feature, server.Name);
        }

        return missing.ToFrozenDictionary();
    }

    /// <summary>Refuses a command of a user that not all servers understand in full: nothing of it may get lost.</summary>
    /// <returns>The refusal; null: all understand it.</returns>
    public static CommandRefused? Refuse(IRegionCommand command, IReadOnlyDictionary<string, string> missing)
    {
        if (missing.Count == 0)
            return null;
        var feature = Features.Of(command.GetType()) is { } whole && missing.ContainsKey(whole) ? whole : null;
        if (feature is null)
        {
            Features.WriteWithout(command, missing.ContainsKey, out var omitted);
            feature = omitted.Except(Features.Optional).Order(StringComparer.Ordinal).FirstOrDefault();
        }

        return feature is null ? null : new CommandRefused(RefusalKind.Unavailable, Explain(feature, missing[feature]));
    }

    /// <summary>Why a feature can't be used, and what to do.</summary>
    public static string Explain(string feature, string server) =>
        $"Server {server} runs an earlier release without the feature \"{feature}\". Upgrade all servers of the region, then try again";
}

using System.Collections.Frozen;

namespace Actors.Api.Access;

/// <summary>Who decides a request that changes something. It says how current this server's replica must be before the handler runs.</summary>
internal enum Decider
{
    /// <summary>The handler may answer from the replica, so that must have all acknowledged changes first.</summary>
    Handler,

    /// <summary>The handler only passes on a command and its owner's reply. That saves frequent writes a round trip to the leader.</summary>
    Owner,

    /// <summary>The request changes nothing in the region's state, and works without a leader.</summary>
    Local,
}

/// <summary>The exceptions among the routes. Any other one gets <see cref="Decider.Handler"/>, which is always safe.</summary>
internal static class RouteDeciders
{
    private const string ClientPrefix = "/v1/client/";

    private static readonly FrozenSet<string> OfOwners =
    [
        "/v1/jobs", "/v1/job/{id}/scale", "/v1/job/{id}/dispatch", "/v1/job/{id}/dispatch/payload", "/v1/job/{id}", "/v1/var/{**id}",
    ];

    /// <summary>Queries with a body, and <c>/v1/message</c>, whose gateway has the same rules as for actor messages.</summary>
    private static readonly FrozenSet<string> OfQueries =
    [
        "/v1/jobs/statuses", "/v1/jobs/parse", "/v1/validate/job", "/v1/search", "/v1/search/fuzzy", "/v1/message",
    ];

    /// <summary>Operations on agents, and those that repair a cluster.</summary>
    private static readonly string[] LocalPrefixes = ["/v1/agent/", "/v1/operator/cmd", "/v1/operator/raft/"];

    public static Decider Of(string pattern)
    {
        if (OfOwners.Contains(pattern) || pattern.StartsWith(ClientPrefix, StringComparison.Ordinal)) return Decider.Owner;
        var isLocal = OfQueries.Contains(pattern) || Array.Exists(LocalPrefixes, prefix => pattern.StartsWith(prefix, StringComparison.Ordinal));
        return isLocal ? Decider.Local : Decider.Handler;
    }
}

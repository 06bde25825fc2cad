using System.Collections.Frozen;

namespace Actors.Api.Access;

/// <summary>Who decides a request. It says how current this server's replica must be before the handler runs.</summary>
internal enum Decider
{
    /// <summary>The handler may answer from the replica. So before a change, the replica must have all acknowledged ones.</summary>
    Handler,

    /// <summary>The handler only passes on a command and its owner's reply. That saves frequent writes a round trip to the leader.</summary>
    Owner,

    /// <summary>The request changes nothing in the region's state, and works without a leader, even for a token whose revocation this server has missed.</summary>
    Local,
}

/// <summary>The exceptions among the routes. Any other one gets <see cref="Decider.Handler"/>, which is always safe.</summary>
internal static class RouteDeciders
{
    private static readonly FrozenSet<string> OfOwners =
    [
        "/v1/jobs", "/v1/job/{id}/scale", "/v1/job/{id}/dispatch", "/v1/job/{id}/dispatch/payload", "/v1/job/{id}", "/v1/var/{**id}",
    ];

    /// <summary>Queries with a body, and <c>/v1/message</c>, whose gateway has the same rules as for actor messages.</summary>
    private static readonly FrozenSet<string> OfQueries =
    [
        "/v1/jobs/statuses", "/v1/jobs/parse", "/v1/validate/job", "/v1/search", "/v1/search/fuzzy", "/v1/message",
    ];

    /// <summary>Statistics, which help to diagnose a cluster without a leader.</summary>
    private static readonly FrozenSet<string> OfDiagnoses =
    [
        "/v1/metrics", "/v1/regions/health", "/v1/operator/autopilot/health",
        "/v1/client/stats", "/v1/client/ingress/stats", "/v1/client/allocation/{id}/stats",
    ];

    /// <summary>Operations on agents, and those that repair a cluster.</summary>
    private static readonly string[] LocalPrefixes = ["/v1/agent/", "/v1/operator/cmd", "/v1/operator/raft/"];

    public static bool CallsNode(string pattern) =>
        pattern.StartsWith("/v1/client/", StringComparison.Ordinal) || pattern is "/v1/allocation/{id}/checks" or "/v1/jobs/probe/page";

    public static Decider Of(string pattern)
    {
        if (OfDiagnoses.Contains(pattern)) return Decider.Local;
        if (OfOwners.Contains(pattern) || CallsNode(pattern)) return Decider.Owner;
        var isLocal = OfQueries.Contains(pattern) || Array.Exists(LocalPrefixes, prefix => pattern.StartsWith(prefix, StringComparison.Ordinal));
        return isLocal ? Decider.Local : Decider.Handler;
    }
}

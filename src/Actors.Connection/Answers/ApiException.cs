using System.Net;

namespace Actors.Connection.Answers;

/// <summary>The agent answered with an error.</summary>
public sealed class ApiException(HttpStatusCode status, string body) : Exception($"Unexpected response code: {(int)status} ({body})")
{
    internal const string NoLeader = "no-leader";

    /// <summary>HTTP's code for it.</summary>
    public HttpStatusCode Status { get; } = status;

    /// <summary>How long the agent asks to wait before the next attempt, or null.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>What the user can do if they were not allowed to do that; null: nothing special.</summary>
    public string? Advice { get; init; }

    /// <summary>The agent that answered, or null if it is not known.</summary>
    public Uri? Server { get; init; }

    /// <summary>What the agent said.</summary>
    public string Body { get; } = body;

    public bool IsNotFound => Status == HttpStatusCode.NotFound;

    public bool IsForbidden => Status == HttpStatusCode.Forbidden;

    /// <summary>A check-and-set failed, or a lock is held.</summary>
    public bool IsConflict => Status == HttpStatusCode.Conflict;

    /// <summary>The job does not have the modify index that the request expected. The text is part of Nomad's protocol.</summary>
    public bool IsJobIndexOutdated => Body.Contains("Enforcing job modify index", StringComparison.OrdinalIgnoreCase);

    /// <summary>The servers have no connection to the node that must answer. Nomad says that only in words.</summary>
    public bool IsNodeUnreachable => Code == "node-unreachable" || Body.StartsWith("No path to node", StringComparison.Ordinal);

    public bool LacksLeader => Code == NoLeader;

    /// <summary>The agent is of a release that lacks the operation.</summary>
    public bool IsUnknownRoute => IsNotFound && Body.Contains("no such path", StringComparison.OrdinalIgnoreCase);

    /// <summary>No ID can begin with the prefix of a list.</summary>
    public bool IsInvalidPrefix => Status == HttpStatusCode.BadRequest && Body.Contains("prefix", StringComparison.OrdinalIgnoreCase);

    /// <summary>The agent's name for an error that its status does not identify, or null.</summary>
    internal string? Code { get; init; }

    internal static string? CodeOf(HttpResponseMessage response) => response.Headers.TryGetValues("X-Actors-Error", out var codes) ? codes.First() : null;
}

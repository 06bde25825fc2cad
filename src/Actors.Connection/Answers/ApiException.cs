using System.Net;

namespace Actors.Connection.Answers;

/// <summary>The agent answered with an error.</summary>
public sealed class ApiException(HttpStatusCode status, string body) : Exception($"Unexpected response code: {(int)status} ({body})")
{
    /// <summary>HTTP's code for it.</summary>
    public HttpStatusCode Status { get; } = status;

    /// <summary>How long the agent asks to wait before the next attempt, or null.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>What the user can do if they were not allowed to do that; null: nothing special.</summary>
    public string? Advice { get; init; }

    /// <summary>What the agent said.</summary>
    public string Body { get; } = body;
}

namespace Actors.Agent;

/// <summary>An agent cannot start. The message says why, and what to do.</summary>
internal sealed class AgentException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Another start with the same settings would fail too.</summary>
    public bool IsMisconfiguration { get; init; }
}

namespace Actors.Deploy;

/// <summary>An application cannot be deployed. The message states what failed, why, and what to do.</summary>
public sealed class DeployException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The cause is an option of the command line.</summary>
    public bool IsUsage { get; init; }
}

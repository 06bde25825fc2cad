using System.Text.Json;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Link;

/// <summary>
/// Finds agents that run on a copy of another agent's data directory. A copy and a rebooted machine say the same, so the servers ask the node's stream:
/// if an agent answers there, the new one is a second.
/// </summary>
internal sealed partial class CopyDetector(IRegion region, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SayAgain = TimeSpan.FromSeconds(30);

    /// <param name="certifiedNode">The node that the caller's certificate names, or null.</param>
    /// <returns>Null: it is no copy, or the session has to refuse it for another reason.</returns>
    public async Task<Rejected?> FindRejectionAsync(Hello hello, string? certifiedNode, CancellationToken cancellationToken)
    {
        if (Read(hello) is not { } said || region.State.FindNode(said.Id) is not { } known) return null;
        if (known.SecretId != said.SecretId || (certifiedNode is not null && certifiedNode != said.Id.ToString())) return null;
        if (!hello.IsCopy && (known.Status != NodeStatus.Ready || IsSameAgent(known, said))) return null;

        // What was rejected once stays so: else it would take the node over while the original's agent restarts.
        var copy = NodeKeys.IpAddress.Read(said.Attributes) is { } address ? $"{said.Name} ({address})" : said.Name;
        if (!await TellOriginalAsync(known, copy, cancellationToken).ConfigureAwait(false) && !hello.IsCopy) return null;

        if (!hello.IsCopy) LogCopy(copy, known.Name);
        var reason = $"its data directory is a copy of that of node {known.Name}. Stop this agent, delete the folders alloc, client and tls in it, and join again";
        return new Rejected { Reason = reason, IsCopy = true, Retry = true, RetryAfterMs = (long)SayAgain.TotalMilliseconds };
    }

    private static bool IsSameAgent(Node known, Node said) =>
        known.Name == said.Name && NodeKeys.Instance.Read(known.Attributes) == NodeKeys.Instance.Read(said.Attributes);

    /// <returns>Whether an agent has answered.</returns>
    private async Task<bool> TellOriginalAsync(Node node, string copy, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(AnswerWithin, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        var arguments = JsonSerializer.SerializeToUtf8Bytes(new CopyArguments { Agent = copy }, StreamJson.Default.CopyArguments);
        try
        {
            await using var call = await region.CallClientAsync(node.Id, StreamMethods.CopyFound, arguments, either.Token).ConfigureAwait(false);
            await foreach (var _ in call.ReadAllAsync(either.Token).ConfigureAwait(false)) break;
            return true;
        }
        catch (Exception e) when (e is ClientCallException or ClientUnreachableException or RegionUnavailableException or OperationCanceledException)
        {
            return false;
        }
    }

    private static Node? Read(Hello hello)
    {
        try
        {
            return ReadHello.From(hello).Node;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Agent {Copy} was rejected because its data directory is a copy of that of node {NodeName}")]
    private partial void LogCopy(string copy, string nodeName);
}

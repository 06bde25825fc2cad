using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Operators;
using Actors.Contracts.Tracing;
using Actors.Server.Admission;
using Akka.Actor;

namespace Actors.Server.Entities;

/// <summary>Sends a command to the entity that owns what it changes, again and again until it answers or the deadline has passed: messages between servers can get lost, and commands are idempotent.</summary>
/// <param name="jobs">The jobs' shard region.</param>
/// <param name="nodes">The nodes' shard region.</param>
/// <param name="evaluations">The evaluations' shard region.</param>
/// <param name="leader">The leader, which has the operators' actor.</param>
/// <param name="replica">This server's replica.</param>
/// <param name="submissions">Decides when new work may be sent.</param>
/// <param name="time">The clock of the deadlines.</param>
internal sealed class CommandRouter(IActorRef jobs, IActorRef nodes, IActorRef evaluations, IActorRef leader, IReplica replica, SubmissionControl submissions, TimeProvider time)
{
    /// <summary>After this long without an answer the message is held for lost. Each repetition waits longer than the one before, because an entity that is only slow must do more with each.</summary>
    private static readonly TimeSpan ResendAfter = TimeSpan.FromSeconds(4);

    /// <summary>How long a leader's absence is waited out, at most: a new one takes over within seconds, and then the caller need not know.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>How long a storage that failed is waited out: enough for a connection that was lost, short enough for people who want to know.</summary>
    private static readonly TimeSpan ClosedPatience = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>The entity's answer, once this server's replica shows what it speaks of.</summary>
    public Task<ICommandReply> SendAsync(IRegionCommand command, CancellationToken cancellationToken) =>
        submissions.SendAsync(command, () => RouteAsync(command, cancellationToken), cancellationToken);

    /// <summary>
    /// A fresh context for a command that a server sends of its own accord. The entity decides on a state that is no older than this server's:
    /// one on a server that lags would take a report about a new allocation for one about an unknown allocation, and drop it.
    /// </summary>
    public CommandContext ContextFor(string requestId, TimeSpan within) => new(requestId, time.GetUtcNow() + within, Tracer.Current) { SeenIndex = replica.State.Index };

    private async Task<ICommandReply> RouteAsync(IRegionCommand command, CancellationToken cancellationToken)
    {
        if (command is IJobCommand { JobId: { Namespace: null or "" } job })
            return new CommandRefused(RefusalKind.Invalid, $"the command names job \"{job.Id}\" without its namespace: expected one such as \"{JobId.DefaultNamespace}\"");

        var region = RegionOf(command);
        var begun = time.GetTimestamp();
        var left = command.Context.Deadline - time.GetUtcNow();
        if (left <= TimeSpan.Zero)
            return Expired("before it was sent");

        using var deadline = new CancellationTokenSource(left, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var asked = new List<Task<ICommandReply>>();
        try
        {
            // The entity waits for this index, and keeps others waiting meanwhile: it must be one that there is.
            if (command.Context.SeenIndex > replica.State.Index)
                await replica.WaitForIndexAsync(command.Context.SeenIndex, either.Token).ConfigureAwait(false);
            while (true)
            {
                // However often it is sent, any answer counts: a log without a leader takes longer to refuse a write than the command waits to be sent again.
                asked.Add(region.Ask<ICommandReply>(command, Timeout.InfiniteTimeSpan, either.Token));
                var reply = await FirstAsync(asked, either.Token).ConfigureAwait(false);
                switch (reply)
                {
                    case null:
                        continue;
                    case CommandRefused { Kind: RefusalKind.Unavailable } when time.GetElapsedTime(begun) < (replica.WriteProblem is not null ? ClosedPatience : Patience):
                        await Task.Delay(Pause, time, either.Token).ConfigureAwait(false);
                        continue;
                    case CommandRefused:
                        return reply;
                    default:
                        await replica.WaitForIndexAsync(Replies.IndexOf(reply), either.Token).ConfigureAwait(false);
                        return reply;
                }
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return Expired($"after {left.TotalSeconds:0.#} s");
        }
        finally
        {
            // Whoever still waits for an answer waits no longer.
            if (asked.Count > 0)
                await either.CancelAsync().ConfigureAwait(false);
        }
    }

    /// <summary>The first answer to what was asked, which is then no longer awaited; null when none came until it is time to send again.</summary>
    private async Task<ICommandReply?> FirstAsync(List<Task<ICommandReply>> asked, CancellationToken cancellationToken)
    {
        Task<ICommandReply> first;
        try
        {
            first = await Task.WhenAny(asked).WaitAsync(ResendAfter * asked.Count, time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return null;
        }

        asked.Remove(first);
        return await first.ConfigureAwait(false);
    }

    private IActorRef RegionOf(IRegionCommand command) => command switch
    {
        IJobCommand => jobs,
        INodeCommand => nodes,
        IEvaluationCommand => evaluations,
        IOperatorCommand => leader,
        _ => throw new ArgumentException($"no entity takes a {command.GetType().Name}", nameof(command)),
    };

    public static CommandRefused Expired(string when) => new(
        RefusalKind.Timeout,
        $"the deadline passed {when}, and it is not known whether the command was carried out: ask again with the same request id");
}

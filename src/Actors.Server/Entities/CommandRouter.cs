using Actors.AkkaSupport;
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

        var left = command.Context.Deadline - time.GetUtcNow();
        if (left <= TimeSpan.Zero)
            return Expired("before it was sent");

        using var deadline = new CancellationTokenSource(left, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            // The entity waits for this index, and keeps others waiting meanwhile: it must be one that there is.
            if (command.Context.SeenIndex > replica.State.Index)
                await replica.WaitForIndexAsync(command.Context.SeenIndex, either.Token).ConfigureAwait(false);
            var reply = await AskAsync(command, either.Token).ConfigureAwait(false);
            await replica.WaitForIndexAsync(Replies.IndexOf(reply), either.Token).ConfigureAwait(false);
            return reply;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return Expired($"after {left.TotalSeconds:0.#} s");
        }
        catch (RegionUnavailableException e)
        {
            return Refusals.AsUnknownOutcome(new CommandRefused(RefusalKind.Unavailable, e.Message));
        }
        finally
        {
            // Whoever still waits for an answer waits no longer.
            await either.CancelAsync().ConfigureAwait(false);
        }
    }

    private async Task<ICommandReply> AskAsync(IRegionCommand command, CancellationToken cancellationToken)
    {
        var region = RegionOf(command);
        var begun = time.GetTimestamp();
        var copies = new RequestCopies<ICommandReply>(ResendAfter, time);
        while (true)
        {
            var copy = region.Ask<ICommandReply>(command, Timeout.InfiniteTimeSpan, cancellationToken);
            var reply = await copies.AddAsync(copy, cancellationToken).ConfigureAwait(false);
            if (reply is null) continue;
            if (reply is not CommandRefused refusal) return reply;

            var isTransient = refusal.Kind is RefusalKind.Unavailable or RefusalKind.Timeout;
            var patience = replica.WriteProblem is null ? Patience : ClosedPatience;
            if (!isTransient || time.GetElapsedTime(begun) >= patience)
                return (ICommandReply)await copies.SettleAsync(refusal, cancellationToken).ConfigureAwait(false);
            await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false);
        }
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

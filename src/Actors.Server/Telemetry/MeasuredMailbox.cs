using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace Actors.Server.Telemetry;

/// <summary>Akka's default mailbox, measured.</summary>
internal sealed class MeasuredMailbox : MailboxType, IProducesMessageQueue<MeasuredQueue>
{
    private readonly UnboundedMailbox _mailbox;

    public MeasuredMailbox(Settings settings, Config config)
        : base(settings, config)
    {
        _mailbox = new UnboundedMailbox(settings, config);

        // Akka reads its list of plugins without a lock while it creates actors. Only the first actor's mailbox is made before that.
        ((ExtendedActorSystem)settings.System).ActorPipelineResolver.Register(new ActorMetrics.Restarts());
    }

    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new MeasuredQueue(_mailbox.Create(owner, system), owner);
}

/// <summary>Akka's mailbox for actors that put messages back, measured.</summary>
internal sealed class MeasuredDequeMailbox(Settings settings, Config config) : MailboxType(settings, config), IProducesMessageQueue<MeasuredDeque>
{
    private readonly UnboundedDequeBasedMailbox _mailbox = new(settings, config);

    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new MeasuredDeque(_mailbox.Create(owner, system), owner);
}

/// <summary>Counts the messages that one actor takes, and measures the time between taking one and asking for the next. Only the actor's current thread writes these figures.</summary>
internal class MeasuredQueue : IMessageQueue, IUnboundedMessageQueueSemantics
{
    private readonly IMessageQueue _queue;
    private readonly ActorTypeMetrics _type;
    private MessageMetrics? _sampled;
    private long _begun;
    private long _received;
    private long _ticks;
    private int _starts;

    public MeasuredQueue(IMessageQueue queue, IActorRef owner)
    {
        _queue = queue;
        _type = ActorMetrics.Of((owner as ActorRefWithCell)?.Underlying.Props.Type ?? typeof(ActorBase));
        _type.Begin(this);
    }

    // A mailbox asks this when it has carried out as many messages as it may at a time.
    public bool HasMessages
    {
        get
        {
            if (_begun != 0)
                End(0);
            return _queue.HasMessages;
        }
    }

    public int Count => _queue.Count;

    public long Received => Volatile.Read(ref _received);

    /// <summary>Time spent on messages, in ticks of <see cref="Stopwatch"/>.</summary>
    public long Ticks => Volatile.Read(ref _ticks);

    /// <summary>How many instances of the actor were created.</summary>
    public int Starts => Volatile.Read(ref _starts);

    public void Enqueue(IActorRef receiver, Envelope envelope) => _queue.Enqueue(receiver, envelope);

    public bool TryDequeue(out Envelope envelope)
    {
        if (!_queue.TryDequeue(out envelope))
        {
            if (_begun != 0)
                End(0);
            return false;
        }

        _received++;
        End(Stopwatch.GetTimestamp());
        _sampled = MessageMetrics.Count(envelope.Message);
        return true;
    }

    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        if (_begun != 0)
            End(0);
        _type.End(this);
        _queue.CleanUp(owner, deadletters);
    }

    /// <summary>An instance of the actor was created.</summary>
    public void Started() => Interlocked.Increment(ref _starts);

    /// <summary>The message that was taken last is done.</summary>
    /// <param name="next">When the next one was taken; 0: there is none yet.</param>
    private void End(long next)
    {
        // A mailbox that was just given up may be asked for messages while the next thread takes one: then a message's time is lost, and nothing else.
        if (_begun is not 0 and var begun)
        {
            var ticks = (next != 0 ? next : Stopwatch.GetTimestamp()) - begun;
            _ticks += ticks;
            _sampled?.Record(ticks);
        }

        _begun = next;
    }
}

/// <inheritdoc/>
internal sealed class MeasuredDeque(IMessageQueue queue, IActorRef owner) : MeasuredQueue(queue, owner), IUnboundedDequeBasedMessageQueueSemantics
{
    private readonly IDequeBasedMessageQueueSemantics _deque = (IDequeBasedMessageQueueSemantics)queue;

    public void EnqueueFirst(Envelope envelope) => _deque.EnqueueFirst(envelope);
}

using Actors.Server.RegionLog;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Server.Leader;

/// <summary>Passes messages on to the leader that Raft has elected, on whichever server it is. Without one, it keeps them for the next.</summary>
/// <param name="role">Of the servers.</param>
internal sealed class LeaderProxy(string role) : UntypedActor, IWithTimers
{
    /// <summary>Its name below <c>/user</c>, the same on every server.</summary>
    public const string ActorName = "elected-leader";

    private const int MaxKept = 10_000;

    private static readonly TimeSpan AskInterval = TimeSpan.FromMilliseconds(100);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Queue<(object Message, IActorRef Sender)> _kept = new();
    private IActorRef? _leader;
    private long _term;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => StartAsking();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Ask when _leader is null:
                foreach (var server in _cluster.State.Members.Where(m => m.HasRole(role)))
                    Context.ActorSelection(new RootActorPath(server.Address) / "user" / LeaderActor.ActorName).Tell(new FindLeader());
                break;
            case Ask:
                break;
            case LeaderFound found when !Sender.Equals(_leader) && (_leader is null || found.Term > _term):
                Found(found.Term);
                break;
            case LeaderFound:
                break;
            case Terminated terminated when terminated.ActorRef.Equals(_leader):
                _leader = null;
                StartAsking();
                Context.System.EventStream.Publish(new LeaderChanged(null));
                break;
            case Terminated:
                break;
            case var any when _leader is not null:
                _leader.Forward(any);
                break;

            // Whoever looks for the log says hello again.
            case LogHello:
                break;
            case var any when _kept.Count < MaxKept:
                _kept.Enqueue((any, Sender));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void StartAsking() => Timers.StartPeriodicTimer("ask", Ask.Instance, TimeSpan.Zero, AskInterval);

    private void Found(long term)
    {
        Timers.Cancel("ask");
        if (_leader is not null)
            Context.Unwatch(_leader);
        (_leader, _term) = (Context.Watch(Sender), term);
        while (_kept.TryDequeue(out var kept))
            _leader.Tell(kept.Message, kept.Sender);
        Context.System.EventStream.Publish(new LeaderChanged(_leader.Path.Address.HasLocalScope ? _cluster.SelfAddress : _leader.Path.Address));
    }

    private sealed record Ask : INoSerializationVerificationNeeded
    {
        public static Ask Instance { get; } = new();
    }
}

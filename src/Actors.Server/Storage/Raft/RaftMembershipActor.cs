using Actors.Contracts.Operators;
using Actors.Server.Hosting;
using Akka.Actor;
using Akka.Event;

namespace Actors.Server.Storage.Raft;

/// <summary>A server leaves for good.</summary>
/// <param name="RaftAddress">Its address in the replicated log.</param>
/// <param name="Id">Of its data folder; "": it is gone, and nobody knows.</param>
internal sealed record ServerLeaves(string RaftAddress, string Id = "") : IServerMessage;

/// <summary>Servers are not to lead for a moment, so that another one does.</summary>
/// <param name="Next">The address of the one that is to lead; null: any but the leader.</param>
/// <param name="Leader">The address of the leader.</param>
internal sealed record StandAside(string? Next, string Leader) : IServerMessage;

/// <summary>Why a server must stop taking part in the replicated log.</summary>
internal enum Exclusion
{
    /// <summary>The others removed it while it was away.</summary>
    Removed,

    /// <inheritdoc cref="RaftRules.HasDiverged"/>
    Diverged,
}

/// <summary>While this server leads, adds and removes members of the replicated log, one at a time, as <see cref="RaftRules"/> say.</summary>
/// <param name="expected">How many servers the region is meant to have.</param>
/// <param name="autopilot">The operator's choices.</param>
/// <param name="excluded">Stops this server.</param>
/// <param name="stepBack">Called when this server has not been able to store the log for <see cref="StepBackAfter"/> while another one leads, or has stalled.</param>
internal sealed class RaftMembershipActor(RaftNode raft, ServerDirectory directory, int expected, Func<AutopilotConfiguration> autopilot, Action<Exclusion> excluded, Action stepBack, TimeProvider time)
    : UntypedActor, IWithTimers
{
    /// <summary>Its name below <c>/user</c>, the same on every server.</summary>
    public const string ActorName = "raft-members";

    private const string AsideTimer = "aside";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ChangeWithin = TimeSpan.FromSeconds(60);

    /// <summary>A full disk is not emptied at once, and reading the log takes its time.</summary>
    private static readonly TimeSpan RestartPause = TimeSpan.FromSeconds(10);

    /// <summary>Moving the entities to other servers takes some seconds as well, so it is not worth it for a short fault.</summary>
    private static readonly TimeSpan StepBackAfter = TimeSpan.FromSeconds(10);

    /// <summary>Long enough for an election, or two.</summary>
    private static readonly TimeSpan AsideFor = TimeSpan.FromSeconds(3);

    /// <summary>For so long the leader must not know this server: what is heard of others is a moment old.</summary>
    private static readonly TimeSpan SurelyRemovedAfter = TimeSpan.FromSeconds(10);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<string, long> _since = [];
    private readonly Dictionary<string, long> _silentSince = [];

    // Ids by address: with another id, a server at the same address is a new one.
    private readonly Dictionary<string, string> _left = [];
    private bool _isChanging;
    private bool _isRestarting;
    private long? _removedSince;
    private long? _faultSince;
    private readonly StallWatch _stall = new();

    public ITimerScheduler Timers { get; set; } = null!;

    private sealed record Look : INoSerializationVerificationNeeded;

    private sealed record Restarted : INoSerializationVerificationNeeded;

    private sealed record MayRestart : INoSerializationVerificationNeeded;

    private sealed record Resume : INoSerializationVerificationNeeded;

    private sealed record Changed(MemberChange Change, bool IsDone, string? Problem) : INoSerializationVerificationNeeded;

    protected override void PreStart() => Timers.StartPeriodicTimer("look", new Look(), Interval);

    protected override void OnReceive(object message)
    {
        if (message is Look && _left.Count > 0)
        {
            foreach (var address in _left.Where(left => RaftRules.MayReturn(left.Key, left.Value, raft.Status.Members, directory.RaftServers)).Select(left => left.Key).ToList())
                _left.Remove(address);
        }

        if (message is Look && _stall.Observe(raft.Status, directory.RaftServers, raft.IsAppending))
        {
            // Before the log entry, which may wait for the same disk.
            stepBack();
            _log.Error("This server has stopped storing the region's log. The other servers continue without it. Check its disk");
        }

        switch (message)
        {
            case Look when raft.HasDivergedFrom(directory.RaftServers):
                Exclude(Exclusion.Diverged);
                break;
            case Look when _isRestarting:
                break;
            case Look when raft.Fault is { } fault:
                _isRestarting = true;

                // If all disks are full, nobody can take over, and this server still answers reads.
                if (time.GetElapsedTime(_faultSince ??= time.GetTimestamp()) >= StepBackAfter && directory.RaftServers.Any(other => other.Role == RaftRole.Leader))
                    stepBack();
                _log.Error("This server cannot store the region's log: {Problem}. The other servers continue without it. Retrying", fault);
                raft.RestartAsync(CancellationToken.None).PipeTo(Self, Self, () => new Restarted(), _ => new Restarted());
                break;
            case Look when raft.Started.IsCompleted && raft.Status is { Role: RaftRole.New } lost && RaftRules.Decide(lost, directory.RaftServers, int.MaxValue) is FormationStep.Join:
                // Its log turned out to be damaged when it was read again after a fault.
                _isRestarting = true;
                raft.StartAsync(null, CancellationToken.None).PipeTo(Self, Self, () => new Restarted(), _ => new Restarted());
                break;
            case Restarted:
                Timers.StartSingleTimer("restarted", new MayRestart(), RestartPause);
                break;
            case MayRestart:
                _isRestarting = false;
                if (raft.Fault is null)
                    _faultSince = null;
                break;
            case Look when raft.Status is { Role: RaftRole.Leader } leader && !_isChanging:
                Next(leader);
                break;
            case Look:
                // Also one that was added a moment ago.
                if (!Timers.IsTimerActive(AsideTimer))
                    raft.ResumeAsync(CancellationToken.None).PipeTo(Self);
                _silentSince.Clear();
                if (!RaftRules.IsRemoved(raft.Status, directory.RaftServers))
                {
                    _removedSince = null;
                    break;
                }

                if (time.GetElapsedTime(_removedSince ??= time.GetTimestamp()) >= SurelyRemovedAfter)
                    Exclude(Exclusion.Removed);
                break;
            case ServerLeaves leaves:
                _left[leaves.RaftAddress] = leaves.Id;
                break;
            case StandAside aside when raft.Address == aside.Leader || (aside.Next is { } next && next != raft.Address):
                raft.StandByAsync(CancellationToken.None).PipeTo(Self);
                Timers.StartSingleTimer(AsideTimer, new Resume(), AsideFor);
                break;
            case StandAside:
                break;
            case Resume:
                raft.ResumeAsync(CancellationToken.None).PipeTo(Self);
                break;
            case Status.Failure failure:
                _log.Warning("This server could not change its membership in the Raft cluster: {Problem}", failure.Cause.Message);
                break;
            case Changed { IsDone: true, Change: var change }:
                _isChanging = false;
                _log.Info("Server {Address} {Change} the Raft cluster, because {Reason}", change.Address, change.IsAdded ? "was added to" : "was removed from", change.Reason);
                break;
            case Changed { Change: var change } changed:
                // Tried again: a server that is added must first have fetched the state.
                _isChanging = false;
                _log.Info("Server {Address} could not be {Change} yet: {Problem}", change.Address, change.IsAdded ? "added" : "removed", changed.Problem ?? "it has not caught up");
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Exclude(Exclusion cause)
    {
        excluded(cause);

        // The agent is about to stop, and must not join again before.
        Context.Stop(Self);
    }

    private void Next(RaftStatus leader)
    {
        var others = directory.RaftServers;
        foreach (var gone in _since.Keys.Except(others.Select(o => o.Address)).ToList())
            _since.Remove(gone);
        foreach (var server in others)
            _since.TryAdd(server.Address, time.GetTimestamp());
        foreach (var member in _silentSince.Keys.Except(leader.Members).Concat(_since.Keys).ToList())
            _silentSince.Remove(member);
        foreach (var member in leader.Members.Where(m => m != leader.Address && !_since.ContainsKey(m)))
            _silentSince.TryAdd(member, time.GetTimestamp());
        var chosen = autopilot();
        var silent = _silentSince.Where(s => time.GetElapsedTime(s.Value) >= chosen.ServerStabilizationTime).Select(s => s.Key).ToList();
        if (RaftRules.Next(leader, [.. others.Select(o => (o, time.GetElapsedTime(_since[o.Address])))], _left.Keys, silent, expected, chosen) is not { } change)
            return;

        _isChanging = true;
        ChangeAsync(change).PipeTo(Self, Self, isDone => new Changed(change, isDone, null), cause => new Changed(change, false, cause.Message));
    }

    private async Task<bool> ChangeAsync(MemberChange change)
    {
        using var limit = new CancellationTokenSource(ChangeWithin, time);
        return await (change.IsAdded ? raft.AddAsync(change.Address, limit.Token) : raft.RemoveAsync(change.Address, limit.Token)).ConfigureAwait(false);
    }
}

using Actors.Contracts;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Scheduling.Deployments;
using Akka.Actor;
using Akka.Event;

namespace Actors.Server.Leader;

/// <summary>Brings the active deployments on: looks at each when something of it changed or a deadline of its has come, and has its job carry out what the rules say.</summary>
internal sealed class DeploymentWatcher(LeaderTerm term) : LeaderWorker(term)
{
    private static readonly TimeSpan CommandWithin = TimeSpan.FromSeconds(30);

    /// <summary>After a change that was refused, the deployment is looked at again.</summary>
    private static readonly TimeSpan LookAgainAfter = TimeSpan.FromSeconds(5);

    /// <summary>A look walks all allocations of a deployment, and each of their reports is a change: what changes within this time is looked at once.</summary>
    private static readonly TimeSpan Gather = TimeSpan.FromMilliseconds(100);

    /// <summary>Where there is so much to look at that it takes long, pauses become this many times as long as that.</summary>
    private const int PauseFactor = 8;

    private readonly Dictionary<DeploymentId, bool> _changing = [];
    private readonly HashSet<DeploymentId> _touched = [];
    private readonly HashSet<DeploymentId> _ordered = [];

    protected override void Handle(object message)
    {
        switch (message)
        {
            case Gathered when _touched.Count > 0:
                LookAtTouched();
                break;
            case Gathered:
                break;
            case LookAt look:
                if (State.FindDeployment(look.Id) is { } due)
                    Look(due);
                break;
            case Changed changed:
                OnChanged(changed);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    protected override void Follow(ReplicaUpdate update)
    {
        Touch(update);
        if (!Timers.IsTimerActive(nameof(Gather)))
            LookAtTouched();
    }

    private void Touch(ReplicaUpdate advanced)
    {
        if (advanced.Changes is not { } changes)
        {
            _touched.UnionWith(State.Deployments.Where(d => d.Active).Select(d => d.Id));
            return;
        }

        _touched.UnionWith(changes.Deployments);
        if (changes.Services.Count > 0 || changes.Allocations.Count > 0)
            _touched.UnionWith(_ordered);
        foreach (var change in changes.Allocations)
        {
            // That an allocation runs brings its deployment no further, until its health is decided.
            if (change.Allocation.DeploymentId is { } deployment && (change.Allocation.Health is not null || change.DesiredChanged || change.Ended))
                _touched.Add(deployment);
        }
    }

    private void LookAtTouched()
    {
        var begun = Term.Time.GetTimestamp();
        foreach (var id in _touched)
        {
            _ordered.Remove(id);
            if (State.FindDeployment(id) is not { } deployment)
                continue;
            if (DeploymentRules.HasUnstartedGroups(State, deployment))
                _ordered.Add(id);
            Look(deployment);
        }

        _touched.Clear();
        var took = Term.Time.GetElapsedTime(begun) * PauseFactor;
        Timers.StartSingleTimer(nameof(Gather), Gathered.Instance, took > Gather ? took : Gather);
    }

    private void Look(Deployment deployment)
    {
        var timer = $"deadline-{deployment.Id}";
        if (!deployment.Active)
        {
            Timers.Cancel(timer);
            return;
        }

        if (_changing.ContainsKey(deployment.Id))
        {
            // Looked at again when the change under way is done.
            _changing[deployment.Id] = true;
            return;
        }

        var now = Now;
        var (due, deadline) = DeploymentRules.Next(State, deployment, now);
        if (due is { } change)
        {
            _changing[deployment.Id] = false;
            var request = $"deployment-{deployment.Id}-{State.Index}";
            Send(new ChangeDeployment(ContextFor(request, CommandWithin), deployment.JobId, change), reply => new Changed(deployment.Id, reply));
            return;
        }

        if (deadline is { } at)
            Timers.StartSingleTimer(timer, new LookAt(deployment.Id), at > now ? at - now : TimeSpan.Zero);
    }

    private void OnChanged(Changed changed)
    {
        _changing.Remove(changed.Id, out var lookAgain);
        if (changed.Reply is CommandRefused refused)
        {
            Log.Warning("Cannot continue deployment {DeploymentId}: {Problem}", changed.Id, refused.Message);
            Timers.StartSingleTimer($"deadline-{changed.Id}", new LookAt(changed.Id), LookAgainAfter);
        }
        else if (lookAgain)
        {
            Self.Tell(new LookAt(changed.Id));
        }
    }

    private sealed record Gathered : INoSerializationVerificationNeeded
    {
        public static Gathered Instance { get; } = new();
    }

    private sealed record LookAt(DeploymentId Id) : INoSerializationVerificationNeeded;

    private sealed record Changed(DeploymentId Id, ICommandReply Reply) : INoSerializationVerificationNeeded;
}

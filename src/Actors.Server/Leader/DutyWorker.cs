using Actors.Server.Variables;
using Actors.State.Variables;

namespace Actors.Server.Leader;

/// <summary>Runs each <see cref="ILeaderDuty"/> while the term lasts and the region needs it. A duty that is not needed has no timer.</summary>
internal sealed class DutyWorker(LeaderTerm term) : LeaderWorker(term)
{
    private readonly Dictionary<ILeaderDuty, CancellationTokenSource> _running = [];
    private VariableState? _seen;

    protected override void Follow(ReplicaUpdate update)
    {
        if (IsCurrent && ReferenceEquals(_seen, State.Operator.Variables)) return;
        _seen = IsCurrent ? State.Operator.Variables : null;
        foreach (var duty in Term.Duties.All)
        {
            var isNeeded = IsCurrent && (duty.RecordPrefix is not { } prefix || RegionRecords.NamesIn(State, prefix).Any());
            if (!isNeeded) Stop(duty);
            else if (!_running.ContainsKey(duty)) Start(duty);
        }
    }

    protected override void Handle(object message) => Unhandled(message);

    protected override void PostStop()
    {
        foreach (var duty in Term.Duties.All) Stop(duty);
        base.PostStop();
    }

    private void Start(ILeaderDuty duty)
    {
        var stop = _running[duty] = new CancellationTokenSource();
        Term.Duties.Start(duty, Term.Serving, stop.Token);
    }

    // Cancel() would continue the duty on this actor's thread.
    private void Stop(ILeaderDuty duty)
    {
        if (_running.Remove(duty, out var stop)) _ = stop.CancelAsync();
    }
}

using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Text;
using Actors.Operations.Scaling;
using Actors.Operations.Schedules;
using Actors.Server.Hosting;
using Actors.Server.Problems;
using Actors.Server.Usage;
using Actors.Tls;
using Akka.Actor;

namespace Actors.Server.Leader;

/// <summary>An instance asks whether it runs a scheduled command, or reports on its run. Answered with <see cref="ScheduleTurnAnswer"/>.</summary>
internal sealed record TakeScheduleTurn(string Task, string Name, ScheduleReport Report) : IServerMessage;

internal sealed record ScheduleTurnAnswer(ScheduleVerdict Verdict) : IServerMessage;

/// <summary>Gives scheduled commands their turns, wakes their services, and tells all servers which ones do not run.</summary>
internal sealed class ScheduleKeeper(LeaderTerm term) : LeaderWorker(term)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(5);

    private readonly Dictionary<JobId, Dictionary<ScheduleId, (ScheduledCommand Command, ScheduleWatch Watch)>> _jobs = [];

    protected override void PreStart()
    {
        base.PreStart();
        Timers.StartPeriodicTimer(nameof(LookDue), new LookDue(), LookInterval);
    }

    protected override void Follow(ReplicaUpdate update)
    {
        foreach (var id in update.Changes?.Jobs ?? State.Jobs.Select(job => job.Id).Union(_jobs.Keys).ToHashSet()) ReadSchedules(id);
    }

    protected override void Handle(object message)
    {
        switch (message)
        {
            case TakeScheduleTurn take:
                Sender.Tell(new ScheduleTurnAnswer(Answer(take)));
                break;
            case LookDue:
                Look();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void ReadSchedules(JobId job)
    {
        _jobs.Remove(job, out var before);
        foreach (var (id, command) in State.FindJob(job) is { } found ? ScheduleRules.Of(found) : [])
        {
            var known = before?.GetValueOrDefault(id) ?? default;
            var watch = known.Command == command ? known.Watch : Watch(id, command, known.Watch?.Run);
            if (watch is null) continue;
            if (!_jobs.TryGetValue(job, out var watches)) _jobs[job] = watches = [];
            watches[id] = (command, watch);
        }
    }

    private ScheduleWatch? Watch(ScheduleId id, ScheduledCommand command, ScheduledRun? run) =>
        command.ToSchedule() is { } schedule ? new ScheduleWatch(id, schedule, Now) { Run = run } : null;

    // An allocation of an earlier version may have a command that the job has no longer.
    private ScheduleVerdict Answer(TakeScheduleTurn take)
    {
        if (State.FindAllocation(take.Report.Allocation) is not { } allocation) return ScheduleVerdict.Wait;
        var id = new ScheduleId(allocation.JobId, allocation.TaskGroup, take.Task, take.Name);
        if (!_jobs.TryGetValue(id.Job, out var watches) || !watches.TryGetValue(id, out var known)) return ScheduleVerdict.Unknown;
        var (watch, verdict) = ScheduleRules.Answer(State, known.Watch, take.Report, Now);
        watches[id] = (known.Command, watch);
        return verdict;
    }

    private void Look()
    {
        var problems = new List<GroupProblem>();
        foreach (var watches in _jobs.Values)
        {
            foreach (var (id, known) in watches.ToList())
            {
                var watch = ScheduleRules.Advance(State, known.Watch, Now);
                watches[id] = (known.Command, watch);
                if (ScheduleRules.IsNeeded(watch, Now))
                    Context.System.EventStream.Publish(new GroupNeeded(new GroupNeed(id.Job, id.Group, $"its scheduled command \"{id.Name}\" is due")));
                if (Describe(watch) is { } text) problems.Add(new GroupProblem(id.Job, id.Group, $"{id.Task}-{id.Name}", text));
            }
        }

        var runs = _jobs.Values.SelectMany(watches => watches.Values).Select(known => known.Watch.Run).OfType<ScheduledRun>();
        var running = runs.Select(run => run.Allocation).ToList();
        var wasEmpty = Term.Usage.ScheduleProblems.Count + Term.Usage.RunningCommands.Count == 0;
        if (problems.Count + running.Count > 0 || !wasEmpty) Term.Usage.Broadcast(new SchedulesExplained(problems, running));
    }

    private string? Describe(ScheduleWatch watch)
    {
        var (id, command) = (watch.Id, $"Scheduled command \"{watch.Id.Name}\"");
        if (ScheduleRules.Hangs(watch, ScheduleProblems.ShortestHang, Now))
        {
            return $"{command} still runs since {PeerCheck.Show(watch.Run!.Due)}, so later times are skipped. "
                + $"To end it: pbm alloc restart {ShellWord.InNamespace(id.Job.Namespace, watch.Run.Allocation.Short)}";
        }

        return watch.Missed is { } missed ? $"{command} did not run on {PeerCheck.Show(missed)}, because no instance of {id.Group} could run it." : null;
    }

    private sealed record LookDue : INoSerializationVerificationNeeded;
}

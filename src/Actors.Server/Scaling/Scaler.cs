using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Operations.Scaling;
using Actors.Server.Leader;
using Actors.Server.Usage;
using Actors.State.Jobs;
using Akka.Actor;
using Akka.Event;

namespace Actors.Server.Scaling;

/// <summary>Evaluates the scaling policies of all groups after each round of samples, and starts sleeping groups that are needed.</summary>
internal sealed class Scaler(LeaderTerm term) : LeaderWorker(term)
{
    private static readonly TimeSpan CommandWithin = TimeSpan.FromSeconds(10);
    private static readonly Dictionary<ExternalQuery, Reading> NoReadings = [];

    private readonly Dictionary<JobId, (ulong ModifyIndex, List<GroupWatch> Groups)> _jobs = [];
    private ExternalSources? _sources;
    private object? _volumes;
    private bool _isQuerying;
    private bool _hadNotes = true;

    private IEnumerable<GroupWatch> Watches => _jobs.Values.SelectMany(job => job.Groups);

    protected override void PreStart()
    {
        base.PreStart();
        Context.System.EventStream.Subscribe<UsageRound>(Self);
        Context.System.EventStream.Subscribe<ServicesAwaited>(Self);
        Context.System.EventStream.Subscribe<GroupNeeded>(Self);
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _sources?.Dispose();
        base.PostStop();
    }

    protected override void Follow(ReplicaUpdate update)
    {
        if (update.Changes is null) _jobs.Clear();
        foreach (var id in update.Changes?.Jobs ?? State.Jobs.Select(job => job.Id)) ReadPolicies(id);
        if (update.Changes is { Deployments.Count: > 0 } || !ReferenceEquals(_volumes, State.Operator.HostVolumes)) MeetNeeds();
        _volumes = State.Operator.HostVolumes;
    }

    protected override void Handle(object message)
    {
        switch (message)
        {
            case UsageRound round:
                MeetNeeds();
                Query(round);
                Evaluate(round, NoReadings, isExternal: false);
                break;
            case Queried queried:
                _isQuerying = false;
                Evaluate(queried.Round, queried.Readings, isExternal: true);
                break;
            case ServicesAwaited awaited:
                Wake(awaited);
                break;
            case GroupNeeded needed:
                Meet(needed.Need);
                break;
            case Scaled scaled:
                OnScaled(scaled);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void ReadPolicies(JobId id)
    {
        var (job, known) = (State.FindJob(id), _jobs.GetValueOrDefault(id));
        if (job?.Job.ModifyIndex == known.ModifyIndex) return;
        _jobs.Remove(id);
        if (job is null) return;

        var watches = new List<GroupWatch>();
        foreach (var group in ScaledGroup.In(job, State, Term.Options.Scaling))
        {
            var watch = known.Groups?.Find(before => before.Group.Name == group.Name) ?? new GroupWatch(id, group);
            if (watch.Group.Count != group.Count) watch.Note = "";
            watch.Group = group;
            watches.Add(watch);
        }

        if (watches.Count > 0) _jobs[id] = (job.Job.ModifyIndex, watches);
    }

    private void Query(UsageRound round)
    {
        var queries = Watches.Where(watch => watch.IsDue(round)).SelectMany(watch => watch.Queries).ToList();
        if (_isQuerying || queries.Count == 0) return;
        _isQuerying = true;
        var sources = _sources ??= new ExternalSources(Term.Options.Scaling);
        Task.Run(() => sources.ReadAsync(queries, round.At)).PipeTo(
            Self,
            success: readings => new Queried(round, readings),
            failure: e => new Queried(round, queries.Distinct().ToDictionary(query => query, _ => Reading.Missing(e.Message))));
    }

    /// <param name="isExternal">Groups that need no other server do not wait for a slow one.</param>
    private void Evaluate(UsageRound round, IReadOnlyDictionary<ExternalQuery, Reading> readings, bool isExternal)
    {
        foreach (var watch in Watches.Where(watch => watch.IsDue(round) && watch.Queries.Any() == isExternal))
        {
            var (count, reason, _) = watch.Decide(State, round, readings, Now);
            if (count == watch.Group.Count) watch.Note = $"Stays at {count} because {reason}.";
            else if (watch.Group.Obstacle is not null) watch.Note = $"Would go from {watch.Group.Count} to {count} because {reason}.";
            else Scale(watch, count, reason);
        }

        var notes = Watches.Select(NoteOf).Where(note => note.Text.Length > 0).ToList();
        if (notes.Count > 0 || _hadNotes) Term.Usage.Broadcast(new ScalingExplained(notes) { Problems = [.. Watches.SelectMany(watch => watch.Problems)] });
        _hadNotes = notes.Count > 0;
    }

    private static ScalingNote NoteOf(GroupWatch watch)
    {
        var note = watch.Group.Policy is null ? "" : watch.Note;
        var text = watch.Group.Obstacle is { } obstacle ? $"Not scaled automatically, because {obstacle}. {note}".TrimEnd() : note;
        return new ScalingNote(watch.Job.Namespace, watch.Job.Id, watch.Group.Name, watch.Group.Count, text);
    }

    private void Wake(ServicesAwaited awaited)
    {
        foreach (var service in awaited.Services)
        {
            var groups = _jobs.GetValueOrDefault(new JobId(service.Namespace, service.Job)).Groups;
            var owner = groups?.Find(watch => watch.Group.Policy?.Services.Contains(service.Name) == true);
            if (owner is { IsAsleep: true, Group.Policy.IsOnDemand: true }) Scale(owner, 1, $"a request arrived at node {State.FindNode(awaited.Node)?.Name}");
        }
    }

    private void MeetNeeds()
    {
        if (!Watches.Any(watch => watch.Group.Policy is { Min: 0 })) return;
        foreach (var need in SleepRules.NeedsOf(State)) Meet(need);
    }

    private void Meet(GroupNeed need)
    {
        if (_jobs.GetValueOrDefault(need.Job).Groups?.Find(known => known.Group.Name == need.Group) is not { } watch) return;
        watch.KeepAwake(need.Reason, Now);
        if (watch.IsAsleep) Scale(watch, 1, need.Reason);
    }

    private void Scale(GroupWatch watch, int count, string reason)
    {
        if (!IsCurrent) return;
        watch.IsChanging = true;
        var message = $"Scaled from {watch.Group.Count} to {count} because {reason}.";
        var command = new ScaleJob(ContextFor($"scale-{Guid.NewGuid():N}", CommandWithin), watch.Job, watch.Group.Name, count, message, Meta: ScaledCounts.Mark);
        Send(command, reply => new Scaled(watch, command, reply));
    }

    /// <summary>After a refusal, the next round decides again.</summary>
    private void OnScaled(Scaled scaled)
    {
        var (watch, command, reply) = scaled;
        watch.IsChanging = false;
        if (reply is not CommandRefused refused)
        {
            Log.Info("Group {Group} of job {JobId}: {Decision}", command.Group, command.JobId, command.Message);
            return;
        }

        var note = $"Cannot go to {command.Count}: {refused.Message}";
        if (note != watch.Note) Log.Warning("Group {Group} of job {JobId}: {Problem}", command.Group, command.JobId, note);
        watch.Note = note;
    }

    private sealed record Queried(UsageRound Round, IReadOnlyDictionary<ExternalQuery, Reading> Readings) : INoSerializationVerificationNeeded;

    private sealed record Scaled(GroupWatch Watch, ScaleJob Command, ICommandReply Reply) : INoSerializationVerificationNeeded;
}

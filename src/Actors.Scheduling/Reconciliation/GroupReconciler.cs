using System.Runtime.InteropServices;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Scheduling;
using Actors.State.Jobs;
using Actors.State.Nodes;
using Actors.State.Volumes;

namespace Actors.Scheduling.Reconciliation;

/// <summary>What one group of a service or batch job needs. Collects into a <see cref="Draft"/>.</summary>
internal sealed class GroupReconciler(ReconcileInput input, Job job, TaskGroup group, DeploymentContext deployments, Draft draft)
{
    private static readonly TimeSpan RecoveryTime = TimeSpan.FromMinutes(1);

    private readonly List<PlacementSlot> _slots = [];
    private readonly SortedDictionary<ulong, List<PlacementSlot>> _olderSlots = [];
    private readonly List<Allocation> _destructive = [];
    private readonly int _count = group.Count ?? 1;

    // The latest of each name that is being stopped: what takes the name starts when it has ended.
    private readonly Dictionary<int, AllocationId> _ending = [];
    private DeploymentId? _deployment;
    private bool _waitsForOthers;

    // The version that works until the job's own does, and how many are kept meanwhile.
    private Job? _working;
    private int _kept = group.Count ?? 1;

    // How many more may take the job's version now, and how many places have it (or will).
    private int _steps;
    private int _current;
    private int _ignored;
    private int _placed;
    private int _migrated;
    private int _stopped;
    private int _inPlace;
    private int _updated;
    private int _canaries;

    public void Run(IReadOnlyList<Allocation> allocations)
    {
        if (allocations is List<Allocation> own && QuietAllocations.Are(input, job, group, CollectionsMarshal.AsSpan(own)))
        {
            draft.Desired[group.Name] = new DesiredUpdates(Ignore: _count);
            return;
        }

        foreach (var ending in draft.EndingOf(group.Name)) _ending[ending.NameIndex] = ending.Id;
        var sets = AllocationSets.Of(input, job, group, allocations);
        MarkDisconnected(sets);
        if (sets.HasCanaries) StopStaleCanaries(sets);
        var canarying = deployments.IsCanarying(group.Name);
        // Canaries run beside the group's count until they are promoted.
        var canaries = canarying && sets.HasCanaries ? sets.Take(deployments.IsCanary) : null;

        KeepWhatWorks(sets, allocations);
        var handingOver = TakeHandovers(sets);
        StopWithdrawnMoves(sets);
        PickReconnected(sets);
        StopExcess(sets);
        FinishHandovers(sets, handingOver);

        var lost = Replaceable(sets);
        var names = new NameIndexes(() => Names(sets, lost));
        Update(sets);
        var sleeping = _count > 0 && Filled(sets) + lost.Count == 0 ? deployments.SleepingVersionOf(group) : null;

        // An instance of the old version may start before the new one does. Canaries keep it from being stopped first.
        var hasOld = _working is not null || Leaving(sets, lost).Any(IsOutdated);
        var startsOld = sleeping is not null || (hasOld && GroupOrder.NamesOf(job, group).Count > 0);
        var outdated = Math.Max(_destructive.Count, startsOld ? 1 : 0);
        canarying = deployments.Begin(group, allocations, outdated, _inPlace, _count - sets.Keep.Count(a => a.JobVersion == job.Version)) || canarying;
        if (canarying && sleeping is not null) Wake(sleeping);
        _deployment = deployments.IdFor(group.Name);
        var running = canaries is null ? 0 : KeepCanaries(canaries);
        _waitsForOthers = deployments.WaitsForOthers(group);

        // The promotion needs its canaries, even if no old instance is left for them to replace.
        if (!_waitsForOthers && deployments.CanariesToPlace(group, running, _count) is > 0 and var wanted) PlaceCanaries(wanted, names);

        PlaceMissing(sets, lost, names, isHeld: canarying || _waitsForOthers);
        draft.RescheduleLater(sets.RescheduleLater);
        Finish(sets);
    }

    // It answers until the canaries are promoted, as if it had been awake.
    private void Wake(Job sleeping)
    {
        Place(new PlacementSlot(0), sleeping.Version);
        _placed++;
    }

    private void StopStaleCanaries(AllocationSets sets)
    {
        var stale = sets.Take(deployments.IsStaleCanary);

        // A newer version, or the failure of another canary, must not cost the last instance that serves.
        var isNeeded = _count > 0 && !sets.Keep.Exists(Serving.Serves);
        if (isNeeded && stale.Keep.Find(canary => canary.Serves() && deployments.MayStandIn(canary)) is { } last) stale.Keep.Remove(last);
        foreach (var canary in stale.Keep.Concat(stale.Migrate).Concat(stale.RescheduleNow))
        {
            sets.RescheduleLater.RemoveAll(l => l.Allocation.Id == canary.Id);
            Stop(canary, StopReasons.CanaryNotNeeded);
        }
    }

    // Until the new version is healthy in as many places as it wants, the old one keeps its count, though the new one may want fewer.
    private void KeepWhatWorks(AllocationSets sets, IReadOnlyList<Allocation> allocations)
    {
        if (!sets.HasOtherVersions || deployments.WorkingVersionOf(group, allocations) is not { } working) return;
        if (sets.Keep.Count(a => !IsOutdated(a) && WorkingVersion.Works(a)) >= _count) return;
        _working = working;
        _kept = Math.Max(_count, CountOf(working));
    }

    private int CountOf(Job version) => version.GroupNamed(group.Name)!.Count ?? 1;

    // Returns how many canaries there are, with those that are placed again.
    private int KeepCanaries(AllocationSets canaries)
    {
        _ignored += canaries.Keep.Count;
        foreach (var failed in canaries.RescheduleNow) PlaceAgain(failed, null, canary: true);
        foreach (var moving in canaries.Migrate)
        {
            _slots.Add(new PlacementSlot(moving.NameIndex, moving.Id, Canary: true, InDeployment: _deployment));
            StopMoving(moving);
        }

        return canaries.Keep.Count + canaries.RescheduleNow.Count + canaries.Migrate.Count + canaries.Waiting.Count;
    }

    private IEnumerable<int> Names(AllocationSets sets, List<(Allocation Allocation, string Reason)> lost)
    {
        var filling = sets.Keep.Concat(sets.Migrate).Concat(sets.RescheduleNow).Concat(lost.Select(l => l.Allocation)).Concat(sets.Waiting.Select(w => w.Allocation));
        if (group.Disconnect?.Replace == false) filling = filling.Concat(sets.Unknown).Concat(sets.Disconnecting);
        return filling.Select(a => a.NameIndex);
    }

    // The places left for what was lost, and what was lost for them.
    private List<(Allocation Allocation, string Reason)> Replaceable(AllocationSets sets)
    {
        var room = _kept - Filled(sets);
        var gone = sets.Lost.Concat(sets.Disconnecting.Where(_ => group.Disconnect?.Replace != false).Select(a => (Allocation: a, Reason: StopReasons.Disconnected)));
        return [.. gone.OrderBy(l => l.Allocation.NameIndex).Take(Math.Max(room, 0))];
    }

    private static IEnumerable<Allocation> Leaving(AllocationSets sets, List<(Allocation Allocation, string Reason)> lost) =>
        sets.RescheduleNow.Concat(sets.Migrate).Concat(lost.Select(gone => gone.Allocation));

    private int Filled(AllocationSets sets)
    {
        var unreplaced = group.Disconnect?.Replace == false ? sets.Unknown.Count + sets.Disconnecting.Count : 0;
        return sets.Keep.Count + sets.Migrate.Count + sets.RescheduleNow.Count + sets.Waiting.Count + unreplaced;
    }

    private void MarkDisconnected(AllocationSets sets)
    {
        foreach (var (allocation, reason) in sets.Lost)
        {
            // One that waited for its client was marked before.
            if (allocation.ClientStatus != AllocationClientStatus.Lost) draft.Stops.Add(new AllocationStop(allocation.Id, reason, AllocationClientStatus.Lost));
        }

        MarkWaiting(sets.Waiting.FindAll(w => w.Allocation.ClientStatus != AllocationClientStatus.Lost));
        if (sets.Disconnecting.Count == 0) return;

        EvaluationId? timeout = sets.FirstTimeout is { } first ? draft.FollowUp(EvaluationTriggers.MaxDisconnectTimeout, first) : null;
        foreach (var allocation in sets.Disconnecting)
        {
            draft.Stops.Add(new AllocationStop(allocation.Id, StopReasons.Disconnected, AllocationClientStatus.Unknown, AllocationDesiredStatus.Run, timeout));
        }
    }

    private void MarkWaiting(List<(Allocation Allocation, DateTimeOffset Until)> waiting)
    {
        if (waiting.Count == 0) return;
        var followUp = draft.FollowUp(EvaluationTriggers.RetryFailedAlloc, waiting.Max(w => w.Until));
        foreach (var (allocation, _) in waiting)
        {
            draft.Stops.Add(new AllocationStop(allocation.Id, StopReasons.LostLater, AllocationClientStatus.Lost, FollowUp: followUp));
        }
    }

    private void StopWithdrawnMoves(AllocationSets sets)
    {
        foreach (var original in sets.Keep.FindAll(kept => kept is { Terminal: false, Moves: [.., { Failure: not null }] }))
        {
            var move = original.Moves![^1];
            var replacement = sets.Keep.Find(next => next.PreviousAllocation == original.Id && next.NodeId == move.Target);
            if (replacement is null) continue;
            sets.Keep.Remove(replacement);
            sets.RescheduleLater.RemoveAll(later => later.Allocation.Id == replacement.Id);
            Stop(replacement, $"the move to this node was withdrawn, because {move.Failure}");
        }
    }

    // The node came back while a replacement runs: one of the two goes, by the group's choice.
    private void PickReconnected(AllocationSets sets)
    {
        if ((group.Disconnect ?? (group.MaxClientDisconnect is null ? null : new DisconnectStrategy())) is not { } strategy) return;
        foreach (var replacement in sets.Keep.FindAll(a => a.PreviousAllocation is not null))
        {
            if (!sets.Keep.Contains(replacement) || Original(sets, replacement) is not { } original) continue;
            var loser = KeepsOriginal(strategy, original, replacement) ? replacement : original;
            sets.Keep.Remove(loser);
            Stop(loser, StopReasons.Reconnected);
        }
    }

    // A replacement may have been replaced in turn: what it goes back to may be several steps away.
    private static Allocation? Original(AllocationSets sets, Allocation replacement)
    {
        const int MostSteps = 32;
        var current = replacement.PreviousAllocation;
        for (var step = 0; step < MostSteps && current is { } id; step++)
        {
            if (sets.Keep.Find(a => a.Id == id) is { } original) return original;
            current = sets.FindEnded(id)?.PreviousAllocation;
        }

        return null;
    }

    private static bool KeepsOriginal(DisconnectStrategy strategy, Allocation original, Allocation replacement)
    {
        // The old version does not come back.
        if (original.JobVersion < replacement.JobVersion) return false;
        // What does not run (yet, or well) is no better than what does.
        if (original.ClientStatus == AllocationClientStatus.Running && replacement.ClientStatus != AllocationClientStatus.Running && strategy.Reconcile != "keep_replacement") return true;
        return strategy.Reconcile switch
        {
            "keep_replacement" => false,
            "longest_running" => StartedAt(original) <= StartedAt(replacement),
            "keep_original" => true,
            _ => Score(original) >= Score(replacement),
        };
    }

    // Of what is too many those go first that move anyway, then second holders of a name, then the highest names.
    private void StopExcess(AllocationSets sets)
    {
        var excess = Filled(sets) - _kept;
        if (excess <= 0) return;

        foreach (var moving in sets.Migrate.OrderByDescending(a => a.NameIndex).Take(excess).ToList())
        {
            sets.Migrate.Remove(moving);
            Stop(moving, StopReasons.NotNeeded);
            excess--;
        }

        // While a rollout replaces what works, what has failed may be all that there is of the new version. One is enough to continue it.
        var spared = _working is null ? null : sets.RescheduleNow.Where(a => !IsOutdated(a)).MinBy(a => a.NameIndex);
        foreach (var failed in sets.RescheduleNow.Where(a => a.Id != spared?.Id).OrderByDescending(a => a.NameIndex).Take(excess).ToList())
        {
            sets.RescheduleNow.Remove(failed);
            Stop(failed, StopReasons.NotNeeded);
            excess--;
        }

        if (excess == 0) return;
        var firstHolders = sets.Keep
            .GroupBy(a => a.NameIndex)
            .Select(g => g.OrderByDescending(a => a.JobVersion).ThenBy(a => a.CreateIndex).ThenBy(a => a.Id).First().Id)
            .ToHashSet();
        // While a rollout replaces what works, that goes last. Otherwise what is too many is of an older version.
        // Where an automatic increase has failed, the instances that work stay, whatever their indexes. Replacements run without a verdict on their health.
        var order = sets.Keep
            .OrderBy(a => _working is not null && WorkingVersion.Works(a))
            .ThenBy(a => !IsOutdated(a))
            .ThenBy(a => a.ClientStatus != AllocationClientStatus.Failed)
            .ThenBy(a => firstHolders.Contains(a.Id))
            .ThenBy(a => ScaledCounts.HasPolicy(group) && a.Serves())
            .ThenBy(a => ScaledCounts.HasPolicy(group) && WorkingVersion.Works(a))
            .ThenBy(a => ScaledCounts.HasPolicy(group) && a.ClientStatus == AllocationClientStatus.Running)
            .ThenByDescending(a => a.NameIndex)
            .ThenBy(a => a.JobVersion)
            .ThenByDescending(a => a.CreateIndex)
            .ThenBy(a => a.Id);
        foreach (var surplus in SpareLastServing([.. order], excess))
        {
            sets.Keep.Remove(surplus);
            sets.RescheduleLater.RemoveAll(l => l.Allocation.Id == surplus.Id);
            excess--;
            // What a batch job has done already needs no stop.
            if (!AllocationSets.Succeeded(surplus)) Stop(surplus, StopReasons.NotNeeded);
        }

        foreach (var failed in sets.RescheduleNow.OrderByDescending(a => a.NameIndex).Take(excess).ToList())
        {
            sets.RescheduleNow.Remove(failed);
            Stop(failed, StopReasons.NotNeeded);
        }
    }

    // An instance with a volume stands for its data, so another one cannot stay in its place.
    private List<Allocation> SpareLastServing(List<Allocation> order, int excess)
    {
        var isLosingAll = job.Type == JobTypes.Service && group.Volumes.Values.All(volume => !volume.PerAlloc)
            && excess < order.Count && !order.Skip(excess).Any(Serving.Serves);
        var spared = isLosingAll ? order.FindLast(a => a.Serves() && WorkingVersion.HasWorked(a)) : null;
        return [.. order.Where(a => a.Id != spared?.Id).Take(excess)];
    }

    private void Update(AllocationSets sets)
    {
        // Most evaluations find all of one version: then each is looked at once, above.
        var older = sets.HasOtherVersions ? sets.Keep.FindAll(a => a.JobVersion != job.Version) : [];
        _ignored += sets.Keep.Count - older.Count;
        var distinct = older.Count > 0 ? deployments.Distinct(group) : null;
        foreach (var allocation in older.OrderBy(a => a.NameIndex))
        {
            var reason = TasksUpdated.Reason(input.FindVersion(allocation.JobVersion), job, group.Name);
            if (reason is null && !allocation.Terminal) reason = deployments.NodeReason(allocation, group) ?? distinct?.Reason(allocation);
            if (reason is not null)
            {
                _destructive.Add(allocation);
                draft.DestructiveReasons[allocation.Id] = reason;
            }
            else if (allocation.Terminal)
            {
                // What has ended (batch: succeeded; service: failed for good) has nothing to take.
                _ignored++;
            }
            else
            {
                distinct?.Add(allocation);
                draft.InPlace.Add(allocation.Id);
                _inPlace++;
            }
        }

        // What does not work anyway is replaced first: it costs nothing.
        if (_working is not null || !_destructive.TrueForAll(IsOutdated)) _destructive.Sort((a, b) => RankOf(a).CompareTo(RankOf(b)));

        static (bool, bool, int) RankOf(Allocation allocation) => (WorkingVersion.Works(allocation), allocation.Serves(), allocation.NameIndex);
    }

    private void PlaceCanaries(int wanted, NameIndexes names)
    {
        // Canaries take the names of what they will replace.
        var taken = 0;
        foreach (var old in _destructive.Take(wanted))
        {
            _slots.Add(new PlacementSlot(old.NameIndex, Canary: true, InDeployment: _deployment));
            taken++;
        }

        for (; taken < wanted; taken++) _slots.Add(new PlacementSlot(names.Next(), Canary: true, InDeployment: _deployment));
        _canaries = wanted;
    }

    private void PlaceMissing(AllocationSets sets, List<(Allocation Allocation, string Reason)> lost, NameIndexes names, bool isHeld)
    {
        var vacant = Math.Max((_working is null ? 0 : Math.Min(CountOf(_working), _kept)) - Filled(sets) - lost.Count, 0);
        var missing = Math.Max(_count - Filled(sets) - lost.Count, 0);
        var changing = _destructive.Count + sets.Migrate.Count + sets.RescheduleNow.Count + lost.Count + missing + vacant;
        _steps = deployments.Limit(group, Staying(sets), changing, isHeld);
        _steps -= Leaving(sets, lost).Count(gone => !IsOutdated(gone));

        _current = sets.Keep.Count - _destructive.Count + sets.Waiting.Count;
        foreach (var failed in sets.RescheduleNow.OrderBy(a => a.NameIndex))
        {
            PlaceAgain(failed, VersionFor(failed), canary: false);
            _placed++;
        }

        foreach (var (gone, _) in lost)
        {
            Place(new PlacementSlot(gone.NameIndex, gone.Id, PreferredNode: Preferred(gone)), VersionFor(gone));
            _placed++;
        }

        foreach (var moving in sets.Migrate.OrderBy(a => a.NameIndex))
        {
            Place(SlotOfMigration(moving), VersionFor(moving));
            _migrated++;
            if (!CanHandOver(moving) || moving.ClientStatus != AllocationClientStatus.Running) StopMoving(moving);
        }

        // A deployment that is held, has failed or waits for its promotion or for other groups brings nothing new; what was lost is another matter.
        if (deployments.MayAdd && !isHeld)
        {
            // Where the working version had a place, the new one takes its turn as with other replacements. What is added waits for nothing.
            var added = Math.Max(missing - vacant, 0);
            var turns = Math.Max(Math.Min(Math.Min(vacant, _count - _current - added), _steps), 0);
            var fresh = 0;
            _slots.EnsureCapacity(_slots.Count + added + turns);
            for (; fresh < added + turns; fresh++)
            {
                // A version that lowers the count has no use for the highest names.
                if (fresh >= added && names.Peek() >= _count) break;
                Place(NewSlot(names), null);
            }

            _steps -= fresh;
            vacant -= fresh;

            // What the next steps place counts as well: a plan tells the total.
            _placed += Math.Max(fresh, missing - Math.Max(vacant, 0));
        }
        else if (deployments.MayAdd && !deployments.IsCanarying(group.Name))
        {
            _placed += Math.Max(missing - vacant, 0);
        }
        else if (!deployments.MayAdd && vacant == 0 && HasDataOnNodes())
        {
            ReturnToVolumes(sets, taken: [.. Names(sets, lost)], missing);
        }

        for (; vacant > 0; vacant--)
        {
            Place(NewSlot(names), _working!.Version);
            _placed++;
        }

        Replace(sets);
    }

    // An instance whose node no longer fits runs the same tasks as the new version, but its health says nothing about the rollout.
    private IEnumerable<Allocation> Staying(AllocationSets sets) =>
        _destructive.Count == 0 ? sets.Keep : sets.Keep.Where(kept => !IsOutdated(kept) && !draft.DestructiveReasons.ContainsKey(kept.Id));

    // A failover, a move or a restore ends an instance before its volume is ready for the next one. That one only replaces it, so no deployment holds it.
    private void ReturnToVolumes(AllocationSets sets, HashSet<int> taken, int missing)
    {
        foreach (var gone in sets.FindUnreplaced().Where(ended => !taken.Contains(ended.NameIndex)).Take(missing))
        {
            var version = IsOutdated(gone) ? input.FindVersion(gone.JobVersion)?.Version : null;
            Place(new PlacementSlot(gone.NameIndex, gone.Id), version);
            _placed++;
        }
    }

    // An allocation that a drain stops at its deadline may go anywhere.
    private PlacementSlot SlotOfMigration(Allocation moving)
    {
        var slot = new PlacementSlot(moving.NameIndex, moving.Id);
        if (moving.CurrentMove() is not { } move) return slot;
        var mustLeave = DrainRules.IsOverdue(input.FindNode(moving.NodeId)?.Drain, group, input.Now);
        return mustLeave ? slot : slot with { RequiredNode = move.Target, IsMove = true };
    }

    private PlacementSlot NewSlot(NameIndexes names)
    {
        var name = names.Next();
        return new PlacementSlot(name, _ending.TryGetValue(name, out var ending) ? ending : null);
    }

    private void Replace(AllocationSets sets)
    {
        var changing = Math.Max(Math.Min(_steps, _count - _current), 0);
        if (changing == 0 || _destructive.Count == 0) return;

        var replaceable = _destructive.Select(a => a.Id).ToHashSet();
        var held = sets.Keep.Where(a => !replaceable.Contains(a.Id)).Select(a => a.NameIndex).Concat(_slots.Concat(_olderSlots.Values.SelectMany(s => s)).Select(s => s.NameIndex)).ToHashSet();
        var running = _destructive.Select(a => a.NameIndex).ToHashSet();
        Queue<int>? free = null;

        // The steps limit how many try the new version at a time. The budget also counts what is unavailable for other reasons.
        var budget = deployments.BudgetOf(group, sets.Keep);
        foreach (var old in budget?.Order(_destructive) ?? _destructive)
        {
            if (changing == 0) break;

            // A promoted canary has the name of an old allocation, which is replaced and not stopped when the version also raises the count.
            // A version that lowers the count numbers its allocations from 0, too.
            var name = old.NameIndex;
            if (name >= _count || held.Contains(name))
            {
                // Best one that nothing has any more: what is being stopped still runs.
                free ??= new Queue<int>(Enumerable.Range(0, _count).Where(n => !held.Contains(n) && !running.Contains(n)).OrderBy(_ending.ContainsKey));

                // The other old ones have all names that the version needs. This one is stopped when they are replaced.
                if (!free.TryDequeue(out name)) continue;
            }

            if (budget?.TryTake(old) == false) break;
            changing--;
            held.Add(name);
            _slots.Add(new PlacementSlot(name, old.Id, PreferredNode: Preferred(old), InDeployment: _deployment));
            draft.StopIfReplaced(old, StopReasons.Updated);
            _updated++;

            // One that failed and waits for its delay is replaced by this, and must not be once more when the delay is over.
            sets.RescheduleLater.RemoveAll(l => l.Allocation.Id == old.Id);
        }
    }

    private bool IsOutdated(Allocation allocation) => deployments.IsOutdated(allocation.JobVersion, group);

    // What replaces an allocation has the job's version if that may take one more place now, or else the one that works; null: the job's.
    private ulong? VersionFor(Allocation gone)
    {
        if (!IsOutdated(gone)) return null;

        // The start order holds for the job's version even where no other has worked.
        if (_working is null) return _waitsForOthers ? input.FindVersion(gone.JobVersion)?.Version : null;
        if (_steps > 0)
        {
            _steps--;
            return null;
        }

        return WorkingVersion.HasWorked(gone) && input.FindVersion(gone.JobVersion) is not null ? gone.JobVersion : _working.Version;
    }

    private void Place(PlacementSlot slot, ulong? version)
    {
        if (version is not { } older)
        {
            _slots.Add(slot with { InDeployment = _deployment });
            _current++;
            return;
        }

        if (!_olderSlots.TryGetValue(older, out var slots)) _olderSlots[older] = slots = [];
        slots.Add(slot);
    }

    private void PlaceAgain(Allocation ended, ulong? version, bool canary)
    {
        var failed = ended.ClientStatus == AllocationClientStatus.Failed;
        var delay = RescheduleRules.PolicyOf(job, group) is { } policy ? RescheduleRules.NextDelay(ended, policy) : TimeSpan.Zero;
        var slot = new PlacementSlot(
            ended.NameIndex,
            ended.Id,
            failed ? [.. ended.Reschedules.Select(r => r.PreviousNode).Append(ended.NodeId).Distinct()] : null,
            PreferredNode: Preferred(ended),
            Canary: canary,
            Reschedule: new RescheduleEvent(input.Now, ended.Id, ended.NodeId, delay));
        Place(slot, version);
        draft.StopIfReplaced(ended, failed ? StopReasons.Rescheduled : StopReasons.Ended);
    }

    // They run beside the group's count, like canaries.
    private List<Allocation> TakeHandovers(AllocationSets sets)
    {
        var handingOver = sets.Migrate.FindAll(moving => CanHandOver(moving) && sets.HasSuccessorOf(moving));
        sets.Migrate.RemoveAll(handingOver.Contains);
        return handingOver;
    }

    private void FinishHandovers(AllocationSets sets, List<Allocation> handingOver)
    {
        foreach (var moving in handingOver)
        {
            var readyAt = sets.Keep.Where(next => next.IsSuccessorOf(moving)).Min(ReadyAt);
            if (readyAt > input.Now) draft.FollowUp(EvaluationTriggers.AllocStop, readyAt.Value);
            if (readyAt <= input.Now) Stop(moving, StopReasons.OfMigration(input.FindNode(moving.NodeId), moving));
            else if (!sets.HasSuccessorOf(moving)) Stop(moving, StopReasons.NotNeeded);
            else _ignored++;
        }
    }

    /// <summary>When a successor can take over, or null if that is not known yet.</summary>
    private DateTimeOffset? ReadyAt(Allocation successor)
    {
        if (!successor.Serves()) return null;
        if (WorkingVersion.Works(successor)) return input.Now;

        // A negative verdict is final, although a slow program may serve later. One that keeps crashing does not run this long.
        return successor.Health is null ? null : successor.TaskStates.Values.Max(task => task.StartedAt) + RecoveryTime;
    }

    private bool CanHandOver(Allocation moving)
    {
        if (moving.StopRequested || !Overlap.IsAllowed(job, group) || moving.HoldsDatabase()) return false;
        var node = input.FindNode(moving.NodeId);
        return !DrainRules.IsOverdue(node?.Drain, group, input.Now) && StopReasons.OfAddress(node, moving) is null;
    }

    // Until its deadline a drain waits for a place elsewhere; what a user stops goes at once.
    private void StopMoving(Allocation moving)
    {
        var node = input.FindNode(moving.NodeId);
        var reason = StopReasons.OfAddress(node, moving) ?? StopReasons.OfMigration(node, moving);
        if (moving.StopRequested || DrainRules.IsOverdue(node?.Drain, group, input.Now)) draft.Stops.Add(new AllocationStop(moving.Id, reason));
        else draft.StopIfReplaced(moving, reason);
    }

    // A sticky disk's data is on its node.
    private NodeId? Preferred(Allocation old) => group.EphemeralDisk is { Sticky: true } or { Migrate: true } ? old.NodeId : null;

    private bool HasDataOnNodes() => group.Volumes.Count > 0 || input.FindDatabaseHomes(job, group).Count > 0;

    // An instance waits for the node with its data, whether or not it replaces an allocation.
    private List<PlacementSlot> AtHome(List<PlacementSlot> slots, TaskGroup placed)
    {
        var databases = input.FindDatabaseHomes(job, placed);
        if (placed.Volumes.Count + databases.Count == 0) return slots;
        return slots.ConvertAll(slot => slot with { RequiredNode = FindHome(slot) ?? slot.RequiredNode });

        NodeId? FindHome(PlacementSlot slot)
        {
            if (databases.TryGetValue(slot.NameIndex, out var home)) return home;
            return placed.Volumes.Count == 0 ? null : input.FindHome(new VolumeUser(job, placed, slot.NameIndex));
        }
    }

    private void Finish(AllocationSets sets)
    {
        if (_slots.Count > 0) draft.Groups.Add(new GroupPlacement(group.Name, AtHome(_slots, group)));
        foreach (var (version, slots) in _olderSlots)
        {
            var older = input.FindVersion(version)?.TaskGroups.FirstOrDefault(known => known.Name == group.Name) ?? group;
            draft.Groups.Add(new GroupPlacement(group.Name, AtHome(slots, older), version));
        }

        draft.Desired[group.Name] = new DesiredUpdates(
            Ignore: _ignored + (_destructive.Count - _updated),
            Place: _placed,
            Migrate: _migrated,
            Stop: _stopped + sets.Lost.Count(l => l.Allocation.ClientStatus != AllocationClientStatus.Lost),
            InPlaceUpdate: _inPlace,
            DestructiveUpdate: _updated,
            Canary: _canaries,
            RescheduleNow: sets.RescheduleNow.Count,
            RescheduleLater: sets.RescheduleLater.Count,
            Disconnect: sets.Disconnecting.Count);
    }

    private void Stop(Allocation allocation, string reason)
    {
        draft.Stops.Add(new AllocationStop(allocation.Id, reason));
        _ending[allocation.NameIndex] = allocation.Id;
        _stopped++;
    }

    private static DateTimeOffset StartedAt(Allocation allocation)
    {
        DateTimeOffset? first = null;
        foreach (var (_, task) in allocation.TaskStates)
        {
            if (task.StartedAt is { } started && (first is null || started < first)) first = started;
        }

        return first ?? DateTimeOffset.MaxValue;
    }

    private static double Score(Allocation allocation) =>
        allocation.Metrics?.ScoreMetaData.FirstOrDefault(s => s.NodeId == allocation.NodeId)?.NormScore ?? 0;
}

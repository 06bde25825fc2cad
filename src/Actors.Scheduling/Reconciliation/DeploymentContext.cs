using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Scheduling.Deployments;
using Actors.Scheduling.Feasibility;
using Actors.State.Jobs;
using Actors.State.Previews;

namespace Actors.Scheduling.Reconciliation;

/// <summary>The rollout of the job's version: the deployment that is under way, or the one that begins with this plan.</summary>
internal sealed class DeploymentContext
{
    private const int MostVersions = 1000;

    private static readonly TimeSpan DefaultProgressDeadline = TimeSpan.FromMinutes(10);

    private readonly ReconcileInput _input;
    private readonly Job _job;
    private readonly Deployment? _current;
    private readonly bool _succeeded;
    private readonly bool _countsChanged;
    private readonly bool _hasOrder;
    private readonly Dictionary<string, DeploymentGroup> _beginning = new(StringComparer.Ordinal);
    private readonly Dictionary<string, DeploymentGroup> _adjusted = new(StringComparer.Ordinal);
    private readonly Dictionary<string, GroupRequirements> _requirements = new(StringComparer.Ordinal);
    private readonly Dictionary<(ulong Version, string Group), bool> _outdated = [];
    private DeploymentId? _beginningId;
    private OrderGate? _order;

    public DeploymentContext(ReconcileInput input, Job job, Draft draft)
    {
        (_input, _job, _hasOrder) = (input, job, OrderGate.Applies(job));
        if (input.Deployment is not { } latest) return;

        var sameVersion = latest.JobVersion == job.Version && job.Stop != true;
        if (sameVersion)
        {
            _succeeded = latest.Status == DeploymentStatus.Successful;
            if (!_succeeded) _current = latest;
            return;
        }

        if (latest.Active && CanContinue(latest))
        {
            (_current, _countsChanged) = (WithCounts(latest, job), true);
        }
        else if (latest.Active)
        {
            var why = job.Stop == true ? DeploymentDescriptions.JobStopped : DeploymentDescriptions.NewerVersion;
            draft.DeploymentUpdates.Add(new DeploymentStatusUpdate(latest.Id, DeploymentStatus.Cancelled, why));
        }
    }

    /// <summary>Nothing may be replaced: it is paused or has failed.</summary>
    public bool IsHeld => _current?.Status is DeploymentStatus.Paused or DeploymentStatus.Failed or DeploymentStatus.Pending || (_beginningId is not null && TakesTurns);

    /// <summary>What is missing may be placed. A deployment that failed says nothing against a version that worked before, or for which there was only no room.</summary>
    public bool MayAdd => !IsHeld || (_current is { Status: DeploymentStatus.Failed } failed && (_job.Stable == true || LackedRoom(failed)));

    /// <summary>The rollout begins only when its turn among the job's regions has come.</summary>
    private bool TakesTurns => _job is { Type: JobTypes.Service, Multiregion.Rollout.Length: > 0 };

    /// <summary>The deployment that begins, or the one under way where what is wanted of it changed; or null.</summary>
    public Deployment? Planned
    {
        get
        {
            if (_beginningId is { } id) return Beginning(id);
            if (_adjusted.Count == 0) return _countsChanged ? _current : null;
            var groups = new SortedDictionary<string, DeploymentGroup>(_current!.TaskGroups.ToDictionary(), StringComparer.Ordinal);
            foreach (var (name, group) in _adjusted) groups[name] = group;
            return _current with { TaskGroups = groups };
        }
    }

    /// <summary>The deployment that new allocations of a group are part of, or null.</summary>
    public DeploymentId? IdFor(string group)
    {
        if (_beginning.ContainsKey(group)) return _beginningId;
        return _current is { Active: true } && _current.TaskGroups.ContainsKey(group) ? _current.Id : null;
    }

    /// <summary>Whether the rollout of a group waits for what its <c>meta.after</c> names.</summary>
    public bool WaitsForOthers(TaskGroup group)
    {
        if (!_hasOrder || IdFor(group.Name) is null) return false;
        _order ??= new OrderGate(_job, _current, _input.Allocations, IsOutdated, _input.ReadySince);
        return _order.WaitsFor(group).Any();
    }

    /// <summary>Canaries of the group run (or are to run) and wait to be promoted.</summary>
    public bool IsCanarying(string group) => GroupOf(group) is { DesiredCanaries: > 0, Promoted: false };

    /// <summary>An allocation is a canary of the deployment under way.</summary>
    public bool IsCanary(Allocation allocation) => allocation.Canary && _current is not null && allocation.DeploymentId == _current.Id;

    /// <summary>Whether an allocation is a canary of a deployment that ended without promoting it.</summary>
    public bool IsStaleCanary(Allocation allocation)
    {
        if (!allocation.Canary || allocation.DeploymentId is not { } id) return false;
        var deployment = _current?.Id == id ? _current : _input.FindDeployment(id);
        var over = deployment is null ? allocation.JobVersion != _job.Version : !deployment.Active || deployment.Id != _current?.Id;
        return over && deployment?.TaskGroups.GetValueOrDefault(allocation.TaskGroup)?.Promoted != true;
    }

    /// <summary>Whether a stale canary became healthy, and no person has rejected its version.</summary>
    public bool MayStandIn(Allocation canary) => WorkingVersion.HasWorked(canary) && canary.DeploymentId is { } id
        && _input.FindDeployment(id)?.StatusDescription.StartsWith(DeploymentDescriptions.MarkedAsFailed, StringComparison.Ordinal) == false;

    /// <summary>The version that works while the rollout of the job's own has not succeeded; null: nothing has to be kept running for it.</summary>
    public Job? WorkingVersionOf(TaskGroup group, IReadOnlyList<Allocation> allocations)
    {
        if (_succeeded || !UsesDeployment(group) || group.Count == 0) return null;
        return WorkingVersion.Find(allocations, version => IsOutdated(version, group)) is { } found ? _input.FindVersion(found) : null;
    }

    /// <summary>The last version that worked, if its group had scaled to zero and the job's own has yet to prove itself with canaries; else null.</summary>
    public Job? SleepingVersionOf(TaskGroup group)
    {
        var isUntested = !_succeeded && _job.Stable != true && (GroupOf(group.Name) is null || IsCanarying(group.Name));
        if (!isUntested || !UsesDeployment(group) || group.Update!.Canary is not > 0 || !ScaledCounts.MaySleep(group)) return null;
        for (var version = _job.Version; version > 0 && _job.Version - version < MostVersions;)
        {
            if (_input.FindVersion(--version) is not { Stable: true } stable) continue;

            // That version has never run its programs, and they would start before their migrations.
            if (PreviewSeeding.IsPending(stable)) return null;
            return stable is { Stop: not true } && stable.GroupNamed(group.Name) is { Count: 0 } && IsOutdated(version, group) ? stable : null;
        }

        return null;
    }

    /// <summary>Whether allocations of a version must be replaced to take the job's: what runs the same tasks has the same faults.</summary>
    public bool IsOutdated(ulong version, TaskGroup group)
    {
        if (version == _job.Version) return false;
        if (!_outdated.TryGetValue((version, group.Name), out var outdated))
        {
            outdated = WorkingVersion.IsOutdated(_input.FindVersion(version), _job, group);
            _outdated[(version, group.Name)] = outdated;
        }

        return outdated;
    }

    /// <summary>Begins the group's rollout if its version is new.</summary>
    /// <param name="allocations">Its allocations, of all versions.</param>
    /// <param name="destructive">How many must be replaced.</param>
    /// <param name="inPlace">How many take the version as they run.</param>
    /// <param name="total">How many are wanted in all, without those that have the version from an earlier rollout.</param>
    /// <returns>Whether it begins with canaries.</returns>
    public bool Begin(TaskGroup group, IReadOnlyList<Allocation> allocations, int destructive, int inPlace, int total)
    {
        if (!UsesDeployment(group) || total == 0) return false;
        if (GroupOf(group.Name) is { } known)
        {
            // Nodes come and go under a system job while it is rolled out.
            if (_current is { Active: true } && known.DesiredTotal != total && _job.Type == JobTypes.System) _adjusted[group.Name] = known with { DesiredTotal = total };
            return false;
        }

        var updating = destructive > 0 || inPlace > 0;
        if (!updating && allocations.Any(a => a.JobVersion == _job.Version)) return false;

        // One deployment for all groups of a version: a group that joins later waits for the next.
        if (_current is { Active: true }) return false;

        var update = group.Update!;
        var canaries = CanariesOf(update, destructive);

        // A canary would start while the old instance still has the database.
        if (canaries > 0 && _input.FindDatabaseHomes(_job, group).Count > 0) canaries = 0;
        _beginningId ??= DeploymentId.From(_input.NewId());
        var deadline = update.ProgressDeadline ?? DefaultProgressDeadline;
        _beginning[group.Name] = new DeploymentGroup
        {
            // More allocations of a version that works are no reason to give it up.
            AutoRevert = update.AutoRevert == true && _job.Stable != true,
            AutoPromote = canaries > 0 && (update.AutoPromote ?? false),
            Promoted = false,
            DesiredCanaries = canaries,
            DesiredTotal = total,
            ProgressDeadline = deadline,
        };
        return canaries > 0;
    }

    // A system job's canaries are a share of the nodes that are to be updated, in percent, at least one node.
    private int CanariesOf(UpdateStrategy update, int destructive)
    {
        if (destructive == 0 || update.Canary is not (> 0 and var canary)) return 0;
        return _job.Type == JobTypes.System ? (int)Math.Min(destructive, (((long)canary * destructive) + 99) / 100) : canary;
    }

    private Deployment Beginning(DeploymentId id) => new()
    {
        Id = id,
        JobId = _input.Evaluation.JobId,
        JobVersion = _job.Version,
        JobModifyIndex = _job.JobModifyIndex,
        JobCreateIndex = _job.CreateIndex,
        Status = TakesTurns ? DeploymentStatus.Pending : DeploymentStatus.Running,
        StatusDescription = TakesTurns ? DeploymentDescriptions.PendingForPeer : DeploymentDescriptions.OfRunning(_beginning.Values),
        IsMultiregion = TakesTurns,
        TaskGroups = new SortedDictionary<string, DeploymentGroup>(_beginning, StringComparer.Ordinal),
        EvaluationId = _input.Evaluation.Id,
        CreateTime = _input.Now,
        ModifyTime = _input.Now,
    };

    /// <summary>How many canaries are missing.</summary>
    /// <param name="places">How many allocations are to take the version.</param>
    public int CanariesToPlace(TaskGroup group, int existing, int places)
    {
        if (IsHeld || places == 0 || GroupOf(group.Name) is not { DesiredCanaries: > 0, Promoted: false } state) return 0;
        return Math.Max(state.DesiredCanaries - existing, 0);
    }

    /// <summary>How many more allocations may take the job's version now: <c>max_parallel</c> less those that have it and are not healthy (yet).</summary>
    /// <param name="updated">Allocations that have the version, or take it in place.</param>
    /// <param name="changing">How many others want a place; 0: there is nothing to limit.</param>
    /// <param name="isWaiting">The rollout waits for its canaries, or for other groups.</param>
    public int Limit(TaskGroup group, IEnumerable<Allocation> updated, int changing, bool isWaiting)
    {
        if (!UsesDeployment(group) || changing == 0) return int.MaxValue;
        if (IsHeld || isWaiting) return 0;

        // With canaries, max_parallel counts instances that already have a replacement.
        var lacksCanaries = GroupOf(group.Name) is { Promoted: true } known && known.PlacedCanaries.Count < known.DesiredCanaries;
        var limit = lacksCanaries && _job.Type == JobTypes.Service ? 1 : group.Update!.MaxParallel ?? 1;
        var pause = PauseOf(group.Update) - RescheduleRules.Window;
        foreach (var allocation in updated)
        {
            if (allocation.Health is { Healthy: false }) return 0;
            if (!WorkingVersion.Works(allocation)) limit--;
            if (pause > TimeSpan.Zero && IsOfSet(allocation, _current?.Id) && allocation.CreateTime + pause > _input.Now) return 0;
        }

        return Math.Max(limit, 0);
    }

    /// <summary>The budget from which a rollout takes instances, or null if the group replaces all at once.</summary>
    public DisruptionBudget? BudgetOf(TaskGroup group, IEnumerable<Allocation> instances) =>
        UsesDeployment(group) ? new DisruptionBudget(Disruption.Update, _job, group, instances, _input.FindNode, _input.Now) : null;

    /// <summary>The least time between two sets of replacements.</summary>
    public static TimeSpan PauseOf(UpdateStrategy? update) => update is { StaggerIsDefault: false, Stagger: { } stagger } ? stagger : TimeSpan.Zero;

    /// <summary>Whether an allocation was placed by a set of a deployment, not to replace one that failed since.</summary>
    public static bool IsOfSet(Allocation allocation, DeploymentId? deployment) => allocation.DeploymentId == deployment && allocation.Reschedules.Count == 0;

    /// <summary>Why the node that an allocation runs on doesn't fit the new version; null: it does.</summary>
    public string? NodeReason(Allocation allocation, TaskGroup group)
    {
        if (_input.FindNode(allocation.NodeId) is not { } node) return null;
        if (!JobScope.HasDatacenter(_job, node.Datacenter)) return $"its node's datacenter {node.Datacenter} is not among the job's";
        if (!JobScope.HasNodePool(_job, node.NodePool)) return $"its node's pool {node.NodePool} is not the job's";
        foreach (var check in Requirements(group).Checks)
        {
            if (!check.IsOnlyForNew && !check.Passes(node)) return $"its node does not fulfil {check.Needed} (it has {check.Had(node)})";
        }

        return null;
    }

    /// <summary>What of the job stays where it is beside the allocations of a group that are of older versions; null when the group asks for no distinct places.</summary>
    public DistinctPlaces? Distinct(TaskGroup group)
    {
        var wanted = Requirements(group);
        if (wanted.DistinctHosts == DistinctHostsScope.None && wanted.DistinctProperties.Count == 0) return null;

        // Of two groups that are in each other's way, the first one's allocations stay.
        var earlier = _job.TaskGroups.Select(g => g.Name).TakeWhile(name => name != group.Name).ToHashSet(StringComparer.Ordinal);
        var places = new DistinctPlaces(wanted, _input.FindNode);
        foreach (var allocation in _input.Allocations)
        {
            if (!allocation.Terminal && (allocation.JobVersion == _job.Version || earlier.Contains(allocation.TaskGroup))) places.Add(allocation);
        }

        return places;
    }

    private GroupRequirements Requirements(TaskGroup group)
    {
        if (!_requirements.TryGetValue(group.Name, out var wanted)) _requirements[group.Name] = wanted = new GroupRequirements(_job, group);
        return wanted;
    }

    /// <summary>Whether the deployment of an earlier version continues with the job's counts.</summary>
    private bool CanContinue(Deployment deployment)
    {
        if (_job.Stop == true || _input.FindVersion(deployment.JobVersion) is not { } before) return false;
        if (!JobDecisions.DiffersInCountsOnly(before, _job)) return false;

        // A group with a count of 0 gets no canary, so the deployment would wait until it fails.
        var canarying = deployment.TaskGroups.Where(group => group.Value is { DesiredCanaries: > 0, Promoted: false });
        return canarying.All(group => _job.GroupNamed(group.Key)!.Count != 0);
    }

    private bool UsesDeployment(TaskGroup group) => _job.Type is JobTypes.Service or JobTypes.System && group.Update is { } update && (update.MaxParallel ?? 1) > 0;

    private static bool LackedRoom(Deployment failed) =>
        failed.StatusDescription.StartsWith(DeploymentDescriptions.NoProgress, StringComparison.Ordinal) && failed.TaskGroups.Values.All(g => g.UnhealthyAllocs == 0 && g.HealthyAllocs >= g.PlacedAllocs);

    private static Deployment WithCounts(Deployment deployment, Job job) => deployment with
    {
        JobVersion = job.Version,
        JobModifyIndex = job.JobModifyIndex,
        TaskGroups = new SortedDictionary<string, DeploymentGroup>(
            deployment.TaskGroups.ToDictionary(g => g.Key, g => WithCount(g.Value, job, job.GroupNamed(g.Key)!)),
            StringComparer.Ordinal),
    };

    private static DeploymentGroup WithCount(DeploymentGroup deployed, Job job, TaskGroup group)
    {
        // On how many nodes a system job runs does not depend on its count.
        if (job.Type == JobTypes.System) return deployed;
        var count = group.Count ?? 1;

        // Where all is well so far, the clock starts anew with the next placement.
        var grows = count > deployed.DesiredTotal && deployed.HealthyAllocs >= deployed.PlacedAllocs;
        return deployed with { DesiredTotal = count, RequireProgressBy = grows ? null : deployed.RequireProgressBy };
    }

    private DeploymentGroup? GroupOf(string group)
    {
        if (_beginning.TryGetValue(group, out var beginning)) return beginning;
        return _current?.TaskGroups.GetValueOrDefault(group);
    }
}

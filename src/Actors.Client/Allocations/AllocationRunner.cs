using Actors.Client.Allocations.Hooks;
using Actors.Client.Services;
using Actors.Client.State;
using Actors.Client.Tasks;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Drivers;
using Akka.Actor;
using Akka.Event;

namespace Actors.Client.Allocations;

/// <summary>One allocation: lets its hooks prepare it, its tasks start and stop in order, tells the agent what it is.</summary>
internal sealed partial class AllocationRunner : ReceiveActor, IWithTimers
{
    /// <summary>The type of the event that says what must end before the tasks can start.</summary>
    private const string Waiting = "Waiting";

    private const int MaxActorFailures = 3;
    private static readonly TimeSpan RemoveRetry = TimeSpan.FromSeconds(2);

    private readonly ClientContext _context;
    private readonly AllocationOrigin _origin;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly CancellationTokenSource _life = new();
    private readonly CancellationTokenSource _unwanted = new();
    private readonly AllocationHooks _hooks = AllocationHooks.All();
    private readonly Dictionary<string, IActorRef> _runners = [];
    private readonly Dictionary<string, TaskState> _states = [];
    private readonly HashSet<string> _lookedFor = [];
    private readonly HashSet<string> _heldTasks = [];
    private readonly RegisteredAllocation _registered;
    private readonly AllocationHealth _health;
    private readonly AllocationServices _services;
    private readonly StartTrace _trace;
    private AllocationScope _scope;
    private KillTask? _stopping;
    private RestartPlan? _restart;
    private IActorRef? _awaitsStop;
    private int _actorFailures;
    private bool _stopAsked;
    private bool _timeIsUp;
    private bool _removing;
    private bool _ended;
    private bool _waited;
    private Task _turn = Task.CompletedTask;
    private readonly CheckRestarts _checkRestarts = new();
    private CheckMonitor? _checks;
    private bool _isToldUnhealthy;

    /// <summary>Its volume may have been restored on another node while the agent was away, so no task starts before <see cref="WritersMayStart"/>.</summary>
    private bool _awaitsServers;

    public AllocationRunner(ClientContext context, AllocationOrigin origin)
    {
        (_context, _origin) = (context, origin);
        var self = Self;
        _trace = new StartTrace(origin);
        _scope = new AllocationScope(context, origin.Allocation, origin.Job, GroupOf(origin.Job, origin.Allocation), origin.Node, origin.Region)
        {
            Tell = happened => self.Tell(new AllocationTold(happened)),
            Stop = kill => self.Tell(kill),
            Waits = reason => self.Tell(new AllocationWaits(reason)),
            Unwanted = _unwanted.Token,
            Trace = _trace.Id,
        };
        var volumes = Group.Volumes.Values.Where(request => request.IsHost()).Select(request => request.SourceFor(Allocation.NameIndex));
        _registered = new RegisteredAllocation(_scope.Directory, Group, [.. volumes], Self)
        {
            Allocation = Allocation,
            Names = _scope.Facts.Names,
        };
        _scope.Facts.Names.Follow(_scope);
        _scope.Facts.HasTasks = origin.Remembered?.Tasks.Count > 0;
        _health = new AllocationHealth(Group, origin.Remembered?.Acknowledged?.Health, context.Time.GetUtcNow());
        _services = new AllocationServices(_scope.Facts, origin.Remembered?.Acknowledged?.Services);
        _isToldUnhealthy = origin.Remembered?.Tasks.Values.Any(task => task.State.Events.LastOrDefault(e => e.Type is TaskEventTypes.AllocUnhealthy or TaskEventTypes.ChecksPass)?.Type == TaskEventTypes.AllocUnhealthy) == true;
        _awaitsServers = origin.Remembered is not null && Group.VolumesWrittenBy(Allocation.NameIndex).Any(context.Volumes.IsManaged);
        context.Registry.Set(Allocation.Id, _registered);

        Receive<WritersMayStart>(_ => StopAwaitingServers());
        Receive<AllocationReady>(_ => Ready());
        Receive<AllocationNotReady>(NotReady);
        Receive<AllocationWaits>(waits => Wait(waits.Reason));
        Receive<TaskChanged>(Changed);
        Receive<TaskWaits>(Waits);
        Receive<TaskLookedFor>(LookedFor);
        Receive<UpdateAllocation>(Update);
        Receive<RemoveAllocation>(remove => { (_removing, _scope.Facts.KeepLogs) = (true, remove.KeepLogs); StopAll(); RemoveWhenOver(); });
        Receive<RestartAllocation>(RestartTasks);
        Receive<StopForShutdown>(_ => HoldAllTasks());
        Receive<HoldTasksNow>(_ => HoldNextWave());
        Receive<SignalAllocation>(signal => ForTasks(signal.Task, runner => runner.Forward(new SignalTask(signal.Signal))));
        Receive<ShutdownDelayOver>(over => AfterLastRequests(over.Next));
        Receive<StopTasksNow>(_ => StopTasks(new KillTask(TaskEventTypes.Killing, "The allocation is stopped")));
        Receive<StopCutOff>(cutOff =>
        {
            if (_runners.Count > 0) StopTasks(new KillTask(TaskEventTypes.Killing, $"No server was reachable for {GoDuration.Format(cutOff.After)} (stop_on_client_after)", Fails: true));
        });
        Receive<KillTask>(StopTasks);
        Receive<AllocationTold>(Told);
        Receive<JudgeHealth>(_ => Tell());
        Receive<ChecksChanged>(Checked);
        Receive<CheckProbed>(RestartUnhealthy);
        Receive<TaskAddressFound>(found => { _services.AddressFound(found.Task, found.Address); Tell(); });
        Receive<CheckFails>(Unhealthy);
        Receive<RunTimeIsUp>(_ => { _timeIsUp = true; StopTasks(new KillTask(TaskEventTypes.Killing, TaskStates.OutOfTime)); });
        Receive<PostrunEnded>(PostrunOver);
        Receive<DirectoryRemoved>(Removed);
        Receive<Terminated>(TaskActorFailed);
        Receive<Done>(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private Allocation Allocation => _scope.Allocation;

    private TaskGroup Group => _scope.Group;

    private bool Over => _states.Count > 0 && _states.Values.All(s => s.State == TaskRunState.Dead) && !IsIdle;

    /// <summary>Its work is done. It counts as running until it is stopped, or the scheduler would replace it.</summary>
    private bool IsIdle => _scope.Job.Type is not (JobTypes.Batch or JobTypes.SysBatch) && !IsStopping && TaskCoordinator.HasCompleted(Group, _states);

    private bool IsStopping => _stopAsked || _stopping is not null || _removing || Allocation.ServerTerminal;

    private bool IsRunning => _states.Count > 0 && TaskStates.ClientStatus(_states.Values) == AllocationClientStatus.Running;

    /// <summary>A task's actor that throws has lost its place: another one looks for what it ran.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(cause =>
    {
        _log.Error(cause, "Unexpected error in a task of allocation {AllocationId}", Allocation.Id);
        return Directive.Stop;
    });

    protected override void PreStart()
    {
        if (Allocation.ServerTerminal) _unwanted.Cancel();
        _hooks.PrerunAsync(_scope, remembered: _origin.Remembered is not null, _life.Token).PipeTo(Self, success: () => new AllocationReady(), failure: e => new AllocationNotReady(e));
    }

    protected override void PostStop()
    {
        _life.Cancel();
        _checks?.Dispose();
        _trace.Dispose();
    }

    private void Wait(string reason)
    {
        var now = _context.Time.GetUtcNow();
        foreach (var task in Group.Tasks)
        {
            var state = _states.GetValueOrDefault(task.Name) ?? new TaskState().With(new TaskEvent(TaskEventTypes.Received, now, "Task received by client"));
            _states[task.Name] = state.With(new TaskEvent(Waiting, now, reason));
        }

        (_waited, _registered.IsBlocked) = (true, true);
        MarkFound();
        Tell();
    }

    private void Ready()
    {
        (_registered.IsBlocked, _services.IsPrepared) = (false, true);

        // The time in which others ended does not count against its health.
        if (_waited) _health.Restart(_context.Time.GetUtcNow());
        foreach (var task in Group.Tasks)
        {
            var remembered = _origin.Remembered?.Tasks.GetValueOrDefault(task.Name) ?? (_states.TryGetValue(task.Name, out var waited) ? new TaskRecord(waited, RestartTracker.Fresh, null) : null);
            var revived = Revived(task, remembered);
            _states[task.Name] = (revived ?? remembered)?.State ?? new TaskState();
            Run(task, revived ?? remembered, mayBeLeft: _scope.Facts.Existed, isOnDisk: revived is null && !_waited);
        }

        foreach (var note in _scope.Facts.Notes) Told(new AllocationTold(note));
        LimitRunTime();
        if (Allocation.ServerTerminal || _removing) StopAll();
        Tell();
        RemoveWhenOver();
    }

    /// <summary>A task that has ended and is carried out again because the machine was started anew, or null.</summary>
    private TaskRecord? Revived(JobTask task, TaskRecord? remembered) =>
        _scope.Facts.Rebooted && remembered is not null && TaskCoordinator.RunsAgainAfterReboot(Group, task, _origin.Remembered!.Tasks)
            ? remembered with { State = remembered.State.Revived(new TaskEvent(TaskEventTypes.Restarting, _context.Time.GetUtcNow(), "Task restarting: the machine was rebooted")) }
            : null;

    private void Run(JobTask task, TaskRecord? remembered, bool mayBeLeft, bool isOnDisk)
    {
        _lookedFor.Remove(task.Name);
        var origin = new TaskOrigin(_scope, task);
        _runners[task.Name] = Context.Watch(Context.ActorOf(Props.Create(() => new TaskRunner(_registered, origin, remembered, mayBeLeft, isOnDisk))));
    }

    private void LookedFor(TaskLookedFor looked)
    {
        _lookedFor.Add(looked.Task);
        if (_lookedFor.Count == Group.Tasks.Count) MarkFound();
        Advance();
    }

    private void MarkFound() => _context.Volumes.RememberedUsers.MarkFound(Allocation.Id);

    private void LimitRunTime()
    {
        // The time to get ready counts too, and so does the time in which there was no agent.
        if (Group.MaxRunDuration is not { } longest) Timers.Cancel(nameof(RunTimeIsUp));
        else Timers.StartSingleTimer(nameof(RunTimeIsUp), new RunTimeIsUp(), Later(_scope.Facts.BeganAt + longest - _context.Time.GetUtcNow()));

        static TimeSpan Later(TimeSpan wait) => wait > TimeSpan.Zero ? wait : TimeSpan.Zero;
    }

    private void TaskActorFailed(Terminated terminated)
    {
        var name = _runners.First(r => r.Value.Equals(terminated.ActorRef)).Key;
        if (_states[name].State == TaskRunState.Dead) return;
        if (++_actorFailures > MaxActorFailures)
        {
            var now = _context.Time.GetUtcNow();
            var failure = new TaskEvent(TaskEventTypes.DriverFailure, now, "the client failed to manage the task; see the agent's log", FailsTask: true);
            Changed(new TaskChanged(name, _states[name].With(failure).Ended(failed: true, now)));
            return;
        }

        Run(Group.Tasks.First(t => t.Name == name), new TaskRecord(_states[name], RestartTracker.Fresh, null), mayBeLeft: true, isOnDisk: false);

        // A stop or a restart repeats the wave that the old runner may have missed.
        if (_stopping is not null) StopNextWave();
        else HoldNextWave();
    }

    private void NotReady(AllocationNotReady failed)
    {
        _registered.IsBlocked = false;
        var now = _context.Time.GetUtcNow();
        if (_unwanted.IsCancellationRequested)
        {
            var stopped = new TaskEvent(TaskEventTypes.Killed, now, "Stopped before the task could start");
            foreach (var task in Group.Tasks) _states[task.Name] = (_states.GetValueOrDefault(task.Name) ?? new TaskState()).With(stopped).Ended(failed: false, now);
            Tell();
            RemoveWhenOver();
            return;
        }

        _log.Error(failed.Cause, "Cannot prepare allocation {AllocationId}", Allocation.Id);
        var problem = new TaskEvent(TaskEventTypes.SetupFailure, now, $"failed to set up the allocation: {failed.Cause.Message}", FailsTask: true);
        foreach (var task in Group.Tasks) _states[task.Name] = new TaskState().With(problem).Ended(failed: true, now);
        Tell();
        RemoveWhenOver();
    }

    private void Changed(TaskChanged changed)
    {
        var hasStarted = changed.State.State == TaskRunState.Running && _states.GetValueOrDefault(changed.Task)?.State != TaskRunState.Running;
        if (hasStarted) _checkRestarts.Started(changed.Task, _context.Time.GetUtcNow());
        if (changed.State.State == TaskRunState.Running) AskForAddress(changed.Task);
        _states[changed.Task] = changed.State;
        _services.TaskChanged(changed.Task, changed.State);
        if (_stopping is null && !IsIdle && TaskCoordinator.MustStop(Group, _states) is { } why) StopTasks(new KillTask(why.EventType, why.Message));
        else if (_stopping is not null) StopNextWave();
        else if (_restart is not null && changed.State.State == TaskRunState.Dead) HoldNextWave();
        if (IsIdle || (hasStarted && OutdatesChecks(changed))) CheckAnew();
        else Advance();
        Tell();
        RemoveWhenOver();
    }

    private void Unhealthy(CheckFails failing)
    {
        if (IsStopping) return;
        _isToldUnhealthy = true;
        var details = new Dictionary<string, string> { [TaskEvent.CheckError] = failing.Problem };
        Told(new AllocationTold(new TaskEvent(TaskEventTypes.AllocUnhealthy, _context.Time.GetUtcNow(), failing.Problem, details)));
    }

    private void Checked(ChecksChanged changed)
    {
        _health.ChecksPass = changed.AllPass;
        if (changed.AllPass && _isToldUnhealthy)
        {
            _isToldUnhealthy = false;
            Told(new AllocationTold(new TaskEvent(TaskEventTypes.ChecksPass, _context.Time.GetUtcNow(), "All health checks pass")));
        }

        Tell();
    }

    private void Told(AllocationTold told)
    {
        foreach (var runner in _runners.Values) runner.Tell(new HookTold(told.Event.Type, told.Event.DisplayMessage, told.Event.Details));
    }

    private void Advance()
    {
        // Nothing starts while it is not known what runs, nor in the middle of a restart.
        if (_restart is not null || _scope.Facts.IsShuttingDown || !Group.Tasks.All(t => _lookedFor.Contains(t.Name))) return;
        foreach (var task in TaskCoordinator.MayStart(Group, _states, stopping: _stopping is not null || _stopAsked))
        {
            if (!_awaitsServers) _runners[task].Tell(new StartTask());
            else if (_heldTasks.Add(task)) _runners[task].Tell(new HookTold(Waiting, DescribeWaitForServers(), null));
        }

        if (_checks is null && IsRunning && !IsIdle && ResolvedCheck.AllOf(_scope) is { Count: > 0 } checks)
        {
            var self = Self;
            _checks = new CheckMonitor(
                checks, _registered.Running, allPass => self.Tell(new ChecksChanged(allPass)), problem => self.Tell(new CheckFails(problem)),
                (check, answer) => self.Tell(new CheckProbed(check, answer)), _context.Time, _context.Log);
            _registered.Checks = _checks;
        }
    }

    private string DescribeWaitForServers() =>
        $"Waiting up to {GoDuration.Format(_context.Options.VolumeStartWait)} for a server to confirm that this node still has the volume's data";

    private void StopAwaitingServers()
    {
        if (!_awaitsServers) return;
        _awaitsServers = false;
        Advance();
    }

    private void Update(UpdateAllocation update)
    {
        if (update.Allocation.DeploymentId != Allocation.DeploymentId)
        {
            var now = _context.Time.GetUtcNow();
            _health.Restart(now);
            _context.Store.ForgetHealthAsync(Allocation.Id, now).PipeTo(Self, success: () => Done.Instance, failure: _ => Done.Instance);
        }

        _scope.Facts.Updated = update.Allocation;
        var group = GroupOf(update.Job, update.Allocation);
        var before = Group;
        _scope = _scope with
        {
            Allocation = update.Allocation,
            Job = update.Job,
            // Tasks don't come or go in place; should they, the group stays as it is.
            Group = group.Tasks.Select(t => t.Name).ToHashSet().SetEquals(Group.Tasks.Select(t => t.Name)) ? group : Group,
        };
        _context.Store.SaveAllocationAsync(Allocation, _scope.Job).PipeTo(Self, success: () => Done.Instance, failure: _ => Done.Instance);
        foreach (var task in Group.Tasks)
            if (_runners.TryGetValue(task.Name, out var runner)) runner.Tell(new UpdateTask(new TaskOrigin(_scope, task)));
        if (_scope.Facts.Names.Follow(_scope) && !Allocation.ServerTerminal) _ = _scope.Facts.Names.ApplyWhileRunningAsync(_scope, _life.Token);
        _scope.Facts.CsiLease?.Follow(_scope);
        if (_runners.Count > 0) LimitRunTime();
        if (Allocation.ServerTerminal) StopAll();
        else if (before.Meta != Group.Meta || !ServicesOf(before).SequenceEqual(ServicesOf(Group))) CheckAnew();

        // Until a restarted agent has found the tasks, a report would call them pending and take their services away.
        if (_states.Count > 0) Tell();
    }

    // A restarted program must not get requests because the run before it has passed. Scripts keep their results, because they are repeated only slowly.
    private bool OutdatesChecks(TaskChanged started)
    {
        if (_checks is null || IsStopping || started.State.Restarts == 0) return false;
        var isMain = Group.Tasks.Any(task => task.Name == started.Task && task.Lifecycle is null);
        return isMain && _checks.Results.All(result => result.Check.Check.Type != "script");
    }

    private void CheckAnew()
    {
        _checks?.Dispose();
        (_checks, _registered.Checks, _health.ChecksPass) = (null, null, false);
        Advance();
    }

    private static List<Service> ServicesOf(TaskGroup group) => [.. group.Services, .. group.Tasks.SelectMany(t => t.Services)];

    /// <summary>Asks the driver of a task that has started for the address that the task's services are reached at.</summary>
    private void AskForAddress(string name)
    {
        if (!_registered.Running.TryGetValue(name, out var task) || !_services.AsksForAddress(_scope, name)) return;
        task.InspectAsync(_life.Token).PipeTo(
            Self,
            success: found => found.Attributes.TryGetValue(TaskInspection.Address, out var address) && address.Length > 0 ? (object)new TaskAddressFound(name, address) : Done.Instance,
            failure: e => new AllocationTold(new TaskEvent(TaskEventTypes.HookFailed, _context.Time.GetUtcNow(), $"services and checks with address_mode \"driver\" have no address: {e.Message}")));
    }

    private void Tell()
    {
        var status = IsIdle ? AllocationClientStatus.Running : TaskStates.ClientStatus(_states.Values);
        _trace.Reached(status);
        // What is stopped is not judged, but for what is stopped because a task of it failed.
        var judged = !Allocation.ServerTerminal && ((_stopping is null && (_runners.Count > 0 || Over)) || _states.Values.Any(s => s is { State: TaskRunState.Dead, Failed: true }));
        if (judged && _health.Judge(_scope, _states, _context.Time.GetUtcNow()) is { } again)
            Timers.StartSingleTimer(nameof(JudgeHealth), new JudgeHealth(), again);
        var description = _timeIsUp && status == AllocationClientStatus.Complete ? TaskStates.OutOfTime
            : TaskStates.Describe(IsIdle ? AllocationClientStatus.Complete : status);
        var report = new AllocationReport(Allocation.Id, status, description, new Dictionary<string, TaskState>(_states), _health.Verdict, _context.Time.GetUtcNow(), _scope.Facts.Network?.Status)
        {
            Services = _services.Current(_scope, _states, IsStopping, _checks?.Results ?? []),
        };
        _context.Consul?.Registrar.Set(_scope, report.Services);
        var terminal = Over;
        _registered.Ended = terminal;
        if (terminal && !_ended)
        {
            _ended = true;
            MarkFound();
            _registered.OneOffs.Clear();
            _ = _registered.Lifetime.CancelAsync();

            // The port may soon belong to another allocation.
            _checks?.Dispose();
            _context.Claims.Leave(Allocation.Id);
            _hooks.PostrunAsync(_scope, _life.Token).PipeTo(Self, success: () => new PostrunEnded(null), failure: e => new PostrunEnded(e.Message));
        }

        Context.Parent.Tell(new AllocationChanged(report, terminal));
        if (_registered.Running.IsEmpty) _awaitsStop?.Tell(Done.Instance);
    }

    private void PostrunOver(PostrunEnded ended)
    {
        if (ended.Problem is { } problem) _log.Warning("Allocation {AllocationId} has ended, but its cleanup failed: {Problem}", Allocation.Id, problem);
        _context.Claims.Release(Allocation.Id);
    }

    private static TaskGroup GroupOf(Job job, Allocation allocation) =>
        PossibleWaits.Of(job.TaskGroups.FirstOrDefault(g => g.Name == allocation.TaskGroup) ?? new TaskGroup { Name = allocation.TaskGroup });
}

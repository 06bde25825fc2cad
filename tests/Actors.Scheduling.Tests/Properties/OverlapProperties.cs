using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Tests.Support;
using Actors.State.Jobs;
using CsCheck;

namespace Actors.Scheduling.Tests.Properties;

/// <summary>Whatever replaces an instance of a group, the new one starts when the old one has ended.</summary>
public class OverlapProperties
{
    private const int Nodes = 3;

    private static readonly Gen<(Happening Kind, int Which)[]> StepsGen = Gen.Select(Gen.Enum<Happening>(), Gen.Int[0, 100]).Array[1, 40];

    private enum Happening
    {
        Version,
        Count,
        Stop,
        Purge,
        Register,
        StopAllocation,
        Drain,
        EndDrain,
        Failure,
        NodeDown,
        NodeBack,
        Time,
        ClientsStart,
        ClientsEnd,
        Collection,
    }

    [Theory]
    [InlineData(JobTypes.Service)]
    [InlineData(JobTypes.Batch)]
    [InlineData(JobTypes.System)]
    public void No_instance_runs_twice_at_the_same_time(string type) => StepsGen.Sample(steps => new World(type, steps).Run(), iter: 100);

    [Fact]
    public void A_version_with_a_lower_count_takes_the_place_of_an_instance_that_failed() =>
        new World(JobTypes.Service, [(Happening.Count, 4), (Happening.Failure, 0)]).Run();

    [Fact]
    public void What_takes_over_the_name_of_another_instance_waits_for_the_last_holder_of_that_name() =>
        new World(
            JobTypes.Service,
            [(Happening.Drain, 1), (Happening.NodeDown, 0), (Happening.Failure, 1), (Happening.NodeDown, 2), (Happening.Count, 1), (Happening.NodeBack, 0), (Happening.Version, 1), (Happening.Version, 2)]).Run();

    private sealed class World(string type, (Happening Kind, int Which)[] steps)
    {
        private readonly Region _region = new();

        // What clients run, whatever the servers know of it.
        private readonly HashSet<AllocationId> _running = [];
        private readonly HashSet<AllocationId> _told = [];

        // Their clients were told to start them while nobody knew what came back since.
        private readonly HashSet<AllocationId> _toldTooEarly = [];
        private Job _job = Job(type, "0", 3);

        public void Run()
        {
            _region.Add([.. Enumerable.Range(1, Nodes).Select(i => Any.Node(i))]);
            _job = _region.Register(_job);
            _region.ProcessAll();
            Start();
            foreach (var (kind, which) in steps)
            {
                Do(kind, which);
                while (_region.ProcessAll() | _region.WatchDeployments()) { }
            }

            Finish();
        }

        private void Do(Happening kind, int which)
        {
            var live = _region.Live(_job).Where(a => Ready(a) && _running.Contains(a.Id)).ToList();
            var node = _region.State.FindNode(Any.Node(1 + (which % Nodes)).Id)!;
            switch (kind)
            {
                case Happening.Version:
                    _job = _region.Register(Job(type, $"{which}", _job.TaskGroups[0].Count!.Value));
                    break;
                case Happening.Count:
                    _job = _region.Register(_job with { TaskGroups = [_job.TaskGroups[0] with { Count = type == JobTypes.System ? which % 2 : which % 5 }] });
                    break;
                case Happening.Stop when _region.State.FindJob(Any.IdOf(_job)) is not null:
                    _region.Stop(_job);
                    break;
                case Happening.Purge when _region.State.FindJob(Any.IdOf(_job)) is not null:
                    _region.Stop(_job, purge: true);
                    break;
                case Happening.Register:
                    _job = _region.Register(_job);
                    break;
                case Happening.StopAllocation when live.Count > 0 && _region.State.FindJob(Any.IdOf(_job)) is not null:
                    _region.Migrate(live[which % live.Count]);
                    break;
                case Happening.Drain when node.Status == NodeStatus.Ready:
                    _region.Add(node with { Eligibility = NodeEligibility.Ineligible, Drain = new DrainStrategy(TimeSpan.Zero, false, _region.Now) });
                    Evaluate();
                    break;
                case Happening.EndDrain:
                    foreach (var drained in _region.State.Nodes.Where(n => n.Drain is not null).ToList()) _region.Add(drained with { Eligibility = NodeEligibility.Eligible, Drain = null });
                    Evaluate();
                    break;
                case Happening.Failure when live.Count > 0:
                    _running.Remove(live[which % live.Count].Id);
                    _region.Report(AllocationClientStatus.Failed, false, live[which % live.Count]);
                    break;
                case Happening.NodeDown when node.Status == NodeStatus.Ready:
                    _region.Set(node, NodeStatus.Down);
                    Evaluate();
                    break;
                case Happening.NodeBack:
                    foreach (var back in _region.State.Nodes.Where(n => n.Status != NodeStatus.Ready).ToList())
                    {
                        _toldTooEarly.UnionWith(_told.Except(_running));
                        _region.Set(back, NodeStatus.Ready);
                        _region.ToTell.UnionWith(_region.State.AllocationsOfNode(back.Id).Select(a => a.Id));
                        _region.Report(AllocationClientStatus.Running, null, [.. _region.AllocationsOf(_job).Where(a => a.NodeId == back.Id && _running.Contains(a.Id))]);
                    }

                    Evaluate();
                    break;
                case Happening.Time:
                    _region.Now = _region.Now.AddMinutes(which);
                    break;
                case Happening.ClientsStart:
                    Start();
                    break;
                case Happening.ClientsEnd:
                    End(which);
                    break;
                case Happening.Collection:
                    // What never started ends at once, while its predecessor is still stopping.
                    _region.Report(AllocationClientStatus.Complete, null, [.. Stopping().Where(a => !_running.Contains(a.Id))]);
                    _region.Collect();
                    break;
            }
        }

        // However it went, nothing waits for ever.
        private void Finish()
        {
            Do(Happening.NodeBack, 0);
            Do(Happening.EndDrain, 0);
            _job = _region.Register(Job(type, "last", 3));
            for (var turn = 0; turn < 100; turn++)
            {
                while (_region.ProcessAll() | _region.WatchDeployments()) { }
                Start();
                End(0);

                // What failed is placed again when its delay is over.
                _region.Now = _region.Now.AddMinutes(1);
            }

            var live = _region.Live(_job);
            var last = _region.State.FindJob(Any.IdOf(_job))!.Job.Version;
            Assert.True(live.Count >= 3 && live.All(a => _running.Contains(a.Id) && (type == JobTypes.Batch || a.JobVersion == last)), $"in the end: {string.Join("; ", live.Select(Describe))}");
        }

        private void Evaluate()
        {
            if (_region.State.FindJob(Any.IdOf(_job)) is { } known) _region.Evaluate(known.Job);
        }

        // Clients start what they hear of, but nothing beside what it replaces on the same node.
        private void Start()
        {
            foreach (var allocation in _region.AllocationsOf(_job).Where(a => a is { Terminal: false, ClientStatus: AllocationClientStatus.Pending } && Ready(a)))
            {
                if (!_told.Contains(allocation.Id) && (!_region.ToTell.Remove(allocation.Id) || StartOrder.Blocker(_region.State, allocation) is not null)) continue;
                _told.Add(allocation.Id);
                if (allocation.PreviousAllocation is { } previous && _running.Contains(previous) && _region.State.FindAllocation(previous)?.NodeId == allocation.NodeId) continue;

                var twin = _region.AllocationsOf(_job).FirstOrDefault(other => _running.Contains(other.Id) && Ready(other) && IsSameInstance(other, allocation));
                Assert.True(twin is null || _toldTooEarly.Contains(allocation.Id), $"{Describe(allocation)} starts while {Describe(twin)} runs");
                _running.Add(allocation.Id);
                _region.Report(AllocationClientStatus.Running, true, allocation);
            }
        }

        private void End(int which)
        {
            var stopping = Stopping().ToArray();
            if (which % 2 == 1) stopping = [.. stopping.Take(1)];
            _running.ExceptWith(stopping.Select(a => a.Id));
            _region.Report(AllocationClientStatus.Complete, null, stopping);
        }

        private IEnumerable<Allocation> Stopping() => _region.AllocationsOf(_job).Where(a => a is { ServerTerminal: true, ClientTerminal: false } && Ready(a));

        private string Describe(Allocation? a) => $"{a?.CreateIndex} {a?.Name} v{a?.JobVersion} on {a?.NodeName} ({a?.DesiredStatus} {a?.ClientStatus}, after {_region.State.FindAllocation(a?.PreviousAllocation ?? default)?.CreateIndex})";

        private bool IsSameInstance(Allocation one, Allocation other) => type == JobTypes.System ? one.NodeId == other.NodeId : one.NameIndex == other.NameIndex;

        private bool Ready(Allocation allocation) => _region.State.FindNode(allocation.NodeId)?.Status == NodeStatus.Ready;

        private static Job Job(string type, string version, int count)
        {
            var job = Any.Job(count: type == JobTypes.System ? 1 : count, cpu: 100, memory: 64, type: type);
            var group = job.TaskGroups[0];
            return job with
            {
                TaskGroups =
                [
                    group with
                    {
                        Update = type == JobTypes.Batch ? null : new UpdateStrategy { MaxParallel = 2, HealthCheck = "task_states", ProgressDeadline = TimeSpan.FromMinutes(10) },
                        Tasks = [group.Tasks[0] with { Env = EquatableMap.Of(("V", version)) }],
                    },
                ],
            };
        }
    }
}

using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Services;
using Actors.Operations.Health;
using Actors.Operations.Scaling;
using Actors.Operations.Schedules;
using Actors.Scheduling.Tests.Support;
using Actors.State.Jobs;
using CsCheck;
using static Actors.Scheduling.Tests.Scaling.Policies;

namespace Actors.Scheduling.Tests.Scaling;

/// <summary>Counts, health, sleep, a schedule, the start order and updates in any combination, with the real rules of each.</summary>
public class ServingProperties
{
    private static readonly Gen<Scenario> ScenarioGen =
        Gen.Select(Gen.Int[0, 2], Gen.Int[0, 2], Gen.Bool, (min, canaries, waits) => new Scenario(min, canaries, waits));

    private enum Happening { Load, Quiet, Sicken, Recover, Crash, ScaleByHand, Update, BrokenUpdate, DelayStarts, Hang }

    [Fact]
    public void A_service_keeps_its_last_healthy_instance_and_a_due_command_runs_or_is_reported() => PlayHistories(seed: null, count: 100);

    [Fact]
    public void A_healthy_canary_of_a_failed_deployment_stays_while_nothing_else_serves() => PlayHistories(seed: "b1kqWy-Q7aY1", count: 1);

    [Fact]
    public void An_update_replaces_instances_that_were_sick_through_a_failed_deployment() => PlayHistories(seed: "64mTagWPSZr5", count: 1);

    private static void PlayHistories(string? seed, int count) =>
        Gen.Select(ScenarioGen, Gen.Select(Gen.Enum<Happening>(), Gen.Int[0, 500]).Array[1, 25]).Sample(
            (scenario, steps) =>
            {
                var history = new History(scenario);
                foreach (var (kind, number) in steps) history.Play(kind, number);
                history.Finish();
            },
            seed: seed,
            iter: count);

    /// <param name="WaitsForCatalog">It starts after a service of another job, which scales to zero.</param>
    private sealed record Scenario(int Min, int Canaries, bool WaitsForCatalog);

    private sealed class History
    {
        private const int Max = 4;
        private static readonly TimeSpan Round = TimeSpan.FromSeconds(10);
        private static readonly JobId Catalog = new("default", "catalog");
        private static readonly string Policy = $"cooldown = \"1m\"\n{ByRequests}";
        private static readonly ScheduledCommand Report = new("*/6 * * * *", "", ["report"]);

        private readonly Region _region = new();
        private readonly Scenario _scenario;
        private readonly Dictionary<JobId, ScalingMemory> _memories = new() { [Web] = ScalingMemory.Empty, [Catalog] = ScalingMemory.Empty };
        private readonly HashSet<AllocationId> _sick = [];
        private readonly HashSet<string> _brokenImages = [];
        private readonly ScheduleModel _schedule;
        private int _release = 1;
        private double _load = 1;

        public History(Scenario scenario)
        {
            _scenario = scenario;
            _region.Add([.. Enumerable.Range(1, 4).Select(number => Any.Node(number))]);
            var catalog = JobWith(Policy, min: 0, max: 1, count: 1);
            var offering = catalog.TaskGroups[0] with { Services = [catalog.TaskGroups[0].Services[0] with { Name = Catalog.Id }] };
            _region.Send(new RegisterJob(_region.NewContext(), Catalog, catalog with { Id = Catalog.Id, Name = Catalog.Id, TaskGroups = [offering] }));
            Submit(isBroken: false);
            _schedule = new ScheduleModel(_region, new ScheduleWatch(ScheduleRules.Of(_region.Job()).Single().Id, Report.ToSchedule()!, _region.Now));
            PlayRounds(5);
        }

        private List<Allocation> Running => [.. _region.Live(_region.Job().Job).Where(allocation => allocation.ClientStatus == AllocationClientStatus.Running)];

        public void Play(Happening kind, int number)
        {
            var chosen = Running.ElementAtOrDefault(number % Math.Max(1, Running.Count));
            if (kind is Happening.Load or Happening.Quiet) _load = kind == Happening.Load ? number : 0;
            if (kind == Happening.Sicken && chosen is not null) _sick.Add(chosen.Id);
            if (kind == Happening.Recover) _sick.Clear();
            if (kind is Happening.Crash or Happening.DelayStarts && chosen is not null) _region.Report(AllocationClientStatus.Failed, null, chosen);
            if (kind == Happening.ScaleByHand) _region.Scale(_region.Job().Job, Math.Max(_scenario.Min, 1 + (number % Max)));
            if (kind is Happening.Update or Happening.BrokenUpdate) Submit(kind == Happening.BrokenUpdate);
            if (kind == Happening.Hang) _schedule.NextRunLasts = Round * (number % 150);

            var isLong = kind is Happening.Quiet or Happening.DelayStarts or Happening.Hang;
            PlayRounds(1 + (number % (isLong ? 80 : 5)), startsTasks: kind != Happening.DelayStarts);
        }

        /// <summary>No combination leaves the service stuck.</summary>
        public void Finish()
        {
            _sick.Clear();
            _load = 1;
            Submit(isBroken: false);
            PlayRounds(45);
            Assert.NotEmpty(Running);
            Assert.All(Running, allocation => Assert.Equal($"web:{_release}", ImageOf(allocation)));
        }

        private void PlayRounds(int rounds, bool startsTasks = true)
        {
            for (var round = 0; round < rounds; round++)
            {
                _region.Now += Round;
                var serving = Running.FindAll(Serving.Serves);
                Decide(Web, _load);
                Decide(Catalog, 0);
                _region.Settle(clients: false);
                AssertOneIsLeft(serving);

                RunClients(startsTasks);
                AssertDownIsReported();
                _schedule.Play(Running);
            }
        }

        private void AssertOneIsLeft(List<Allocation> serving)
        {
            if (serving.Count == 0 || _region.Count() == 0 || Running.Exists(Serving.Serves)) return;

            // Without canaries, the only instance stops before its successor starts. Its job asks for that.
            var isReplaced = _scenario.Canaries == 0 && _region.Count() == 1 && serving.Exists(allocation => ImageOf(allocation) != ImageOf(_region.Job().Job));
            var stopped = serving.Select(allocation => _region.State.FindAllocation(allocation.Id)!);
            Assert.True(isReplaced, $"None of {_region.Count()} serves: {string.Join("; ", stopped.Select(allocation => allocation.DesiredDescription))}");
        }

        private void AssertDownIsReported()
        {
            if (Running.Count == 0 || Running.Exists(Serving.Serves) || !Running.TrueForAll(allocation => _sick.Contains(allocation.Id))) return;
            var statuses = ServiceHealth.Of(_region.State, _region.Job().Job, now: null).Select(group => group.Status);
            Assert.DoesNotContain(ServiceStatus.Healthy, statuses);
        }

        private void Decide(JobId id, double load)
        {
            var job = _region.State.FindJob(id)!;
            var count = job.Job.TaskGroups[0].Count!.Value;
            var isNeeded = SleepRules.NeedsOf(_region.State).Any(need => need.Job == id) || (id == Web && _schedule.IsNeeded);
            var input = new ScalingInput(count, [new Reading([load / Math.Max(1, count)], Math.Max(1, count))], job.Scalings ?? [], _region.Now)
            {
                IsIdle = load == 0 && _region.State.LatestDeployment(id) is not { Active: true },
                Need = isNeeded ? "it is needed" : null,
            };
            (var next, _, _memories[id]) = ScalingRules.Decide(PolicyOf(job.Job), input, _memories[id]);
            if (next != count) _region.Send(new ScaleJob(_region.NewContext(), id, "app", next, "", Meta: ScaledCounts.Mark));
        }

        private void RunClients(bool startsTasks)
        {
            var unfinished = _region.State.Allocations.Where(allocation => !allocation.ClientTerminal).ToList();
            _region.Report(AllocationClientStatus.Complete, null, [.. unfinished.Where(allocation => allocation.ServerTerminal)]);
            foreach (var allocation in unfinished.Where(allocation => !allocation.ServerTerminal))
            {
                if (startsTasks || allocation.ClientStatus == AllocationClientStatus.Running) ReportRunning(allocation);
            }
        }

        // A sick instance gets no verdict: its checks have minutes to pass.
        private void ReportRunning(Allocation allocation)
        {
            var isBroken = _brokenImages.Contains(ImageOf(allocation));
            var isReady = !isBroken && !_sick.Contains(allocation.Id);
            var health = allocation.Health ?? (isReady || isBroken ? new DeploymentHealth(isReady, _region.Now) : null);
            if (allocation.Services is [var known] && known.Ready == isReady && health == allocation.Health) return;
            var task = new TaskState { State = TaskRunState.Running, StartedAt = allocation.TaskStates.GetValueOrDefault("main")?.StartedAt ?? _region.Now };
            var tasks = new Dictionary<string, TaskState> { ["main"] = task };
            var report = new AllocationReport(allocation.Id, AllocationClientStatus.Running, "", tasks, health, _region.Now)
            {
                Services = [new ServiceInstance(allocation.JobId.Id, "group-app", "", "10.0.0.1", 80) { Ready = isReady }],
            };
            _region.Append($"node-{allocation.NodeId}", new AllocationsReported(allocation.NodeId, [report], [], _region.Now));
        }

        private void Submit(bool isBroken)
        {
            var job = JobWith(Policy, _scenario.Min, Max, release: ++_release);
            if (isBroken) _brokenImages.Add(ImageOf(job));
            var group = job.TaskGroups[0];
            group = group with
            {
                Meta = _scenario.WaitsForCatalog ? EquatableMap.Of((GroupOrder.MetaKey, Catalog.Id)) : group.Meta,
                Update = group.Update! with { Canary = _scenario.Canaries, AutoPromote = _scenario.Canaries > 0 },
                Tasks = [Report.AddTo(group.Tasks[0], "report")],
            };
            _region.Submit(job with { TaskGroups = [group] });
        }

        private string ImageOf(Allocation allocation) => ImageOf(_region.State.FindJobVersion(allocation.JobId, allocation.JobVersion)!);

        private static string ImageOf(Job job) => job.TaskGroups[0].Tasks[0].Config["image"].AsString()!;
    }
}

using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Log;
using Actors.Contracts.Nodes;
using Actors.Scheduling.BatchQueues;
using Actors.Scheduling.Planning;
using Actors.Scheduling.Queues;
using Actors.Scheduling.Reconciliation;

namespace Actors.Benchmarks;

/// <summary>What the leader's rules and the state cost from the end of one batch job to the plan of the next, in memory.</summary>
internal sealed class QueueLengthBenchmark : IBenchmark
{
    private const int Rounds = 5;
    private const int StartsPerRound = 1000;

    public string Name => "queue-length";

    public string What => "the cost of starting the next batch job with 10,000 and with 100,000 waiting, in memory";

    public Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        var shorter = Measure(waiting: 10_000);
        report.AtMost("CPU time for one start, 100,000 waiting", Measure(waiting: 100_000), "µs", bar: 2 * shorter, baseline: ("10,000 waiting", shorter));
        return Task.CompletedTask;
    }

    private static double Measure(int waiting)
    {
        var leader = new Leader();
        for (var number = 0; number < waiting; number++) leader.Submit(number);
        var best = double.MaxValue;
        for (var round = 0; round < Rounds; round++)
        {
            GC.Collect();
            var before = Environment.CpuUsage.TotalTime;
            for (var start = 0; start < StartsPerRound; start++) leader.StartNext();
            best = Math.Min(best, (Environment.CpuUsage.TotalTime - before).TotalMicroseconds / StartsPerRound);
            for (var number = 0; number < StartsPerRound; number++) leader.Submit(waiting + (round * StartsPerRound) + number);
        }

        return best;
    }

    private sealed class Leader
    {
        private static readonly DateTimeOffset Now = SchedulingRegion.Now;

        private readonly SchedulingRegion _region = new(nodes: 1, racks: 1);
        private readonly BlockedEvaluations _blocked = new();
        private readonly Queue<AllocationPlacement> _running = [];
        private readonly BatchQueue _queue;

        public Leader() => _queue = new BatchQueue(_region.Table, _region.State, RandomIds.Next);

        public void Submit(int number)
        {
            var job = SchedulingRegion.Service($"job{number}", count: 1, spread: false, memory: 800) with { Type = JobTypes.Batch };
            var evaluation = _region.NewEvaluation(job);
            Append(new JobRegistered(evaluation.JobId, job, evaluation, "", Now));
            Evaluate(evaluation.Id);
        }

        public void StartNext()
        {
            var ended = _running.Dequeue();
            var report = new AllocationReport(ended.Id, AllocationClientStatus.Complete, "", new Dictionary<string, TaskState>(), null, Now);
            Append(new AllocationsReported(ended.NodeId, [report], [], Now));
            var next = _queue.TakeWoken().Single();
            Append(new EvaluationStatusChanged(next, EvaluationStatus.Pending, "", null, Now));
            Evaluate(next);
        }

        private void Evaluate(EvaluationId id)
        {
            var evaluation = _region.State.FindEvaluation(id)!;
            var reconciled = Reconciler.Reconcile(_region.State, evaluation, Now, RandomIds.Next);
            var placed = _queue.Place(reconciled.ToPlaceRequest(id, Now.AddMinutes(1))!, reconciled.Job!, Now);
            foreach (var placement in placed.Placed) _running.Enqueue(placement);
            Append(PlanBuilder.Build(evaluation, reconciled, placed, _region.State.Term, Now, RandomIds.Next));
        }

        private void Append(IRegionEvent happened)
        {
            var changes = _region.Append(PersistenceIds.OwnerOf(happened), happened);
            _blocked.Apply(_region.State, changes);
            _queue.Apply(_region.State, changes);
            _queue.Advance(Now);
        }
    }
}

using System.Runtime.InteropServices;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Deployments;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Scheduling.Reconciliation;

public static partial class Reconciler
{
    /// <summary>Reconciles the job of an evaluation with what a state says is there.</summary>
    /// <param name="state">The state; at the evaluation's index or later.</param>
    /// <param name="evaluation">The evaluation whose turn it is.</param>
    /// <param name="newId">Makes identities.</param>
    public static ReconcileResult Reconcile(RegionState state, Evaluation evaluation, DateTimeOffset now, Func<Guid> newId) =>
        Reconcile(InputOf(state, evaluation, state.FindJob(evaluation.JobId)?.Job, now, newId));

    private static ReconcileInput InputOf(RegionState state, Evaluation evaluation, Job? job, DateTimeOffset now, Func<Guid> newId)
    {
        var quiet = job is null ? false : QuietAllocations.AllAre(state, evaluation.JobId, job);
        var all = quiet == true ? [] : state.AllocationsOfJob(evaluation.JobId).ToArray();
        return new()
        {
            Evaluation = evaluation,
            Job = job,
            Allocations = quiet == true ? state.AllocationsOfJob(evaluation.JobId) : WithoutEarlierJob(all, job),
            Ending = Array.Exists(all, MayRun) ? [.. all.Where(MayRun).OrderBy(a => a.CreateIndex)] : [],
            IsQuiet = quiet,
            FindNode = Remembering(state),
            FindVersion = version => state.FindJobVersion(evaluation.JobId, version),
            FindHome = state.HomeOf,
            FindDatabaseHomes = (version, group) => ContainerDatabases.FindHomes(state, version, group),
            FindDeployment = state.FindDeployment,
            ReadySince = service => OrderGate.ReadySince(state, evaluation.JobId, service),
            Deployment = state.LatestDeployment(evaluation.JobId),
            Nodes = evaluation.Type is JobTypes.System or JobTypes.SysBatch ? state.Nodes.ToArray() : [],
            SnapshotIndex = state.Index,
            Now = now,
            NewId = newId,
        };
    }

    // What ended under an earlier job of this name, which was purged, is no business of this one.
    private static Allocation[] WithoutEarlierJob(Allocation[] all, Job? job)
    {
        if (job is null) return all;
        return Array.Exists(all, IsLeft) ? Array.FindAll(all, a => !IsLeft(a)) : all;

        bool IsLeft(Allocation allocation) => allocation.CreateIndex < job.CreateIndex && allocation.Terminal;
    }

    // A node that was lost may be back, and about to hear that it must stop what it runs.
    private static bool MayRun(Allocation allocation) => allocation.ServerTerminal && (!allocation.ClientTerminal || allocation.ClientStatus == AllocationClientStatus.Lost);

    // A large job has many allocations on each node.
    private static Func<NodeId, Node?> Remembering(RegionState state)
    {
        var known = new Dictionary<NodeId, Node?>();
        return id =>
        {
            ref var node = ref CollectionsMarshal.GetValueRefOrAddDefault(known, id, out var exists);
            if (!exists) node = state.FindNode(id);
            return node;
        };
    }
}

using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Scheduling.Reconciliation;

/// <summary>What a reconciliation looks at: one job, all that is there of it, and the time.</summary>
public sealed record ReconcileInput
{
    /// <summary>The evaluation whose turn it is.</summary>
    public required Evaluation Evaluation { get; init; }

    /// <summary>The job as it is; null: it is gone.</summary>
    public required Job? Job { get; init; }

    /// <summary>All its allocations, of all versions.</summary>
    public required IReadOnlyCollection<Allocation> Allocations { get; init; }

    /// <summary>What may still run on a client although the servers stopped it, also of an earlier job of this name, the oldest first.</summary>
    public IReadOnlyList<Allocation> Ending { get; init; } = [];

    /// <summary>Whether nothing is to be done about any of the allocations, and they are as many as are wanted; null: only they themselves can tell.</summary>
    public bool? IsQuiet { get; init; }

    /// <summary>Finds a node; null: it is gone.</summary>
    public required Func<NodeId, Node?> FindNode { get; init; }

    /// <summary>Finds a version of the job; null: it is no longer known.</summary>
    public required Func<ulong, Job?> FindVersion { get; init; }

    public Func<DeploymentId, Deployment?> FindDeployment { get; init; } = _ => null;

    /// <summary>The index since which a service of the job's namespace has a ready instance; null: it has none.</summary>
    public Func<string, ulong?> ReadySince { get; init; } = _ => null;

    /// <summary>The only node that has the data of an instance; null: it is bound to none.</summary>
    public Func<VolumeUser, NodeId?> FindHome { get; init; } = _ => null;

    /// <inheritdoc cref="ContainerDatabases.FindHomes"/>
    public Func<Job, TaskGroup, IReadOnlyDictionary<int, NodeId>> FindDatabaseHomes { get; init; } = (_, _) => new Dictionary<int, NodeId>();

    /// <summary>The job's latest deployment, or null.</summary>
    public Deployment? Deployment { get; init; }

    /// <summary>All nodes: what system jobs run on.</summary>
    public IEnumerable<Node> Nodes { get; init; } = [];

    /// <summary>The index of the state that all this is from.</summary>
    public ulong SnapshotIndex { get; init; }

    public required DateTimeOffset Now { get; init; }

    /// <summary>Makes identities.</summary>
    public required Func<Guid> NewId { get; init; }
}

using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Log;
using Actors.Contracts.Operators;
using Actors.Contracts.Serialization;
using Actors.State;
using Actors.State.Images;
using Actors.State.Operators;

namespace Actors.Server.Leader.Writing;

/// <summary>
/// A job needs its namespace, its node pool and its images, and these are deleted only while no job uses them. Jobs and operators decide at the same time, on different servers and on states
/// that are a moment old. So the log checks it once more where events get their order. Whoever is refused decides again.
/// </summary>
internal sealed class SharedFacts
{
    private static readonly string Registered = ManifestOf<JobRegistered>();
    private static readonly string NamespaceGone = ManifestOf<NamespaceDeleted>();
    private static readonly string PoolGone = ManifestOf<NodePoolDeleted>();
    private static readonly string ImagesGone = ManifestOf<ImagesCollected>();

    private readonly Dictionary<string, ulong> _namespaces = [];
    private readonly Dictionary<string, ulong> _pools = [];
    private ulong _images;

    /// <summary>Why events must not follow on what the log has; null: they may.</summary>
    /// <param name="state">The state of this server's replica.</param>
    /// <param name="unseen">Who wrote the events that the replica does not have yet.</param>
    public string? FindConflict(IReadOnlyList<SerializedEvent> events, RegionState state, Func<IEnumerable<string>> unseen)
    {
        foreach (var e in events)
        {
            var conflict = e.Manifest == Registered ? OfJob(e, state, unseen)
                : e.Manifest == NamespaceGone || e.Manifest == PoolGone || e.Manifest == ImagesGone ? OfDeletion((IOperatorEvent)Read(e), state, unseen)
                : null;
            if (conflict is not null)
                return conflict;
        }

        return null;
    }

    /// <summary>Remembers what is deleted, until the replica knows it.</summary>
    public void Remember(SerializedEvent e, ulong index)
    {
        if (e.Manifest == NamespaceGone)
            _namespaces[((NamespaceDeleted)Read(e)).Name] = index;
        else if (e.Manifest == PoolGone)
            _pools[((NodePoolDeleted)Read(e)).Name] = index;
        if (e.Manifest == ImagesGone || (e.Manifest == NamespaceGone && Read(e) is NamespaceDeleted { Images: not null }))
            _images = index;
    }

    private string? OfJob(SerializedEvent e, RegionState state, Func<IEnumerable<string>> unseen)
    {
        if (!PersistenceIds.TryParseJob(e.PersistenceId, out var id))
            return null;
        if (_namespaces.GetValueOrDefault(id.Namespace) > state.Index || (state.Operator.FindNamespace(id.Namespace) is null && !unseen().Contains(PersistenceIds.Operator)))
            return $"namespace \"{id.Namespace}\" was deleted at the same time";

        if (_images > state.Index && ImageUse.ImagesOf(((JobRegistered)Read(e)).Job).Any())
            return "images were deleted at the same time";

        // A job is large: it is read only after a node pool was deleted.
        return _pools.Count > 0 && ((JobRegistered)Read(e)).Job.NodePool is { } pool && _pools.TryGetValue(pool, out var deleted) && (deleted > state.Index || !NodePools.Exists(state, pool))
            ? $"node pool \"{pool}\" was deleted at the same time"
            : null;
    }

    private static string? OfDeletion(IOperatorEvent deletion, RegionState state, Func<IEnumerable<string>> unseen)
    {
        if (OperatorDecisions.FindUse(state, deletion) is { } use)
            return use;

        // Jobs of every namespace may need its images.
        var home = deletion is NamespaceDeleted { Images: null } deleted ? deleted.Name : null;
        return unseen().Any(writer => PersistenceIds.TryParseJob(writer, out var job) && (home is null || job.Namespace == home)) ? "jobs are being changed at the same time" : null;
    }

    private static object Read(SerializedEvent e) => e.Event ?? Manifests.Read(e.Manifest, e.Payload);

    private static string ManifestOf<T>() => Manifests.Of(typeof(T));
}

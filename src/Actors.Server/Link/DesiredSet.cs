using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Link;
using Actors.State;
using Actors.State.Jobs;
using Google.Protobuf;

namespace Actors.Server.Link;

/// <summary>
/// What should be on one node, against what its client was told: gives the next frame that brings the client nearer, as long as there is one.
/// Level-triggered: it compares indexes, so it doesn't matter how many changes lie between two frames, nor whether one is told twice.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="jobs">The jobs, as clients are sent them.</param>
/// <param name="frameBytes">
/// About how much JSON one frame may hold; the rest comes in the next. Frames of more than 64 KB exceed the initial HTTP/2 window, so clients
/// hold large buffers while they wait for the rest. That costs thousands of simulated clients a third of their processor time.
/// </param>
internal sealed class DesiredSet(NodeId node, DesiredJobs jobs, int frameBytes = 56 * 1024)
{
    private readonly Dictionary<AllocationId, ulong> _told = [];
    private readonly HashSet<AllocationId> _changed = [];
    private readonly Queue<AllocationId> _next = new();
    private readonly HashSet<(JobId, ulong)> _jobsTold = [];
    private bool _full = true;
    private bool _all = true;
    private bool _resumed;
    private bool _comparesConfinement;
    private Confinement? _confinementTold;

    // The latest change of an allocation that the client has. With the state's index instead, a loss that does not concern the node would lock it out.
    private ulong _lastChange;

    /// <summary>There may be something to tell.</summary>
    public bool HasNews => _full || _all || _comparesConfinement || _changed.Count > 0;

    /// <summary>Starts anew for a client that connected.</summary>
    /// <param name="known">The allocations that the client has, with their AllocModifyIndex.</param>
    /// <param name="resumes">The client needs only what differs from them; else it gets a full set.</param>
    public void Reset(IReadOnlyDictionary<AllocationId, ulong> known, bool resumes)
    {
        _told.Clear();
        _jobsTold.Clear();
        foreach (var (id, index) in known)
            _told[id] = index;
        (_full, _all, _resumed) = (!resumes, true, resumes);
    }

    public void CompareConfinement() => _comparesConfinement = true;

    /// <summary>Sends all allocations again, because the client may know others under the same indexes from a history that was lost.</summary>
    public void DoubtClient()
    {
        foreach (var id in _told.Keys.ToList())
            _told[id] = ulong.MaxValue;
    }

    /// <summary>Says where to look for news: a node has many allocations, of which few change at a time.</summary>
    /// <param name="allocations">What is desired of them may have changed; null: of any.</param>
    public void Changed(IEnumerable<AllocationId>? allocations)
    {
        if (allocations is not null)
        {
            foreach (var id in allocations)
                LookAt(id);
            return;
        }

        // After a restore, the same version of a job may be another one.
        _all = true;
        _jobsTold.Clear();
    }

    /// <summary>The next frame, or null when the client was told of all that changed.</summary>
    public Desired? Next(RegionState state)
    {
        if (_all)
        {
            foreach (var id in state.AllocationsOfNode(node).Select(a => a.Id).Concat(_told.Keys))
                LookAt(id);
            var held = state.AllocationsOfNode(node).Where(allocation => _told.ContainsKey(allocation.Id));
            _lastChange = held.Select(allocation => allocation.AllocModifyIndex).DefaultIfEmpty().Max();
            _all = false;
        }

        if (_resumed)
        {
            foreach (var (id, index) in _told)
            {
                if (state.FindAllocation(id) is { } known && known.AllocModifyIndex == index) _jobsTold.Add((known.JobId, known.JobVersion));
            }

            _resumed = false;
        }

        var frame = new Desired { Index = state.Index, Full = _full };
        var room = frameBytes;
        using var writer = new ClientAllocationWriter(_next.Count);

        // The first frame of a full set names all allocations; what doesn't fit is looked at again for the next frame.
        for (var left = _next.Count; left > 0 && (room > 0 || _full); left--)
        {
            var id = _next.Dequeue();
            _changed.Remove(id);
            if (state.FindAllocation(id) is not { } allocation || allocation.NodeId != node)
            {
                if (!_told.Remove(id))
                    continue;

                // With its last allocation the client forgets a job.
                _jobsTold.Clear();
                if (!_full)
                    frame.Removed.Add(id.ToString());
                continue;
            }

            var known = _told.TryGetValue(id, out var told);
            if (allocation.ClientTerminal && !known)
                continue;

            // It is looked at again when that has ended.
            if (!known && StartOrder.Blocker(state, allocation) is not null)
                continue;

            var news = !known || told != allocation.AllocModifyIndex;
            var now = news && room > 0;
            if (news && !now)
                LookAt(id);
            if (!news && !_full)
                continue;

            var described = Describe(state, allocation, now ? writer : null, ref room);

            // A client takes only what has a later index than it knows, and it knows no later one than the log's.
            if (told > allocation.AllocModifyIndex)
                described.AllocModifyIndex = state.Index + 1;
            frame.Allocations.Add(described);
            if (now || !news)
                room -= AddJob(frame, state, allocation);
            if (!now)
                continue;
            _told[id] = allocation.AllocModifyIndex;
            _lastChange = Math.Max(_lastChange, allocation.AllocModifyIndex);
        }

        AddConfinement(frame, state);
        if (!_full && frame.Allocations.Count == 0 && frame.Removed.Count == 0 && frame.Confinement is null)
            return null;

        _full = false;
        frame.HistoryMark = HistoryMark.Write(state.PointAt(_lastChange));
        return frame;
    }

    private void AddConfinement(Desired frame, RegionState state)
    {
        _comparesConfinement = false;
        var current = ConfinementFrames.Of(state, node);
        if (!current.Equals(_confinementTold))
            frame.Confinement = _confinementTold = current;
    }

    private void LookAt(AllocationId id)
    {
        if (_changed.Add(id))
            _next.Enqueue(id);
    }

    private static DesiredAllocation Describe(RegionState state, Allocation allocation, ClientAllocationWriter? writer, ref int room)
    {
        var described = new DesiredAllocation
        {
            Id = allocation.Id.ToString(),
            AllocModifyIndex = allocation.AllocModifyIndex,
            DesiredStatus = allocation.DesiredStatus switch
            {
                AllocationDesiredStatus.Run => "run",
                AllocationDesiredStatus.Stop => "stop",
                _ => "evict",
            },
            Namespace = allocation.JobId.Namespace,
            JobId = allocation.JobId.Id,
            JobVersion = allocation.JobVersion,
        };
        if (writer is not null)
        {
            var json = writer.Write(allocation, described.DesiredStatus);
            described.AllocationJson = UnsafeByteOperations.UnsafeWrap(json);
            described.Traceparent = state.FindEvaluation(allocation.EvaluationId)?.Traceparent ?? "";
            room -= json.Length;
        }

        return described;
    }

    private int AddJob(Desired frame, RegionState state, Allocation allocation)
    {
        if (_jobsTold.Contains((allocation.JobId, allocation.JobVersion)) || state.FindJobVersion(allocation.JobId, allocation.JobVersion) is not { } job)
            return 0;

        _jobsTold.Add((allocation.JobId, allocation.JobVersion));
        var written = jobs.Of(job);
        frame.Jobs.Add(written);
        return written.JobDeflated.Length;
    }
}

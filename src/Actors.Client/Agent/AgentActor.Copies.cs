using Actors.Client.Allocations;
using Actors.Client.Tasks;
using Actors.Contracts.Allocations;
using Actors.Contracts.Link;
using Akka.Actor;
using Akka.Event;

namespace Actors.Client.Agent;

/// <summary>The servers have rejected this agent because another running one has its node's ID.</summary>
internal sealed record RejectedAsCopy;

/// <summary>What happens when a data directory is copied, as with a cloned machine: the copy runs nothing, and the original shows that it exists.</summary>
internal sealed partial class AgentActor
{
    // Longer than the servers look for the original.
    private static readonly TimeSpan VerdictWithin = TimeSpan.FromSeconds(8);

    // A copy says every half minute that it is still there.
    private static readonly TimeSpan CopyShownFor = TimeSpan.FromMinutes(2);

    private readonly MachineInstance _instance;
    private bool _isConfirmed;
    private bool _isCopy;

    private sealed record VerdictOverdue;

    private sealed record CopyGone;

    private void ReceiveCopyMessages()
    {
        Receive<VerdictOverdue>(_ => Restore());
        Receive<RejectedAsCopy>(_ => BecomeCopy());
        Receive<CopyArguments>(copy => { _facts.TakeCopy(copy.Agent); Compose(); Timers.StartSingleTimer(nameof(CopyGone), new CopyGone(), CopyShownFor); });
        Receive<CopyGone>(_ => { _facts.TakeCopy(null); Compose(); });
    }

    /// <summary>What may be a copy starts its allocations only when a server has accepted it, or none answers.</summary>
    private void RestoreUnlessCopied()
    {
        if (_instance.IsUnconfirmed) Timers.StartSingleTimer(nameof(VerdictOverdue), new VerdictOverdue(), VerdictWithin);
        else Restore();
    }

    private void ConfirmInstance()
    {
        Restore();
        if (!_isConfirmed) _instance.ConfirmAsync(_context.Store).PipeTo(Self, success: () => Done.Instance, failure: e => new Status.Failure(e));
        _isConfirmed = true;
    }

    private void BecomeCopy()
    {
        if (_isCopy) return;
        (_isCopy, _remembered) = (true, []);
        _context.Firewall.Mesh.Forbid();
        _networkWatch.Tell(new Reachability.NetworkChanged());
        _log.Error(
            "Another running agent has the node ID {NodeId}, so this data directory was copied from its machine. This agent runs nothing. "
            + "Stop it, delete the folders alloc, client and tls in {DataDir}, and join again as a new node",
            _status.NodeId,
            Path.GetFullPath(_context.Options.DataDir));

        // The files stay: the other agent may be the copy, and have come first.
        foreach (var entry in _allocations.Values)
        {
            if (_jobs.Of(entry.Allocation) is { } job) entry.Runner.Tell(new UpdateAllocation(entry.Allocation with { DesiredStatus = AllocationDesiredStatus.Stop }, job));
        }
    }
}

using System.Collections.Concurrent;
using Actors.Contracts;
using Actors.Contracts.Csi;
using Actors.Contracts.Link;
using Actors.Server.Leader.Controllers;
using Actors.Server.Variables;
using Actors.State;
using Actors.State.Csi;

namespace Actors.Server.Csi;

/// <summary>A volume and a node that has it or asks for it.</summary>
internal readonly record struct AttachmentKey(string Volume, NodeId Node);

/// <summary>Takes the steps of <see cref="AttachmentRules"/>. A new leader repeats the calls that were under way, because all of them are idempotent.</summary>
internal sealed class AttachmentController(IRegion region, CsiCalls calls, CsiRecords records, TimeProvider time, long term) : IController<AttachmentKey>
{
    private const int MaxProblemLength = 500;

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LastRetry = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<AttachmentKey, Retry> _retries = new();

    public ControllerOptions Options { get; } = new() { Debounce = TimeSpan.FromMilliseconds(50) };

    public string Describe(AttachmentKey key) => $"attach or detach volume {key.Volume} on node {key.Node.Short}";

    public IEnumerable<AttachmentKey> FindKeys(ReplicaUpdate update)
    {
        var state = update.State;
        if (state.Operator.CsiVolumes.IsEmpty) return [];
        if (update.Changes is { HasChangedCsiVolumes: false, IsRestore: false } changes && !Concerns(changes)) return [];

        var attached = state.Operator.CsiVolumes.Values.SelectMany(volume => volume.Attachments.Select(found => new AttachmentKey(volume.Key, found.NodeId)));
        var requested = state.Nodes.SelectMany(node => (node.CsiMounts ?? []).Select(mount => new AttachmentKey(mount.VolumeKey, node.Id)));
        return attached.Union(requested);

        bool Concerns(StateChanges changes) =>
            changes.Nodes.Any(id => state.FindNode(id) is null or { CsiPlugins: not null } or { CsiMounts: not null } || HasAttachment(id))
            || changes.Allocations.Any(change => change.Allocation.Terminal && state.CsiVolumesOf(change.Allocation).Any());

        bool HasAttachment(NodeId node) => state.Operator.CsiVolumes.Values.Any(volume => volume.AttachmentTo(node) is not null);
    }

    public async Task<TimeSpan?> ReconcileAsync(AttachmentKey key, CancellationToken cancellationToken)
    {
        if (region.HasUnmarkedLoss) return FirstRetry;
        var state = region.State;
        if (state.Term != term || !state.Operator.CsiVolumes.TryGetValue(key.Volume, out var volume)) return null;
        var before = volume.AttachmentTo(key.Node);
        var step = AttachmentRules.Next(state, volume, key.Node, time.GetUtcNow());
        if (step is not (AttachmentStep.Attach or AttachmentStep.Detach)) _retries.TryRemove(key, out _);
        switch (step)
        {
            case AttachmentStep.Wait wait:
                return wait.Delay;
            case AttachmentStep.Store store:
                return await StoreAsync(key, before, store.Attachment, cancellationToken).ConfigureAwait(false);
            case AttachmentStep.StoreIfUnreachable leave:
                if (await region.IsMachineUpAsync(leave.Node, cancellationToken).ConfigureAwait(false)) return ProbeInterval;
                return await StoreAsync(key, before, leave.Attachment, cancellationToken).ConfigureAwait(false);
            default:
                return await CallAsync(key, volume, before!, (step as AttachmentStep.Attach)?.Result, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <param name="attached">The attachment after a successful call, or null to detach.</param>
    private async Task<TimeSpan?> CallAsync(AttachmentKey key, CsiVolume volume, CsiAttachment before, CsiAttachment? attached, CancellationToken cancellationToken)
    {
        var retry = _retries.GetValueOrDefault(key);
        if (retry?.DueAt - time.GetUtcNow() is { Ticks: > 0 } rest) return rest;
        try
        {
            var method = attached is null ? CsiMethods.Detach : CsiMethods.Attach;
            var call = calls.About(volume, term) with { Attachment = before };
            var result = await calls.CallAsync(before.ControllerNodeId!.Value, method, call, cancellationToken).ConfigureAwait(false);
            _retries.TryRemove(key, out _);
            var after = attached is null ? null : attached with { PublishContext = result.PublishContext };
            return await StoreAsync(key, before, after, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ClientCallException or KeyringException)
        {
            var delay = retry is null ? FirstRetry : TimeSpan.FromTicks(Math.Min(2 * retry.Delay.Ticks, LastRetry.Ticks));
            _retries[key] = new Retry(delay, time.GetUtcNow() + delay);
            var isRefused = attached is not null && IsFinal(e);
            var problem = e.Message[..Math.Min(e.Message.Length, MaxProblemLength)].TrimEnd('.');
            if (attached is not null && e is ClientCallException { Status: CsiStatus.InUse }) problem += $". {CsiTexts.AdviseOnUnrecordedAttachment(volume)}";
            var failed = before with { Problem = problem, IsRefused = isRefused };
            if (failed != before) await StoreAsync(key, before, failed, cancellationToken).ConfigureAwait(false);
            return delay;
        }
    }

    private static bool IsFinal(Exception e) =>
        e is ClientCallException { Status: CsiStatus.Invalid or CsiStatus.NotFound or CsiStatus.Exhausted or CsiStatus.Unimplemented };

    /// <returns>The delay until the next look. A stored change causes one by itself.</returns>
    private async Task<TimeSpan?> StoreAsync(AttachmentKey key, CsiAttachment? before, CsiAttachment? after, CancellationToken cancellationToken)
    {
        var command = new ChangeCsiAttachment(records.NewContext(), key.Volume, key.Node, before, after, term);
        return await records.TrySendAsync(command, cancellationToken).ConfigureAwait(false) ? null : FirstRetry;
    }

    private sealed record Retry(TimeSpan Delay, DateTimeOffset DueAt);
}

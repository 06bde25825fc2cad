using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Server.Volumes;
using Actors.State;
using Actors.State.Csi;
using Google.Protobuf;

namespace Actors.Server.Csi;

/// <summary>Answers the nodes that ask for CSI volumes. A grant also renews the lease of a writer, so the leader confirms the state for each one.</summary>
internal sealed class CsiClaims(IRegion region, CsiCalls calls, TimeProvider time)
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

    /// <exception cref="RegionUnavailableException">There is no leader.</exception>
    public async Task<CsiVolumeAnswer> AnswerAsync(AllocationId allocation, string volumeId, bool isRenewal, CancellationToken cancellationToken)
    {
        if (!isRenewal && region.HasUnmarkedLoss) return new CsiVolumeAnswer { WaitsFor = $"Waiting for volume {volumeId}. The server is still starting" };
        using var deadline = new CallDeadline(2 * LongestWait, time, cancellationToken);
        var startedAt = time.GetTimestamp();
        var state = await region.Replica.ReadConsistentAsync(deadline.Token).ConfigureAwait(false);
        var verdict = Decide(state, allocation, volumeId, isRenewal);
        while (verdict is CsiVerdict.Waiting && LongestWait - time.GetElapsedTime(startedAt) is { Ticks: > 0 } rest)
        {
            state = await region.Replica.WaitForChangeAsync(WatchTarget.Nodes, state.Index, rest, deadline.Token).ConfigureAwait(false);
            verdict = Decide(state, allocation, volumeId, isRenewal);
        }

        return verdict switch
        {
            CsiVerdict.Granted granted => new CsiVolumeAnswer { GrantJson = Serialize(GrantOf(granted)) },
            CsiVerdict.Waiting waiting => new CsiVolumeAnswer { WaitsFor = waiting.Reason },
            _ => new CsiVolumeAnswer { Refusal = ((CsiVerdict.Refused)verdict).Reason },
        };
    }

    private static CsiVerdict Decide(RegionState state, AllocationId id, string volumeId, bool isRenewal) => state.FindAllocation(id) is { } allocation
        ? CsiGrants.Decide(state, allocation, volumeId, isRenewal)
        : new CsiVerdict.Refused($"Allocation {id.Short} has ended");

    private CsiGrant GrantOf(CsiVerdict.Granted granted)
    {
        var volume = CsiCalls.ForNodes(granted.Volume);
        var secrets = calls.OpenSecrets(granted.Volume);
        var options = granted.Claim.Request.MountOptions;
        if (options is { FsType.Length: > 0 }) volume = volume with { FsType = options.FsType };
        if (options is { MountFlags.IsEmpty: false }) secrets = secrets with { MountFlags = options.MountFlags };
        return new CsiGrant(volume, secrets, granted.Attachment.PublishContext);
    }

    private static ByteString Serialize(CsiGrant grant) => ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(grant, StreamJson.Default.CsiGrant));
}

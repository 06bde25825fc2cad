using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State;

namespace Actors.Server.Volumes;

/// <summary>An operation on a volume cannot begin or continue.</summary>
public sealed class VolumeException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>Writes the steps of operations to the region's log.</summary>
public sealed class VolumeRecords(IRegion region, TimeProvider time)
{
    private const int MostAttempts = 10;

    private static readonly TimeSpan WriteWithin = TimeSpan.FromSeconds(30);

    /// <summary>Changes volumes together. The change is decided again if somebody else was faster.</summary>
    /// <param name="change">The changed volumes; none: there is nothing to do.</param>
    /// <exception cref="VolumeException">The region refuses it.</exception>
    /// <exception cref="RegionUnavailableException">The region does not say whether it was stored.</exception>
    public async Task<IReadOnlyList<HostVolume>> ChangeAsync(Func<RegionState, IEnumerable<HostVolume>> change, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            var changed = change(await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false)).ToList();
            if (changed.Count == 0) return changed;
            var command = new ChangeVolumeData(NewContext(), [.. changed]);
            var reply = await region.SendAsync(command, cancellationToken).ConfigureAwait(false);
            if (reply is not CommandRefused refused) return changed;
            if (refused.Kind != RefusalKind.Conflict || attempt == MostAttempts) throw ToException(refused);
        }
    }

    /// <summary>Changes one volume after a regular look. Most looks change nothing, and must cost the other servers nothing.</summary>
    internal async Task UpdateAsync(HostVolume volume, Func<HostVolume, HostVolume> change, CancellationToken cancellationToken)
    {
        if (Changed(region.State).Any()) await ChangeAsync(Changed, cancellationToken).ConfigureAwait(false);

        IEnumerable<HostVolume> Changed(RegionState state) =>
            state.Operator.HostVolumes.TryGetValue(volume.Id, out var known) && change(known) is var next && next != known ? [next] : [];
    }

    /// <inheritdoc cref="AddHostVolume"/>
    /// <exception cref="VolumeException">The region refuses it.</exception>
    public Task AddAsync(HostVolume volume, CancellationToken cancellationToken) => SendAsync(context => new AddHostVolume(context, volume), cancellationToken);

    internal Task StopAsync(Allocation claim, CancellationToken cancellationToken) =>
        SendAsync(context => new StopAllocation(context, claim.NodeId, claim.Id), cancellationToken);

    /// <summary>The volumes of an operation that has not ended.</summary>
    public static IEnumerable<HostVolume> Of(RegionState state, string operationId) =>
        state.Operator.HostVolumes.Values.Where(volume => volume.Data?.Operation?.Id == operationId);

    /// <summary>Sends a command. It does not matter if what it ends or removes is gone already.</summary>
    internal async Task SendAsync(Func<CommandContext, IRegionCommand> command, CancellationToken cancellationToken)
    {
        var reply = await region.SendAsync(command(NewContext()), cancellationToken).ConfigureAwait(false);
        if (reply is CommandRefused { Kind: not RefusalKind.NotFound } refused)
            throw ToException(refused);
    }

    private static Exception ToException(CommandRefused refused) =>
        refused.Kind == RefusalKind.Timeout ? RegionUnavailableException.Of(refused) : new VolumeException(refused.Message);

    private CommandContext NewContext() => new(region.CreateId().ToString("D"), time.GetUtcNow() + WriteWithin) { SeenIndex = region.State.Index };
}

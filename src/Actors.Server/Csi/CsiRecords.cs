using Actors.Contracts;
using Actors.Contracts.Csi;
using Actors.State;

namespace Actors.Server.Csi;

/// <summary>Writes CSI volumes and their attachments to the region's log.</summary>
public sealed class CsiRecords(IRegion region, TimeProvider time)
{
    private const int MostAttempts = 10;

    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Changes a volume. The change is decided again if somebody else was faster.</summary>
    /// <param name="change">Gets the stored volume, or null if there is none.</param>
    internal async Task<CsiVolume> ChangeAsync(string key, Func<CsiVolume?, CsiVolume> change, CancellationToken cancellationToken)
    {
        await RepeatAsync(CreateCommand, cancellationToken).ConfigureAwait(false);
        return region.State.Operator.CsiVolumes.GetValueOrDefault(key) ?? throw new CsiException("volume not found", 404);

        IRegionCommand CreateCommand(RegionState state, CommandContext context)
        {
            var known = state.Operator.CsiVolumes.GetValueOrDefault(key);
            return new ApplyCsiVolume(context, change(known) with { ModifyIndex = known?.ModifyIndex ?? 0 });
        }
    }

    /// <summary>Sends a command until it meets no conflict.</summary>
    /// <param name="createCommand">Returns null if there is nothing to do.</param>
    internal async Task RepeatAsync(Func<RegionState, CommandContext, IRegionCommand?> createCommand, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < MostAttempts; attempt++)
        {
            var state = await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
            if (createCommand(state, NewContext()) is not { } command) return;
            if (await TrySendAsync(command, cancellationToken).ConfigureAwait(false)) return;
        }

        throw new CsiException("The volume keeps changing. Try again", 409);
    }

    /// <returns>False if what the command changes has changed meanwhile.</returns>
    internal async Task<bool> TrySendAsync(IRegionCommand command, CancellationToken cancellationToken) =>
        await region.SendAsync(command, cancellationToken).ConfigureAwait(false) switch
        {
            CommandRefused { Kind: RefusalKind.Conflict } => false,
            CommandRefused { Kind: RefusalKind.Invalid or RefusalKind.NotFound } refused => throw new CsiException(refused.Message),
            CommandRefused refused => throw RegionUnavailableException.Of(refused),
            _ => true,
        };

    internal CommandContext NewContext() => new(region.CreateId().ToString("D"), time.GetUtcNow() + WriteTimeout) { SeenIndex = region.State.Index };
}

using Actors.Contracts.Volumes;

namespace Actors.State.Volumes;

/// <summary>The phases and lasting results of volume operations. Only this class knows how earlier releases stored them.</summary>
public static class OperationPhases
{
    public const string CancelledText = "It was cancelled";

    public static VolumeOperationPhase CurrentPhase(this VolumeOperation operation) => operation.Phase ?? Infer(operation);

    /// <summary>Also sets the flags that the API shows. Stopped writers stay stopped until the operation ends.</summary>
    public static VolumeOperation Enter(this VolumeOperation operation, VolumeOperationPhase phase) => phase switch
    {
        VolumeOperationPhase.Copying => operation with { Phase = phase, IsStaged = false },
        VolumeOperationPhase.Staged => operation with { Phase = phase, IsStaged = true },
        VolumeOperationPhase.Stopping => operation with { Phase = phase, IsExclusive = true },
        _ => operation with { Phase = phase },
    };

    /// <summary>Whether no allocation may use the volume in this phase. An upgrade stops its database before it stages the files.</summary>
    public static bool ExcludesWriters(this VolumeOperation? operation) => operation?.CurrentPhase() switch
    {
        VolumeOperationPhase.Stopping or VolumeOperationPhase.Promoting => true,
        VolumeOperationPhase.Staged => operation.Kind == VolumeOperationKind.Upgrade,
        _ => false,
    };

    /// <summary>Whether an operation has ever reached <see cref="VolumeOperationPhase.Stopping"/>. It may have ended since.</summary>
    public static bool HasStoppedWriters(this VolumeOperation operation) => operation.IsExclusive;

    /// <summary>Lets a restore wait in <see cref="VolumeOperationPhase.Staged"/> until its change releases it.</summary>
    public static VolumeOperation Hold(this VolumeOperation restore) => restore with { IsHeld = true };

    public static VolumeOperation Release(this VolumeOperation restore) => restore with { IsHeld = false };

    public static bool AwaitsRelease(this VolumeOperation? operation) => operation?.IsHeld == true;

    /// <summary>Whether a move takes the files of the standby instead of transferring them.</summary>
    public static bool IsSwitchover(this VolumeOperation operation) => operation is { Kind: VolumeOperationKind.Move, CopyGeneration: not null };

    /// <summary>The last successful restore or import, or null.</summary>
    public static VolumeOperation? LastReplacement(this HostVolume volume) => volume.Data?.Ended.Append(volume.Data.Replacement)
        .Where(ended => ended is { Kind: VolumeOperationKind.Restore or VolumeOperationKind.Import, Problem: null })
        .MaxBy(ended => ended!.EndedAt);

    /// <summary>The last verification that came to a result, or null.</summary>
    public static VolumeOperation? LastVerification(this HostVolume volume)
    {
        var last = volume.Last(VolumeOperationKind.Verify);
        var wasInterrupted = last?.Phase is VolumeOperationPhase.Cancelled or VolumeOperationPhase.Displaced;
        return wasInterrupted ? volume.Data!.Verification : last;
    }

    private static VolumeOperationPhase Infer(VolumeOperation operation)
    {
        if (operation.Problem is { } problem) return problem == CancelledText ? VolumeOperationPhase.Cancelled : VolumeOperationPhase.Failed;
        if (operation.EndedAt is not null) return VolumeOperationPhase.Succeeded;

        // An upgrade stops its database before it stages the files, and a restore afterwards.
        if (operation.IsStaged && (operation.Kind == VolumeOperationKind.Upgrade || !operation.IsExclusive)) return VolumeOperationPhase.Staged;
        if (operation.IsExclusive) return VolumeOperationPhase.Stopping;
        return operation.Term == 0 ? VolumeOperationPhase.Queued : VolumeOperationPhase.Copying;
    }
}

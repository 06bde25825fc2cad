namespace Actors.Cli.Tests.Deploy;

/// <summary>The ways in which an instance ends or is replaced, and in which a volume is deleted. <see cref="EveryEndingJourney"/> goes each.</summary>
public enum Ending
{
    Crash,
    Restart,
    Reboot,
    Update,
    Undo,
    Secret,
    Revert,
    Rollback,
    Stop,
    ScaleToZero,
    StopAllocation,
    Drain,
    Purge,
    Remove,
    DeleteVolume,
}

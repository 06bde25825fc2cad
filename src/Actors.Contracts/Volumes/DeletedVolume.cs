namespace Actors.Contracts.Volumes;

/// <summary>The record that a host volume had when it was deleted.</summary>
public sealed record DeletedVolume(HostVolume Volume, DateTimeOffset At)
{
    /// <summary>When its node deletes the files.</summary>
    public DateTimeOffset ExpiresAt() => At.AddDays(UnsavedFiles.KeptDays);
}

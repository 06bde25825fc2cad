namespace Actors.Contracts.Log;

/// <summary>
/// The log skipped indexes, so that it continues above those of a restored state. The log writes this event itself, as the only one of its row.
/// </summary>
/// <param name="To">The region's index after the event.</param>
/// <param name="At">When it was written.</param>
public sealed record IndexAdvanced(ulong To, DateTimeOffset At) : IRegionEvent
{
    internal const string Manifest = "index-advanced/1";
}

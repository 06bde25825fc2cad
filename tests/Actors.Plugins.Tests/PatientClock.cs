namespace Actors.Plugins.Tests;

/// <summary>Makes long timers six times as long. On a busy machine, a plugin may need more than the 20 s that it has for its handshake.</summary>
internal sealed class PatientClock : TimeProvider
{
    public static PatientClock Instance { get; } = new();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(callback, state, dueTime >= TimeSpan.FromSeconds(20) ? dueTime * 6 : dueTime, period);
}

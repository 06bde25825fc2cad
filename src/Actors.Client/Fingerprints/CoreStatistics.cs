using Actors.Machine;

namespace Actors.Client.Fingerprints;

/// <summary>How busy a core was, in percent.</summary>
/// <param name="Name">As the kernel says: <c>cpu0</c>.</param>
internal readonly record struct CoreUse(string Name, double User, double System, double Idle)
{
    public double Busy => 100 - Idle;
}

/// <summary>How busy the machine's cores were since the last measurement.</summary>
internal sealed class CoreStatistics
{
    private readonly Lock _gate = new();
    private Dictionary<string, CoreTimes> _before = Read();

    public IReadOnlyList<CoreUse> Measure()
    {
        lock (_gate)
        {
            var now = Read();
            var cores = now.Values.Select(core => Use(core, _before.GetValueOrDefault(core.Name))).ToList();
            _before = now;
            return cores;
        }
    }

    private static CoreUse Use(CoreTimes now, CoreTimes before)
    {
        return new CoreUse(now.Name, Percent(now.User - before.User), Percent(now.System - before.System), Percent(now.Idle - before.Idle));

        double Percent(long spent) => Math.Clamp(100d * spent / Math.Max(1, now.Total - before.Total), 0, 100);
    }

    private static Dictionary<string, CoreTimes> Read() => ThisMachine.Facts.ReadCores().ToDictionary(core => core.Name);
}

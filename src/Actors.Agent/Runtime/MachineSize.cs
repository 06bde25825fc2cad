namespace Actors.Agent.Runtime;

/// <summary>Decides whether agent and proxy prefer little memory to speed.</summary>
/// <param name="Bytes">The memory of the machine. In a control group with a limit, the runtime reports three quarters of that limit.</param>
internal readonly record struct MachineSize(long Bytes)
{
    private const long MaxSmallBytes = 2L << 30;

    public static MachineSize Current { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    public bool IsSmall => Bytes <= MaxSmallBytes;
}

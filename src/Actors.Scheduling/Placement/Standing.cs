namespace Actors.Scheduling.Placement;

/// <summary>Whether a node can take the next allocation of the group that is being placed.</summary>
internal enum Standing : byte
{
    /// <summary>The node is not ready, not eligible, or not in the job's datacenters and node pool.</summary>
    OutOfScope,

    /// <summary>The node fails a check.</summary>
    Filtered,

    /// <summary>The node lacks free resources.</summary>
    Exhausted,

    Candidate,
}

/// <summary>Why a node is not a candidate. Values from 0 on are the index of the static check that it fails.</summary>
internal static class Reasons
{
    public const int None = -1;
    public const int DistinctHosts = -2;
    public const int DistinctProperty = -3;
    public const int Cpu = -4;
    public const int Cores = -5;
    public const int Memory = -6;
    public const int Disk = -7;
    public const int StaticPort = -8;
    public const int DynamicPort = -9;
    public const int Devices = -10;
    public const int HostVolume = -11;

    /// <summary>The node has room, which is kept for a job that is ahead in the batch queue.</summary>
    public const int Kept = -12;
}

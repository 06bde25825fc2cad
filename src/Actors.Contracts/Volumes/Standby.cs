using System.Text.Json.Serialization;
using Actors.Contracts.Collections;

namespace Actors.Contracts.Volumes;

/// <summary>How far a standby can be trusted.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<StandbyPhase>))]
public enum StandbyPhase
{
    /// <summary>The primary may commit alone.</summary>
    Behind,

    /// <summary>The primary is told to wait for the standby, which may still lack earlier commits.</summary>
    Joining,

    /// <summary>The standby has every acknowledged commit.</summary>
    InSync,

    /// <summary>The primary is lost, and the standby's files are about to become the volume.</summary>
    TakingOver,
}

/// <summary>A second copy of a volume, or of the PostgreSQL in it. It follows the first one, the primary, on another node.</summary>
/// <param name="Epoch">Rises whenever the nodes get other orders. They ignore those of an earlier epoch.</param>
/// <param name="Since">Since when commits have had two copies if it is in sync, or else only one.</param>
public sealed record Standby(long Epoch, DateTimeOffset Since)
{
    /// <summary>The servers store each change before any node hears of it.</summary>
    public StandbyPhase Phase { get; init; }

    /// <summary>Null while no node is chosen. <see cref="Problem"/> may say why.</summary>
    public StandbyPlace? Place { get; init; }

    /// <summary>What keeps it from getting in sync, or a warning while it is in sync; or null.</summary>
    public string? Problem { get; init; }

    /// <summary>What it copies in passes, or null if it is a PostgreSQL that gets each commit.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public MirroredFiles? Files { get; init; }

    /// <summary>When a person ordered it to take over, or null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public DateTimeOffset? ForcedAt { get; init; }
}

/// <summary>The files that a <see cref="Standby"/> copies.</summary>
/// <param name="MaxLoss">The changes of at most this time are lost when it takes over by itself.</param>
/// <param name="VolumeIds">The volumes that are used together, in order. They are copied at one moment, and have the same record.</param>
public sealed record MirroredFiles(TimeSpan MaxLoss, [property: JsonPropertyName("VolumeIDs")] EquatableList<string> VolumeIds)
{
    /// <summary>How long writers run without word from the standby.</summary>
    public static TimeSpan Lease { get; } = TimeSpan.FromSeconds(25);

    /// <summary>The time after which the writers of a lease have certainly ended.</summary>
    public static TimeSpan LeaseOver { get; } = Lease + TimeSpan.FromSeconds(4);

    /// <summary>The least <see cref="MaxLoss"/>, which leaves time for passes beside the <see cref="Lease"/>.</summary>
    public static TimeSpan LeastLoss { get; } = TimeSpan.FromMinutes(1);
}

/// <summary>The node of a standby, and the resources that are reserved there for a takeover.</summary>
/// <param name="NodeId">Another node than that of the volume.</param>
/// <param name="Generation">The <see cref="HostVolume.Generation"/> that its files get when it takes over.</param>
/// <param name="CpuMhz">What the scheduler keeps free there for the database.</param>
/// <param name="MemoryMb">Likewise, in MiB.</param>
public sealed record StandbyPlace([property: JsonPropertyName("NodeID")] string NodeId, long Generation, int CpuMhz, int MemoryMb);

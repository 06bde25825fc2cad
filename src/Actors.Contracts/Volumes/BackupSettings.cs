using System.Text.Json.Serialization;
using Actors.Contracts.Collections;

namespace Actors.Contracts.Volumes;

/// <summary>How a volume is backed up. What is null has its default.</summary>
public sealed record BackupSettings
{
    /// <summary>The volume needs no backups.</summary>
    public bool Disabled { get; init; }

    /// <summary>The time between two backups. Default: 24 hours.</summary>
    public TimeSpan? Interval { get; init; }

    /// <summary>Number of daily backups to keep. Default: 7.</summary>
    public int? KeepDaily { get; init; }

    /// <summary>Number of weekly backups to keep. Default: 4.</summary>
    public int? KeepWeekly { get; init; }

    /// <summary>How long tasks may be frozen. Default: 5 seconds.</summary>
    public TimeSpan? MaxPause { get; init; }

    /// <summary>WAL archiving for point-in-time recovery of PostgreSQL. Default: true if there is a backup target.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool? Continuous { get; init; }

    /// <summary>The task in which the commands run. Default: the first running one that mounts the volume.</summary>
    public string? Task { get; init; }

    /// <summary>A command that runs before the files are captured.</summary>
    public EquatableList<string> Before { get; init => field = value ?? []; } = [];

    /// <summary>A command that runs after the capture, also if that failed.</summary>
    public EquatableList<string> After { get; init => field = value ?? []; } = [];

    /// <summary>A command whose output is saved instead of the files.</summary>
    public EquatableList<string> Dump { get; init => field = value ?? []; } = [];

    /// <summary>Whether a backup runs anything inside a task.</summary>
    public bool HasCommands() => Before.Count + After.Count + Dump.Count > 0;
}

using System.Globalization;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State;
using Actors.State.Volumes;

namespace Actors.Scheduling.Volumes;

/// <summary>An operation that a person asks for.</summary>
public sealed record VolumeOrder(VolumeOperationKind Kind)
{
    /// <summary>Null: the leader chooses.</summary>
    public string? NodeId { get; init; }

    /// <summary>A backup's ID, or an age or a time at which it was the newest; "": the newest.</summary>
    public string At { get; init; } = "";

    /// <summary>The volume whose backup is restored; null: the same one.</summary>
    public HostVolume? Source { get; init; }

    /// <summary>A restore leaves the volume's companions as they are.</summary>
    public bool IsAlone { get; init; }

    public bool IsMachineOff { get; init; }

    public TimeSpan? MaxPause { get; init; }

    /// <returns>The volumes with their operation; or none, and why it cannot be done.</returns>
    public (IReadOnlyList<HostVolume> Volumes, string Problem) Plan(RegionState region, HostVolume volume, Guid id, DateTimeOffset now)
    {
        var members = Kind == VolumeOperationKind.Restore && (IsAlone || Source is not null) ? [volume] : VolumeDuties.Affected(region, volume, Kind);
        var operation = VolumeOperations.New(id, Kind, members, now) with
        {
            NodeId = Kind is VolumeOperationKind.Backup or VolumeOperationKind.Import ? volume.NodeId : NodeId,
            SourceId = Source?.Id == volume.Id ? null : Source?.Id,
            IsMachineOff = IsMachineOff && Kind == VolumeOperationKind.Restore && region.NodeOf(volume) is not { Status: NodeStatus.Ready },
            MaxPause = MaxPause,
        };

        var planned = new List<HostVolume>();
        var chosen = Kind is VolumeOperationKind.Restore or VolumeOperationKind.Verify ? FindBackup(Source ?? volume, now) : null;
        if (chosen is null && At.Length > 0) return ([], NoSuchBackup(Source ?? volume));
        foreach (var member in members)
        {
            var backup = member.Id == volume.Id ? chosen : member.Data?.Backups.FirstOrDefault(other => other.At == chosen?.At);
            if (chosen is not null && backup is null)
                return ([], $"Volume {member.Name} is used together with {volume.Name}, but has no backup of that time. To leave it as it is, use -only");
            var own = operation with { Backup = backup };
            if (VolumeOperations.Obstacle(region, member, own) is { } obstacle) return ([], obstacle);
            planned.Add(member.With(own));
        }

        return VolumeDestination.Choose(region, planned, operation, now) is (null, var why) ? ([], why) : (planned, "");
    }

    private string NoSuchBackup(HostVolume volume) =>
        $"Volume {volume.Name} has no backup for \"{At}\". Expected an ID, an age such as 2h, or a time in UTC such as 2026-03-01T14:00. "
        + $"To list the backups: pbm volume status {VolumeTexts.Argument(volume)}";

    private VolumeBackup? FindBackup(HostVolume volume, DateTimeOffset now)
    {
        var backups = volume.Data?.Backups ?? [];
        if (At.Length is 0 or >= 8 && backups.FirstOrDefault(backup => backup.Id.StartsWith(At, StringComparison.Ordinal)) is { } named) return named;
        if (GoDuration.TryParse(At, out var age)) return backups.FirstOrDefault(backup => now - backup.At >= age);
        return DateTimeOffset.TryParse(At, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? backups.FirstOrDefault(backup => backup.At.ToUnixTimeSeconds() <= time.ToUnixTimeSeconds())
            : null;
    }
}

using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State;
using Actors.State.Volumes;

namespace Actors.Operations.Volumes;

/// <summary>An operation that a person asks for.</summary>
public sealed record VolumeOrder(VolumeOperationKind Kind)
{
    /// <summary>In <see cref="To"/>: all that the archive has.</summary>
    public const string Latest = "latest";

    /// <summary>Null: the leader chooses.</summary>
    public string? NodeId { get; init; }

    /// <summary>A backup's ID, or an age or a time at which it was the newest; "": the newest.</summary>
    public string At { get; init; } = "";

    /// <summary>An age or a time to which a restore takes the database from its archive; <see cref="Latest"/>; or "".</summary>
    public string To { get; init; } = "";

    /// <summary>The point to which a restore takes the database from its backup, or null.</summary>
    public RestorePoint? Point { get; init; }

    /// <summary>The volume whose backup is restored; null: the same one.</summary>
    public HostVolume? Source { get; init; }

    /// <summary>The copy on a node that a restore takes instead of a backup, or null.</summary>
    public long? CopyGeneration { get; init; }

    /// <summary>A restore leaves the volume's companions as they are.</summary>
    public bool IsAlone { get; init; }

    public bool IsMachineOff { get; init; }

    public TimeSpan? MaxPause { get; init; }

    public DatabaseUpgrade? Upgrade { get; init; }

    /// <inheritdoc cref="VolumeOperation.ChangeId"/>
    public string? ChangeId { get; init; }

    /// <returns>The volumes with their operation; or none, and why it cannot be done.</returns>
    public (IReadOnlyList<HostVolume> Volumes, string Problem) Plan(RegionState region, HostVolume volume, Guid id, DateTimeOffset now)
    {
        // Other volumes cannot follow a database to a time between two backups.
        var isAlone = IsAlone || Source is not null || To is not ("" or Latest);
        var members = Kind == VolumeOperationKind.Restore && isAlone ? [volume] : VolumeDuties.Affected(region, volume, Kind);
        var operation = VolumeOperations.New(id, Kind, region.WithCompanions(volume), now) with
        {
            NodeId = Kind is VolumeOperationKind.Backup or VolumeOperationKind.Import or VolumeOperationKind.Upgrade ? volume.NodeId : NodeId,
            SourceId = Source?.Id == volume.Id ? null : Source?.Id,
            IsMachineOff = IsMachineOff && Kind == VolumeOperationKind.Restore && region.NodeOf(volume) is not { Status: NodeStatus.Ready },
            MaxPause = MaxPause,
            Upgrade = Upgrade,
            ChangeId = ChangeId,
        };

        var (planned, problem) = CopyGeneration is null ? WithBackups(region, volume, members, operation, now) : WithCopies(region, volume, members, operation);
        if (planned.Count == 0) return ([], problem);
        foreach (var member in planned)
        {
            var own = member.Data!.Operation!;
            if (VolumeOperations.Obstacle(region, region.Operator.HostVolumes.GetValueOrDefault(member.Id, volume), own) is { } obstacle) return ([], obstacle);
        }

        var (node, why) = VolumeDestination.Choose(region, planned, planned[0].Data!.Operation!, now);
        if (node is null) return ([], why);
        return WhyApart(region, planned, node) is { } apart ? ([], apart) : (planned, "");
    }

    /// <summary>A new volume like <see cref="Source"/>. It has no backups, because its data can be restored again.</summary>
    public HostVolume NewVolume(Guid id, string name) => new()
    {
        Id = id.ToString("D"),
        Name = name,
        Namespace = Source!.Namespace,
        NodeId = NodeId ?? "",
        NodePool = NodeId is null ? Source.NodePool : "",
        RequestedCapabilities = Source.RequestedCapabilities,
        Parameters = Source.Parameters,
        Backup = new BackupSettings { Disabled = true },
    };

    /// <summary>Chooses the node of a <see cref="NewVolume"/>, and plans the restore that fills it.</summary>
    public (IReadOnlyList<HostVolume> Volumes, string Problem) PlanNew(RegionState region, HostVolume wanted, DateTimeOffset now)
    {
        if (region.Operator.HostVolumes.Values.Any(other => other.Name == wanted.Name && other.Namespace == wanted.Namespace))
            return ([], $"A volume named {wanted.Name} exists already. Delete it, or choose another name");
        if (region.Operator.HostVolumes.Values.FirstOrDefault(other => other.Name == wanted.Name) is { } namesake && wanted.Name != Source!.Name)
            return ([], $"{wanted.Name} is a volume of the namespace {namesake.Namespace}, and would not get this data. For that, use pbm refresh");
        var (node, why) = HostVolumePlacement.Choose(region, wanted);
        return node is null ? ([], $"No node can take volume {wanted.Name}: {why}") : Plan(region, wanted.SwitchTo(node, 0), Guid.Parse(wanted.Id), now);
    }

    private (IReadOnlyList<HostVolume> Volumes, string Problem) WithBackups(
        RegionState region, HostVolume volume, IReadOnlyList<HostVolume> members, VolumeOperation operation, DateTimeOffset now)
    {
        if (To is not ("" or Latest)) return WithTime(region, volume, operation, now);
        var replaysAll = To == Latest || Kind == VolumeOperationKind.Verify || (operation.IsMachineOff && At.Length == 0 && Source is null);
        var planned = new List<HostVolume>();
        var chosen = Kind is VolumeOperationKind.Restore or VolumeOperationKind.Verify ? FindBackup(Source ?? volume, now) : null;
        if (chosen is null && At.Length > 0) return ([], NoSuchBackup(Source ?? volume));
        foreach (var member in members)
        {
            var backup = member.Id == volume.Id ? chosen : member.Data?.Backups.FirstOrDefault(other => other.At == chosen?.At);
            if (chosen is not null && backup is null) return ([], LacksPart(member, volume, "backup"));
            var replay = replaysAll ? (Source ?? member).ReplayOfAll(backup) : null;
            if (Point is not null) replay = new WalReplay(To: null) { Point = Point };
            planned.Add(member.With(operation with { Backup = backup, Replay = replay }));
        }

        return (planned, "");
    }

    private (IReadOnlyList<HostVolume> Volumes, string Problem) WithTime(RegionState region, HostVolume volume, VolumeOperation operation, DateTimeOffset now)
    {
        var source = Source ?? volume;
        var reading = TimeReader.Read(To, now, TimeZoneInfo.Utc);
        if (reading.Time is not { } to) return ([], $"Cannot read the time: {reading.Problem}");
        if (to > now) return ([], $"Expected a past time, but found {VolumeTexts.Time(to, null)}. It is now {VolumeTexts.Time(now, null)}");
        var canFlush = region.NodeOf(source) is { Status: NodeStatus.Ready } && region.IsCollected(source) && region.ClaimsOf(source).Any();
        if (ArchiveRules.WhyNotRestorable(source, to, canFlush) is { } problem) return ([], problem);
        return ([volume.With(operation with { Backup = source.BaseFor(to), Replay = new WalReplay(to) })], "");
    }

    /// <param name="needed">The volumes that must have a copy too. Other companions are restored if they have one.</param>
    private (IReadOnlyList<HostVolume> Volumes, string Problem) WithCopies(
        RegionState region, HostVolume volume, IReadOnlyList<HostVolume> needed, VolumeOperation operation)
    {
        if (region.CopiesOf(volume).FirstOrDefault(found => found.Copy.Generation == CopyGeneration) is not { } chosen)
            return ([], VolumeCopies.NoSuchCopy(volume, CopyGeneration!.Value));

        var planned = new List<HostVolume>();
        foreach (var member in IsAlone ? [volume] : region.WithCompanions(volume))
        {
            var copies = region.CopiesOf(member).Where(found => found.Node.Id == chosen.Node.Id).Select(found => found.Copy).ToList();
            var copy = copies.Find(own => own.Generation == CopyGeneration) ?? copies.Find(own => own.IsKept && chosen.Copy.IsKept);
            if (copy is not null) planned.Add(member.With(operation with { NodeId = chosen.Node.Id.ToString(), CopyGeneration = copy.Generation }));
            else if (needed.Contains(member)) return ([], LacksPart(member, volume, "copy"));
        }

        return (planned, "");
    }

    // A group whose volumes are on two nodes runs nowhere. Those of a node that is away cannot come along.
    private string? WhyApart(RegionState region, IReadOnlyList<HostVolume> planned, Node node)
    {
        var volume = planned[0];
        if (Kind != VolumeOperationKind.Restore || region.NodeOf(volume) is not { Status: NodeStatus.Ready } home || home.Id == node.Id) return null;
        return region.WithCompanions(volume).FirstOrDefault(other => planned.All(member => member.Id != other.Id)) is { } left
            ? $"Volume {left.Name} is used together with {volume.Name}, and would stay on node {home.Name}. "
                + $"Move both first: pbm volume move -node {node.Name} {VolumeTexts.Argument(volume)}"
            : null;
    }

    private static string LacksPart(HostVolume member, HostVolume volume, string part) =>
        $"Volume {member.Name} is used together with {volume.Name}, but has no {part} of that time. To leave it as it is, use -only";

    private string NoSuchBackup(HostVolume volume) =>
        $"Volume {volume.Name} has no backup for \"{At}\". Expected an ID, an age such as 2h, or a time such as 2026-03-01T14:00Z. "
        + $"To list the backups: pbm volume status {VolumeTexts.Argument(volume)}";

    private VolumeBackup? FindBackup(HostVolume volume, DateTimeOffset now)
    {
        var backups = volume.Data?.Backups ?? [];
        if (At.Length is 0 or >= 8 && backups.FirstOrDefault(backup => backup.Id.StartsWith(At, StringComparison.Ordinal)) is { } named) return named;
        var reading = TimeReader.Read(At, now, TimeZoneInfo.Utc);
        if (reading.IsAge) return backups.FirstOrDefault(backup => backup.At <= reading.Time);
        return reading.Time is { } time
            ? backups.FirstOrDefault(backup => backup.At.ToUnixTimeSeconds() <= time.ToUnixTimeSeconds())
            : null;
    }
}

using System.Globalization;
using Actors.Contracts.Collections;
using Actors.Contracts.Operators;
using Actors.Contracts.Volumes;

namespace Actors.State.Volumes;

/// <summary>What is answered to the commands about host volumes. What a volume says for itself was checked before it came here.</summary>
internal static class HostVolumeDecisions
{
    private static readonly HostVolumeCapability Usual = new(VolumeModes.FileSystem, VolumeModes.Writer);

    /// <summary>Makes or changes a volume: it gets what it left unsaid, and must go with what there is.</summary>
    public static Decision Apply(RegionState region, ApplyHostVolume command, DateTimeOffset now)
    {
        var known = region.Operator.HostVolumes.GetValueOrDefault(command.Volume.Id);
        var volume = Completed(region, command.Volume, known, now);
        return Problem(region, volume, known) is { } refusal
            ? refusal
            : Decision.Of(new HostVolumeApplied(volume, command.Context.RequestId, now), index => new CommandAccepted(index));
    }

    /// <summary>Records a volume with its data. A node has one volume of a name, so what it shows takes the place of an outdated record.</summary>
    public static Decision Add(RegionState region, AddHostVolume command, DateTimeOffset now)
    {
        var (said, request) = (command.Volume, command.Context.RequestId);
        var returns = region.Operator.DeletedVolumes?.Any(deleted => deleted.Volume.Id == said.Id && deleted.Volume.Generation < said.Generation) == true;
        if (region.Operator.HostVolumes.ContainsKey(said.Id) || (region.Operator.LeftVolumes.Contains(said.Id) && !returns))
            return Decision.Refuse(RefusalKind.Conflict, $"Volume {said.Id} exists already, or was deleted");

        var volume = Completed(region, said, known: null, now) with { Generation = said.Generation, Data = said.Data };
        var added = new HostVolumeApplied(volume, request, now);
        if (region.NodeOf(volume) is not { } node || HostVolumes.ShownBy(node, volume) is null)
            return Problem(region, volume, known: null) ?? Decision.Of(added, index => new CommandAccepted(index));

        // These deletions are not remembered: such a volume may have moved to another node, from which it is then adopted.
        var outdated = region.VolumesOn(node.Id).Where(other => other.Name == volume.Name).Select(other => new HostVolumeDeleted(other.Id, request, now));
        return new Decision([.. outdated, added], index => new CommandAccepted(index));
    }

    /// <summary>Forgets a volume that nothing uses.</summary>
    public static Decision Delete(RegionState region, DeleteHostVolume command, DateTimeOffset now) =>
        region.Operator.HostVolumes.GetValueOrDefault(command.Id) is not { } volume
            ? Decision.Refuse(RefusalKind.NotFound, $"no such volume: {command.Id}")
            : InUse(region, volume, "delete") ?? Decision.Of(
                // A node that is away may still have an earlier generation, or a standby.
                new HostVolumeDeleted(command.Id, command.Context.RequestId, now)
                {
                    IsLeft = command.IsLeft || volume.Generation > 0 || volume.Data?.Standby is not null,
                },
                index => new CommandAccepted(index));

    /// <summary>Stores a step of an operation, unless one of its volumes has changed since it was read.</summary>
    public static Decision Change(RegionState region, ChangeVolumeData command, DateTimeOffset now)
    {
        var known = region.Operator.HostVolumes;
        foreach (var volume in command.Volumes)
        {
            if (known.GetValueOrDefault(volume.Id)?.ModifyIndex != volume.ModifyIndex)
                return Decision.Refuse(RefusalKind.Conflict, $"Volume {volume.Name} has changed meanwhile. Try again");
            if (!NodeId.TryParse(volume.NodeId, out _) || volume.Generation < known[volume.Id].Generation)
                return Invalid($"Volume {volume.Name} needs a node, and its generation cannot be lowered");
            if (known.Values.Any(other => other.Id != volume.Id && other.NodeId == volume.NodeId && other.Name == volume.Name))
                return Invalid($"Node {region.NodeNameOf(volume)} has another volume named {volume.Name}");
        }

        EquatableList<HostVolume> changed = [.. command.Volumes, .. VolumePrecedence.ReleaseCompanions(region, command.Volumes)];
        return Decision.Of(new VolumeDataChanged(changed, command.Context.RequestId, now), index => new CommandAccepted(index));
    }

    private static bool ChangesOnlyBackups(HostVolume known, HostVolume volume) =>
        volume == known with { Backup = volume.Backup, ModifyTime = volume.ModifyTime, CreateIndex = 0, ModifyIndex = 0 };

    // What an update leaves out stays as it is.
    private static HostVolume Completed(RegionState region, HostVolume said, HostVolume? known, DateTimeOffset now)
    {
        var at = (now - DateTimeOffset.UnixEpoch).Ticks * 100;
        return said with
        {
            PluginId = said.PluginId.Length > 0 ? said.PluginId : known?.PluginId ?? (said.HostPath.Length > 0 ? "" : HostVolume.Mkdir),
            NodePool = said.NodePool.Length > 0 ? said.NodePool : PoolOf(region, said, known),
            HostPath = said.HostPath.Length > 0 ? said.HostPath : known?.HostPath ?? "",
            Parameters = known is null ? said.Parameters : said.Parameters.Concat(known.Parameters).DistinctBy(entry => entry.Key).ToEquatableMap(),
            RequestedCapacityMinBytes = said.RequestedCapacityMinBytes > 0 ? said.RequestedCapacityMinBytes : known?.RequestedCapacityMinBytes ?? 0,
            RequestedCapacityMaxBytes = said.RequestedCapacityMaxBytes > 0 ? said.RequestedCapacityMaxBytes : known?.RequestedCapacityMaxBytes ?? 0,
            CapacityBytes = said.CapacityBytes > 0 ? said.CapacityBytes : known?.CapacityBytes ?? 0,
            Constraints = known?.Constraints ?? said.Constraints,
            RequestedCapabilities = said.RequestedCapabilities.IsEmpty ? known?.RequestedCapabilities ?? [Usual] : said.RequestedCapabilities,
            Backup = said.Backup ?? known?.Backup,
            Generation = known?.Generation ?? 0,
            Data = known?.Data,
            CreateTime = known?.CreateTime ?? at,
            ModifyTime = at,
            CreateIndex = 0,
            ModifyIndex = 0,
        };
    }

    private static string PoolOf(RegionState region, HostVolume said, HostVolume? known) =>
        known?.NodePool == NodePool.All ? NodePool.All : region.NodeOf(said)?.NodePool ?? known?.NodePool ?? "";

    private static Decision? Problem(RegionState region, HostVolume volume, HostVolume? known)
    {
        var operators = region.Operator;
        if (operators.FindNamespace(volume.Namespace) is null)
            return Invalid($"no such namespace \"{volume.Namespace}\". Create it with: pbm namespace apply {volume.Namespace}");
        if (known is not null)
        {
            if (ChangesOnlyBackups(known, volume)) return null;
            if (InUse(region, known, "update") is { } inUse) return inUse;
            if (volume.NodeId != known.NodeId) return Invalid($"the node of volume {known.Id} can't be changed: it is on {known.NodeId}, found {volume.NodeId}");
            if ((volume.Name, volume.Namespace) != (known.Name, known.Namespace))
                return Invalid($"volume {known.Id} is \"{known.Name}\" of namespace \"{known.Namespace}\" and can't become \"{volume.Name}\" of \"{volume.Namespace}\"");
            if (volume.RequestedCapacityMaxBytes > 0 && volume.RequestedCapacityMaxBytes < known.CapacityBytes)
                return Invalid(string.Create(CultureInfo.InvariantCulture, $"capacity_max ({volume.RequestedCapacityMaxBytes}) is less than what the volume has ({known.CapacityBytes})"));
            if (known.HostPath.Length == 0 && volume.HostPath.Length > 0)
                return Invalid($"Volume {known.Name} has a directory that its node created, and cannot get another one. Register a new volume");
            if (region.NodeOf(known) is { } home && HostVolumes.LacksDirectory(home, known) && known.HostPath.Length == 0)
                return Invalid($"The directory of volume {known.Name} is missing on node {home.Name}. Only its backup settings can change meanwhile");
        }
        else if (VolumeAdoption.Unrecorded(region).FirstOrDefault(found => (found.Name, found.Namespace) == (volume.Name, volume.Namespace)) is { } found)
        {
            var holder = region.NodeNameOf(found);
            return Decision.Refuse(RefusalKind.Conflict, $"Node {holder} has a volume {volume.Name}, which the region is adopting. Try again in a moment");
        }

        if (region.NodeOf(volume) is not { } node) return Invalid($"node \"{volume.NodeId}\" does not exist");
        if (volume.NodePool != node.NodePool && volume.NodePool != NodePool.All) return Invalid($"node {node.Id} ({node.Name}) is not in pool \"{volume.NodePool}\" but in \"{node.NodePool}\"");
        if (operators.HostVolumes.Values.FirstOrDefault(v => v.Id != volume.Id && v.NodeId == volume.NodeId && v.Name == volume.Name) is { } twin)
            return Decision.Refuse(RefusalKind.Conflict, $"node {node.Id} ({node.Name}) has a volume \"{volume.Name}\" already: {twin.Id}");
        return node.HostVolumes.TryGetValue(volume.Name, out var shown) && shown.Id is null
            ? Decision.Refuse(RefusalKind.Conflict, $"node {node.Id} ({node.Name}) has a volume \"{volume.Name}\" by its agent's configuration")
            : null;
    }

    private static Decision? InUse(RegionState region, HostVolume volume, string verb)
    {
        if (volume.Data?.Operation is { } operation) return Decision.Refuse(RefusalKind.Conflict, VolumeOperations.Busy(volume, operation));
        var claims = region.ClaimsOf(volume).Select(a => a.Id.ToString()).Take(4).ToList();
        return claims.Count == 0
            ? null
            : Decision.Refuse(RefusalKind.Conflict, $"can't {verb} volume {volume.Id}: it is claimed by allocation{(claims.Count == 1 ? "" : "s")} {string.Join(", ", claims.Take(3))}{(claims.Count > 3 ? " …" : "")}");
    }

    private static Decision Invalid(string message) => Decision.Refuse(RefusalKind.Invalid, message);
}

using System.Text;
using Actors.Contracts.Csi;
using Actors.Contracts.Volumes;

namespace Actors.State.Csi;

/// <summary>What a user may say about a CSI volume. Nomad's clients compare the beginnings of these errors.</summary>
public static class CsiRegistration
{
    private const int MaxIdBytes = 128;
    private const int MaxMapBytes = 64 << 10;

    /// <summary>What is wrong with a definition by itself, or null.</summary>
    public static string? FindMistake(CsiVolume said, CsiSecrets secrets)
    {
        var mistakes = ListMistakes(said, secrets).ToList();
        return mistakes.Count == 0 ? null : $"validation: {string.Join(", ", mistakes)}";
    }

    /// <summary>Why a volume cannot be changed as a definition says, or null. What the definition leaves out is no change.</summary>
    public static string? FindObstacle(RegionState region, CsiVolume known, CsiVolume said, bool changesMountOptions)
    {
        var obstacles = ListObstacles(region, known, said, changesMountOptions).ToList();
        return obstacles.Count == 0 ? null : $"unable to update volume: {string.Join(", ", obstacles)}";
    }

    /// <summary>A volume with the changes of a definition, apart from its secrets and its size.</summary>
    public static CsiVolume Merge(CsiVolume known, CsiVolume said) => known with
    {
        Capabilities = said.Capabilities,
        FsType = said.FsType.Length > 0 ? said.FsType : known.FsType,
        Context = said.Context.IsEmpty ? known.Context : said.Context,
        MinCapacityBytes = said.MinCapacityBytes > 0 ? said.MinCapacityBytes : known.MinCapacityBytes,
        MaxCapacityBytes = said.MaxCapacityBytes > 0 ? said.MaxCapacityBytes : known.MaxCapacityBytes,
    };

    /// <summary>Whether a definition asks for more room. Some providers report no size, so the earlier request counts too.</summary>
    public static bool AsksForExpansion(CsiVolume known, CsiVolume said) => said.MinCapacityBytes > Math.Max(known.CapacityBytes, known.MinCapacityBytes);

    private static IEnumerable<string> ListMistakes(CsiVolume said, CsiSecrets secrets)
    {
        if (said.Id.Length == 0) yield return "missing volume id";
        if (Encoding.UTF8.GetByteCount(said.Id) > MaxIdBytes || said.Id.Any(char.IsControl))
            yield return $"the volume id must have at most {MaxIdBytes} bytes and no control characters";
        if (said.PluginId.Length == 0) yield return "missing plugin id";
        if (said.SnapshotId.Length > 0 && said.CloneId.Length > 0) yield return "only one of snapshot_id and clone_id is allowed";
        if (said.Capabilities.IsEmpty) yield return "must include at least one capability block";
        foreach (var (access, attachment) in said.Capabilities)
        {
            if (!CsiModes.Access.Contains(access)) yield return $"access_mode \"{access}\" is not one of {string.Join(" | ", CsiModes.Access)}";
            if (!VolumeModes.Attachment.Contains(attachment)) yield return $"attachment_mode \"{attachment}\" is not one of {string.Join(" | ", VolumeModes.Attachment)}";
        }

        if (said.MinCapacityBytes < 0 || said.MaxCapacityBytes < 0) yield return "a capacity must not be negative";
        if (said.MaxCapacityBytes > 0 && said.MaxCapacityBytes < said.MinCapacityBytes) yield return "capacity_max is less than capacity_min";
        var settings = said.Parameters.Concat(said.Context).Concat(secrets.Values);
        if (settings.Sum(entry => (long)entry.Key.Length + (entry.Value?.Length ?? 0)) > MaxMapBytes)
            yield return $"parameters, context and secrets are larger than {MaxMapBytes >> 10} KiB";
    }

    private static IEnumerable<string> ListObstacles(RegionState region, CsiVolume known, CsiVolume said, bool changesMountOptions)
    {
        if (known.IsDeleting) yield return "it is being deleted";
        if (Differs(said.Name, known.Name)) yield return "volume name cannot be updated";
        if (Differs(said.ExternalId, known.ExternalId)) yield return "volume external ID cannot be updated";
        if (Differs(said.PluginId, known.PluginId)) yield return "volume plugin ID cannot be updated";
        if (Differs(said.CloneId, known.CloneId)) yield return "volume clone ID cannot be updated";
        if (Differs(said.SnapshotId, known.SnapshotId)) yield return "volume snapshot ID cannot be updated";
        if (!said.Parameters.IsEmpty && said.Parameters != known.Parameters) yield return "volume parameters cannot be updated";
        if (!said.RequiredTopologies.IsEmpty && said.RequiredTopologies != known.RequiredTopologies) yield return "volume topology request cannot be updated";
        if (said.MaxCapacityBytes > 0 && said.MaxCapacityBytes < known.CapacityBytes) yield return "capacity_max is less than its size, and volumes cannot shrink";

        var claims = region.ClaimsOf(known).ToList();
        if (changesMountOptions && claims.Count > 0) yield return "can not update mount options while volume is in use";
        if (claims.Find(claim => IsDropped(claim.Access.Capability)) is { } user)
            yield return $"job {user.Allocation.JobId.Id} uses its capability {user.Access.AccessMode}";

        bool IsDropped(CsiCapability capability) => known.Capabilities.Contains(capability) && !said.Capabilities.Contains(capability);
    }

    private static bool Differs(string said, string known) => said.Length > 0 && said != known;
}

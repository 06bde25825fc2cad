using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;

namespace Actors.State.Volumes;

/// <summary>What follows from the answer of a database about how it is set up.</summary>
public static class SetupRules
{
    /// <summary>Only nodes with Linux can ask a database how it is set up.</summary>
    public static bool AsksDatabases(this Node? node) => node is not null && NodeKeys.TransfersVolumes.Read(node.Attributes);

    public static HostVolume With(HostVolume volume, DatabaseSetup reported, DateTimeOffset now)
    {
        var known = volume.Data?.Setup;
        var setup = reported with { ChangedAt = known is null || known.SettingsHash == reported.SettingsHash ? known?.ChangedAt : now };
        return setup == known ? volume : volume with { Data = (volume.Data ?? new VolumeData()) with { Setup = setup } };
    }

    /// <summary>What a person must do about the database of a volume, or null.</summary>
    public static string? Problem(RegionState region, HostVolume volume)
    {
        if (volume.Data?.Setup is not { } setup || region.ServerOf(volume) is not { Task.Name: var task }) return null;
        if (setup.HasStaleIndexes)
        {
            return $"The indexes in volume {volume.Name} were built with another collation than the image of {task} has, so they may miss rows and "
                + $"accept duplicates. Rebuild them: pbm up -upgrade {task}";
        }

        if (setup.RefusedSortOrder is { } order)
        {
            return $"The image of {task} uses a different collation ({order}) than the indexes in volume {volume.Name} ({setup.SortOrder}), so the earlier "
                + $"image runs instead. Name that one, or convert the files: pbm up -upgrade {task}";
        }

        return setup is { HasOwnArchive: true, ArchivesToRegion: true }
            ? $"The archive_command of {task} gets nothing, because the region archives the WAL of volume {volume.Name}. "
                + $"Remove that setting, or restart {task} to let it replace the region's archive"
            : null;
    }
}

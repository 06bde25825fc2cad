using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.State.Jobs;

namespace Actors.State.Volumes;

/// <summary>Keeps the files of a database and the image of its job together, also across a major upgrade.</summary>
public static class UpgradeRules
{
    /// <summary>The rehearsal of an upgrade to the PostgreSQL that a version of a job runs on a volume.</summary>
    public static DatabaseUpgrade Describe(Job next, string volumeName)
    {
        var write = next.TaskGroups.SelectMany(PostgresTasks.WritesOf).First(found => found.Request.Source == volumeName);
        var image = write.Task.Config.GetValueOrDefault("image")?.AsString() ?? "";
        return new DatabaseUpgrade(image, write.Folder) { DataFolder = write.Task.Env.GetValueOrDefault("PGDATA") };
    }

    /// <summary>The folders become mounts of a container, in which a colon begins options.</summary>
    public static string? WhyInvalid(DatabaseUpgrade upgrade)
    {
        if (upgrade.Image.Length == 0) return "image: expected the name of an image";
        return Check("folder", upgrade.Folder) ?? Check("data_folder", upgrade.DataFolder ?? upgrade.Folder);

        static string? Check(string name, string path) => path is ['/', _, ..] && !path.Contains(':', StringComparison.Ordinal)
            ? null
            : $"{name}: found \"{path}\", expected a folder such as /var/lib/postgresql";
    }

    /// <summary>Why a volume's database cannot be upgraded; null: it can.</summary>
    public static string? Obstacle(RegionState region, HostVolume volume) =>
        region.ServerOf(volume) is null ? $"No job runs PostgreSQL on volume {volume.Name}" : null;

    /// <summary>Whether the job has the version for which an upgrade has staged the files. From then on, there is no way but forward.</summary>
    public static bool IsRegistered(RegionState region, HostVolume volume) =>
        volume.Data?.Operation is { Upgrade.Migration: { } id } operation
        && operation.CurrentPhase() == VolumeOperationPhase.Staged
        && region.ServerOf(volume) is { } server
        && JobSchema.Migrations.Read(server.Task.Meta).Any(change => change.Id == id);

    /// <summary>The value of <see cref="VolumeData.UpgradedAt"/> after an operation has given a volume other files.</summary>
    public static DateTimeOffset? UpgradedAfter(HostVolume volume, VolumeOperation operation)
    {
        var before = volume.Data?.UpgradedAt;
        return operation.Kind switch
        {
            VolumeOperationKind.Upgrade => operation.StartedAt,
            VolumeOperationKind.Move => before,
            _ => operation.Backup?.At > before ? before : null,
        };
    }

    /// <summary>Why a version of a job must not run again; null: its databases open their files.</summary>
    public static string? WhyUnfit(RegionState region, Job version)
    {
        var names = JobSchema.DatabasesOf(version).Select(database => database.Volume).ToList();
        if (names.Count == 0) return null;
        var upgraded = region.Operator.HostVolumes.Values.FirstOrDefault(volume =>
            volume.Data?.UpgradedAt > JobTransitions.SubmittedAt(version) && volume.Namespace == version.Namespace && names.Contains(volume.Name));
        return upgraded is null
            ? null
            : $"The database in volume {upgraded.Name} was upgraded after version {version.Version}, which cannot open its files. "
                + "Return the data too (pbm undo -data), or deploy the earlier code with the present image";
    }
}

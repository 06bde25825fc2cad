using Actors.Contracts;

namespace Actors.Commands.Migration;

/// <summary>What the import says about the CSI volumes of Nomad.</summary>
internal static class NomadVolumes
{
    public const string MountedTitle = "CSI volumes that Nomad still has mounted (start no job on them here, because two writers can destroy the data)";

    public static string NameOf(ApiCsiVolume volume) => volume.Namespace == JobId.DefaultNamespace ? volume.Id : $"{volume.Id} in namespace {volume.Namespace}";

    /// <summary>Without an external ID, the provider knows a volume by its ID.</summary>
    public static bool IsSame(ApiCsiVolume present, ApiCsiVolume source) =>
        present.PluginId == source.PluginId && present.ExternalId == (source.ExternalId.Length > 0 ? source.ExternalId : source.Id);

    public static string DescribeMounted(ApiCsiVolume volume) =>
        $"{NameOf(volume)} has {volume.CurrentUsers} claim{(volume.CurrentUsers == 1 ? "" : "s")}. Stop its jobs in Nomad, and run the import again.";

    public static string DescribeHidden(ApiCsiVolume volume)
    {
        var hidden = volume.HasMountFlags ? "the mount flags, and any secrets," : "any secrets";
        return $"{hidden} of CSI volume {NameOf(volume)}: Nomad does not return them. Before a job uses it, add them with: pbm volume register <its file>";
    }
}

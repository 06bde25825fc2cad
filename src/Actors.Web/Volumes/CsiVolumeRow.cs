using Actors.Contracts;
using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.State;
using Actors.State.Csi;
using Actors.Web.Access;
using Actors.Web.Parts;

namespace Actors.Web.Volumes;

/// <summary>A volume of a storage plugin.</summary>
/// <param name="Jobs">The jobs whose allocations use it.</param>
public sealed record CsiVolumeRow(string Id, string Namespace, string PluginId, long CapacityBytes, VolumeFact Health, IReadOnlyList<JobId> Jobs)
{
    /// <summary>One for each node that has the volume. Its value is the node's name.</summary>
    public IReadOnlyList<VolumeFact> Attachments { get; private init; } = [];

    internal static IReadOnlyList<CsiVolumeRow> Of(RegionState state, PageAccess may, IEnumerable<CsiVolume> volumes) =>
    [
        .. from volume in volumes
           where may.SeesCsiVolumes(volume.Namespace)
           group volume by volume.PluginId into ofPlugin
           let plugin = state.CsiPluginOf(ofPlugin.Key)
           from volume in ofPlugin
           orderby volume.Namespace, volume.Id
           select Of(state, may, volume, plugin),
    ];

    internal static IEnumerable<CsiVolume> UsedBy(RegionState state, Job job)
    {
        var ids = from taskGroup in job.TaskGroups
                  from request in taskGroup.Volumes.Values
                  where request.IsCsi()
                  from index in Enumerable.Range(0, request.PerAlloc ? Math.Max(taskGroup.Count ?? 1, 1) : 1)
                  select request.SourceFor(index);
        return ids.Distinct().Select(id => state.FindCsiVolume(job.Namespace, id)).OfType<CsiVolume>();
    }

    private static CsiVolumeRow Of(RegionState state, PageAccess may, CsiVolume volume, CsiPlugin plugin)
    {
        var jobs = state.ClaimsOf(volume).Select(claim => claim.Allocation.JobId).Distinct().Where(job => may.Sees(job.Namespace));
        return new CsiVolumeRow(volume.Id, volume.Namespace, volume.PluginId, volume.CapacityBytes, HealthOf(state, volume, plugin), [.. jobs])
        {
            Attachments = [.. volume.Attachments.Select(Describe)],
        };

        VolumeFact Describe(CsiAttachment attachment)
        {
            var fact = new VolumeFact(attachment.State.ToString(), ToneOf(state, volume, attachment));
            return may.SeesNodes ? fact with { Value = attachment.NodeName, Note = CsiTexts.DescribeHold(state, volume, attachment) } : fact;
        }
    }

    private static VolumeFact HealthOf(RegionState state, CsiVolume volume, CsiPlugin plugin)
    {
        if (volume.IsUnconfirmed) return new("Not confirmed since a restore", Tone.Bad);
        if (volume.IsDeleting) return new("Being deleted", Tone.Wait);
        if (!volume.IsSchedulable(plugin)) return new("Plugin unavailable", Tone.Bad);
        var isStuck = volume.Attachments.Any(attachment => AttachmentRules.IsBlocked(state, volume, attachment));
        return isStuck ? new("Stuck", Tone.Bad) : new("Ready", Tone.Ok);
    }

    private static Tone ToneOf(RegionState state, CsiVolume volume, CsiAttachment attachment)
    {
        if (AttachmentRules.IsBlocked(state, volume, attachment)) return Tone.Bad;
        return attachment.State == CsiAttachmentState.Attached ? Tone.Ok : Tone.Wait;
    }
}

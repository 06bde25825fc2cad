using System.Diagnostics.Metrics;
using Actors.Contracts.Csi;

namespace Actors.Server.Csi;

/// <summary>The attachments of CSI volumes, read from this server's replica when metrics are collected.</summary>
internal static class AttachmentMetrics
{
    private static volatile IReplica? _replica;

    public static void Observe(Meter meter)
    {
        meter.CreateObservableGauge("actors.csi.attachments", CountByState, "{attachment}", "Attachments of CSI volumes to nodes, by state.");
        meter.CreateObservableGauge("actors.csi.oldest_detachment", MeasureOldestDetachment, "s", "Age of the oldest detachment that has not finished.");
    }

    /// <summary>A server was started, maybe after an earlier one in this process.</summary>
    public static void Follow(IReplica replica) => _replica = replica;

    private static IEnumerable<CsiAttachment> Attachments => _replica?.State.Operator.CsiVolumes.Values.SelectMany(volume => volume.Attachments) ?? [];

    private static IEnumerable<Measurement<int>> CountByState() =>
        from state in Enum.GetValues<CsiAttachmentState>()
        let count = Attachments.Count(attachment => attachment.State == state)
        select new Measurement<int>(count, new KeyValuePair<string, object?>("state", state.ToString().ToLowerInvariant()));

    private static double MeasureOldestDetachment() => Attachments
        .Where(attachment => attachment.State == CsiAttachmentState.Detaching)
        .Select(attachment => (TimeProvider.System.GetUtcNow() - attachment.Since).TotalSeconds)
        .DefaultIfEmpty()
        .Max();
}

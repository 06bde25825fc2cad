using Actors.State.Volumes;

namespace Actors.Server.Alerts;

/// <summary>
/// Backups that failed, are overdue, or cannot be restored, standbys that are behind, and copies of volumes that wait for a person. A region without a
/// target is shown by its status, and raises no alert.
/// </summary>
internal static class BackupAlerts
{
    public static IEnumerable<Finding> Find(AlertFacts facts)
    {
        foreach (var volume in facts.State.Operator.HostVolumes.Values)
        {
            if (VolumeCopies.Problem(facts.State, volume) is not { } problem) continue;
            var title = $"The data of volume {volume.Name}{AlertRules.In(volume.Namespace)} needs a decision";
            yield return Of($"data {volume.Id}", new Alert(AlertKind.BackupFailed, volume.Name, volume.Namespace, title, $"{problem}."));
        }

        foreach (var volume in facts.State.Operator.HostVolumes.Values)
        {
            if (StandbyTexts.Problem(facts.State, volume, facts.Now) is not { } problem) continue;
            var title = $"The {(volume.Data!.Standby!.Files is null ? "database" : "data")} in volume {volume.Name}{AlertRules.In(volume.Namespace)} has only one copy";
            yield return Of($"standby {volume.Id}", new Alert(AlertKind.BackupFailed, volume.Name, volume.Namespace, title, $"{problem}."));
        }

        if (!facts.HasBackupTarget) yield break;
        if (facts.RegionBackupProblem is { } failure)
            yield return Of("backup region", new Alert(AlertKind.BackupFailed, "region", "", "The backup of the region failed", failure));

        foreach (var volume in facts.State.Operator.HostVolumes.Values)
        {
            if (BackupRules.Problem(volume, hasTarget: true, facts.Now) is not { } problem) continue;
            var title = $"The backups of volume {volume.Name}{AlertRules.In(volume.Namespace)} need attention";
            var reason = $"{problem}.\nIt is on node {facts.State.NodeNameOf(volume)}. Details: pbm volume status {VolumeTexts.Argument(volume)}";
            var alert = new Alert(AlertKind.BackupFailed, volume.Name, volume.Namespace, title, reason);
            yield return Of($"backup {volume.Id}", alert) with { Machine = facts.State.NodeNameOf(volume) };
        }
    }

    private static Finding Of(string key, Alert alert) => new(key, () => alert) { Incident = key };
}

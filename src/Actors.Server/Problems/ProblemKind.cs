namespace Actors.Server.Problems;

/// <param name="Name">As generic receivers get it.</param>
/// <param name="Several">The title of several such problems, after their number.</param>
public sealed record ProblemKind(string Name, string Several)
{
    public static ProblemKind ServerLost { get; } = new("server-lost", "servers are lost");

    public static ProblemKind NodeLost { get; } = new("node-lost", "nodes are lost");

    public static ProblemKind ServiceDown { get; } = new("service-down", "services are down");

    public static ProblemKind ServiceDegraded { get; } = new("service-degraded", "services are degraded");

    public static ProblemKind DeploymentFailed { get; } = new("deployment-failed", "deployments failed");

    public static ProblemKind ReleaseFailed { get; } = new("release-failed", "releases have a high error rate");

    public static ProblemKind ChangeFailed { get; } = new("change-failed", "changes of applications failed or are late");

    public static ProblemKind PeriodicFailed { get; } = new("periodic-job-failed", "runs of periodic jobs failed");

    public static ProblemKind PeriodicStuck { get; } = new("periodic-job-stuck", "periodic jobs are stuck");

    public static ProblemKind ScalingFailed { get; } = new("scaling-failed", "scaling checks have no data");

    public static ProblemKind DiskFull { get; } = new("disk-full", "disks are filling up");

    public static ProblemKind BackupFailed { get; } = new("backup-failed", "backups failed or are overdue");

    public static ProblemKind VolumeStuck { get; } = new("volume-stuck", "CSI volumes or their plugins need attention");

    public static ProblemKind FollowFailed { get; } = new("follow-failed", "GitOps folders are out of sync");

    public static ProblemKind MachinesStopped { get; } = new("machines-stopped", "pools have stopped autoscaling");

    public static ProblemKind EntranceFailed { get; } = new("entrance-failed", "domains do not point to healthy nodes");

    public static ProblemKind Certificate { get; } = new("certificate-expires", "certificates expire");

    public static ProblemKind CertificateMissing { get; } = new("certificate-missing", "hosts have no certificate");

    public static ProblemKind NodeUnhealthy { get; } = new("node-unhealthy", "nodes are unhealthy");

    public static ProblemKind Maintenance { get; } = new("maintenance", "jobs are in maintenance");

    public static ProblemKind Region { get; } = new("region", "problems concern the region");

    public static ProblemKind DeploymentWaits { get; } = new("deployment-waits", "deployments need a decision");

    public static ProblemKind Unplaced { get; } = new("unplaced", "jobs find no node");

    public static ProblemKind Unbalanced { get; } = new("unbalanced", "services have all their instances on one node");

    public static ProblemKind TasksFailed { get; } = new("tasks-failed", "jobs have tasks that fail");

    public static ProblemKind UnsavedFiles { get; } = new("unsaved-files", "services have files outside of their volumes");

    public static ProblemKind DataSetAside { get; } = new("data-set-aside", "services have data that was set aside");

    public static ProblemKind DatabaseSplit { get; } = new("database-split", "services have a different database in each instance");

    public static ProblemKind Failover { get; } = new("failover", "volumes failed over");

    public static ProblemKind ServiceStopped { get; } = new("service-stopped", "services were stopped to protect their data");

    public static ProblemKind Resolved { get; } = new("resolved", "problems are resolved");

    public static ProblemKind Test { get; } = new("test", "tests");

    /// <summary>Whether a job does not work for its users, or its new version does not.</summary>
    public bool IsOutage() => this == ServiceDown || this == ServiceDegraded || this == DeploymentFailed || this == ReleaseFailed;
}

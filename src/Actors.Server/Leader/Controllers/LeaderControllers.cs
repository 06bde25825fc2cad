using Actors.Server.Alerts;
using Actors.Server.Backups;
using Actors.Server.Balance;
using Actors.Server.Certificates;
using Actors.Server.Changes;
using Actors.Server.Csi;
using Actors.Server.Entrance;
using Actors.Server.Following;
using Actors.Server.Hosting;
using Actors.Server.Images;
using Actors.Server.Machines;
using Actors.Server.Previews;
using Actors.Server.Regions;
using Actors.Server.Releases;
using Actors.Server.Sizing;
using Actors.Server.Volumes;
using Actors.Server.Volumes.Controllers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Leader.Controllers;

/// <summary>The controllers that a leader runs. The server and the simulation both start this list.</summary>
internal sealed class LeaderControllers(IServiceProvider services, ServerOptions options, TimeProvider time, ILogger<LeaderControllers> log)
{
    private readonly ControllerRuns _runs = new();

    /// <inheritdoc cref="ControllerRuns.Idle"/>
    public Task Idle => _runs.Idle;

    /// <param name="serving">Completes when the region takes commands.</param>
    /// <returns>The name of each controller's actor, and a factory of its loop.</returns>
    public IEnumerable<(string Name, Func<IControllerLoop> CreateLoop)> List(long term, Task serving)
    {
        var shared = new ControllerTerm(term, serving, _runs, time, log);
        yield return Loop("deployments", () => Create<DeploymentWatcher>());
        yield return Loop("drains", () => Create<DrainWatcher>());
        yield return Loop("failed-nodes", () => Create<FailedNodeEvacuator>());
        yield return Loop("failed-devices", () => Create<FailedDeviceEvacuator>());
        yield return Loop("rebalancing", () => Create<Rebalancer>());
        yield return Loop("moves", () => Create<MoveWatcher>());
        yield return Loop("periodic", () => Create<PeriodicLauncher>());
        yield return Loop("rollouts", () => Create<RolloutWatcher>());
        yield return Loop("volumes", () => Create<OperationController>(term));
        yield return Loop("archives", () => Create<ArchiveController>(term));
        yield return Loop("database-setups", () => Create<DatabaseSetupController>(term));
        yield return Loop("standbys", () => Create<StandbyController>(term));
        yield return Loop("stray-standbys", () => Create<StrayStandbyController>(term));
        yield return Loop("backup-target", () => Create<TargetController>(term));
        yield return Loop("attachments", () => Create<AttachmentController>(term));
        yield return Loop("changes", () => Create<ChangeRunner>());
        yield return Loop("releases", Get<ReleaseKeeper>);
        yield return Loop("secrets", () => Create<SecretKeeper>());
        yield return Loop("release-secrets", () => Create<OrphanedSecretCollector>());
        yield return Loop("removed-applications", () => Create<RemovedAppCollector>());
        yield return Loop("previews", () => Create<PreviewKeeper>());
        yield return Loop("gitops", () => Create<FollowService>());
        yield return Loop("alerts", Get<AlertService>);
        yield return Loop("alert-heartbeat", () => Create<HeartbeatService>());
        yield return Loop("dns", Get<DnsKeeper>);
        yield return Loop("certificates", Get<CertificateKeeper>);
        yield return Loop("images", Get<ImageCollector>);
        yield return Loop("sizing", Get<SizeAdvisor>);
        yield return Loop("snapshots", Get<BackupSchedule>);
        foreach (var (pool, _) in options.Machines.Pools.Where(pool => pool.Value.IsManaged))
            yield return Loop($"pool-{Uri.EscapeDataString(pool)}", () => Create<PoolKeeper>(pool));
        if (options.Regions.Authoritative is { } authoritative && authoritative != options.Region)
            yield return Loop("shared-objects", () => Create<SharedObjectsCopier>(authoritative));

        (string, Func<IControllerLoop>) Loop<TKey>(string name, Func<IController<TKey>> controller) where TKey : notnull =>
            (name, () => new ControllerLoop<TKey>(name, controller(), shared));
    }

    /// <summary>Heartbeats must not wait for the thread pool, so the monitor has an actor instead of a loop.</summary>
    public LivenessMonitor CreateLivenessMonitor() => Create<LivenessMonitor>(Get<VolumeServices>().Primaries);

    private T Get<T>() where T : notnull => services.GetRequiredService<T>();

    /// <summary>Creates a controller whose memory ends with its term.</summary>
    private T Create<T>(params object[] arguments) => ActivatorUtilities.CreateInstance<T>(services, arguments);
}

using Actors.Server.Alerts;
using Actors.Server.Backups;
using Actors.Server.Backups.Repositories;
using Actors.Server.Balance;
using Actors.Server.Certificates;
using Actors.Server.Changes;
using Actors.Server.Csi;
using Actors.Server.Entrance;
using Actors.Server.Hosting;
using Actors.Server.Images;
using Actors.Server.Machines;
using Actors.Server.Problems;
using Actors.Server.Releases;
using Actors.Server.Sizing;
using Actors.Server.Usage;
using Actors.Server.Variables;
using Actors.Server.Volumes;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Server.Leader.Controllers;

internal static class LeaderServices
{
    /// <summary>Adds <see cref="LeaderControllers"/> and what they use. The host adds the region, the keyring, the clock and logging.</summary>
    public static IServiceCollection AddLeaderServices(this IServiceCollection services, ServerOptions options) => services
        .AddActorsAccess(options.Access)
        .AddSingleton(options)
        .AddSingleton(options.Backups)
        .AddSingleton(options.Dns)
        .AddSingleton(options.Machines)
        .AddSingleton<LeaderCommands>()
        .AddSingleton<LeaderControllers>()
        .AddSingleton<RegionRecords>()
        .AddSingleton<RegionUsage>()
        .AddSingleton<ProblemSurvey>()
        .AddSingleton<AlertService>()
        .AddSingleton(provider => new ImageStore(options.DataDir, options.Images, provider.GetRequiredService<TimeProvider>()))
        .AddSingleton<FileTransfers>()
        .AddSingleton<ImageCollector>()
        .AddSingleton<MachineAdvisor>()
        .AddSingleton<TaskProfiles>()
        .AddSingleton<SizeAdvisor>()
        .AddSingleton<BackupSchedule>()
        .AddSingleton<BackupRepositories>()
        .AddSingleton<RegionBackup>()
        .AddSingleton<VolumeRecords>()
        .AddSingleton<BackupAudit>()
        .AddSingleton<WalArchiver>()
        .AddSingleton<RestorePointWriter>()
        .AddSingleton<VolumeServices>()
        .AddSingleton<CsiCalls>()
        .AddSingleton<CsiRecords>()
        .AddSingleton<CsiClaims>()
        .AddSingleton<CsiVolumeService>()
        .AddSingleton<CsiConfirmation>()
        .AddSingleton<SecretLedgers>()
        .AddSingleton<ReleaseRecords>()
        .AddSingleton<ReleaseKeeper>()
        .AddSingleton<BalanceFacts>()
        .AddSingleton<AppRemovals>()
        .AddSingleton<AppChanges>()
        .AddSingleton<ChangeEffects>()
        .AddSingleton<EarlierChanges>()
        .AddSingleton<PublicHosts>()
        .AddSingleton<DnsKeeper>()
        .AddSingleton<CertificateStore>()
        .AddSingleton<CertificateKeeper>();
}

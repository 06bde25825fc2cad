using Actors.Server.Access;
using Actors.Server.Admission;
using Actors.Server.Backups;
using Actors.Server.Backups.Repositories;
using Actors.Server.Certificates;
using Actors.Server.Entrance;
using Actors.Server.Hosting;
using Actors.Server.Identity;
using Actors.Server.Images;
using Actors.Server.Leader.Controllers;
using Actors.Server.Link;
using Actors.Server.Regions;
using Actors.Server.Releases;
using Actors.Server.Sizing;
using Actors.Server.Variables;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Actors.Server;

/// <summary>Puts a region's server into a host.</summary>
public static class ServerHosting
{
    /// <summary>The largest frame that a client may send, in bytes: its facts, or a batch of reports.</summary>
    private const int MaxFrameBytes = 4 * 1024 * 1024;

    /// <summary>Adds the server: it starts and stops with the host, and <see cref="IRegion"/>, <see cref="IServerReadiness"/> <see cref="IServerOperations"/>, <see cref="IReplicatedLog"/> and <see cref="IClusterCommands"/> speak for it.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="options">The server's options.</param>
    public static IServiceCollection AddActorsServer(this IServiceCollection services, ServerOptions options)
    {
        services.TryAddSingleton(TimeProvider.System);
        services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = MaxFrameBytes;
            grpc.MaxSendMessageSize = null;
        });
        return services
            .AddLeaderServices(options)
            .AddSingleton(options.Keyring)
            .AddSingleton<Keyring>()
            .AddSingleton<TaskVariables>()
            .AddSingleton<WorkloadIdentities>()
            .AddHostedService<ImageKeeper>()
            .AddSingleton(new JobAdmission(options.Region, options.DriverConfig))
            .AddSingleton<ServerNode>()
            .AddHostedService(p => p.GetRequiredService<ServerNode>())
            .AddSingleton(provider => provider.GetRequiredService<ServerNode>().Region)
            .AddSingleton<IRegions>(provider => provider.GetRequiredService<ServerNode>().Regions)
            .AddSingleton<IOtherRegions, OtherRegions>()
            .AddSingleton<IServerReadiness, ServerReadiness>()
            .AddSingleton<IServerOperations, ServerOperations>()
            .AddSingleton<IClusterCommands, ClusterCommands>()
            .AddSingleton<IReplicatedLog, ReplicatedLog>()
            .AddSingleton<Alerts.AlertGapWatch>()
            .AddHostedService(provider => provider.GetRequiredService<Alerts.AlertGapWatch>())
            .AddHostedService(provider => provider.GetRequiredService<SizeAdvisor>())
            .AddHostedService<Following.GitFolderCleanup>()
            .AddSingleton<IBackupSchedule>(provider => provider.GetRequiredService<BackupSchedule>())
            .AddHostedService(provider => provider.GetRequiredService<BackupSchedule>())
            .AddSingleton<RepositoryProtocol>()
            .AddHostedService<RecoveryStart>()
            .AddHostedService<DataLossStart>()
            .AddHostedService(provider => provider.GetRequiredService<ReleaseKeeper>())
            .AddSingleton<Ingress.ClaimFeed>()
            .AddSingleton<HostResolver>(System.Net.Dns.GetHostEntryAsync)
            .AddSingleton<IRegionCertificates>(provider => provider.GetRequiredService<CertificateKeeper>())
            .Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(60));
    }

    /// <summary>Adds the access control and the audit log.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="options">Who may use the region.</param>
    public static IServiceCollection AddActorsAccess(this IServiceCollection services, AccessOptions options) => services
        .AddSingleton(options)
        .AddSingleton<AccessControl>()
        .AddSingleton<AuditLog>()
        .AddHostedService(p => p.GetRequiredService<AuditLog>());

    /// <summary>Maps the client link (gRPC): needs an endpoint that speaks HTTP/2.</summary>
    /// <param name="endpoints">The host's endpoints.</param>
    public static IEndpointConventionBuilder MapActorsClientLink(this IEndpointRouteBuilder endpoints) => endpoints.MapGrpcService<ClientLinkService>();
}

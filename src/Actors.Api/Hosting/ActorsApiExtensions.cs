using Actors.Api.Access;
using Actors.Api.Endpoints;
using Actors.Api.Events;
using Actors.Api.Forwarding;
using Actors.Api.Http;
using Actors.Api.Images;
using Actors.Api.Login;
using Actors.Api.Models;
using Actors.Api.Monitoring;
using Actors.Api.Regions;
using Actors.Api.Telemetry;
using Actors.Server;
using Actors.Server.Access;
using Actors.Server.Backups.Repositories;
using Actors.Server.Images;
using Actors.Server.Machines;
using Actors.Server.Variables;
using Actors.Tls;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Actors.Api.Hosting;

/// <summary>Puts the HTTP API into an agent's host.</summary>
public static class ActorsApiExtensions
{
    private const string Document = "v1";

    /// <summary>Adds what the HTTP API needs. A server's <c>IRegion</c> must be registered too, unless the agent only forwards.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="options">How the agent serves.</param>
    public static IServiceCollection AddActorsApi(this IServiceCollection services, ApiOptions options)
    {
        services.AddSingleton(options);
        services.TryAddSingleton(TimeProvider.System);
        services.AddRouting();
        services.AddActorsMetrics();
        services.AddLogFeed();
        if (services.All(service => service.ServiceType != typeof(AccessControl)))
            services.AddActorsAccess(new AccessOptions());
        if (!options.ServerEnabled)
            return services.AddSingleton<ForwardingApi>();

        services.AddSingleton<RegionMetrics>();
        services.TryAddSingleton(new KeyringOptions());
        services.TryAddSingleton<Keyring>();
        services.TryAddSingleton<RegionRecords>();
        services.TryAddSingleton<Server.Releases.SecretLedgers>();
        services.TryAddSingleton<Server.Releases.ReleaseRecords>();
        services.TryAddSingleton<Server.Releases.AppRemovals>();
        services.TryAddSingleton<Server.Changes.AppChanges>();
        services.TryAddSingleton<Server.Csi.CsiCalls>();
        services.TryAddSingleton<Server.Csi.CsiRecords>();
        services.TryAddSingleton<Server.Csi.CsiVolumeService>();
        services.TryAddSingleton<Server.Csi.CsiConfirmation>();
        services.TryAddSingleton(new MachineOptions());
        services.TryAddSingleton<MachineAdvisor>();
        services.TryAddSingleton(new Server.Entrance.DnsProviderOptions());
        services.TryAddSingleton<Server.Entrance.PublicHosts>();
        services.TryAddSingleton<Server.Problems.ProblemSurvey>();
        services.AddSingleton<Server.Problems.IExplainer, Explaining.Explainer>();
        services.AddSingleton<RequestAccess>().AddSingleton<TrustedKeys>().AddSingleton<ForeignTokens>().AddSingleton<OidcSignIn>().AddSingleton<SignInEndpoints>();
        services.AddSingleton<RegistryEndpoints>();
        services.AddSingleton(new ServerForwarder(options, PeerRoles.Server));
        services.AddSingleton<RegionForwarding>().AddSingleton<IStartupFilter, RegionForwarding.Startup>();
        services.AddSingleton<EventHistory>().AddHostedService(provider => provider.GetRequiredService<EventHistory>());
        services.ConfigureHttpJsonOptions(json => json.SerializerOptions.TypeInfoResolverChain.Insert(0, ApiJson.Compact));
        return services.AddOpenApi(Document, ApiDescription.Configure);
    }

    /// <summary>Maps <c>/v1/…</c>.</summary>
    /// <param name="endpoints">The host.</param>
    public static IEndpointRouteBuilder MapActorsApi(this IEndpointRouteBuilder endpoints)
    {
        var options = endpoints.ServiceProvider.GetRequiredService<ApiOptions>();
        if (!options.ServerEnabled)
        {
            ForwardingEndpoints.Map(endpoints, options);
            return endpoints;
        }

        _ = endpoints.ServiceProvider.GetRequiredService<RegionMetrics>();
        var routes = new ApiRoutes(endpoints, options);
        JobEndpoints.Map(routes);
        JobStatusesEndpoints.Map(routes);
        JobWriteEndpoints.Map(routes);
        Usage.UsageEndpoints.Map(routes);
        ScalingEndpoints.Map(routes);
        NodePoolEndpoints.Map(routes);
        NodeEndpoints.Map(routes);
        ActivatorUtilities.CreateInstance<ProblemEndpoints>(endpoints.ServiceProvider).Map(routes);
        MeshEndpoints.Map(routes);
        new Sizing.MachineEndpoints(endpoints.ServiceProvider.GetRequiredService<MachineAdvisor>()).Map(routes);
        new RebalanceEndpoints(ActivatorUtilities.CreateInstance<Server.Balance.BalanceFacts>(endpoints.ServiceProvider)).Map(routes);
        Sizing.RecommendationEndpoints.Map(routes);
        AllocationEndpoints.Map(routes);
        EvaluationEndpoints.Map(routes);
        DeploymentEndpoints.Map(routes);
        ServiceEndpoints.Map(routes);
        IngressEndpoints.Map(routes);
        ActivatorUtilities.CreateInstance<DnsEndpoints>(endpoints.ServiceProvider).Map(routes);
        new MaintenanceEndpoints(endpoints.ServiceProvider.GetRequiredService<RegionRecords>()).Map(routes);
        Releases.ReleaseEndpoints.Map(routes);
        Changes.ChangeEndpoints.Map(routes);
        Previews.PreviewEndpoints.Map(routes);
        new Releases.AppPartsEndpoints(endpoints.ServiceProvider.GetRequiredService<RegionRecords>()).Map(routes);
        Volumes.KeptFileEndpoints.Map(routes);
        Volumes.DeletedVolumeEndpoints.Map(routes);
        ExplainEndpoints.Map(routes);
        HealthEndpoints.Map(routes);
        ProbeEndpoints.Map(routes);
        PageProbeEndpoints.Map(routes);
        LogSearchEndpoints.Map(routes);
        AgentEndpoints.Map(routes);
        RegionEndpoints.Map(routes);
        NamespaceEndpoints.Map(routes);
        QuotaEndpoints.Map(routes);
        VolumeEndpoints.Map(routes);
        ActivatorUtilities.CreateInstance<Csi.CsiEndpoints>(endpoints.ServiceProvider).Map(routes);
        Volumes.VolumeDataEndpoints.Map(routes);
        Volumes.NodeLossEndpoints.Map(routes);
        ImageEndpoints.Map(routes);
        StatusEndpoints.Map(routes);
        MonitorEndpoints.Map(routes);
        ServerHealthEndpoints.Map(routes);
        AclEndpoints.Map(routes, endpoints.ServiceProvider.GetRequiredService<RequestAccess>());
        endpoints.ServiceProvider.GetRequiredService<SignInEndpoints>().Map(routes);
        VariableEndpoints.Map(routes, endpoints.ServiceProvider.GetRequiredService<Keyring>());
        IdentityEndpoints.Map(routes, endpoints.ServiceProvider.GetRequiredService<KeyringOptions>());
        new Following.FollowEndpoints(endpoints.ServiceProvider.GetRequiredService<RegionRecords>()).Map(routes);
        new Alerts.AlertEndpoints(endpoints.ServiceProvider.GetRequiredService<RegionRecords>()).Map(routes);
        ActivatorUtilities.CreateInstance<Alerts.IncidentEndpoints>(endpoints.ServiceProvider).Map(routes);
        ActivatorUtilities.CreateInstance<Alerts.HeartbeatEndpoints>(endpoints.ServiceProvider).Map(routes);
        ActivatorUtilities.CreateInstance<RecoveryKeyEndpoints>(endpoints.ServiceProvider).Map(routes);
        AbsentFeatures.Map(routes);
        SearchEndpoints.Map(routes);
        ClientEndpoints.Map(routes);
        ClientFsEndpoints.Map(routes);
        ClientExecEndpoints.Map(routes, endpoints.ServiceProvider.GetRequiredService<RequestAccess>());
        OperatorEndpoints.Map(routes);
        SchedulerEndpoints.Map(routes);
        EventEndpoints.Map(routes);
        MessageEndpoints.Map(routes, endpoints);
        MetricsEndpoints.Map(routes, endpoints);
        endpoints.MapOpenApi("/v1/openapi.json").WithMetadata(new ExcludeFromDescriptionAttribute());
        if (endpoints.ServiceProvider.GetService<ImageStore>() is not null)
            endpoints.ServiceProvider.GetRequiredService<RegistryEndpoints>().Map(endpoints);
        if (endpoints.ServiceProvider.GetService<RepositoryProtocol>() is { } backups)
            endpoints.Map(BackupRepositories.Route + "{**rest}", backups.AnswerAsync).WithMetadata(new ExcludeFromDescriptionAttribute());
        routes.Finish();
        return endpoints;
    }
}

using Actors.Sdk.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Actors.Sdk;

/// <summary>Adds the client of a region to a service.</summary>
public static class ActorsServiceCollectionExtensions
{
    /// <summary>Adds <see cref="IRegionClient"/> as a singleton. It connects with its first request.</summary>
    /// <param name="services">The services of the host.</param>
    /// <param name="configure">Sets at least <see cref="ActorsOptions.Servers"/>. A task of the region needs no settings.</param>
    /// <returns><paramref name="services"/>.</returns>
    public static IServiceCollection AddActors(this IServiceCollection services, Action<ActorsOptions>? configure = null)
    {
        services.AddOptions<ActorsOptions>()
            .Configure(configure ?? (_ => { }))
            .Validate(options => ServerAddresses.AreValid(options.Servers), "ActorsOptions.Servers must list servers in one form: host:4648 (Akka.NET), http://host:4646 or https://host:4646 (HTTP); or one socket: unix:///path/api.sock.")
            .Validate(options => string.IsNullOrEmpty(options.CaFile) || File.Exists(options.CaFile), "ActorsOptions.CaFile (NOMAD_CACERT) names a file that does not exist.")
            .Validate(options => options.Timeout > TimeSpan.Zero && options.Timeout <= TimeSpan.FromHours(1), "ActorsOptions.Timeout must be positive and at most 1 hour.");
        services.TryAddSingleton<IRegionClient>(provider => new RegionClient(
            provider.GetRequiredService<IOptions<ActorsOptions>>().Value,
            provider.GetService<TimeProvider>() ?? TimeProvider.System,
            provider.GetService<ILogger<IRegionClient>>()));
        return services;
    }
}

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
        services.AddOptions<ActorsOptions>().Configure(configure ?? (_ => { }));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<ActorsOptions>, ActorsOptionsValidator>());
        services.TryAddSingleton<IRegionClient>(provider => new RegionClient(
            provider.GetRequiredService<IOptions<ActorsOptions>>().Value,
            provider.GetService<TimeProvider>() ?? TimeProvider.System,
            provider.GetService<ILogger<IRegionClient>>()));
        return services;
    }
}

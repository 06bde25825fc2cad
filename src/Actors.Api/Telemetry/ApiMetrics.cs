using System.Diagnostics.Metrics;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics;
using Microsoft.Extensions.Options;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;

namespace Actors.Api.Telemetry;

/// <summary>What the agent measures, gathered by OpenTelemetry. Every assembly has a meter of its own name.</summary>
internal static class ApiMetrics
{
    /// <summary>The machine's name, which Nomad adds to every measurement.</summary>
    public const string Host = "host";

    private static readonly Meter Meter = new(Assembly.GetExecutingAssembly().GetName().Name!);

    /// <summary>
    /// How many combinations of labels a measurement may have. Memory for all of them is taken at once. Those that exist for each job, allocation or route keep
    /// OpenTelemetry's limit of 2,000.
    /// </summary>
    private const int MostSeries = 400;

    /// <summary>Requests under way that wait for a change.</summary>
    public static UpDownCounter<long> BlockingQueries { get; } = Meter.CreateUpDownCounter<long>("actors.api.blocking_queries", "{request}", "Requests that wait for a change");

    /// <summary>Requests answered with an error of the agent's own.</summary>
    public static Counter<long> Failures { get; } = Meter.CreateCounter<long>("actors.api.failures", "{request}", "Requests that ended with an internal error");

    public static Counter<long> LogEvents { get; } = Meter.CreateCounter<long>("actors.logging.events", "{event}", "Lines of the agent's log, by level");

    static ApiMetrics() => ProcessMetrics.Observe(Meter);

    /// <summary>Gathers the meters of this product, of the web server and of the runtime.</summary>
    public static IServiceCollection AddActorsMetrics(this IServiceCollection services)
    {
        var observed = new ObservedMetrics();
        services.AddSingleton(observed).AddSingleton<IOptionsChangeTokenSource<MetricsOptions>>(observed);
        foreach (var meter in (string[])["Actors.*", "Microsoft.AspNetCore.Hosting", "Microsoft.AspNetCore.Server.Kestrel", "System.Runtime"])
            services.AddMetrics(metrics => metrics.EnableMetrics(meter));
        services.AddSingleton<NomadMetrics>();
        services.AddOpenTelemetry().ConfigureResource(resource => resource.AddService("actors").AddAttributes([new(Host, Environment.MachineName)])).WithMetrics(metrics => metrics
            .AddView(instrument => ConfigureStream(instrument, observed))
            .AddPrometheusExporter(options => options.ResourceConstantLabels = attribute => attribute == Host)
            .AddReader(provider => provider.GetRequiredService<NomadMetrics>().Reader));
        return services;
    }

    private static MetricStreamConfiguration? ConfigureStream(Instrument instrument, ObservedMetrics observed)
    {
        if (instrument.IsObservable && !observed.IsEnabled) return MetricStreamConfiguration.Drop;
        return HasManySeries(instrument.Name) ? null : new MetricStreamConfiguration { CardinalityLimit = MostSeries };
    }

    private static bool HasManySeries(string name) =>
        name == "http.server.request.duration" || name.StartsWith("nomad.client.allocs.", StringComparison.Ordinal) || name.StartsWith("nomad.nomad.job_", StringComparison.Ordinal)
        || name.StartsWith("nomad.nomad.blocked_evals.job.", StringComparison.Ordinal);
}

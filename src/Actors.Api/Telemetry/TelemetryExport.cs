using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenTelemetry;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Actors.Api.Telemetry;

/// <summary>
/// Sends traces, metrics and logs to an OpenTelemetry collector. The settings are OpenTelemetry's own (<c>OTEL_EXPORTER_OTLP_ENDPOINT</c> …), wherever
/// they come from. Without an endpoint nothing of this is loaded.
/// </summary>
public static class TelemetryExport
{
    private const string Endpoint = "OTEL_EXPORTER_OTLP_ENDPOINT";

    /// <summary>How long a command waits at its end for a collector that does not answer.</summary>
    private const int LastExportMilliseconds = 2000;

    /// <summary>The setting that can't be used and why, or null.</summary>
    public static string? Problem(IReadOnlyDictionary<string, string> settings)
    {
        foreach (var (name, value) in settings)
        {
            if (name.StartsWith("OTEL_EXPORTER_OTLP_", StringComparison.Ordinal) && name.EndsWith("ENDPOINT", StringComparison.Ordinal) && value.Length > 0
                && !(Uri.TryCreate(value, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"))
                return $"{name}: found \"{value}\", expected a URL such as http://127.0.0.1:4317";
        }

        return null;
    }

    /// <summary>Exports what the settings ask for.</summary>
    /// <param name="services">The agent's services.</param>
    /// <param name="settings">OpenTelemetry's settings by name. They must be in the host's configuration too, where the exporter reads them.</param>
    /// <param name="agent">The agent's name.</param>
    public static IServiceCollection AddTelemetryExport(this IServiceCollection services, IReadOnlyDictionary<string, string> settings, string agent)
    {
        var (traces, metrics, logs) = (IsExported("TRACES", settings), IsExported("METRICS", settings), IsExported("LOGS", settings));
        if (!traces && !metrics && !logs)
            return services;

        // Variables such as OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES win.
        var telemetry = services.AddOpenTelemetry().ConfigureResource(resource => resource.AddService("actors", serviceInstanceId: agent).AddEnvironmentVariableDetector());
        if (traces)
            telemetry.WithTracing(tracing => tracing.AddSource("Actors.*").AddAspNetCoreInstrumentation(http => http.Filter = IsTraced).AddOtlpExporter());
        if (metrics)
        {
            telemetry.WithMetrics(measuring => measuring.AddOtlpExporter());
            services.ConfigureOpenTelemetryMeterProvider((provider, _) => provider.GetRequiredService<ObservedMetrics>().Enable());
        }

        if (logs)
            telemetry.WithLogging(logging => logging.AddOtlpExporter(), options => options.IncludeFormattedMessage = true);
        return services.AddSingleton<IHostedService, ExportProblems>();
    }

    /// <summary>Exports the traces of a short-lived command until it is disposed; null when the settings don't ask for it.</summary>
    public static IDisposable? ExportCommand(IReadOnlyDictionary<string, string> settings)
    {
        if (!IsExported("TRACES", settings))
            return null;

        var provider = Sdk.CreateTracerProviderBuilder()
            .ConfigureServices(services => services.AddSingleton<IConfiguration>(new ConfigurationBuilder().AddInMemoryCollection(settings!).Build()))
            .ConfigureResource(resource => resource.AddService("pbm").AddEnvironmentVariableDetector())
            .AddSource("Actors.*")
            .AddOtlpExporter()
            .Build();
        return new Command(provider);
    }

    private static bool IsExported(string signal, IReadOnlyDictionary<string, string> settings)
    {
        if (settings.GetValueOrDefault("OTEL_SDK_DISABLED") is { } disabled && disabled.Equals("true", StringComparison.OrdinalIgnoreCase))
            return false;

        return settings.GetValueOrDefault($"OTEL_{signal}_EXPORTER") switch
        {
            null or "" => settings.GetValueOrDefault(Endpoint) is { Length: > 0 } || settings.GetValueOrDefault($"OTEL_EXPORTER_OTLP_{signal}_ENDPOINT") is { Length: > 0 },
            var exporters => exporters.Split(',', StringSplitOptions.TrimEntries).Contains("otlp"),
        };
    }

    /// <summary>Reads begin no trace of their own: pages and blocking queries ask all the time. They are part of the trace of a caller that has one.</summary>
    private static bool IsTraced(HttpContext http) =>
        http.Request.Headers.TraceParent.Count > 0 || (http.Request.Path.StartsWithSegments("/v1") && !HttpMethods.IsGet(http.Request.Method));

    private sealed class Command(TracerProvider provider) : IDisposable
    {
        public void Dispose()
        {
            provider.Shutdown(LastExportMilliseconds);
            provider.Dispose();
        }
    }
}

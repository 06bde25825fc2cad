using System.Diagnostics.Metrics;
using System.Numerics;
using Actors.Ingress;

namespace Actors.Client.Ingress;

/// <summary>What goes through the node's proxy, by service. The proxy counts from its start on.</summary>
internal sealed class ProxyMetrics : IDisposable
{
    private readonly Meter _meter = new("Actors.Client.Ingress");

    public ProxyMetrics(Func<ProxyStatus?> status)
    {
        _meter.CreateObservableCounter("actors.ingress.requests", () => Read(s => s.Requests), description: "Forwarded requests and TCP connections.");
        _meter.CreateObservableCounter("actors.ingress.errors", () => Read(s => s.Errors), description: "Failed requests and TCP connections, including responses with status 500 or higher.");
        _meter.CreateObservableCounter("actors.ingress.seconds", () => Read(s => s.Seconds), "s", "Total duration of requests and TCP connections.");
        _meter.CreateObservableGauge("actors.ingress.open", () => Read(s => s.Open), description: "Open requests and TCP connections.");

        // Jobs may have services of the same name.
        IEnumerable<Measurement<T>> Read<T>(Func<ServiceStatistics, T> value) where T : struct, INumber<T> => (status()?.Services ?? [])
            .GroupBy(service => (service.Namespace, service.Name), value)
            .Select(same => new Measurement<T>(same.Aggregate((sum, next) => sum + next), new("namespace", same.Key.Namespace), new("service", same.Key.Name)));
    }

    public void Dispose() => _meter.Dispose();
}

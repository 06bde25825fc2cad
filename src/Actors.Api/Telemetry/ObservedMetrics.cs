using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.Metrics;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;

namespace Actors.Api.Telemetry;

/// <summary>
/// Keeps observable instruments from OpenTelemetry until somebody reads metrics, because it allocates memory for all possible series at once.
/// Nothing is lost: such an instrument computes its values when it is read.
/// </summary>
internal sealed class ObservedMetrics : IOptionsChangeTokenSource<MetricsOptions>
{
    private readonly Lock _lock = new();
    private ConfigurationReloadToken _change = new();

    public bool IsEnabled { get; private set; }

    public string Name => Options.DefaultName;

    public IChangeToken GetChangeToken() => _change;

    /// <summary>Signals a change of the options. The host then offers its listeners the instruments that they have dropped.</summary>
    public void Enable()
    {
        lock (_lock)
        {
            if (IsEnabled) return;
            IsEnabled = true;
            Interlocked.Exchange(ref _change, new ConfigurationReloadToken()).OnReload();
        }
    }
}

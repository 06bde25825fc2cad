using System.Globalization;
using Actors.Contracts.Collections;

namespace Actors.Contracts.Jobs;

/// <summary>Keys of a job's <c>meta</c> for the scheduler. Nomad ignores them.</summary>
internal static class JobMeta
{
    /// <summary>How many runs of a periodic or parameterized job may be active, or null for any number.</summary>
    public static TypedKey<int?> MaxActiveRuns { get; } = new(
        "max_active_runs",
        text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) && limit > 0 ? limit : null,
        limit => limit?.ToString(CultureInfo.InvariantCulture));

    /// <summary>Whether instances move by themselves, or null for the default. A group's value replaces the job's.</summary>
    public static TypedKey<bool?> Rebalance { get; } = new(
        "rebalance",
        text => text is "true" or "false" ? text == "true" : null,
        isOn => isOn?.ToString().ToLowerInvariant());
}

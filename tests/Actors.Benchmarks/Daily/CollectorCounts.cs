using System.Globalization;
using Actors.Testing;

namespace Actors.Benchmarks.Daily;

/// <summary>The totals of an agent's garbage collector since its start.</summary>
internal sealed record CollectorCounts(double AllocatedBytes, double PausedSeconds, double FullCollections)
{
    public static async Task<CollectorCounts> ReadAsync(AgentApi api)
    {
        var lines = (await api.Http.GetStringAsync("/v1/metrics?format=prometheus")).Split('\n');
        return new CollectorCounts(Read("dotnet_gc_heap_total_allocated"), Read("dotnet_gc_pause_time"), Read("dotnet_gc_collections", "gen2"));

        double Read(string metric, string label = "")
        {
            var found = lines.Single(line => line.StartsWith(metric, StringComparison.Ordinal) && line.Contains(label, StringComparison.Ordinal));
            return double.Parse(found[(found.LastIndexOf('}') + 1)..].Split(' ')[1], CultureInfo.InvariantCulture);
        }
    }
}

using System.Globalization;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

internal static class Seeds
{
    /// <summary>A new seed, or that of <c>ACTORS_SEED</c>. It is written first, so that a test which fails with an exception shows it too.</summary>
    public static int Draw(ITestOutputHelper output)
    {
        var seed = Environment.GetEnvironmentVariable("ACTORS_SEED") is { } given ? int.Parse(given, CultureInfo.InvariantCulture) : Random.Shared.Next();
        output.WriteLine($"To draw the same faults again: ACTORS_SEED={seed}");
        return seed;
    }
}

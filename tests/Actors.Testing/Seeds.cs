using System.Globalization;

namespace Actors.Testing;

public static class Seeds
{
    /// <summary>A new seed, or that of <c>ACTORS_SEED</c>. It is written first, so that a test which fails with an exception shows it too.</summary>
    public static int Draw(Action<string> tell)
    {
        var seed = Environment.GetEnvironmentVariable("ACTORS_SEED") is { } given ? int.Parse(given, CultureInfo.InvariantCulture) : Random.Shared.Next();
        tell($"To draw the same faults again: ACTORS_SEED={seed}");
        return seed;
    }
}

using System.Diagnostics;
using System.Globalization;
using Actors.Testing;
using Xunit.Abstractions;

namespace Actors.Long.Tests;

/// <summary>Random tests are short by default. <c>ACTORS_MINUTES</c> sets the length of each, and <c>ACTORS_SEED</c> its first seed.</summary>
internal static class RandomRuns
{
    /// <summary>The value of <c>ACTORS_MINUTES</c>, or null.</summary>
    public static TimeSpan? Length { get; } = Environment.GetEnvironmentVariable("ACTORS_MINUTES") is { Length: > 0 } minutes
        ? TimeSpan.FromMinutes(double.Parse(minutes, CultureInfo.InvariantCulture))
        : null;

    /// <summary>Runs one round, and more rounds with the next seeds until <see cref="Length"/> has passed.</summary>
    public static async Task RepeatAsync(ITestOutputHelper output, Func<int, Task> runRound)
    {
        var watch = Stopwatch.StartNew();
        var seed = Seeds.Draw(output.WriteLine);
        do
        {
            await runRound(seed++);
        }
        while (watch.Elapsed < Length);
    }
}

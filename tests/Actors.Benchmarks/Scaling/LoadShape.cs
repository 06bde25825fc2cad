namespace Actors.Benchmarks.Scaling;

/// <summary>What a service had in one moment.</summary>
/// <param name="Load">In instances that would each be exactly at the target.</param>
internal readonly record struct LoadSample(double Load, int Count, int Serving);

/// <summary>An hour of load, played ten times as fast.</summary>
/// <param name="Rates">Requests per second, for each second; null: instead, the memory of each instance grows.</param>
internal sealed record LoadShape(string Name, double[]? Rates)
{
    public const int Seconds = 360;
    public const int SamplesPerSecond = 10;
    public const int StartSeconds = 2;
    public const int CooldownSeconds = 30;
    public const int TargetRate = 100;
    public const int TargetMb = 70;
    public const int FirstMb = 40;
    public const double LeakMbPerSecond = 0.2;

    private static readonly int[] Steps = [150, 450, 850, 250, 650, 150];

    public static IReadOnlyList<LoadShape> All { get; } =
    [
        WithNoise("steps", second => Steps[second / 60]),
        WithNoise("day", second => 450 - (300 * Math.Cos(2 * Math.PI * second / Seconds))),
        WithNoise("spikes", second => second % 60 - 20 is >= 0 and var into && into < 5 + (second / 60 * 2.5) ? 650 : 150),
        new("leak", Rates: null),
    ];

    /// <summary>The rule on paper, without the product's code: a decision every second, by the load of the second before.</summary>
    public List<LoadSample> Simulate(int firstCount)
    {
        var (samples, proposals) = (new List<LoadSample>(), new List<int> { firstCount });
        var servesFrom = Enumerable.Repeat(0, firstCount).ToList();
        for (int second = 0, changedAt = 0; second < Seconds; second++)
        {
            var (count, serving) = (servesFrom.Count, servesFrom.FindAll(start => start <= second));
            var load = Rates?[second] / TargetRate ?? serving.Sum(start => FirstMb + (LeakMbPerSecond * (second - start))) / TargetMb;
            samples.Add(new LoadSample(load, count, serving.Count));
            proposals.Add(Math.Max(firstCount, Math.Abs((load / count) - 1) <= 0.1 ? count : (int)Math.Ceiling(load)));

            var highest = proposals.TakeLast(CooldownSeconds).Max();
            if (proposals[^1] > count) servesFrom.AddRange(Enumerable.Repeat(second + 1 + StartSeconds, proposals[^1] - count));
            else if (highest < count && second - changedAt >= CooldownSeconds / 5) servesFrom.RemoveRange(highest, count - highest);
            if (servesFrom.Count != count) changedAt = second;
        }

        return samples;
    }

    private static LoadShape WithNoise(string name, Func<int, double> rateAt)
    {
        var random = new Random(1);
        return new LoadShape(name, [.. Enumerable.Range(0, Seconds).Select(second => rateAt(second) * (0.96 + (0.08 * random.NextDouble())))]);
    }
}

using System.Globalization;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.JobSpec.Decoding;

namespace Actors.JobSpec;

/// <summary>The short form of a scaling policy: <c>scale = { min = 1, max = 10 }</c>.</summary>
/// <param name="Cpu">The target in percent of a core for each instance, or null.</param>
/// <param name="Requests">The target in requests per second for each instance, or null.</param>
public sealed record ScaleSettings(int Min, int Max, int? Cpu, int? Requests, string? Cooldown)
{
    private const string Key = "scale";
    private const int DefaultCpu = 70;

    private static readonly string[] Keys = ["min", "max", "cpu", "requests", "cooldown"];

    /// <summary>The same in every deployment, so that the region keeps its own count. A new version must run once to show that it works.</summary>
    public int FirstCount => Math.Max(1, Min);

    public ScalingPolicy ToPolicy()
    {
        List<ConfigValue> checks = [];
        if (Cpu is not null || Requests is null) checks.Add(Check("cpu", "nomad-apm", "avg_cpu", Cpu ?? DefaultCpu));
        if (Requests is { } requests) checks.Add(Check("requests", "ingress", "requests", requests));
        var policy = EquatableMap.Of(("check", ConfigValue.Of(checks)));
        return new ScalingPolicy { Min = Min, Max = Max, Policy = Cooldown is null ? policy : policy.SetItem("cooldown", ConfigValue.Of(Cooldown)) };
    }

    internal static ScaleSettings? Decode(BlockReader b)
    {
        var values = b.TextMap(Key);
        if (values.Count == 0 && !b.HasValue(Key)) return null;
        foreach (var unknown in values.Keys.Except(Keys)) Error($"expected {string.Join(", ", Keys)}, found \"{unknown}\"");
        if (!values.ContainsKey("max")) Error("expected a maximum, as in scale = { min = 1, max = 10 }");
        if (b.Has("count")) Error("a service has either a count or a scale. Remove one of them");

        var cooldown = values.GetValueOrDefault("cooldown");
        if (cooldown is not null && !(GoDuration.TryParse(cooldown, out var time) && time >= TimeSpan.Zero))
            Error($"expected a cooldown such as \"5m\", found \"{cooldown}\"");
        var min = Number("min", 0) ?? 1;
        return new ScaleSettings(min, Number("max", Math.Max(1, min)) ?? min, Number("cpu", 1), Number("requests", 1), cooldown);

        int? Number(string name, int least)
        {
            if (!values.TryGetValue(name, out var text)) return null;
            if (!int.TryParse(text, CultureInfo.InvariantCulture, out var number) || number < least)
                Error($"expected a whole number of at least {least} as {name}, found {text}");
            return number;
        }

        void Error(string problem) => b.Context.Diagnostics.Error(DiagnosticCodes.OutOfRange, b.RangeOf(Key), $"{Key}: {problem}");
    }

    private static ConfigValue Check(string name, string source, string query, long target)
    {
        var strategy = ConfigValue.Of([Labelled("target-value", EquatableMap.Of(("target", ConfigValue.Of(target))))]);
        return Labelled(name, EquatableMap.Of(("source", ConfigValue.Of(source)), ("query", ConfigValue.Of(query)), ("strategy", strategy)));
    }

    private static ConfigValue Labelled(string label, EquatableMap<ConfigValue> body) =>
        ConfigValue.Of(EquatableMap.Of((label, ConfigValue.Of([ConfigValue.Of(body)]))));
}

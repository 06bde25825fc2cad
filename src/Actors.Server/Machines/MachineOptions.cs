using System.Collections.Immutable;
using Actors.ObjectStore;
using Actors.Operations.Capacity;

namespace Actors.Server.Machines;

/// <summary>How the machines of node pools are added and removed.</summary>
public sealed record MachineOptions
{
    /// <summary>How often the leader looks at a pool that it manages.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(10);

    public ImmutableSortedDictionary<string, PoolOptions> Pools { get; init; } = ImmutableSortedDictionary.Create<string, PoolOptions>(StringComparer.Ordinal);

    /// <summary>How AWS Auto Scaling is reached. It takes the same settings as S3.</summary>
    public S3Options Aws { get; init; } = new();
}

/// <summary>A pool without a command, a URL and a group gets advice only.</summary>
public sealed record PoolOptions
{
    public PoolLimits Limits { get; init; } = new();

    public IReadOnlyList<string> Command { get; init; } = [];

    public Uri? Url { get; init; }

    /// <summary>Sent to <see cref="Url"/> as a bearer token.</summary>
    public string? Token { get; init; }

    public string? AwsGroup { get; init; }

    public bool IsManaged => Providers > 0;

    private int Providers => (Command.Count > 0 ? 1 : 0) + (Url is null ? 0 : 1) + (AwsGroup is null ? 0 : 1);

    /// <summary>Why the settings contradict each other, or null.</summary>
    public string? FindProblem() =>
        Providers > 1 ? "has more than one of command, url and aws-group. Keep one"
        : IsManaged && Limits.Max is null ? "has no max. Set it to the most machines that you want to pay for"
        : Limits.Min > Limits.Max ? $"has min = {Limits.Min} and max = {Limits.Max}. Lower min, or raise max"
        : Command is [not ['/', ..] and var program, ..] ? $"has the command \"{program}\". Use an absolute path"
        : null;
}

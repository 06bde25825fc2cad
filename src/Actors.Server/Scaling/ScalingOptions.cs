namespace Actors.Server.Scaling;

public enum ScalingMode
{
    /// <summary>Like <see cref="On"/>, but only advice for policies that a release without a scaler registered. They were written for another program.</summary>
    Auto,
    On,
    Advise,
    Off,
}

public sealed record ScalingOptions
{
    public ScalingMode Jobs { get; init; }

    /// <summary>How often nodes report what they use.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The server for checks with the source <c>prometheus</c>, or null.</summary>
    public Uri? Prometheus { get; init; }

    /// <summary>Checks with the source <c>http</c> may call these URLs and what is below them.</summary>
    public IReadOnlyList<string> HttpSources { get; init; } = [];
}

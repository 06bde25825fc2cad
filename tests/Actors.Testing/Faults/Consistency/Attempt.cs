namespace Actors.Testing.Faults.Consistency;

/// <summary>What an answer tells about the effect of a request.</summary>
public enum Outcome
{
    Done,

    /// <summary>Refused, because its expected index or its lock did not match.</summary>
    Conflict,

    /// <summary>Refused for any other reason.</summary>
    Refused,

    /// <summary>It may take effect at any time, or never.</summary>
    Unknown,
}

/// <summary>A request as its client saw it. Times count from the start of the test.</summary>
public sealed record Attempt(Outcome Outcome, TimeSpan Began, TimeSpan Ended)
{
    /// <summary>The server or transport, and the reason of a failure.</summary>
    public string Details { get; init; } = "";

    public bool IsDone => Outcome == Outcome.Done;

    public bool MayHaveEffect => Outcome is Outcome.Done or Outcome.Unknown;

    public override string ToString() => $"{Outcome} from {Began.TotalSeconds:0.000} to {Ended.TotalSeconds:0.000} s ({Details})";
}

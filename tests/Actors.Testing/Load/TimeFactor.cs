namespace Actors.Testing.Load;

/// <summary>Lengthens the time limits of tests by the factor in <c>ACTORS_TIME_FACTOR</c>, as Akka.NET's <c>akka.test.timefactor</c> does.</summary>
public static class TimeFactor
{
    public static double Value { get; } = double.Parse(Environment.GetEnvironmentVariable("ACTORS_TIME_FACTOR") ?? "1");

    public static TimeSpan Dilate(TimeSpan limit) => limit * Value;
}

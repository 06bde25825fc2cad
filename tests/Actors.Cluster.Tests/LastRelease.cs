namespace Actors.Cluster.Tests;

internal static class LastRelease
{
    /// <summary>The path of its <c>pbm.dll</c>.</summary>
    public static string Program => Environment.GetEnvironmentVariable("ACTORS_RELEASED_PBM") is { } path && File.Exists(path)
        ? path
        : throw new InvalidOperationException("ACTORS_RELEASED_PBM names no pbm.dll of a release. tests/run Cluster builds one.");
}

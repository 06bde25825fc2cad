namespace Actors.Contracts.Jobs;

/// <summary>The values of <see cref="Job.Application"/>.</summary>
public static class ApplicationKinds
{
    /// <summary>A .NET solution or a Dockerfile.</summary>
    public const string Source = "source";

    /// <summary>A Docker Compose file.</summary>
    public const string Compose = "compose";

    /// <summary>An Aspire AppHost.</summary>
    public const string Aspire = "aspire";
}

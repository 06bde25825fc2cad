using Actors.Deploy.Dotnet;
using Actors.Deploy.Images;

namespace Actors.Deploy.Jobs;

/// <summary>A service that was built and is in the region's store.</summary>
/// <param name="Name">The name of its group and task.</param>
/// <param name="Source">The project, solution or Dockerfile, relative to the application's folder.</param>
/// <param name="Image">Where the store has it.</param>
/// <param name="Program">The program to run if it is no container image; null: it is one.</param>
/// <param name="Port">The port on which it listens; null: on none.</param>
/// <param name="IsAspNet">ASP.NET chooses its port by environment variables.</param>
public sealed record BuiltService(string Name, string Source, StoredImage Image, string? Program, int? Port, bool IsAspNet)
{
    /// <summary>Null: it is no .NET program.</summary>
    public DotnetProgram? Dotnet { get; init; }
}

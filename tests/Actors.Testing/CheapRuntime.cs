namespace Actors.Testing;

/// <summary>The settings of .NET with which <c>tests/run</c> saves processor time, for programs that do not inherit its environment.</summary>
public static class CheapRuntime
{
    public const string Assignments = "DOTNET_EnableWriteXorExecute=0 DOTNET_TieredPGO=0 DOTNET_TC_CallCountingDelayMs=FFFFFF";
}

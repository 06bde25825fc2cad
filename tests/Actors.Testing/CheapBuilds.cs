namespace Actors.Testing;

/// <summary>The environment of commands that build an application.</summary>
public static class CheapBuilds
{
    public static Dictionary<string, string> With(IEnumerable<KeyValuePair<string, string>> variables) => new(variables)
    {
        // MSBuild then starts no second process, which would cost half as much again.
        ["DOTNET_PROCESSOR_COUNT"] = "1",
        ["MSBUILDDISABLENODEREUSE"] = "1",
        ["RunAnalyzers"] = "false",
        ["CompressionEnabled"] = "false",
    };
}

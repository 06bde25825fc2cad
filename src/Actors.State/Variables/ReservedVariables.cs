namespace Actors.State.Variables;

/// <summary>The variables in which the servers keep records of their own. No policy grants a right to them.</summary>
public static class ReservedVariables
{
    public const string Prefix = "nomad/region/";

    public static bool Contains(string path) => path.StartsWith(Prefix, StringComparison.Ordinal);
}

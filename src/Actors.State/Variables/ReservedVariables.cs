namespace Actors.State.Variables;

/// <summary>The variables in which the servers keep records of their own. No policy grants a right to them.</summary>
public static class ReservedVariables
{
    public const string Prefix = "nomad/region/";

    /// <summary>Automatic certificates of all namespaces. A management token can delete one to have it ordered again.</summary>
    public const string Certificates = "nomad/ingress/acme/";

    public static bool Contains(string path) => path.StartsWith(Prefix, StringComparison.Ordinal);

    public static bool NeedsManagement(string path) => Contains(path) || path.StartsWith(Certificates, StringComparison.Ordinal);
}

using Actors.Contracts.Operators;

namespace Actors.Ingress;

/// <summary>Reads address patterns such as <c>https://{name}.preview.example.com</c>.</summary>
public static class PreviewAddresses
{
    private const string OneName = "pr-1";
    private const string OtherName = "pr-2";

    public static string[] Split(string patterns) => patterns.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Describes the first mistake in a comma-separated list of patterns, or returns null.</summary>
    public static string? FindMistake(string patterns) => Split(patterns).Where(pattern => !IsValid(pattern))
        .Select(pattern => $"found \"{pattern}\", expected an HTTP address with {{name}} in its host, such as https://{{name}}.preview.example.com")
        .FirstOrDefault();

    public static bool Allows(PreviewPolicy policy, string name, PublicAddress address) =>
        policy.Addresses.Any(pattern => OriginOf(pattern, name) == address with { Path = "" });

    /// <summary>The wildcard hosts whose certificates cover all previews.</summary>
    public static IEnumerable<string> WildcardsOf(PreviewPolicy policy) =>
        from pattern in policy.Addresses
        let origin = OriginOf(pattern, OneName)
        where origin?.Protocol == IngressProtocol.Https
        let wildcard = HostNames.WildcardOf(origin.Host)
        where wildcard == HostNames.WildcardOf(OriginOf(pattern, OtherName)!.Host)
        select wildcard;

    private static bool IsValid(string pattern)
    {
        var origin = OriginOf(pattern, OneName);
        var isWeb = origin?.Protocol is IngressProtocol.Http or IngressProtocol.Https;
        return isWeb && !origin!.Host.Contains('*') && origin != OriginOf(pattern, OtherName);
    }

    private static PublicAddress? OriginOf(string pattern, string name)
    {
        try
        {
            return PublicAddress.Parse(PreviewPolicy.Expand(pattern, name)) with { Path = "" };
        }
        catch (FormatException)
        {
            return null;
        }
    }
}

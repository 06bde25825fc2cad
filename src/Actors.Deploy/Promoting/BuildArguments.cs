using System.Security.Cryptography;
using System.Text;
using Actors.Deploy.Building;

namespace Actors.Deploy.Promoting;

/// <summary>Compares the build arguments of a compose service with those of a promoted image. They may be secrets, so only digests are recorded.</summary>
internal static class BuildArguments
{
    private const string Stage = "the target stage";
    private const int DigestBytes = 8;

    public static Dictionary<string, string> DigestsOf(DockerfileSource source)
    {
        var values = source.Arguments.ToDictionary(argument => argument.Key, argument => argument.Value);
        if (source.Target.Length > 0)
            values[Stage] = source.Target;
        return values.ToDictionary(value => value.Key, value => DigestOf($"{value.Key}={value.Value}"));
    }

    /// <param name="built">The digests of the promoted image, or null if they were not recorded.</param>
    /// <returns>A sentence, or null if the image has the arguments that its source has here.</returns>
    public static string? DescribeDifference(string service, DockerfileSource source, IReadOnlyDictionary<string, string>? built, string environment)
    {
        var wanted = DigestsOf(source);
        var effect = $"{service} gets the build arguments of {environment}";
        if (built is null)
            return wanted.Count == 0 ? null : $"{effect}, which were not recorded: {Join(wanted.Keys)}.";
        var differing = built.Keys.Union(wanted.Keys).Where(name => built.GetValueOrDefault(name) != wanted.GetValueOrDefault(name)).ToList();
        return differing.Count == 0 ? null : $"{effect}, which differ from its own: {Join(differing)}.";
    }

    private static string Join(IEnumerable<string> names) => string.Join(", ", names.Order(StringComparer.Ordinal));

    private static string DigestOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, DigestBytes);
}

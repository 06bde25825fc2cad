using Actors.Contracts;

namespace Actors.Commands.Upgrades;

/// <summary>Where a region stands, as seen from this version.</summary>
internal enum ReleaseAge
{
    /// <summary>Before <see cref="LastRelease"/>. Its agents do not work with those of this version.</summary>
    Older,
    Last,
    Newer,
}

/// <summary>The only release from which a running region can be upgraded.</summary>
internal static class LastRelease
{
    public const string Number = ReleaseRule.LastReleaseNumber;
    public const string Commit = ReleaseRule.LastReleaseCommit;

    /// <param name="name">The number of a build, or the commit of a release.</param>
    /// <returns>Null if it is neither.</returns>
    public static ReleaseAge? AgeOf(string name)
    {
        if (ReleaseRule.Parse(name) is { } release)
        {
            if (release == ReleaseRule.LastRelease) return ReleaseAge.Last;
            return release < ReleaseRule.LastRelease ? ReleaseAge.Older : ReleaseAge.Newer;
        }

        if (name.StartsWith(Commit, StringComparison.Ordinal)) return ReleaseAge.Last;
        return name.Length >= Commit.Length && name.All(char.IsAsciiHexDigit) ? ReleaseAge.Older : null;
    }
}

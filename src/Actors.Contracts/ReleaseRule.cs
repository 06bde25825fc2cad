using System.Text.RegularExpressions;

namespace Actors.Contracts;

/// <summary>Which releases this version works with. Servers apply the rule to client agents, to <c>pbm</c> and to each other.</summary>
internal static partial class ReleaseRule
{
    public const string LastReleaseNumber = "0.5.1719";
    public const string LastReleaseCommit = "29e8d244";

    /// <summary>The latest release, and the oldest whose programs are accepted.</summary>
    public static Version LastRelease { get; } = Parse(LastReleaseNumber)!;

    /// <summary>The release of a version, such as 0.5 for <c>0.5.1719</c>, or null if the text does not begin with one.</summary>
    public static Version? Parse(string? version)
    {
        foreach (var match in MajorAndMinor().EnumerateMatches(version))
            return Version.TryParse(version.AsSpan(0, match.Length), out var release) ? release : null;
        return null;
    }

    /// <summary>Why a program is refused, or null if it is accepted. A program of unknown version is accepted.</summary>
    /// <remarks><paramref name="peer"/> is the subject of the message, such as <c>Node web-1</c>.</remarks>
    public static string? FindRefusal(string peer, string? peerVersion, string ownVersion)
    {
        if (!IsTooOld(peerVersion)) return null;
        return $"{peer} has version {peerVersion}, but Actors {ownVersion} works only with {LastRelease} and later. Upgrade it. "
            + "A cluster must be upgraded through each release in turn, or with all servers stopped";
    }

    public static bool IsTooOld(string? version) => Parse(version) is { } release && release < LastRelease;

    [GeneratedRegex(@"^[0-9]+\.[0-9]+")]
    private static partial Regex MajorAndMinor();
}

using Actors.Contracts;

namespace Actors.Setup;

/// <summary>Servers work only with those of the next release, so a rolling upgrade must not skip one.</summary>
internal static class UpgradePath
{
    /// <summary>Why a package cannot be installed on one server after the other, or null.</summary>
    /// <param name="running">The names and versions of the servers that run.</param>
    /// <param name="offered">The version of the package.</param>
    /// <param name="replacesOnlyServer">The region has one server, and its machine is upgraded. Two releases never meet among its servers.</param>
    public static string? FindObstacle(IEnumerable<(string Name, string Version)> running, string offered, bool replacesOnlyServer)
    {
        if (replacesOnlyServer || ReleaseRule.Parse(offered) is not { } target) return null;
        foreach (var (name, version) in running)
        {
            if (ReleaseRule.Parse(version) is not { } release) continue;
            var next = new Version(release.Major, release.Minor + 1);
            var skips = target.Major == release.Major ? target > next : target > release && release < ReleaseRule.LastRelease;
            if (!skips) continue;
            return $"Server {name} has version {version}, and a rolling upgrade to {offered} would skip release {next}. Nothing was changed. "
                + $"Upgrade through each release in turn, beginning with the pbm of {next}. "
                + "Or save a snapshot, stop all servers with \"systemctl stop actors\", and run this command again. Tasks keep running meanwhile.";
        }

        return null;
    }
}

using Actors.Contracts;

namespace Actors.Commands.Operators;

/// <summary>What a list of servers tells about the releases in the region of the server that has answered.</summary>
internal sealed class ServerReleases
{
    private const string Unknown = "unknown";

    private readonly List<ApiServer> _servers;
    private readonly ApiServer? _answering;

    public ServerReleases(ApiServers members)
    {
        // Nomad's servers have no tag for their HTTP address.
        _servers = [.. members.Members.Where(server => server.Tags["region"] == members.ServerRegion && server.Tags["http_addr"].Length > 0)];
        _answering = _servers.Find(server => server.Tags["id"] == members.ServerName);
    }

    // COMPAT(0.5): its servers report their own build and datacenter for all servers of their region.
    private bool ReportsOnlyItself => _answering is not null && ReleaseOf(_answering) is { Major: 0, Minor: <= 5 };

    public string BuildOf(ApiServer server) => IsReported(server) ? server.Tags["build"] : Unknown;

    public string DatacenterOf(ApiServer server) => IsReported(server) ? server.Tags["dc"] : Unknown;

    /// <summary>
    /// Whether servers can return to the earlier release, or null if that is not known. They store nothing new while one of that release runs.
    /// One that is away proves nothing, because servers forget it when they restart.
    /// </summary>
    public string? DescribeDowngrade()
    {
        if (_answering is null) return null;
        if (ReportsOnlyItself)
        {
            return _servers.Count == 1 ? null : $"A downgrade of upgraded servers is still possible, because {_answering.Name} runs {ReleaseOf(_answering)}. "
                + "That release does not report the builds of other servers. To see them, ask an upgraded server with -address.";
        }

        var releases = _servers.Select(ReleaseOf).ToList();
        if (releases.Contains(null)) return null;
        var newest = releases.Max();
        var earlier = _servers.FindAll(server => ReleaseOf(server) < newest);
        if (earlier.Count == 0)
            return $"A downgrade is not safe: all listed servers have release {newest}, and may have stored data that earlier releases cannot read.";

        var names = string.Join(", ", earlier.Select(server => server.Name));
        if (!earlier.Exists(server => server.Status == "alive"))
            return $"Not upgraded yet, and not running: {names}. A downgrade to {ReleaseOf(earlier[0])} is possible if such a server starts again and catches up.";
        return $"A downgrade to {ReleaseOf(earlier[0])} is still possible, until the last server is upgraded. Not upgraded yet: {names}.";
    }

    private static Version? ReleaseOf(ApiServer server) => ReleaseRule.Parse(server.Tags["build"]);

    private bool IsReported(ApiServer server) =>
        !ReportsOnlyItself || server.Name == _answering!.Name || server.Tags["region"] != _answering.Tags["region"];
}

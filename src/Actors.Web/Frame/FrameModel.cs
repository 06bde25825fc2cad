using Actors.Server;
using Actors.Server.Regions;
using Actors.Web.Overview;
using Actors.Web.Parts;

namespace Actors.Web.Frame;

/// <summary>The menu and the status line of every page.</summary>
/// <param name="Menu">The entries with the number of their problems.</param>
/// <param name="Servers">The number of servers and the leader.</param>
/// <param name="Regions">All regions, if there are several.</param>
/// <param name="JoinAddress">The address with which clients join.</param>
/// <param name="Theme"><c>light</c>, <c>dark</c>, or null for the system's setting.</param>
public sealed record FrameModel(string Region, IReadOnlyList<MenuEntry> Menu, Tone ServersTone, string Servers, IReadOnlyList<RegionEntry> Regions, string JoinAddress, string? Theme)
{
    private static readonly (string Address, string Name)[] Entries =
    [
        (Sections.Overview, "Overview"),
        (Sections.Jobs, "Jobs"),
        (Sections.Nodes, "Nodes"),
        (Sections.Deployments, "Deployments"),
        (Sections.Git, "GitOps"),
        (Sections.Logs, "Logs"),
        (Sections.Events, "Events"),
        (Sections.Services, "Services"),
        (Sections.Variables, "Variables"),
        (Sections.Volumes, "Volumes"),
        (Sections.Servers, "Servers"),
        (Sections.Settings, "Settings"),
    ];

    /// <param name="section">The current entry.</param>
    public static FrameModel Of(string region, string? section, IReadOnlyList<Need> needs, IReadOnlyList<ServerMember> servers, string? leader, IReadOnlyList<RegionHealth> regions, string? theme)
    {
        var badges = needs.CountBy(n => n.Section).ToDictionary();
        var alive = servers.Count(s => s.Status == "alive");
        return new FrameModel(
            region,
            [.. Entries.Select(e => new MenuEntry(e.Address, e.Name, badges.GetValueOrDefault(e.Address), e.Address == section))],
            leader is null ? Tone.Bad : alive < servers.Count ? Tone.Wait : Tone.Ok,
            $"{(alive < servers.Count ? $"{alive} of {Format.Count(servers.Count, "server")}" : Format.Count(alive, "server"))}, {(leader is null ? "no leader" : $"leader {leader}")}",
            regions.Count < 2 ? [] : [.. regions.Select(r => new RegionEntry(r.Name, r.Status switch { RegionStatus.Healthy => Tone.Ok, RegionStatus.Leaderless => Tone.Wait, _ => Tone.Bad }, r.Name == region))],
            (servers.FirstOrDefault(s => s.IsLeader) ?? servers.FirstOrDefault())?.RpcAddress ?? "ADDRESS:4647",
            theme);
    }
}

public sealed record RegionEntry(string Name, Tone Tone, bool IsCurrent);

public sealed record MenuEntry(string Address, string Name, int Badge, bool IsCurrent);

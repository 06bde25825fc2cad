using System.Net;
using Actors.Contracts.Nodes;

namespace Actors.Setup;

/// <summary>The settings of agents that the setup depends on, as the given files or the defaults say.</summary>
public sealed record SiteSettings
{
    public string Region { get; init; } = "global";

    public string BridgeSubnet { get; init; } = DefaultNetworks.Bridge;

    public IPNetwork MeshRange { get; init; } = IPNetwork.Parse(DefaultNetworks.Mesh);

    public string? BackupTarget { get; init; }

    public bool OrdersCertificates { get; init; }

    public string? MasterKeyFile { get; init; }
}

/// <summary>The operator's own configuration. Agents read files by name, so these win over <c>setup.hocon</c>.</summary>
/// <param name="ForAll">Null: machines keep the file that they have.</param>
/// <param name="ForServers">Kept from clients, because it may contain the credentials of backups.</param>
public sealed record SiteFiles(string? ForAll, string? ForServers, SiteSettings Settings)
{
    public const string AllFile = "site.hocon";
    public const string ServersFile = "site_servers.hocon";
    public const string OptionsFile = "setup_servers.hocon";

    /// <summary>The server settings from the options of <c>machine init</c>, or null. A new <see cref="ForServers"/> keeps them.</summary>
    public string? FromOptions { get; init; }

    /// <summary>False if the servers have a file of the operator, which may name a target.</summary>
    internal bool LacksBackups => ForServers is null && Settings.BackupTarget is null && !InitialSettings.HasBackupTarget(FromOptions);

    /// <summary>With the files of a machine in the place of those that are not given.</summary>
    internal SiteFiles Or(MachineFacts machine) => this with
    {
        ForAll = ForAll ?? machine.ReadFile(AllFile),
        ForServers = ForServers ?? machine.ReadFile(ServersFile),
        FromOptions = FromOptions ?? machine.ReadFile(OptionsFile),
    };

    /// <summary>The setup leaves the settings of a running server alone, so other options would have no effect.</summary>
    internal IEnumerable<string> FindIgnoredOptions(MachineFacts server)
    {
        if (FromOptions is null || !server.IsRunning || FromOptions == server.ReadFile(OptionsFile))
            yield break;
        yield return $"{server.Destination} already runs with other values of -email and -backups. "
            + "Leave them out, and change its settings with: pbm machine upgrade -server-config <file>";
    }

    internal IEnumerable<string> StepsFor(bool isServer)
    {
        if (ForAll is not null)
            yield return RemoteShell.Step("configure", AllFile, RemoteShell.Encode(ForAll), "restart");
        if (isServer && ForServers is not null)
            yield return RemoteShell.Step("configure", ServersFile, RemoteShell.Encode(ForServers), "restart");
        if (isServer && FromOptions is not null)
            yield return RemoteShell.Step("configure", OptionsFile, RemoteShell.Encode(FromOptions), "restart");
    }
}

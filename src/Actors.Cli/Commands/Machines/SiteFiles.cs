using Actors.Agent.Configuration;
using Actors.Agent.Hocon;
using Actors.Cli.CommandLine;
using Actors.Machine;

namespace Actors.Cli.Commands.Machines;

/// <summary>The operator's own configuration. Agents read files by name, so these win over <c>setup.hocon</c>.</summary>
/// <param name="ForAll">Null: machines keep the file that they have.</param>
/// <param name="ForServers">Kept from clients, because it may contain the credentials of backups.</param>
internal sealed record SiteFiles(string? ForAll, string? ForServers)
{
    private const string AllFile = "site.hocon";
    private const string ServersFile = "site_servers.hocon";

    public static IReadOnlyList<Flag> Flags { get; } =
    [
        Flag.Text("config", "path", $"HOCON file with further settings for all agents. It becomes /etc/actors/{AllFile}."),
        Flag.Text("server-config", "path", $"HOCON file with settings for servers only, such as backups. It becomes /etc/actors/{ServersFile}."),
    ];

    /// <summary>What the files of the flags say.</summary>
    public AgentSettings Settings { get; private init; } = new();

    /// <exception cref="CommandFailedException">A file is invalid.</exception>
    public static SiteFiles Read(Invocation invocation)
    {
        var (cli, paths) = (invocation.Cli, Flags.Select(flag => invocation.Flags.Text(flag.Name)).ToList());
        try
        {
            var settings = SettingsReader.Read(new AgentSettings(), paths.OfType<string>(), cli.FullPath, cli.Variable, cli.Error.WriteLine);
            var texts = paths.ConvertAll(path => path is null ? null : TextFile.Read(cli.FullPath(path), path));
            return new SiteFiles(texts[0], texts[1]) { Settings = settings };
        }
        catch (Exception e) when (e is HoconException or ConfigException)
        {
            throw new CommandFailedException(e.Message, 1, e);
        }
    }

    /// <summary>With the files of a machine in the place of those that are not given.</summary>
    public SiteFiles Or(MachineFacts machine) =>
        this with { ForAll = ForAll ?? machine.ReadFile(AllFile), ForServers = ForServers ?? machine.ReadFile(ServersFile) };

    public IEnumerable<string> StepsFor(bool isServer)
    {
        if (ForAll is not null)
            yield return RemoteShell.Step("configure", AllFile, RemoteShell.Encode(ForAll), "restart");
        if (isServer && ForServers is not null)
            yield return RemoteShell.Step("configure", ServersFile, RemoteShell.Encode(ForServers), "restart");
    }
}

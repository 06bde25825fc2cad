using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Jobs;
using Actors.Commands.Terminal;
using Actors.Connection;
using Actors.Machine;
using Actors.Setup;

namespace Actors.Commands.Machines;

/// <summary><c>pbm machine init</c>, <c>add</c>, <c>script</c>, <c>upgrade</c>, <c>reboot</c> and <c>remove</c>.</summary>
internal static class MachineCommands
{
    private const string DefaultContext = "prod";

    private static readonly Flag[] InstallFlags =
    [
        Flag.List("package", "path", "Debian package to install. Can be repeated, once for each architecture. Default: this version's package."),
        Flag.Switch("allow-downgrade", "Install the package even on machines with a newer version."),
        Flag.Text("config", "path", $"HOCON file with further settings for all agents. It becomes /etc/actors/{SiteFiles.AllFile}."),
        Flag.Text("server-config", "path", $"HOCON file with settings for servers only, such as backups. It becomes /etc/actors/{SiteFiles.ServersFile}."),
        Confirmation.Yes,
    ];

    private static readonly Flag[] SetupFlags =
    [
        Flag.Text("interface", "name", "Network interface between the machines, such as wg0. Default: a private network that they share."),
        .. InstallFlags,
    ];

    public static Command MakeInit() => new(
        "machine init",
        "<user@host>...",
        "Set up a cluster (called a region) on Debian or Ubuntu machines: check them, install Docker and Actors, test the network, "
            + "and save a context.\n\nIt connects with your ssh client, as root or with sudo. If it is interrupted, run it again. "
            + "On a terminal, it asks for -email and -backups, unless you pass -yes or a configuration file.",
        [
            .. InitOptions.Flags,
            Flag.Text("context", "name", $"Name of the new context. Default: {DefaultContext}."),
            Flag.Text("recover", "path", "Recovery key, for disaster recovery: restores a lost region from the target in -backups or -server-config."),
            Flag.Switch("mesh", "Encrypt the connections between services with WireGuard. Default: true unless there is a private network."),
            .. SetupFlags,
        ],
        1,
        int.MaxValue,
        InSession(InitAsync),
        TalksToAgent: false);

    public static Command MakeAdd() => new(
        "machine add",
        "<user@host>...",
        "Add machines to a region of \"pbm machine init\". They get the settings of one of its servers. "
        + "With three or more machines, three run as servers for high availability.",
        SetupFlags,
        1,
        int.MaxValue,
        InSession(AddAsync));

    public static Command MakeScript() => new(
        "machine script",
        "<package URL>",
        "Print a shell script for cloud-init that installs Docker and Actors and joins the region as a client. It contains a join token.",
        [
            Flag.Number("uses", "count", "Number of machines that can join with it. Default: 1."),
            Flag.Duration("ttl", "Lifetime of its token. Default: 1h."),
        ],
        1,
        1,
        InSession(PrintScriptAsync));

    public static Command MakeUpgrade() => new(
        "machine upgrade",
        "[user@host]...",
        "Perform a rolling upgrade of the package and settings: first the followers, the leader, then the clients. Services keep running. "
            + "It saves a snapshot first, and stops at the first failure.\n\nWithout arguments, it upgrades the machines of the context. "
            + "With -config or -server-config, it installs a package only if you also pass -package or -mesh.",
        [Flag.Switch("mesh", "Then encrypt the connections between services with WireGuard. It replaces the instances with dynamic ports."), .. InstallFlags],
        0,
        int.MaxValue,
        InSession(UpgradeAsync));

    public static Command MakeReboot() => new(
        "machine reboot",
        "[name]...",
        "Reboot machines one at a time, after listing the services that will be interrupted. "
        + "Stateless instances move to other nodes, and databases switch over to their standbys. "
        + "The next machine reboots when all services are healthy again.\n\nWithout arguments, all machines of the context are rebooted.",
        [Confirmation.Yes],
        0,
        int.MaxValue,
        InSession(RebootAsync));

    public static Command MakeRemove() => new(
        "machine remove",
        "<name>",
        "Drain a machine, stop its agent, and remove it from the region. If it was a server, a client takes its place. Its files are kept.\n\n"
            + "The command fails if the machine has volumes, or if the servers would lose quorum.",
        [Flag.Switch("gone", "The machine no longer exists. Do not connect to it."), Confirmation.Yes],
        1,
        1,
        InSession(RemoveAsync));

    private static async Task<int> InitAsync(Invocation invocation, SetupSession session)
    {
        var name = invocation.Flags.Text("context") ?? DefaultContext;
        var site = await new InitOptions(invocation, session).ReadAsync();
        var creation = new RegionCreation(session with { Site = site }, name, ReadRecoveryKey(invocation, site));
        return await creation.RunAsync(invocation.Arguments).ConfigureAwait(false) ? 0 : 1;
    }

    private static async Task<int> AddAsync(Invocation invocation, SetupSession session)
    {
        var context = invocation.RequireContext();
        using var api = new ApiClient(invocation);
        return await new RegionGrowth(session, api, context).AddAsync(invocation.Arguments).ConfigureAwait(false) ? 0 : 1;
    }

    private static async Task<int> PrintScriptAsync(Invocation invocation, SetupSession session)
    {
        if (!Uri.TryCreate(invocation.Arguments[0], UriKind.Absolute, out var url) || url.Scheme is not ("https" or "file"))
            throw new UsageException($"found \"{invocation.Arguments[0]}\", expected the URL of a Debian package, with https:// or file://");
        var context = invocation.RequireContext();
        var uses = invocation.Flags.Number("uses") ?? 1;
        var lifetime = invocation.Flags.Duration("ttl") ?? TimeSpan.FromHours(1);
        using var api = new ApiClient(invocation);
        invocation.Cli.Out.Write(await new RegionGrowth(session, api, context).CreateScriptAsync(url, uses, lifetime).ConfigureAwait(false));
        return 0;
    }

    private static async Task<int> UpgradeAsync(Invocation invocation, SetupSession session)
    {
        var context = invocation.RequireContext();
        var destinations = invocation.Arguments.Count > 0 ? invocation.Arguments : [.. context.Machines.Values];
        if (destinations.Count == 0)
            throw new UsageException($"context \"{context.Name}\" has no machines. Name them, such as root@server-1");
        using var api = new ApiClient(invocation);
        return await new MachineUpgrade(session, api, context).RunAsync(destinations).ConfigureAwait(false) ? 0 : 1;
    }

    private static async Task<int> RebootAsync(Invocation invocation, SetupSession session)
    {
        var context = invocation.RequireContext();
        var names = invocation.Arguments.Count > 0 ? invocation.Arguments.Select(given => FindMachine(context, given)) : context.Machines.Keys;
        if (context.Machines.Count == 0)
            throw new CommandFailedException($"Context \"{context.Name}\" has no machines. Name them once: pbm machine add <user@host>...");
        using var api = new ApiClient(invocation);
        return await new MachineReboot(session, api, context).RunAsync([.. names.Distinct()]).ConfigureAwait(false) ? 0 : 1;
    }

    private static async Task<int> RemoveAsync(Invocation invocation, SetupSession session)
    {
        var context = invocation.RequireContext();
        var name = FindMachine(context, invocation.Arguments[0]);
        var isGone = invocation.Flags.IsOn("gone");
        using var api = new ApiClient(invocation);
        if (!await new MachineRemoval(session, api, context, name, isGone).RunAsync().ConfigureAwait(false))
            return 1;

        var health = await JobHealthView.OfFailingAsync(api, "*", invocation.Cancellation).ConfigureAwait(false);
        var failing = health.Lines(withJob: true).ToList();
        session.Host.Report("Removed", isGone ? name : $"{name}. Its files, with the region's secrets, are in /var/lib/actors*.removed-* there.");
        foreach (var line in failing)
            invocation.Cli.Out.WriteLine($"{invocation.Cli.Paint(Paint.Red, "✗")} {line}");
        return failing.Count == 0 ? 0 : 2;
    }

    private static string FindMachine(RegionContext context, string given)
    {
        var known = string.Join(", ", context.Machines.Keys.DefaultIfEmpty("none"));
        return context.Machines.FirstOrDefault(machine => machine.Key == given || machine.Value == given).Key
            ?? throw new CommandFailedException($"Context \"{context.Name}\" has no machine {given}. It has: {known}.");
    }

    private static Func<Invocation, Task<int>> InSession(Func<Invocation, SetupSession, Task<int>> run) => async invocation =>
    {
        using var connections = new SshConnections();
        var session = new SetupSession(new TerminalSetupHost(invocation), ReadSiteFiles(invocation), connections, invocation.Cancellation)
        {
            Interface = invocation.Flags.Text("interface"),
            WantsMesh = invocation.Flags.Choice("mesh"),
            Packages = [.. invocation.Flags.List("package").Select(invocation.Cli.FullPath)],
            AllowsDowngrade = invocation.Flags.IsOn("allow-downgrade"),
            ReleaseUrl = invocation.Cli.Variable(SetupSession.ReleaseVariable),
        };
        try
        {
            return await run(invocation, session).ConfigureAwait(false);
        }
        catch (SetupException e)
        {
            throw new CommandFailedException(e.Message, 1, e);
        }
    };

    private static SiteFiles ReadSiteFiles(Invocation invocation)
    {
        var cli = invocation.Cli;
        string?[] paths = [invocation.Flags.Text("config"), invocation.Flags.Text("server-config")];
        List<string> given = [.. paths.OfType<string>()];
        var settings = given.Count == 0 ? new SiteSettings() : cli.RequireAgentCode().ReadSiteSettings(given, cli);
        var texts = Array.ConvertAll(paths, path => path is null ? null : TextFile.Read(cli.FullPath(path), path));
        return new SiteFiles(texts[0], texts[1], settings);
    }

    private static string? ReadRecoveryKey(Invocation invocation, SiteFiles site)
    {
        if (invocation.Flags.Text("recover") is not { } path)
            return null;
        return site.Settings.BackupTarget is null
            ? throw new UsageException("-recover needs -server-config with the server.backups.target of the lost region, or -backups")
            : TextFile.Read(invocation.Cli.FullPath(path), path).Trim();
    }
}

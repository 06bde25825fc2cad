using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Contexts;
using Actors.Cli.Http;
using Actors.Cli.Terminal;
using Actors.Connection;
using Actors.Contracts.Jobs;
using Actors.Machine;

namespace Actors.Cli.Commands.Machines;

/// <summary><c>pbm machine init</c>, <c>add</c> and <c>script</c>.</summary>
internal static class MachineCommands
{
    private const string DefaultContext = "prod";

    private static readonly Flag[] SetupFlags =
    [
        Flag.Text("interface", "name", "Network interface between the machines, such as wg0. Default: a private network that they share."),
        DebianPackage.Flag,
        .. SiteFiles.Flags,
        Confirmation.Yes,
    ];

    public static Command MakeInit() => new(
        "machine init",
        "<user@host>...",
        "Set up a region on machines with Debian or Ubuntu: check them, install Docker and Actors, prove that services reach each other, "
            + "and save a context.\n\nIt uses the ssh of this machine, as root or with sudo. If it is interrupted, run it again.",
        [
            Flag.Text("context", "name", $"Name of the new context. Default: {DefaultContext}."),
            Flag.Text("recover", "path", "Recovery key of a region whose machines are all gone. Brings it back from the backups that -server-config names."),
            .. SetupFlags,
        ],
        1,
        int.MaxValue,
        InitAsync,
        TalksToAgent: false);

    public static Command MakeAdd() => new(
        "machine add",
        "<user@host>...",
        "Add machines to a region of \"pbm machine init\". They get the settings of its first server. From three machines on, three are servers.",
        SetupFlags,
        1,
        int.MaxValue,
        AddAsync);

    public static Command MakeScript() => new(
        "machine script",
        "<package URL>",
        "Print a shell script with which a new machine installs Docker and Actors and joins as a client, for cloud-init. It contains a join token.",
        [
            Flag.Number("uses", "count", "Number of machines that can join with it. Default: 1."),
            Flag.Duration("ttl", "Lifetime of its token. Default: 1h."),
        ],
        1,
        1,
        PrintScriptAsync);

    /// <summary>Examines one machine after the other, because ssh may ask about each host key.</summary>
    /// <exception cref="CommandFailedException">Some cannot be reached. The message names all of them.</exception>
    public static async Task<List<MachineFacts>> ExamineAsync(Invocation invocation, IEnumerable<string> destinations)
    {
        var (machines, problems) = (new List<MachineFacts>(), new List<string>());
        foreach (var destination in destinations.Distinct())
        {
            try
            {
                machines.Add(await new RemoteShell(invocation, destination).ExamineAsync().ConfigureAwait(false));
            }
            catch (CommandFailedException e)
            {
                problems.Add(e.Message);
            }
        }

        ThrowIfAny(problems);
        return machines;
    }

    public static void ThrowIfAny(IEnumerable<string> problems)
    {
        if (problems.ToList() is [_, ..] found)
            throw new CommandFailedException($"No machine was changed.\n{string.Join('\n', found.Select(problem => $"✗ {problem}"))}");
    }

    /// <summary>Waits until the region has the servers and nodes of a layout.</summary>
    public static async Task WaitForLayoutAsync(RegionProof proof, RegionLayout layout)
    {
        await proof.WaitForServersAsync(layout.Servers.Count).ConfigureAwait(false);
        foreach (var machine in layout.Machines)
            await proof.WaitForNodeAsync(machine.Facts.Name, needsEngine: true).ConfigureAwait(false);
    }

    /// <summary>Without all servers, a layout would appoint further ones.</summary>
    public static async Task CheckServersAreKnownAsync(Invocation invocation, ApiClient api, IEnumerable<string> names)
    {
        var peers = (await api.GetAsync("/v1/operator/raft/configuration", invocation.Cancellation).ConfigureAwait(false)).As<ApiPeers>().Servers;
        ThrowIfAny(peers.Select(peer => peer.Id).Except(names)
            .Select(name => $"This context does not know how to reach server {name} over SSH. Name all machines once: pbm machine add <user@host>..."));
    }

    private static async Task<int> InitAsync(Invocation invocation)
    {
        var (store, name) = (new ContextStore(invocation.Cli.Variable), invocation.Flags.Text("context") ?? DefaultContext);
        var (known, site) = (store.Find(name), SiteFiles.Read(invocation));
        var recoveryKey = ReadRecoveryKey(invocation, site);
        var layout = await PlanAsync(invocation, invocation.Arguments, site).ConfigureAwait(false);
        ThrowIfAny(MachineChecks.OfNewRegion(layout));
        var setup = new RegionSetup(invocation, layout, site);
        if (recoveryKey is not null)
            ThrowIfAny(await setup.FindRecoveryProblemsAsync(recoveryKey, known).ConfigureAwait(false));
        else if (known is not null && (known.Authority is null || !MachineChecks.IsSameAuthority(known.Authority, layout.Machines[0].Facts.Authority)))
            ThrowIfAny([$"Context \"{name}\" leads to another region. Choose another name with -context, or run: pbm context remove {name}"]);
        if (!await ConfirmAsync(invocation, layout, setup).ConfigureAwait(false))
            return 1;

        await setup.ApplyAsync(recoveryKey).ConfigureAwait(false);
        var context = setup.Save(await setup.CreateContextAsync(name, known).ConfigureAwait(false));
        var keyFile = store.SaveRecoveryKey(name, await setup.ReadMasterKeyAsync().ConfigureAwait(false));
        ContextCommands.MakeCurrent(invocation.Cli, name);
        invocation.Cli.Out.WriteLine($"Saved    context \"{name}\". Keep a copy of {keyFile}: backups cannot be read without it.");
        if (site.Or(layout.Machines[0].Facts).ForServers is null && site.Settings.Server.Backups.Target is null)
            Output.Note(invocation.Cli, "The region makes no backups yet. Set server.backups.target with: pbm machine upgrade -server-config <file>");
        if (recoveryKey is not null)
            Output.Note(invocation.Cli, "Services start as soon as their volumes are restored. To follow that: pbm status");
        return await ProveAsync(invocation, context, layout).ConfigureAwait(false);
    }

    private static string? ReadRecoveryKey(Invocation invocation, SiteFiles site)
    {
        if (invocation.Flags.Text("recover") is not { } path)
            return null;
        return site.Settings.Server.Backups.Target is null
            ? throw new UsageException("-recover needs -server-config with the server.backups.target of the lost region")
            : TextFile.Read(invocation.Cli.FullPath(path), path).Trim();
    }

    private static async Task<int> AddAsync(Invocation invocation)
    {
        var (context, site) = (invocation.RequireContext(), SiteFiles.Read(invocation));
        var layout = await PlanAsync(invocation, [.. context.Machines.Values, .. invocation.Arguments], site).ConfigureAwait(false);
        ThrowIfAny(MachineChecks.OfExistingRegion(layout, context.Authority));

        // An interrupted run may have stopped the only server.
        var members = layout.Servers.Where(server => server.Facts.CanSign).ToList();
        if (members is not [{ Facts.IsRunning: false }])
        {
            using var api = new ApiClient(invocation);
            await CheckServersAreKnownAsync(invocation, api, members.Select(server => server.Facts.Name)).ConfigureAwait(false);
        }

        var setup = new RegionSetup(invocation, layout, site);
        invocation.Cli.Out.WriteLine($"Context  {context.Name}");
        if (!await ConfirmAsync(invocation, layout, setup).ConfigureAwait(false))
            return 1;
        await setup.ApplyAsync().ConfigureAwait(false);
        return await ProveAsync(invocation, setup.Save(context), layout).ConfigureAwait(false);
    }

    private static async Task<RegionLayout> PlanAsync(Invocation invocation, IEnumerable<string> destinations, SiteFiles site)
    {
        var machines = await ExamineAsync(invocation, destinations).ConfigureAwait(false);
        ThrowIfAny(MachineChecks.OfMachines(machines, invocation.Flags.Text("interface"), site.Settings.Client.Networks.BridgeSubnet));
        return RegionLayout.Of(machines, invocation.Flags.Text("interface"));
    }

    private static async Task<bool> ConfirmAsync(Invocation invocation, RegionLayout layout, RegionSetup setup)
    {
        ThrowIfAny(await setup.FindClosedPortsAsync().ConfigureAwait(false));
        var cli = invocation.Cli;
        foreach (var (index, machine) in layout.Machines.Index())
        {
            var facts = machine.Facts;
            var change = !machine.NeedsToken ? "stays" : facts.HasData ? "is a client so far" : facts.HasEngine ? "install Actors" : "install Docker and Actors";
            var role = machine.IsServer ? "server that also runs services" : "runs services";
            cli.Out.WriteLine($"{(index == 0 ? "Plan" : ""),-9}{facts.Name} ({facts.SystemTitle}, {machine.Link.Address}): {role}; {change}");
        }

        if (layout.Machines.Count > 1 && !layout.IsPrivate)
            Output.Note(cli, "The machines share no private network, and connections between services are not encrypted. Use a VPN, and -interface.");
        foreach (var machine in layout.Machines.Select(machine => machine.Facts).Where(facts => !facts.HasData))
        {
            foreach (var port in machine.ListeningPorts.Intersect(["80", "443"]))
                Output.Note(cli, $"Another program has port {port} on {machine.Name}, so the ingress cannot use it there.");
        }

        return Confirmation.Ask(invocation);
    }

    private static async Task<int> ProveAsync(Invocation invocation, RegionContext context, RegionLayout layout)
    {
        using var api = new ApiClient(context, invocation.Cli);
        var proof = new RegionProof(invocation, api);
        await WaitForLayoutAsync(proof, layout).ConfigureAwait(false);
        var connections = await proof.ConnectServicesAsync().ConfigureAwait(false);
        var result = layout.Machines.Count == 1
            ? "1 node ready, and a service on it answers"
            : $"{layout.Machines.Count} nodes ready, {connections} of {connections} connections between services work";
        invocation.Cli.Out.WriteLine($"{invocation.Cli.Paint(Paint.Green, "✓")} {result}");
        return 0;
    }

    private static async Task<int> PrintScriptAsync(Invocation invocation)
    {
        if (!Uri.TryCreate(invocation.Arguments[0], UriKind.Absolute, out var url) || url.Scheme is not ("https" or "file"))
            throw new UsageException($"found \"{invocation.Arguments[0]}\", expected the URL of a Debian package, with https:// or file://");
        var context = invocation.RequireContext();
        using var api = new ApiClient(invocation);
        await CheckServersAreKnownAsync(invocation, api, context.Machines.Keys).ConfigureAwait(false);
        var layout = RegionLayout.Of(await ExamineAsync(invocation, context.Machines.Values).ConfigureAwait(false), wantedInterface: null);
        ThrowIfAny(MachineChecks.OfExistingRegion(layout, context.Authority));

        var first = layout.Machines[0];
        var (uses, ttl) = (invocation.Flags.Text("uses") ?? "1", GoDuration.Format(invocation.Flags.Duration("ttl") ?? TimeSpan.FromHours(1)));
        var shell = new RemoteShell(invocation, first.Facts.Destination);
        var token = await shell.RunAsync(RemoteShell.Step("create_token", "node", "-uses", uses, "-ttl", ttl)).ConfigureAwait(false);
        string[] script =
        [
            "#!/bin/sh",
            RemoteShell.Steps,
            "{",
            RemoteShell.Step("join_from", url.AbsoluteUri, first.Link.Address.ToString(), RemoteShell.Encode(layout.ClientTemplate), token),
            .. new SiteFiles(null, null).Or(first.Facts).StepsFor(isServer: false),
            "start; wait_ready; forget_token",
            "} </dev/null\n",
        ];
        invocation.Cli.Out.Write(string.Join('\n', script));
        return 0;
    }
}

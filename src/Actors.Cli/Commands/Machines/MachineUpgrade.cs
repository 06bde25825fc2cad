using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Operators;
using Actors.Cli.Commands.Upgrades;
using Actors.Cli.Http;
using Actors.Cli.Terminal;
using Actors.Connection;

namespace Actors.Cli.Commands.Machines;

/// <summary><c>pbm machine upgrade</c>.</summary>
internal static class MachineUpgrade
{
    public static Command Make() => new(
        "machine upgrade",
        "[user@host]...",
        "Install the package and the settings on one machine after the other: the other servers, the leader, then the clients. Services keep running. "
            + "It saves a snapshot first, and stops at the first failure.\n\nWithout arguments, it upgrades the machines of the context. "
            + "With -config or -server-config, it installs a package only if -package names one.",
        [DebianPackage.Flag, .. SiteFiles.Flags, Confirmation.Yes],
        0,
        int.MaxValue,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var (cli, context, site) = (invocation.Cli, invocation.RequireContext(), SiteFiles.Read(invocation));
        var destinations = invocation.Arguments.Count > 0 ? invocation.Arguments : [.. context.Machines.Values];
        if (destinations.Count == 0)
            throw new UsageException($"context \"{context.Name}\" has no machines. Name them, such as root@server-1");
        var machines = await MachineCommands.ExamineAsync(invocation, destinations).ConfigureAwait(false);
        MachineCommands.ThrowIfAny(machines.Where(machine => !machine.HasData || !IsOf(context, machine))
            .Select(machine => $"{machine.Destination} does not belong to the region of context \"{context.Name}\"."));
        var keepsPackage = (site.ForAll ?? site.ForServers) is not null && !invocation.Flags.Has(DebianPackage.Flag.Name);
        var packages = await DebianPackage.ProvideAsync(invocation, keepsPackage ? [] : machines).ConfigureAwait(false);
        cli.Out.WriteLine($"Context  {context.Name}");

        // An earlier attempt may have stopped an agent. The region may not answer without it, and must not lose another one.
        if (machines.FindAll(machine => !machine.IsRunning) is [_, ..] stopped)
        {
            cli.Out.WriteLine($"Plan     first repair {string.Join(", ", stopped.Select(machine => machine.Name))}, where the agent does not run");
            if (!Confirmation.Ask(invocation))
                return 1;
            await Task.WhenAll(stopped.Select(machine => ApplyAsync(invocation, machine, packages, site.StepsFor(machine.CanSign)))).ConfigureAwait(false);
            machines = await MachineCommands.ExamineAsync(invocation, destinations).ConfigureAwait(false);
        }

        using var api = new ApiClient(invocation);
        var proof = new RegionProof(invocation, api);
        await proof.WaitForServersAsync(1).ConfigureAwait(false);
        var servers = (await api.GetAsync("/v1/operator/raft/configuration", invocation.Cancellation).ConfigureAwait(false)).As<ApiPeers>().Servers.ToList();
        var listed = await api.GetAsync("/v1/nodes", invocation.Cancellation).ConfigureAwait(false);
        var nodes = listed.AsList<ApiNode>().Where(node => node.Status == "ready").ToList();
        var turns = machines
            .Select(machine => new Turn(
                machine,
                servers.Find(server => RunsOn(machine, server.Id, server.Address)),
                nodes.Find(node => RunsOn(machine, node.Name, node.Address))))
            .OrderBy(turn => turn.Server is null).ThenBy(turn => turn.Server?.Leader).ToList();
        await invocation.RunAsync(UpgradeCheckCommand.Make()).ConfigureAwait(false);
        cli.Out.WriteLine($"Plan     upgrade {string.Join(", then ", turns.Select(turn => turn.Machine.Name))}");
        if (nodes.Select(node => node.Name).Except(turns.Select(turn => turn.Node?.Name)).ToList() is [_, ..] others)
            Output.Note(cli, $"These nodes are not upgraded unless you name their machines: {string.Join(", ", others)}");
        if (!Confirmation.Ask(invocation))
            return 1;

        var snapshot = new ContextStore(cli.Variable).PathOf(context.Name, $"-{cli.Time.GetUtcNow():yyyyMMdd-HHmmss}.snap");
        await invocation.RunAsync(SnapshotCommands.MakeSave(), snapshot).ConfigureAwait(false);
        foreach (var (machine, server, node) in turns)
        {
            var version = await ApplyAsync(invocation, machine, packages, site.StepsFor(server is not null)).ConfigureAwait(false);
            await proof.WaitForServersAsync(servers.Count).ConfigureAwait(false);
            if (node is not null || server is null)
                await proof.WaitForNodeAsync(node?.Name ?? machine.Name, needsEngine: false).ConfigureAwait(false);
            cli.Out.WriteLine($"{cli.Paint(Paint.Green, "✓")} {machine.Name} runs {version}");
        }

        return 0;
    }

    // Agents with certificate files of the operator have no CA in their data directory.
    private static bool IsOf(RegionContext context, MachineFacts machine) =>
        machine.Authority is null || MachineChecks.IsSameAuthority(machine.Authority, context.Authority);

    private static bool RunsOn(MachineFacts machine, string name, string address) =>
        name == machine.Name || machine.Addresses.Any(own => address.Split(':')[0] == own.Address.ToString());

    /// <returns>The version that runs.</returns>
    private static async Task<string> ApplyAsync(
        Invocation invocation, MachineFacts machine, Dictionary<string, DebianPackage> packages, IEnumerable<string> settings)
    {
        var shell = new RemoteShell(invocation, machine.Destination);
        if (packages.TryGetValue(machine.Architecture, out var package) && machine.Package != package.Sha256)
        {
            await shell.RunAsync("install_dependencies without-engine").ConfigureAwait(false);
            await shell.InstallAsync(package).ConfigureAwait(false);
        }

        return (await shell.RunAsync([.. settings, "start", "wait_ready", "pbm version"]).ConfigureAwait(false)).ReplaceLineEndings(", ");
    }

    private sealed record Turn(MachineFacts Machine, ApiPeer? Server, ApiNode? Node);
}

using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Jobs;
using Actors.Cli.Commands.Nodes;
using Actors.Cli.Http;
using Actors.Cli.Terminal;
using Actors.Connection;

namespace Actors.Cli.Commands.Machines;

/// <summary><c>pbm machine remove</c>.</summary>
internal sealed class MachineRemoval(Invocation invocation, ApiClient api, RegionContext context, string name)
{
    private bool IsGone => invocation.Flags.IsOn("gone");

    public static Command Make() => new(
        "machine remove",
        "<name>",
        "Drain a machine, stop its agent, and remove it from the region. If it was a server, a client takes its place. Its files are kept.\n\n"
            + "It is refused while the machine has volumes, or if the other servers would have no majority.",
        [Flag.Switch("gone", "The machine no longer exists. Do not connect to it."), Confirmation.Yes],
        1,
        1,
        StartAsync);

    /// <summary>Why a server cannot leave, or null.</summary>
    public static string? FindMajorityProblem(string name, int servers, int othersAlive) => othersAlive > servers / 2
        ? null
        : $"Without {name}, {othersAlive} of {servers} servers would run, which is no majority. Start the others, or add machines first.";

    private static async Task<int> StartAsync(Invocation invocation)
    {
        var (context, given) = (invocation.RequireContext(), invocation.Arguments[0]);
        var known = string.Join(", ", context.Machines.Keys.DefaultIfEmpty("none"));
        var name = context.Machines.FirstOrDefault(machine => machine.Key == given || machine.Value == given).Key
            ?? throw new CommandFailedException($"Context \"{context.Name}\" has no machine {given}. It has: {known}.");
        using var api = new ApiClient(invocation);
        return await new MachineRemoval(invocation, api, context, name).RunAsync().ConfigureAwait(false);
    }

    private async Task<int> RunAsync()
    {
        await MachineCommands.CheckServersAreKnownAsync(invocation, api, context.Machines.Keys).ConfigureAwait(false);
        var reachable = context.Machines.Where(machine => !IsGone || machine.Key != name).Select(machine => machine.Value);
        var machines = await MachineCommands.ExamineAsync(invocation, reachable).ConfigureAwait(false);
        MachineCommands.ThrowIfAny(MachineChecks.OfExistingRegion(RegionLayout.Of(machines, null), context.Authority));
        var others = machines.FindAll(machine => machine.Destination != context.Machines[name]);
        var nodes = (await GetAsync("/v1/nodes").ConfigureAwait(false)).AsList<ApiNode>().Where(node => node.Name == name).ToList();
        var servers = (await GetAsync("/v1/operator/raft/configuration").ConfigureAwait(false)).As<ApiPeers>().Servers.Select(server => server.Id).ToList();
        var othersAlive = others.Count(machine => machine.IsRunning && servers.Contains(machine.Name));
        string?[] problems =
        [
            servers.Contains(name) ? FindMajorityProblem(name, servers.Count, othersAlive) : null,
            IsGone && nodes.Exists(IsReady) ? $"Node {name} is ready. Leave out -gone." : null,
            await FindVolumesAsync(nodes).ConfigureAwait(false),
        ];
        MachineCommands.ThrowIfAny(problems.OfType<string>());

        var layout = RegionLayout.Of(others, wantedInterface: null);
        ShowPlan(layout);
        if (!Confirmation.Ask(invocation))
            return 1;
        foreach (var node in nodes.Where(IsReady))
            await invocation.RunAsync(NodeDrainCommand.Make(), "-enable", "-no-deadline", node.Id).ConfigureAwait(false);
        await RetireAsync(layout, nodes).ConfigureAwait(false);
        return await ReportAsync().ConfigureAwait(false);
    }

    private void ShowPlan(RegionLayout layout)
    {
        var promotions = layout.Servers.Where(server => server.NeedsToken).Select(server => $"; {server.Facts.Name} becomes a server");
        invocation.Cli.Out.WriteLine($"Plan     {(IsGone ? "" : "drain and ")}remove {name} from context \"{context.Name}\"{string.Concat(promotions)}");
        if (layout.Servers.Count == 2)
            Output.Note(invocation.Cli, "Two servers remain. Until you add a machine, the region takes no changes while either of them is away.");
    }

    private async Task RetireAsync(RegionLayout layout, List<ApiNode> nodes)
    {
        if (!IsGone)
            await new RemoteShell(invocation, context.Machines[name]).RunAsync("retire").ConfigureAwait(false);
        var proof = new RegionProof(invocation, api);
        await proof.RemoveServerAsync(name).ConfigureAwait(false);
        foreach (var node in nodes)
            await api.PutAsync($"/v1/node/{node.Id}/purge", "{}"u8.ToArray(), invocation.Cancellation).ConfigureAwait(false);
        var setup = new RegionSetup(invocation, layout, new SiteFiles(null, null));
        await setup.ApplyAsync().ConfigureAwait(false);
        setup.Save(context);
        await MachineCommands.WaitForLayoutAsync(proof, layout).ConfigureAwait(false);
    }

    private async Task<int> ReportAsync()
    {
        var cli = invocation.Cli;
        using var everywhere = new ApiClient(invocation with { Flags = invocation.Flags.With("namespace", ["*"]) });
        var failing = (await JobHealthView.OfFailingAsync(everywhere, null, invocation.Cancellation).ConfigureAwait(false)).Lines(withJob: true).ToList();
        cli.Out.WriteLine($"Removed  {name}{(IsGone ? "" : ". Its files, with the region's secrets, are in /var/lib/actors*.removed-* there.")}");
        foreach (var line in failing)
            cli.Out.WriteLine($"{cli.Paint(Paint.Red, "✗")} {line}");
        return failing.Count == 0 ? 0 : 2;
    }

    private async Task<string?> FindVolumesAsync(List<ApiNode> nodes)
    {
        var all = (await api.GetAsync("/v1/volumes", invocation.Cancellation, ("type", "host"), ("namespace", "*")).ConfigureAwait(false)).AsList<ApiVolume>();
        var own = all.Where(volume => nodes.Exists(node => node.Id == volume.NodeId)).Select(volume => volume.Name).ToList();
        var remedy = IsGone ? "Restore them on other nodes first: pbm volume restore <volume>" : "Move them first: pbm volume move -node <node> <volume>";
        return own.Count == 0 ? null : $"{name} has the volumes {string.Join(", ", own)}. {remedy}";
    }

    private static bool IsReady(ApiNode node) => node.Status == "ready";

    private Task<Answer> GetAsync(string path) => api.GetAsync(path, invocation.Cancellation);
}

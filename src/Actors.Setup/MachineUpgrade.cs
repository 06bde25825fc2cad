using Actors.Connection;
using Actors.Connection.Answers;

namespace Actors.Setup;

/// <summary>Installs the package and the settings on one machine after the other: the other servers, the leader, then the clients.</summary>
public sealed class MachineUpgrade(SetupSession session, RegionClient region, RegionContext context)
{
    private readonly ISetupHost _host = session.Host;
    private readonly RegionProof _proof = new(session, region);
    private readonly MeshChange? _mesh = session.WantsMesh == true ? new(session, region) : null;
    private readonly BackupTargetChange? _backups = session.Site.Settings.BackupTarget is { } target ? new(session, region, target) : null;
    private Dictionary<string, DebianPackage> _packages = [];

    /// <summary>New settings alone install no package.</summary>
    private bool KeepsPackage => (session.Site.ForAll ?? session.Site.ForServers) is not null && session.Packages.Count == 0 && _mesh is null;

    /// <returns>False: the user declined a plan.</returns>
    public async Task<bool> RunAsync(IReadOnlyList<string> destinations)
    {
        var machines = await session.ExamineAsync(destinations).ConfigureAwait(false);
        CheckMembers(machines);
        session.CheckRestic(machines);
        _packages = await DebianPackage.ProvideAsync(session, KeepsPackage ? [] : machines).ConfigureAwait(false);
        _host.Report("Context", context.Name);
        await CheckPathAsync(machines).ConfigureAwait(false);

        // An earlier attempt may have stopped an agent. The region may not answer without it, and must not lose another one.
        var stopped = machines.FindAll(machine => !machine.IsRunning);
        if (stopped.Count > 0)
        {
            if (!await RepairAsync(stopped).ConfigureAwait(false))
                return false;
            machines = await session.ExamineAsync(destinations).ConfigureAwait(false);
        }

        var plan = await PlanAsync(machines).ConfigureAwait(false);

        // The region may not have answered before.
        await CheckPathAsync(machines).ConfigureAwait(false);
        _mesh?.Check(machines, plan.OtherNodes);
        await _host.CheckUpgradeAsync().ConfigureAwait(false);
        if (_backups is not null)
            await _backups.PlanAsync(hasAllServers: plan.Turns.Count(turn => turn.Server is not null) == plan.ServerCount).ConfigureAwait(false);
        if (!Confirm(plan))
            return false;
        await SaveSnapshotAsync().ConfigureAwait(false);
        foreach (var turn in plan.Turns)
            await UpgradeAsync(turn, plan.ServerCount).ConfigureAwait(false);
        if (_mesh is not null)
            await _mesh.RunAsync([.. plan.Turns.Where(turn => turn.Node is not null).Select(turn => turn.Machine)], RestartAsync).ConfigureAwait(false);
        if (_backups is not null)
            await _backups.FinishAsync().ConfigureAwait(false);
        return true;

        async Task RestartAsync(MachineFacts machine, string[] steps)
        {
            await new RemoteShell(session, machine.Destination).RunAsync([.. steps, "start", "wait_ready"]).ConfigureAwait(false);
            await WaitUntilBackAsync(plan.Turns.First(turn => turn.Machine == machine), plan.ServerCount).ConfigureAwait(false);
        }
    }

    private void CheckMembers(List<MachineFacts> machines) => SetupException.ThrowIfAny(machines
        .Where(machine => !machine.HasData || !HasAuthorityOfRegion(machine))
        .Select(machine => $"{machine.Destination} does not belong to the region of context \"{context.Name}\"."));

    private async Task CheckPathAsync(List<MachineFacts> machines)
    {
        if (_packages.Count == 0) return;
        ApiServers members;
        try
        {
            members = await region.Agent.GetMembersAsync(session.Cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ApiException || _host.IsUnanswered(e))
        {
            // While all servers are stopped, they may get any later release.
            return;
        }

        var servers = members.Members.Where(server => server.Tags["region"] == members.ServerRegion).ToList();
        var replacesOnlyServer = servers is [var only] && machines.Exists(machine => RunsOn(machine, only.Tags["id"], only.Addr));
        var running = servers.Where(server => server.Status == "alive").Select(server => (server.Name, server.Tags["build"])).ToList();
        var obstacles = _packages.Values.Select(package => UpgradePath.FindObstacle(running, package.Version ?? _host.Version, replacesOnlyServer));
        SetupException.ThrowIfAny(obstacles.OfType<string>().Distinct());
    }

    // Agents with certificate files of the operator have no CA in their data directory.
    private bool HasAuthorityOfRegion(MachineFacts machine) => machine.Authority is null || MachineChecks.IsSameAuthority(machine.Authority, context.Authority);

    /// <returns>False: the user declined.</returns>
    private async Task<bool> RepairAsync(List<MachineFacts> stopped)
    {
        _host.Report("Plan", $"first repair {string.Join(", ", stopped.Select(machine => machine.Name))}, where the agent does not run");
        if (!_host.Confirm())
            return false;
        await Task.WhenAll(stopped.Select(machine => ApplyAsync(machine, isServer: machine.CanSign))).ConfigureAwait(false);
        return true;
    }

    private async Task<Plan> PlanAsync(List<MachineFacts> machines)
    {
        await _proof.WaitForServersAsync(1).ConfigureAwait(false);
        var servers = await region.Operator.ListPeersAsync(session.Cancellation).ConfigureAwait(false);
        var nodes = await _proof.ListReadyNodesAsync().ConfigureAwait(false);
        var turns = machines.Select(TurnOf).OrderBy(turn => turn.Server is null).ThenBy(turn => turn.Server?.Leader).ToList();
        var otherNodes = nodes.Select(node => node.Name).Except(turns.Select(turn => turn.Node?.Name));
        return new Plan(turns, servers.Count, [.. otherNodes]);

        Turn TurnOf(MachineFacts machine) => new(
            machine,
            servers.FirstOrDefault(server => RunsOn(machine, server.Id, server.Address)),
            nodes.Find(node => RunsOn(machine, node.Name, node.Address)));
    }

    private static bool RunsOn(MachineFacts machine, string name, string address) =>
        name == machine.Name || machine.Addresses.Any(own => address.Split(':')[0] == own.Address.ToString());

    private bool Confirm(Plan plan)
    {
        _host.Report("Plan", $"upgrade {string.Join(", then ", plan.Turns.Select(turn => turn.Machine.Name))}");
        _mesh?.ShowPlan();
        if (plan.OtherNodes.Count > 0)
            _host.Note($"These nodes are not upgraded unless you name their machines: {string.Join(", ", plan.OtherNodes)}");
        return _host.Confirm();
    }

    private Task SaveSnapshotAsync() => _host.SaveSnapshotAsync(_host.Contexts.PathOf(context.Name, $"-{_host.Time.GetUtcNow():yyyyMMdd-HHmmss}.snap"));

    private async Task UpgradeAsync(Turn turn, int serverCount)
    {
        var version = await ApplyAsync(turn.Machine, isServer: turn.Server is not null).ConfigureAwait(false);
        await WaitUntilBackAsync(turn, serverCount).ConfigureAwait(false);
        _host.ReportSuccess($"{turn.Machine.Name} runs {version}");
    }

    private async Task WaitUntilBackAsync(Turn turn, int serverCount)
    {
        var (machine, server, node) = turn;
        await _proof.WaitForServersAsync(serverCount).ConfigureAwait(false);
        if (node is not null || server is null)
            await _proof.WaitForNodeAsync(node?.Name ?? machine.Name, needsEngine: false).ConfigureAwait(false);
    }

    /// <returns>The version that runs.</returns>
    private async Task<string> ApplyAsync(MachineFacts machine, bool isServer)
    {
        var shell = new RemoteShell(session, machine.Destination);
        if (_packages.TryGetValue(machine.Architecture, out var package) && machine.Package != package.Sha256)
        {
            await shell.RunAsync("install_dependencies without-engine").ConfigureAwait(false);
            await shell.InstallAsync(package).ConfigureAwait(false);
        }

        var version = await shell.RunAsync([.. session.Site.StepsFor(isServer), "start", "wait_ready", "pbm version"]).ConfigureAwait(false);
        return version.ReplaceLineEndings(", ");
    }

    private sealed record Turn(MachineFacts Machine, ApiPeer? Server, ApiNode? Node);

    private sealed record Plan(List<Turn> Turns, int ServerCount, List<string?> OtherNodes);
}

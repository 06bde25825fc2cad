using Actors.Connection;
using Actors.Connection.Answers;
using Actors.Contracts.Nodes;
using Actors.Contracts.Text;

namespace Actors.Setup;

/// <summary>Restarts one machine after the other, the leader last. Services leave a machine first if they can.</summary>
public sealed class MachineReboot(SetupSession session, RegionClient region, RegionContext context)
{
    /// <summary>Tasks get 10 minutes to stop, and a rented server may take as long to boot.</summary>
    private static readonly TimeSpan BootWithin = TimeSpan.FromMinutes(20);

    private readonly ISetupHost _host = session.Host;
    private readonly RegionProof _proof = new(session, region);
    private readonly CancellationToken _cancellation = session.Cancellation;
    private readonly ServiceWatch _services = new(region, session.Cancellation);
    private HashSet<(string Namespace, string Job, string Group)> _withStandby = [];

    /// <param name="names">Machines of the context.</param>
    /// <returns>False: the user declined the plan.</returns>
    public async Task<bool> RunAsync(IReadOnlyList<string> names)
    {
        await session.ExamineAsync(names.Select(name => context.Machines[name])).ConfigureAwait(false);
        await _proof.WaitForServersAsync(1).ConfigureAwait(false);
        var servers = await region.Operator.ListPeersAsync(_cancellation).ConfigureAwait(false);
        var turns = await PlanAsync([.. names.OrderBy(name => servers.Any(server => server.Leader && server.Id == name))]).ConfigureAwait(false);
        await _services.BeginAsync().ConfigureAwait(false);
        _withStandby = [.. turns.SelectMany(turn => turn.Instances).Where(instance => instance.HasStandby).Select(KeyOf)];
        if (!Confirm(turns, servers, await _proof.DescribeHostsAsync(turns.Select(turn => turn.Node)).ConfigureAwait(false)))
            return false;
        foreach (var turn in turns)
            await RebootAsync(turn, servers.Count).ConfigureAwait(false);
        await MachineBalance.RestoreAsync(session, region).ConfigureAwait(false);
        return true;
    }

    /// <summary>What the users of a group notice; null: nothing.</summary>
    /// <param name="instances">Those on the machine.</param>
    internal static string? DescribePause(IReadOnlyList<ApiLostAllocation> instances)
    {
        var first = instances[0];
        var name = first.Namespace == Contracts.JobId.DefaultNamespace ? $"{first.Job}/{first.Group}" : $"{first.Job}/{first.Group} in {first.Namespace}";
        if (first.IsFinished)
            return null;
        if (first.IsBatch)
            return $"{name} starts again";
        if (first.HasStandby)
            return $"{name} pauses for seconds while it fails over to its standby";
        var servesWhileMoving = instances.Count > 1 || first.HandsOver;
        if (first.Others > 0 || (servesWhileMoving && instances.Any(Moves)))
            return null;
        return Moves(first) ? $"{name} pauses while it moves" : $"{name} pauses until the machine is back";
    }

    /// <summary>Names the services that would not start again, because only the running agent knows their working secret.</summary>
    internal static IEnumerable<string> FindObstacles(IEnumerable<ApiLostAllocation> instances) =>
        from instance in instances
        where instance.UsesPreviousVariables
        select $"{instance.Job}/{instance.Group} failed with a changed variable, and a reboot would lose the previous value. "
            + $"Correct the variable first. See: pbm why {ShellWord.InNamespace(instance.Namespace, instance.Job)}";

    private static bool Moves(ApiLostAllocation instance) => instance is { IsReplaced: true, IsBatch: false, HasData: false, HasStandby: false };

    private static (string, string, string) KeyOf(ApiLostAllocation instance) => (instance.Namespace, instance.Job, instance.Group);

    private async Task<List<Turn>> PlanAsync(List<string> names)
    {
        var nodes = await _proof.ListReadyNodesAsync().ConfigureAwait(false);
        SetupException.ThrowIfAny(names.Except(nodes.Select(node => node.Name)).Select(name => $"Node {name} is not ready. See: pbm node status"));
        var turns = new List<Turn>();
        foreach (var node in names.Select(name => nodes.First(node => node.Name == name)))
            turns.Add(new Turn(node, await ListInstancesAsync(node).ConfigureAwait(false)));
        SetupException.ThrowIfAny(FindObstacles(turns.SelectMany(turn => turn.Instances)));
        return turns;
    }

    private bool Confirm(List<Turn> turns, IReadOnlyList<ApiPeer> servers, IEnumerable<string> hosts)
    {
        _host.Report("Context", context.Name);
        foreach (var (index, (node, instances)) in turns.Index())
        {
            var pauses = instances.GroupBy(KeyOf).Select(group => DescribePause([.. group]));
            var effects = pauses.OfType<string>().DefaultIfEmpty("no service pauses");
            _host.Report(index == 0 ? "Plan" : "", $"reboot {node.Name}: {string.Join("; ", effects)}");
        }

        foreach (var host in hosts)
            _host.Note(host);
        if (servers.Count < 3 && turns.Exists(turn => servers.Any(server => server.Id == turn.Node.Name)))
            _host.Note("With fewer than three servers, the region takes no changes while one of them is off.");
        return _host.Confirm();
    }

    private async Task RebootAsync(Turn turn, int serverCount)
    {
        var node = turn.Node;
        var boot = await _proof.ReadAsync(() => ReadBootAsync(node)).ConfigureAwait(false);
        await _proof.WaitAsync(() => FindLateStandbyAsync(turn), ServiceWatch.WorkWithin).ConfigureAwait(false);

        // A variable may have changed since the plan.
        var instances = await _proof.ReadAsync(() => ListInstancesAsync(node)).ConfigureAwait(false);
        if (FindObstacles(instances).FirstOrDefault() is { } obstacle)
            throw new SetupException($"{node.Name} was not restarted. {obstacle}");

        await SetEligibilityAsync(node, isEligible: false).ConfigureAwait(false);
        try
        {
            await MoveInstancesAsync(node).ConfigureAwait(false);
            await _proof.WaitForVisitorsAsync(node).ConfigureAwait(false);
            _host.Report("Reboot", node.Name);
            await new RemoteShell(session, context.Machines[node.Name]).RebootAsync().ConfigureAwait(false);
            await _proof.WaitAsync(FindOldBootAsync, BootWithin).ConfigureAwait(false);
            await _proof.WaitForServersAsync(serverCount).ConfigureAwait(false);
            await SetEligibilityAsync(node, turn.WasEligible).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SetupException or OperationCanceledException && turn.WasEligible)
        {
            _host.Note($"Node {node.Name} gets no new instances until you run: pbm node eligibility -enable {node.Id}");
            throw;
        }

        await _proof.WaitForNodeAsync(node.Name, needsEngine: false).ConfigureAwait(false);
        await _proof.WaitAsync(FindUnhealthyAsync, ServiceWatch.WorkWithin).ConfigureAwait(false);
        _host.ReportSuccess($"{node.Name} is back, and the services work");

        async Task<string?> FindOldBootAsync() => await ReadBootAsync(node).ConfigureAwait(false) == boot ? $"{node.Name} has not come back." : null;
    }

    private Task SetEligibilityAsync(ApiNode node, bool isEligible) =>
        _proof.RetryAsync(() => region.Nodes.SetEligibilityAsync(node.Id, isEligible, _cancellation));

    // One instance at a time, so that the others of its group serve.
    private async Task MoveInstancesAsync(ApiNode node)
    {
        var instances = await _proof.ReadAsync(() => ListInstancesAsync(node)).ConfigureAwait(false);
        foreach (var instance in instances.Where(Moves))
        {
            _host.Report("Move", $"{instance.Job}/{instance.Group} from {node.Name}");
            await _proof.RetryAsync(() => MoveAsync(instance)).ConfigureAwait(false);
            await WaitUntilLeftAsync(node, instance).ConfigureAwait(false);
        }

        // A volume with a standby leaves a node that is not eligible by itself.
        foreach (var instance in instances.Where(instance => instance.HasStandby))
            await WaitUntilLeftAsync(node, instance).ConfigureAwait(false);
    }

    private Task<ApiChange> MoveAsync(ApiLostAllocation instance) => instance.HandsOver
        ? region.Allocations.MigrateAsync(instance.Id, _cancellation)
        : region.Allocations.StopAsync(instance.Id, noShutdownDelay: false, _cancellation);

    private Task WaitUntilLeftAsync(ApiNode node, ApiLostAllocation instance) => _proof.WaitAsync(
        async () => (await ListInstancesAsync(node).ConfigureAwait(false)).Any(left => left.Id == instance.Id)
            ? $"{instance.Job}/{instance.Group} has not left {node.Name}. See: pbm why {instance.Job}"
            : await FindUnhealthyAsync().ConfigureAwait(false),
        ServiceWatch.WorkWithin);

    /// <summary>An earlier reboot may have moved a volume here, or stopped its standby.</summary>
    private async Task<string?> FindLateStandbyAsync(Turn turn)
    {
        var instances = await ListInstancesAsync(turn.Node).ConfigureAwait(false);
        var late = instances.FirstOrDefault(instance => !instance.HasStandby && _withStandby.Contains(KeyOf(instance)));
        return late is null ? null : $"The standby of {late.Job}/{late.Group} is not in sync. See: pbm volume status";
    }

    private Task<string?> FindUnhealthyAsync() => _services.FindUnhealthyAsync("No further machine is restarted.");

    private async Task<IReadOnlyList<ApiLostAllocation>> ListInstancesAsync(ApiNode node) =>
        (await region.Nodes.ExplainLossAsync(node.Id, _cancellation).ConfigureAwait(false)).Allocations;

    private async Task<string?> ReadBootAsync(ApiNode node) =>
        (await region.Nodes.GetAsync(node.Id, _cancellation).ConfigureAwait(false)).Attributes[NodeAttributes.Instance];

    private sealed record Turn(ApiNode Node, IReadOnlyList<ApiLostAllocation> Instances)
    {
        public bool WasEligible => Node.SchedulingEligibility == "eligible";
    }
}

using Actors.Connection;
using Actors.Connection.Answers;

namespace Actors.Setup;

/// <summary>Changes a running region to the mesh. No port moves before every node reaches every other one there. It can be repeated.</summary>
internal sealed class MeshChange(SetupSession session, RegionClient region)
{
    /// <summary>An instance without a check is healthy before it listens. One that uses only UDP never answers the probe.</summary>
    private const int ListenSeconds = 15;

    private readonly RegionProof _proof = new(session, region);
    private readonly ServiceWatch _services = new(region, session.Cancellation);

    /// <param name="otherNodes">The nodes whose machines are not named.</param>
    public void Check(IEnumerable<MachineFacts> machines, IEnumerable<string?> otherNodes) => SetupException.ThrowIfAny(
    [
        .. MachineChecks.OfMesh(machines.Where(machine => machine.Mesh is null), session.Site.Settings.MeshRange),
        .. otherNodes.Select(name => $"Node {name} would not reach the services in the mesh. Name all machines, or remove it. The mesh needs Linux."),
    ]);

    public void ShowPlan()
    {
        session.Host.Report("", "then connect the nodes with WireGuard, and replace one instance with a dynamic port after the other");
        session.Host.Note("A service with one instance pauses while it restarts. Machines outside the region will not reach dynamic ports any more.");
    }

    /// <param name="restart">Runs steps on a machine, and waits until its agent is back.</param>
    public async Task RunAsync(IReadOnlyList<MachineFacts> machines, Func<MachineFacts, string[], Task> restart)
    {
        await _services.BeginAsync().ConfigureAwait(false);
        var waiting = machines.Where(machine => machine.Mesh != MeshSettings.On).ToList();
        foreach (var machine in waiting)
            await restart(machine, MeshSettings.StepsFor(MeshSettings.Prepared)).ConfigureAwait(false);
        await _proof.WaitForMeshAsync().ConfigureAwait(false);
        session.Host.ReportSuccess("All nodes reach each other through the mesh");

        foreach (var machine in waiting)
            await restart(machine, MeshSettings.StepsFor(MeshSettings.On)).ConfigureAwait(false);
        await _proof.WaitForMeshAsync().ConfigureAwait(false);
        while (await _proof.ReadAsync(ListOutsideAsync).ConfigureAwait(false) is [var next, ..])
            await ReplaceAsync(next).ConfigureAwait(false);
        session.Host.ReportSuccess("Connections between services are encrypted");
    }

    private async Task ReplaceAsync(ApiOutsideMesh instance)
    {
        session.Host.Report("Replace", $"{instance.Job}/{instance.Group}");
        await _proof.RetryAsync(() => region.Allocations.StopAsync(instance.Id, noShutdownDelay: false, session.Cancellation)).ConfigureAwait(false);
        await _proof.WaitAsync(FindProblemAsync, ServiceWatch.WorkWithin).ConfigureAwait(false);
        for (var second = 0; second < ListenSeconds; second++)
        {
            if ((await ProbeAsync().ConfigureAwait(false)).All(probe => probe.Result == "Open")) return;
            await Task.Delay(TimeSpan.FromSeconds(1), session.Cancellation).ConfigureAwait(false);
        }

        if ((await ProbeAsync().ConfigureAwait(false)).FirstOrDefault(probe => probe.Result == "Unreachable") is { } broken)
            throw new SetupException($"No further instance is replaced. {broken.Problem}");

        async Task<string?> FindProblemAsync() => (await ListOutsideAsync().ConfigureAwait(false)).Any(left => left.Id == instance.Id)
            ? $"{instance.Job}/{instance.Group} was not replaced. See: pbm why {instance.Job}"
            : await _services.FindUnhealthyAsync("No further instance is replaced.").ConfigureAwait(false);

        async Task<IReadOnlyList<ApiProbe>> ProbeAsync() =>
            await region.Jobs.ProbeAsync(instance.Job, instance.Namespace, session.Cancellation).ConfigureAwait(false);
    }

    private async Task<IReadOnlyList<ApiOutsideMesh>> ListOutsideAsync() =>
        (await region.Nodes.GetMeshAsync(session.Cancellation).ConfigureAwait(false)).Outside;
}

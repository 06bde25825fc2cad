using System.Globalization;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Contracts.Deployments;
using Actors.Deploy.Verifying;

namespace Actors.Commands;

/// <summary>Follows a deployment to its end: in place on a terminal, elsewhere with one line for each change.</summary>
internal sealed class DeploymentMonitor(ApiClient api, CliContext cli, bool wholeIds)
{
    private const int ShownAllocations = 10;
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Frame = TimeSpan.FromMilliseconds(400);
    private static readonly string[] Spinner = ["⠋", "⠙", "⠹", "⠸", "⠼", "⠴", "⠦", "⠧", "⠇", "⠏"];
    private readonly LiveBlock _block = new(cli);
    private readonly HashSet<string> _told = [];
    private string _progress = "";
    private int _frames;
    private ApiJob? _job;

    /// <summary>Ends the wait for a deployment that cannot succeed, or null to wait for the region's verdict.</summary>
    public FirstStart? FirstStart { get; init; }

    /// <summary>Follows a deployment.</summary>
    /// <returns>How it ended: successful, failed, cancelled, or blocked.</returns>
    public async Task<string> FollowAsync(string deploymentId, CancellationToken cancellation)
    {
        ulong index = 0;
        while (true)
        {
            // Allocations change without their deployment, so a terminal asks often.
            var after = new BlockingQuery(index, cli.IsTerminal ? Frame : Wait);
            var deployment = await api.Deployments.GetAsync(deploymentId, cancellation, after).ConfigureAwait(false);
            index = Math.Max(deployment.StateIndex, 1);
            var allocations = await AllocationsAsync(deploymentId, cancellation).ConfigureAwait(false);
            var status = deployment.Status;
            if (status is "successful" or "failed" or "cancelled" or "blocked")
            {
                ShowEnd(deployment, allocations);
                return status;
            }

            if (FirstStart?.IsHopeless(allocations) == true)
            {
                ShowGivingUp(deployment, allocations);
                return "failed";
            }

            IReadOnlyList<string> waits = [.. await WaitsAsync(deployment, allocations, cancellation).ConfigureAwait(false), .. await UnplacedAsync(deployment, cancellation).ConfigureAwait(false)];
            if (cli.IsTerminal)
                _block.Show(Live(deployment, allocations, waits));
            else
                TellChanges(deployment, allocations, waits);
        }
    }

    private async Task<IReadOnlyList<ApiAllocation>> AllocationsAsync(string deploymentId, CancellationToken cancellation)
    {
        var allocations = await api.Deployments.ListAllocationsAsync(deploymentId, cancellation).ConfigureAwait(false);
        return [.. allocations.OrderBy(allocation => allocation.CreateIndex).ThenBy(allocation => allocation.Name, StringComparer.Ordinal)];
    }

    // The job says what makes an allocation healthy: asked for once, when something keeps the deployment waiting for no known reason.
    private async Task<IReadOnlyList<string>> WaitsAsync(ApiDeployment deployment, IReadOnlyList<ApiAllocation> allocations, CancellationToken cancellation)
    {
        if (allocations.Any(allocation => allocation.Problem.Length > 0) || !allocations.Any(allocation => HealthWaits.IsWaiting(allocation, cli.Time)))
            return [];
        _job ??= await api.Jobs.FindAsync(deployment.JobId, deployment.Namespace, cancellation).ConfigureAwait(false);
        return _job is null ? [] : [.. HealthWaits.Lines(_job, deployment, allocations, cli.Time)];
    }

    private async Task<IReadOnlyList<string>> UnplacedAsync(ApiDeployment deployment, CancellationToken cancellation)
    {
        if (deployment.TaskGroups.All(group => group.Value.PlacedAllocs >= group.Value.DesiredTotal))
            return [];
        try
        {
            return (await api.Deployments.ExplainAsync(deployment.Id, cancellation).ConfigureAwait(false)).Unplaced;
        }
        catch (ApiException)
        {
            // Nomad's own agents don't explain.
            return [];
        }
    }

    private IEnumerable<string> Live(ApiDeployment deployment, IReadOnlyList<ApiAllocation> allocations, IReadOnlyList<string> waits)
    {
        yield return $"{cli.Paint(Paint.Cyan, Spinner[_frames++ % Spinner.Length])} {Heading(deployment)}: {Progress(deployment)}";
        foreach (var line in Table(allocations, onlyOpen: true))
            yield return line;
        foreach (var wait in waits)
            yield return "    " + wait;
    }

    private void TellChanges(ApiDeployment deployment, IReadOnlyList<ApiAllocation> allocations, IReadOnlyList<string> waits)
    {
        if (Progress(deployment) is var progress && progress != _progress)
            Output.Say(cli, $"{Heading(deployment)}: {_progress = progress}");
        var problems = allocations.Where(allocation => allocation.Problem.Length > 0)
            .Select(allocation => $"Allocation {Id(allocation)} ({allocation.TaskGroup}) on {allocation.NodeName}: {Latest(allocation)}");
        foreach (var line in problems.Concat(waits).Where(_told.Add))
            Output.Say(cli, line);
    }

    private void ShowEnd(ApiDeployment deployment, IReadOnlyList<ApiAllocation> allocations)
    {
        if (cli.IsTerminal)
            _block.Clear();
        var status = deployment.Status;
        var mark = status switch
        {
            "successful" => cli.Paint(Paint.Green, "✓"),
            "failed" => cli.Paint(Paint.Red, "✗"),
            _ => "-",
        };
        var why = status == "successful" ? Progress(deployment) : deployment.StatusDetails is { Length: > 0 } details ? details : deployment.StatusDescription;
        cli.Out.WriteLine($"{mark} {Heading(deployment)} {status}: {why}");
        foreach (var line in Table(allocations, onlyOpen: status != "successful"))
            cli.Out.WriteLine(line);
        if (DeploymentDescriptions.FindRollback(deployment.StatusDescription) is { } version)
            cli.Out.WriteLine($"    The job returns to version {version} (auto_revert).");
        if (status == "failed")
            cli.Out.WriteLine(cli.QualifyHints($"    For details: pbm why {Output.JobArgument(deployment.Namespace, deployment.JobId)}"));
        cli.Out.Flush();
    }

    private void ShowGivingUp(ApiDeployment deployment, IReadOnlyList<ApiAllocation> allocations)
    {
        if (cli.IsTerminal)
            _block.Clear();
        cli.Out.WriteLine($"{cli.Paint(Paint.Red, "✗")} {Heading(deployment)} has a failed instance. The region keeps trying.");
        foreach (var line in Table(allocations, onlyOpen: true))
            cli.Out.WriteLine(line);
        cli.Out.WriteLine(cli.QualifyHints($"    For details: pbm why {Output.JobArgument(deployment.Namespace, deployment.JobId)}"));
    }

    private string Heading(ApiDeployment deployment) => $"Deployment \"{Output.Id(deployment.Id, wholeIds)}\"";

    private string Id(ApiAllocation allocation) => Output.Id(allocation.Id, wholeIds);

    private static string Progress(ApiDeployment deployment)
    {
        var groups = deployment.TaskGroups.Select(group => group.Value).ToList();
        var wanted = groups.Sum(group => group.DesiredTotal);
        var placed = groups.Sum(group => group.PlacedAllocs);

        // A deployment keeps counting healthy allocations that were replaced meanwhile.
        var healthy = groups.Sum(group => Math.Min(group.HealthyAllocs, group.DesiredTotal));
        var promotion = deployment.StatusDescription == DeploymentDescriptions.NeedsPromotion
            ? $"; {deployment.StatusDescription}: pbm deployment promote {Output.Id(deployment.Id, false)}"
            : "";
        return string.Create(CultureInfo.InvariantCulture, $"{healthy} of {wanted} healthy{(placed < wanted ? $", {wanted - placed} not placed yet" : "")}{promotion}");
    }

    // A thousand rows would scroll away: those that are not healthy yet matter.
    private IEnumerable<string> Table(IReadOnlyList<ApiAllocation> allocations, bool onlyOpen)
    {
        var open = onlyOpen ? [.. allocations.Where(allocation => allocation.DeploymentStatus?.Healthy != true)] : allocations;
        if (open.Count == 0)
            return [];
        List<IReadOnlyList<string>> rows =
        [
            ["Allocation", "Group", "Node", "Status", "Latest"],
            .. open.TakeLast(ShownAllocations)
                .Select(allocation => Output.Row(Id(allocation), allocation.TaskGroup, allocation.NodeName, allocation.ClientStatus, Latest(allocation))),
        ];
        if (open.Count > ShownAllocations)
            rows.Add([string.Create(CultureInfo.InvariantCulture, $"and {open.Count - ShownAllocations} more")]);
        return Columns.Table(rows).Split('\n').Select(line => "    " + line);
    }

    internal static string Latest(ApiAllocation allocation)
    {
        if (allocation.Problem is { Length: > 0 } problem)
            return allocation.FollowupEvalId.Length > 0 ? problem + ". A new attempt follows" : problem;
        var tasks = allocation.TaskStates;
        var latest = tasks
            .SelectMany(task => CurrentEvents(task.Value).Select(happened => (Task: task.Name, Event: happened)))
            .OrderByDescending(entry => entry.Event.Time)
            .FirstOrDefault();
        if (latest.Task is null)
            return "Waiting for the node to start it";
        var message = latest.Event.DisplayMessage is { Length: > 0 } text ? text : latest.Event.Type;
        return (tasks.Count > 1 ? $"{latest.Task}: {message}" : message).ReplaceLineEndings(" ");
    }

    // A restarted agent reports a wait also for the tasks that have kept running, and no event says that it has ended.
    private static IEnumerable<ApiTaskEvent> CurrentEvents(ApiTaskState task) =>
        task.Events.Where(happened => task.State != "running" || happened.Type != "Waiting");
}

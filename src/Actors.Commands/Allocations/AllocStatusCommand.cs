using System.Globalization;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Jobs;
using Actors.Commands.Nodes;
using Actors.Commands.Terminal;
using Actors.Contracts.Text;

namespace Actors.Commands.Allocations;

/// <summary><c>pbm alloc status</c>.</summary>
internal static class AllocStatusCommand
{
    private const int LatestEvents = 10;

    public static Command Make() => new(
        "alloc status",
        "[allocation]",
        "List allocations, or show the status, addresses and task events of one.",
        [
            Output.Verbose,
            Output.Json,
            Output.Template,
            Flag.Switch("short", "Show only basic information and one line per task."),
            Flag.Switch("stats", "Also show current resource usage."),
        ],
        0,
        1,
        RunAsync);

    public static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        if (invocation.Arguments.Count == 0)
        {
            var all = await api.Allocations.ListAsync(null, invocation.Cancellation).ConfigureAwait(false);
            return await JobStatusCommand.ShowAsync(invocation, all).ConfigureAwait(false);
        }

        var id = await Lookup.IdAsync(api, ThingKind.Allocation, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        var allocation = await api.Allocations.GetAsync(id, invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, allocation))
            return 0;
        var (output, clock, verbose) = (invocation.Cli.Out, invocation.Cli.Time, invocation.Flags.IsOn("verbose"));
        await output.WriteLineAsync(Facts(allocation, verbose, clock)).ConfigureAwait(false);
        if (Addresses(allocation) is { } addresses)
            await output.WriteLineAsync($"\n{Output.Heading(invocation, "Allocation Addresses:")}\n{addresses}").ConfigureAwait(false);
        if (invocation.Flags.IsOn("short"))
        {
            await output.WriteLineAsync($"\n{Output.Heading(invocation, "Tasks")}\n{TaskLines(allocation, clock)}").ConfigureAwait(false);
            return 0;
        }

        if (DeviceView.OfAllocation(allocation) is { } devices)
            await output.WriteLineAsync($"\n{Output.Heading(invocation, "Devices")}\n{devices}").ConfigureAwait(false);
        if (invocation.Flags.IsOn("stats"))
        {
            var usage = await api.Allocations.GetUsageAsync(id, invocation.Cancellation).ConfigureAwait(false);
            await output.WriteLineAsync($"\n{Output.Heading(invocation, "Resource Usage")}\n{UsageView.Tasks(usage)}").ConfigureAwait(false);
        }

        foreach (var task in allocation.TaskStates)
            await output.WriteLineAsync(TaskView(invocation, allocation, task, verbose)).ConfigureAwait(false);
        if (allocation.Metrics is { } metrics)
        {
            var placement = verbose
                ? Placement(metrics)
                : string.Join('\n', PlacementFailures.Counters(metrics).Where(_ => metrics.NodesEvaluated > 0).Select(line => "  * " + line));
            if (placement.Length > 0)
                await output.WriteLineAsync($"\n{Output.Heading(invocation, "Placement Metrics")}\n{placement}").ConfigureAwait(false);
        }

        return 0;
    }

    /// <summary>The allocation's own facts.</summary>
    public static string Facts(ApiAllocation allocation, bool whole, TimeProvider clock)
    {
        List<(string, string)> pairs =
        [
            ("ID", allocation.Id),
            ("Eval ID", Output.Id(allocation.EvalId, whole)),
            ("Name", allocation.Name),
            ("Node ID", Output.Id(allocation.NodeId, whole)),
            ("Node Name", allocation.NodeName),
            ("Job ID", allocation.JobId),
            ("Job Version", $"{allocation.JobVersion}"),
            ("Client Status", allocation.ClientStatus),
            ("Client Description", allocation.ClientDescription),
            .. allocation.Problem is { Length: > 0 } problem ? [("Problem", problem)] : Array.Empty<(string, string)>(),
            ("Desired Status", allocation.DesiredStatus),
            ("Desired Description", allocation.DesiredDescription),
            ("Created", whole ? Times.Show(allocation.CreateTime, clock) : Times.Ago(allocation.CreateTime, clock)),
            ("Modified", whole ? Times.Show(allocation.ModifyTime, clock) : Times.Ago(allocation.ModifyTime, clock)),
        ];
        if (allocation.DeploymentId is { Length: > 0 } deployment)
        {
            pairs.Add(("Deployment ID", Output.Id(deployment, whole)));
            var status = allocation.DeploymentStatus;
            pairs.Add(("Deployment Health", status?.Healthy switch { true => "healthy", false => "unhealthy", null => "unset" }));
            if (status?.Canary == true)
                pairs.Add(("Canary", "true"));
        }

        if (allocation.PreviousAllocation is { Length: > 0 } previous)
            pairs.Add(("Replaces Alloc ID", Output.Id(previous, whole)));
        if (allocation.NextAllocation is { Length: > 0 } next)
            pairs.Add(("Replacement Alloc ID", Output.Id(next, whole)));
        if (allocation.PreemptedByAllocation is { Length: > 0 } preemptor)
            pairs.Add(("Preempted By", Output.Id(preemptor, whole)));
        if (allocation.PreemptedAllocations.Select(id => Output.Id(id, whole)).ToList() is { Count: > 0 } preempted)
            pairs.Add(("Preempted", string.Join(", ", preempted)));
        if (allocation.FollowupEvalId is { Length: > 0 } followup)
            pairs.Add(("Followup Eval ID", Output.Id(followup, whole)));
        return Columns.Pairs(pairs);
    }

    // Under its limit a task may grow, where the region's operator lets it.
    private static string Memory(ApiResources resources)
    {
        var memory = resources.Memory;
        var sure = NodeView.Size(memory?.MemoryMb ?? 0);
        return memory?.MemoryMaxMb switch
        {
            null or 0 => sure,
            < 0 => $"{sure} (max: no limit)",
            { } most => $"{sure} (max: {NodeView.Size(most)})",
        };
    }

    private static string? Addresses(ApiAllocation allocation)
    {
        var ports = allocation.AllocatedResources?.Shared?.Ports.ToList() ?? [];
        return ports.Count == 0 ? null : Columns.Table([
            ["Label", "Dynamic", "Address"],
            .. ports.Select(port => Output.Row(
                "*" + port.Label,
                "yes",
                $"{HostText.Bracket(port.HostIp)}:{port.Value}{(port.To > 0 ? $" -> {port.To}" : "")}"))]);
    }

    private static string TaskLines(ApiAllocation allocation, TimeProvider clock) => Columns.Table([
        ["Name", "State", "Last Event", "Time", "Lifecycle"],
        .. allocation.TaskStates.Select(task =>
        {
            var last = task.Value.Events.LastOrDefault();
            return Output.Row(task.Name, task.Value.State, last?.Type ?? "", last is not null
                ? Times.Show(last.Time, clock)
                : "", Lifecycle(allocation, task.Name));
        })]);

    private static string TaskView(Invocation invocation, ApiAllocation allocation, Named<ApiTaskState> task, bool verbose)
    {
        var clock = invocation.Cli.Time;
        var state = task.Value;
        var word = state.State;
        var paint = state.Failed ? Paint.Red : word == "running" ? Paint.Green : Paint.Yellow;
        List<string> text =
        [
            "",
            Output.Heading(invocation, $"Task \"{task.Name}\"{(Lifecycle(allocation, task.Name) is { Length: > 0 } hook and not "main" ? $" ({hook})" : "")} is ")
                + invocation.Cli.Paint(paint, $"\"{word}\"{(state.Failed ? " (failed)" : "")}"),
        ];
        if (allocation.AllocatedResources?.Tasks.Find(task.Name) is { } resources)
        {
            text.Add("Task Resources:");
            text.Add(Columns.Table([
                ["CPU", "Memory", "Disk", "Addresses"],
                [
                    $"{resources.Cpu?.CpuShares ?? 0} MHz",
                    Memory(resources),
                    NodeView.Size(allocation.AllocatedResources?.Shared?.DiskMb ?? 0),
                    string.Join(", ", TaskAddresses(resources)),
                ]]));
            text.Add("");
        }

        text.Add("Task Events:");
        text.Add(Columns.Pairs([
            ("Started At", Times.Show(state.StartedAt, clock)),
            ("Finished At", Times.Show(state.FinishedAt, clock)),
            ("Total Restarts", state.Restarts.ToString(CultureInfo.InvariantCulture)),
            ("Last Restart", Times.Show(state.LastRestart, clock)),
        ]));
        text.Add("");
        text.Add("Recent Events:");
        text.Add(Columns.Table([
            ["Time", "Type", "Description"],
            .. state.Events.Reverse().Take(verbose ? int.MaxValue : LatestEvents)
                .Select(happened => Output.Row(Times.Show(happened.Time, clock), happened.Type, happened.DisplayMessage.ReplaceLineEndings(" ")))]));
        return string.Join('\n', text);
    }

    private static IEnumerable<string> TaskAddresses(ApiResources resources)
    {
        foreach (var network in resources.Networks)
        {
            foreach (var port in network.ReservedPorts.Concat(network.DynamicPorts))
                yield return $"{port.Label}: {HostText.Bracket(network.Ip)}:{port.Value}";
        }
    }

    private static string Lifecycle(ApiAllocation allocation, string task)
    {
        var group = allocation.Job?.TaskGroups.FirstOrDefault(candidate => candidate.Name == allocation.TaskGroup);
        if (group is not { } found)
            return "";
        var spec = found.Tasks.FirstOrDefault(candidate => candidate.Name == task);
        return spec?.Lifecycle is { } lifecycle
            ? lifecycle.Hook + (lifecycle.Sidecar ? "_sidecar" : "")
            : "main";
    }

    private static string Placement(ApiPlacement metrics)
    {
        var scores = metrics.ScoreMetaData.ToList();
        var counters = string.Join('\n', PlacementFailures.Counters(metrics).Where(_ => metrics.NodesEvaluated > 0).Select(line => "  * " + line));
        if (scores.Count == 0)
            return counters;
        var names = scores.SelectMany(score => score.Scores.Select(part => part.Name)).Distinct().Order(StringComparer.Ordinal).ToList();
        var table = Columns.Table([
            ["Node", .. names, "final score"],
            .. scores.Select(
                score => Output.Row([Output.Id(score.NodeId, true), .. names.Select(name => Round(score.Scores.Find(name))), Round(score.NormScore ?? 0)]))]);
        return counters.Length == 0 ? table : counters + "\n" + table;
    }

    private static string Round(double value) => value.ToString("0.###", CultureInfo.InvariantCulture);
}

using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Jobs;

/// <summary><c>pbm job plan</c>.</summary>
internal static class JobPlanCommand
{
    public static Command Make() => new(
        "job plan",
        "<path>",
        "Show what a job file would change, and where allocations would be placed. Nothing is changed.\n\nThe exit code is 0 if no allocations would be created or destroyed, 1 if some would, and 255 after an error.",
        [
            .. JobSource.Flags,
            Flag.Switch("diff", "Show the differences to the current job. Default: true."),
            Flag.Switch("policy-override", "Override soft-mandatory policies."),
            Flag.Switch("json-output", "Show the API response as JSON."),
            Output.Template,
            Output.Verbose,
        ],
        1,
        1,
        RunAsync)
    {
        SubmitsJobFile = true,
        ReadsNamespaceFromFile = true,
    };

    private static async Task<int> RunAsync(Invocation invocation)
    {
        var loaded = await JobSource.LoadAsync(invocation, invocation.Arguments[0], JobSource.ReportErrorsAsync).ConfigureAwait(false);
        invocation.CheckNamespaceOfFile(loaded.NamespaceOf(invocation));
        try
        {
            return await PlanAsync(invocation, loaded).ConfigureAwait(false);
        }
        finally
        {
            await JobSource.ReportAsync(invocation, loaded.Text, loaded.Warnings).ConfigureAwait(false);
        }
    }

    private static async Task<int> PlanAsync(Invocation invocation, LoadedJob loaded)
    {
        using var api = new ApiClient(invocation, loaded.RegionOf(invocation));
        var withDiff = invocation.Flags.Choice("diff") ?? true;
        var overridesPolicies = invocation.Flags.IsOn("policy-override");
        var jobNamespace = loaded.NamespaceOf(invocation);
        var plan = await api.Jobs.PlanAsync(loaded.Job, jobNamespace, invocation.Cancellation, withDiff, overridesPolicies).ConfigureAwait(false);
        var changes = plan.Annotations is { } annotations && annotations.GroupUpdates.Any(HasChange) ? 1 : 0;
        if (invocation.Flags.IsOn("json-output"))
            await invocation.Cli.Out.WriteLineAsync(plan.Json.Indented()).ConfigureAwait(false);
        else if (invocation.Flags.Text("t") is { } template)
            await invocation.Cli.Out.WriteLineAsync(Output.Render(template, plan.Json)).ConfigureAwait(false);
        else
            Show(invocation, plan, withDiff, loaded);
        return changes;
    }

    private static bool HasChange(Named<ApiGroupUpdates> group) =>
        group.Value.Place + group.Value.Stop + group.Value.Migrate + group.Value.DestructiveUpdate + group.Value.Canary + group.Value.Preemptions > 0;

    // The servers don't count nodes that are out by a constraint as failures.
    private static bool IsNowhere(ApiPlan plan) =>
        plan.Annotations is { } annotations && annotations.GroupUpdates is { Count: > 0 } groups
            && groups.All(group => !HasChange(group) && group.Value.Ignore + group.Value.InPlaceUpdate == 0);

    private static void Show(Invocation invocation, ApiPlan plan, bool withDiff, LoadedJob loaded)
    {
        var (cli, output) = (invocation.Cli, invocation.Cli.Out);
        if (withDiff && plan.Diff is { } diff)
            output.WriteLine(string.Join('\n', JobDiffView.Lines(diff, cli, invocation.Flags.IsOn("verbose"))) + "\n");
        output.WriteLine(cli.Paint(Paint.Bold, "Scheduler dry-run:"));
        var failures = PlacementFailures.Describe(plan.FailedGroups, plan.Failed).ToList();
        if (failures.Count == 0 && loaded.Job.Type is Contracts.Jobs.JobTypes.System or Contracts.Jobs.JobTypes.SysBatch && IsNowhere(plan))
        {
            output.WriteLine(cli.Paint(Paint.Yellow, "- WARNING: No node can run this job now. It will start on suitable nodes as they join."));
        }
        else if (failures.Count == 0)
        {
            output.WriteLine(cli.Paint(Paint.Green, "- All tasks successfully allocated."));
        }
        else
        {
            output.WriteLine(cli.Paint(Paint.Yellow, "- WARNING: Failed to place all allocations."));
            foreach (var line in failures)
                output.WriteLine("  " + line);
        }

        if (plan.NextPeriodicLaunch is { } launch)
            output.WriteLine($"- If submitted now, next periodic launch would be at {Times.Show(launch, cli.Time)} ({Times.Ago(launch, cli.Time)}).");
        if (plan.Annotations?.PreemptedAllocs.ToList() is { Count: > 0 } preempted)
        {
            output.WriteLine("\n" + cli.Paint(Paint.Bold, "Preemptions:"));
            output.WriteLine(Columns.Table([["Alloc ID", "Job ID", "Task Group"], .. preempted
                .Select(allocation => Output.Row(Output.Id(allocation.Id, invocation.Flags.IsOn("verbose")), allocation.JobId, allocation.TaskGroup))]));
        }

        if (plan.SinglePoints.Count > 0)
            output.WriteLine($"\nDepends on one machine:\n{string.Join('\n', plan.SinglePoints.Select(line => "* " + line))}");
        if (plan.Sizing.Count > 0)
            output.WriteLine($"\nSizing:\n{string.Join('\n', plan.Sizing.Select(line => "* " + line))}");
        if (FollowUp.Warnings(plan.Warnings, loaded.Warnings).ToList() is { Count: > 0 } warnings)
            output.WriteLine($"\n{cli.Paint(Paint.Yellow, "Job Warnings:")}\n{string.Join('\n', warnings.Select(warning => "* " + warning))}");
        var index = plan.JobModifyIndex;
        output.WriteLine($"\nJob Modify Index: {index}");
        output.WriteLine($"""
            To run exactly this plan:

            pbm job run -check-index {index} {string.Join(' ', loaded.RepeatFlags(invocation).Append(invocation.Arguments[0]))}

            The command fails if the job has changed in the meantime. In that case, plan again.
            """);
    }
}

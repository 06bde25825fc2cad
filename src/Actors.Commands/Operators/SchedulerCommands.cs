using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Operators;

/// <summary><c>pbm operator scheduler get-config</c>.</summary>
internal static class SchedulerGetCommand
{
    public static Command Make() => new("operator scheduler get-config", "", "Show the scheduler configuration.", [Output.Json, Output.Template], 0, 0, RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var answer = await api.Operator.GetSchedulerAsync(invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, answer))
            return 0;
        var config = answer.SchedulerConfig ?? new();
        var preemption = config.PreemptionConfig ?? new();
        await invocation.Cli.Out.WriteLineAsync(Columns.Pairs([
            ("Scheduler Algorithm", config.SchedulerAlgorithm),
            ("Memory Oversubscription", Output.Word(config.MemoryOversubscriptionEnabled)),
            ("Reject Job Registration", Output.Word(config.RejectJobRegistration)),
            ("Pause Eval Broker", Output.Word(config.PauseEvalBroker)),
            ("Preemption System Scheduler", Output.Word(preemption.SystemSchedulerEnabled)),
            ("Preemption Service Scheduler", Output.Word(preemption.ServiceSchedulerEnabled)),
            ("Preemption Batch Scheduler", Output.Word(preemption.BatchSchedulerEnabled)),
            ("Preemption SysBatch Scheduler", Output.Word(preemption.SysBatchSchedulerEnabled)),
            ("Modify Index", $"{config.ModifyIndex}"),
        ])).ConfigureAwait(false);
        return 0;
    }
}

/// <summary><c>pbm operator scheduler set-config</c>.</summary>
internal static class SchedulerSetCommand
{
    private static readonly (string Flag, string Help)[] Choices =
    [
        ("memory-oversubscription", "Allow tasks to use memory up to memory_max (true or false)."),
        ("reject-job-registration", "Reject new jobs and job updates (true or false)."),
        ("pause-eval-broker", "Pause the processing of evaluations (true or false)."),
        ("preempt-system-scheduler", "Allow system jobs to preempt other jobs (true or false)."),
        ("preempt-service-scheduler", "Allow service jobs to preempt other jobs (true or false)."),
        ("preempt-batch-scheduler", "Allow batch jobs to preempt other jobs (true or false)."),
        ("preempt-sysbatch-scheduler", "Allow sysbatch jobs to preempt other jobs (true or false)."),
    ];

    public static Command Make() => new(
        "operator scheduler set-config",
        "",
        "Change the scheduler configuration. Settings that are not given stay unchanged.",
        [
            Flag.Text("scheduler-algorithm", "algorithm", "binpack: fill nodes one by one. spread: distribute allocations evenly."),
            .. Choices.Select(choice => Flag.Text(choice.Flag, "bool", choice.Help)),
            Flag.Number("check-index", "index", "Change the configuration only if its modify index has this value."),
        ],
        0,
        0,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var config = (await api.Operator.GetSchedulerAsync(invocation.Cancellation).ConfigureAwait(false)).SchedulerConfig ?? new();

        // What was read is what is changed: another operator's change in between is not lost.
        var index = invocation.Flags.Number("check-index") ?? config.ModifyIndex;
        if (!await api.Operator.TrySetSchedulerAsync(ReadFlags(invocation, config), index, invocation.Cancellation).ConfigureAwait(false))
            throw new CommandFailedException("Scheduler configuration could not be atomically updated, please try again");
        await invocation.Cli.Out.WriteLineAsync("Scheduler configuration updated!").ConfigureAwait(false);
        return 0;
    }

    private static SchedulerRequest ReadFlags(Invocation invocation, ApiSchedulerConfig config)
    {
        var preemption = config.PreemptionConfig ?? new();
        return new SchedulerRequest(
            invocation.Flags.Text("scheduler-algorithm") ?? config.SchedulerAlgorithm,
            config.NodeLimitForFeasibilityChecks,
            Chosen(invocation, "memory-oversubscription") ?? config.MemoryOversubscriptionEnabled,
            Chosen(invocation, "reject-job-registration") ?? config.RejectJobRegistration,
            Chosen(invocation, "pause-eval-broker") ?? config.PauseEvalBroker,
            new PreemptionRequest(
                Chosen(invocation, "preempt-system-scheduler") ?? preemption.SystemSchedulerEnabled,
                Chosen(invocation, "preempt-service-scheduler") ?? preemption.ServiceSchedulerEnabled,
                Chosen(invocation, "preempt-batch-scheduler") ?? preemption.BatchSchedulerEnabled,
                Chosen(invocation, "preempt-sysbatch-scheduler") ?? preemption.SysBatchSchedulerEnabled));
    }

    private static bool? Chosen(Invocation invocation, string flag) => invocation.Flags.Text(flag) switch
    {
        null => null,
        "true" or "1" or "t" => true,
        "false" or "0" or "f" => false,
        var other => throw new UsageException($"flag -{flag}: found \"{other}\", expected true or false"),
    };
}

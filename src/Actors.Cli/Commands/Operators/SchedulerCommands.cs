using System.Text.Json;
using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.Cli.Terminal;

namespace Actors.Cli.Commands.Operators;

/// <summary><c>pbm operator scheduler get-config</c>.</summary>
internal static class SchedulerGetCommand
{
    /// <summary>Where the configuration is.</summary>
    public const string Path = "/v1/operator/scheduler/configuration";

    public static Command Make() => new("operator scheduler get-config", "", "Show the scheduler configuration.", [Output.Json, Output.Template], 0, 0, RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var answer = (await api.GetAsync(Path, invocation.Cancellation).ConfigureAwait(false)).As<ApiSchedulerState>();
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
    // A flag, and the place of its field: within PreemptionConfig, or not.
    private static readonly (string Flag, string Field, bool Preemption, string Help)[] Choices =
    [
        ("memory-oversubscription", "MemoryOversubscriptionEnabled", false, "Allow tasks to use memory up to memory_max (true or false)."),
        ("reject-job-registration", "RejectJobRegistration", false, "Reject new jobs and job updates (true or false)."),
        ("pause-eval-broker", "PauseEvalBroker", false, "Pause the processing of evaluations (true or false)."),
        ("preempt-system-scheduler", "SystemSchedulerEnabled", true, "Allow system jobs to preempt other jobs (true or false)."),
        ("preempt-service-scheduler", "ServiceSchedulerEnabled", true, "Allow service jobs to preempt other jobs (true or false)."),
        ("preempt-batch-scheduler", "BatchSchedulerEnabled", true, "Allow batch jobs to preempt other jobs (true or false)."),
        ("preempt-sysbatch-scheduler", "SysBatchSchedulerEnabled", true, "Allow sysbatch jobs to preempt other jobs (true or false)."),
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
        var config = (await api.GetAsync(SchedulerGetCommand.Path, invocation.Cancellation).ConfigureAwait(false)).As<ApiSchedulerState>().SchedulerConfig
            ?? new();

        // What was read is what is changed: another operator's change in between is not lost.
        var index = invocation.Flags.Number("check-index")?.ToString(System.Globalization.CultureInfo.InvariantCulture) ?? $"{config.ModifyIndex}";
        var answer = (await api.PutAsync(SchedulerGetCommand.Path, writer => Write(writer, invocation, config), invocation.Cancellation,
            ("cas", index)).ConfigureAwait(false)).As<ApiSchedulerState>();
        if (!answer.Updated)
            throw new CommandFailedException("Scheduler configuration could not be atomically updated, please try again");
        await invocation.Cli.Out.WriteLineAsync("Scheduler configuration updated!").ConfigureAwait(false);
        return 0;
    }

    private static void Write(Utf8JsonWriter writer, Invocation invocation, ApiSchedulerConfig config)
    {
        writer.WriteStartObject();
        writer.WriteString("SchedulerAlgorithm", invocation.Flags.Text("scheduler-algorithm") ?? config.SchedulerAlgorithm);
        writer.WriteNumber("NodeLimitForFeasibilityChecks", config.NodeLimitForFeasibilityChecks);
        foreach (var choice in Choices.Where(choice => !choice.Preemption))
            writer.WriteBoolean(choice.Field, Chosen(invocation, choice.Flag) ?? config.Json.Flag(choice.Field));
        writer.WriteStartObject("PreemptionConfig");
        foreach (var choice in Choices.Where(choice => choice.Preemption))
            writer.WriteBoolean(choice.Field, Chosen(invocation, choice.Flag) ?? config.PreemptionConfig?.Json.Flag(choice.Field) ?? false);
        writer.WriteEndObject();
        writer.WriteEndObject();
    }

    private static bool? Chosen(Invocation invocation, string flag) => invocation.Flags.Text(flag) switch
    {
        null => null,
        "true" or "1" or "t" => true,
        "false" or "0" or "f" => false,
        var other => throw new UsageException($"flag -{flag}: found \"{other}\", expected true or false"),
    };
}

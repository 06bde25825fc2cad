using Actors.Contracts.Allocations;
using Xunit;

namespace Actors.Contracts.Tests.Allocations;

/// <summary>A failure is explained by what caused it, not by what followed.</summary>
public sealed class RootCauseSpecs
{
    private static readonly DateTimeOffset Now = new(2026, 8, 1, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void The_last_line_of_stderr_says_more_than_the_exit_code() =>
        Assert.Equal("Exit code 3: cannot open shop.conf. Failed after 2 attempts", Cause(Failed(restarts: 1, Exit("3", stderr: "cannot open shop.conf"), Event(TaskEventTypes.NotRestarting, "Exceeded allowed attempts 1"))));

    [Fact]
    public void A_task_that_ran_out_of_memory_is_told_its_limit() => Assert.Equal("Exit code 137, out of memory (limit 64 MiB)", Cause(Failed(0, Exit("137", signal: "9", oom: true))));

    [Fact]
    public void A_full_machine_is_not_blamed_on_the_limit()
    {
        var exit = Event(TaskEventTypes.Terminated, "", ("exit_code", "137"), ("oom_killed", "true"), (TaskEvent.MachineOutOfMemory, "true"));
        Assert.Equal("Exit code 137, killed because its machine ran out of memory", Cause(Failed(0, exit)));
    }

    [Fact]
    public void The_limit_that_the_node_names_counts_more_than_the_reservation()
    {
        var exit = Event(
            TaskEventTypes.Terminated, "", ("exit_code", "137"), ("oom_killed", "true"), (TaskEvent.MemoryLimit, "4096"), (TaskEvent.Advice, "Raise it"));
        Assert.Equal("Exit code 137, out of memory (limit 4096 MiB). Raise it", Cause(Failed(0, exit)));
    }

    [Fact]
    public void A_check_that_has_stopped_a_task_says_more_than_the_exit_code()
    {
        var exit = Event(TaskEventTypes.Terminated, "", ("exit_code", "137"), (TaskEvent.CheckError, "healthcheck: check \"alive\" unhealthy"));
        Assert.Equal("Stopped by its healthcheck: check \"alive\" unhealthy", Cause(Failed(0, exit)));
    }

    [Fact]
    public void An_allocation_that_cannot_be_set_up_says_why()
    {
        var failure = new TaskEvent(TaskEventTypes.SetupFailure, Now, "failed to set up the allocation: no such volume", FailsTask: true);
        Assert.Equal("Failed to set up the allocation: no such volume", Cause(Failed(0, failure)));
    }

    [Fact]
    public void An_image_that_is_missing_is_named() =>
        Assert.Equal("Image shop:1 not found", Cause(Failed(0, Event(TaskEventTypes.DriverFailure, "x", ("driver_error", "Image shop:1 not found")), Event(TaskEventTypes.NotRestarting, "Error was unrecoverable"))));

    [Fact]
    public void A_running_task_whose_check_fails_has_a_cause_until_it_is_healthy()
    {
        var running = new TaskState { State = TaskRunState.Running, Events = [Event(TaskEventTypes.Started, ""), Event(TaskEventTypes.AllocUnhealthy, "x", ("check_error", "Check \"alive\" failed: connection to 10.0.0.1:80 refused"))] };

        Assert.Equal("Check \"alive\" failed: connection to 10.0.0.1:80 refused", Cause(running, AllocationClientStatus.Running));
        Assert.Null(RootCause.Of(Allocation(running, AllocationClientStatus.Running) with { Health = new DeploymentHealth(true, Now) }));
        Assert.Null(Cause(running with { Events = [.. running.Events, Event(TaskEventTypes.ChecksPass, "All health checks pass")] }, AllocationClientStatus.Running));
    }

    [Fact]
    public void A_task_that_waits_for_a_variable_says_so_until_it_runs()
    {
        var waits = new TaskState { State = TaskRunState.Pending, Events = [Event(TaskEventTypes.Template, "Missing: nomad.var.block(nomad/jobs/shop@default)")] };

        Assert.Equal("Missing: nomad.var.block(nomad/jobs/shop@default)", Cause(waits, AllocationClientStatus.Pending));
        Assert.Null(Cause(waits with { State = TaskRunState.Running, Events = [.. waits.Events, Event(TaskEventTypes.Started, "")] }, AllocationClientStatus.Running));
    }

    [Fact]
    public void What_was_stopped_on_purpose_did_not_fail() =>
        Assert.Null(Cause(new TaskState { State = TaskRunState.Pending, Events = [Event(TaskEventTypes.Started, ""), Event(TaskEventTypes.Killing, ""), Exit("137", signal: "9")] }, AllocationClientStatus.Pending));

    [Fact]
    public void A_service_that_ends_without_an_error_is_told_that_it_must_not() =>
        Assert.Equal("The program ended with exit code 0, but a service must keep running. Restarted 1 time", Cause(new TaskState { Restarts = 1, Events = [Exit("0")] }, AllocationClientStatus.Pending));

    private static string? Cause(TaskState task, AllocationClientStatus status = AllocationClientStatus.Failed) => RootCause.Of(Allocation(task, status));

    private static Allocation Allocation(TaskState task, AllocationClientStatus status) => new()
    {
        Id = AllocationId.From(Guid.NewGuid()),
        JobId = new JobId("default", "shop"),
        JobVersion = 0,
        TaskGroup = "web",
        NameIndex = 0,
        NodeId = NodeId.From(Guid.NewGuid()),
        EvaluationId = EvaluationId.From(Guid.NewGuid()),
        ClientStatus = status,
        TaskStates = new Dictionary<string, TaskState> { ["server"] = task },
        Resources = new AllocatedResources(new Dictionary<string, AllocatedTaskResources> { ["server"] = new(100, 64) }, 0, []),
    };

    private static TaskState Failed(int restarts, params TaskEvent[] events) => new() { State = TaskRunState.Dead, Failed = true, Restarts = restarts, Events = events };

    private static TaskEvent Exit(string code, string signal = "0", bool oom = false, string? stderr = null)
    {
        List<(string, string)> details = [("exit_code", code), ("signal", signal), ("oom_killed", oom ? "true" : "false")];
        if (stderr is not null) details.Add((TaskEvent.LastErrorLine, stderr));
        return Event(TaskEventTypes.Terminated, $"Exit Code: {code}", [.. details]);
    }

    private static TaskEvent Event(string type, string message, params (string Key, string Value)[] details) => new(type, Now, message, details.ToDictionary(d => d.Key, d => d.Value));
}

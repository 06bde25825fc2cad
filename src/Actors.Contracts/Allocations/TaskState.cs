using System.Text.Json.Serialization;
using Actors.Contracts.Text;

namespace Actors.Contracts.Allocations;

/// <summary>One task of an allocation, as its client sees it. There may be millions of them: times are kept as ticks.</summary>
[JsonConverter(typeof(TaskStateConverter))]
public sealed record TaskState
{
    private readonly long _lastRestart;
    private readonly long _startedAt;
    private readonly long _finishedAt;

    /// <summary>Before, while or after it runs.</summary>
    public TaskRunState State { get; init; }

    /// <summary>It failed, and will not be tried again here.</summary>
    public bool Failed { get; init; }

    /// <summary>How often it was started again.</summary>
    public int Restarts { get; init; }

    /// <summary>When it was last started again, or null.</summary>
    public DateTimeOffset? LastRestart
    {
        get => UtcTicks.ToTime(_lastRestart);
        init => _lastRestart = UtcTicks.Of(value);
    }

    /// <summary>When it first ran, or null.</summary>
    public DateTimeOffset? StartedAt
    {
        get => UtcTicks.ToTime(_startedAt);
        init => _startedAt = UtcTicks.Of(value);
    }

    /// <summary>When it ended for good, or null.</summary>
    public DateTimeOffset? FinishedAt
    {
        get => UtcTicks.ToTime(_finishedAt);
        init => _finishedAt = UtcTicks.Of(value);
    }

    /// <summary>Its story, oldest first: ten events at most (Nomad's bound).</summary>
    public IReadOnlyList<TaskEvent> Events { get; init; } = [];

    /// <summary>It ended, and well.</summary>
    [JsonIgnore]
    public bool Successful => State == TaskRunState.Dead && !Failed;
}

/// <summary>The three states of a task.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<TaskRunState>))]
public enum TaskRunState
{
    /// <summary>Not running yet, or between two runs.</summary>
    [JsonStringEnumMemberName("pending")] Pending,

    /// <summary>It runs.</summary>
    [JsonStringEnumMemberName("running")] Running,

    /// <summary>It ended for good.</summary>
    [JsonStringEnumMemberName("dead")] Dead,
}

/// <summary>Something that happened to a task. There may be millions of them: its time is kept as ticks.</summary>
/// <param name="Type">Nomad's word for it, one of <see cref="TaskEventTypes"/>.</param>
/// <param name="At">When.</param>
/// <param name="DisplayMessage">For people: what happened, and why.</param>
/// <param name="Details">The same as data, by Nomad's names (<c>exit_code</c>, <c>signal</c>, <c>restart_reason</c> …).</param>
/// <param name="FailsTask">It made the task fail.</param>
[JsonConverter(typeof(TaskEventConverter))]
public sealed record TaskEvent(
    string Type,
    DateTimeOffset At,
    string DisplayMessage,
    IReadOnlyDictionary<string, string>? Details = null,
    bool FailsTask = false)
{
    private readonly long _at = At.UtcTicks;

    /// <summary>When, in UTC.</summary>
    public DateTimeOffset At
    {
        get => new(_at, TimeSpan.Zero);
        init => _at = value.UtcTicks;
    }

    /// <summary>How many a task keeps.</summary>
    public const int MaxPerTask = 10;

    /// <summary>Key in <see cref="Details"/> for the registry's digest of an image that was pulled or started.</summary>
    public const string DigestDetail = "digest";

    /// <summary>Key in <see cref="Details"/> for the last line that a failed program wrote to stderr.</summary>
    public const string LastErrorLine = "stderr";

    /// <summary>Key in <see cref="Details"/> for the latest migrations that the task's databases had at its end, with commas between them.</summary>
    public const string AppliedMigrations = "applied_migrations";

    /// <summary>Key in <see cref="Details"/> for why a task is restarted, or is not.</summary>
    public const string RestartReason = "restart_reason";

    /// <summary>Key in <see cref="Details"/> for what a task waits for before it restarts with a changed variable.</summary>
    public const string RestartBlocker = "restart_blocker";

    /// <summary>Type of the event of a run that uses the previous values of its variables, because it failed with the current ones.</summary>
    public const string VariablesRolledBack = "Variables Rolled Back";

    /// <summary>Key in <see cref="Details"/> for why a check fails.</summary>
    public const string CheckError = "check_error";

    /// <summary>Key in <see cref="Details"/> of an exit that came from a shutdown of the machine.</summary>
    public const string NodeRestart = "node_restart";

    /// <summary>Key in <see cref="Details"/> for the limit, in MiB, at which a task was killed.</summary>
    public const string MemoryLimit = "memory_limit_mb";

    /// <summary>Key in <see cref="Details"/> of a kill below the task's own limit, because its machine had no memory left.</summary>
    public const string MachineOutOfMemory = "machine_out_of_memory";

    /// <summary>Key in <see cref="Details"/> for a sentence that says what to change after an exit.</summary>
    public const string Advice = "advice";

    /// <summary>Key in <see cref="Details"/> of a failed start that no other allocation of this version can do better.</summary>
    public const string Permanent = "permanent";
}

/// <summary>Nomad's values of <see cref="TaskEvent.RestartReason"/> after a failure. Clients of all releases send them, so they do not change.</summary>
public static class RestartReasons
{
    /// <summary>The restart policy has attempts left.</summary>
    public const string WithinPolicy = "Restart within policy";

    /// <summary>The task waits for the next interval of its restart policy.</summary>
    public const string Delayed = "Exceeded allowed attempts, applying a delay";

    /// <summary>Whether a restart follows a failure. Restarts by users, templates and reboots do not.</summary>
    public static bool FollowsFailure(TaskEvent? restart) => restart?.Details?.GetValueOrDefault(TaskEvent.RestartReason) is WithinPolicy or Delayed;
}

/// <summary>Nomad's words for what happens to a task.</summary>
public static class TaskEventTypes
{
    /// <summary>The client took the task on.</summary>
    public const string Received = "Received";

    /// <summary>Its directory is being made.</summary>
    public const string TaskSetup = "Task Setup";

    /// <summary>The preparations failed.</summary>
    public const string SetupFailure = "Setup Failure";

    /// <summary>Its driver tells something, such as the progress of a pull.</summary>
    public const string Driver = "Driver";

    /// <summary>The driver could not start it.</summary>
    public const string DriverFailure = "Driver Failure";

    /// <summary>It runs.</summary>
    public const string Started = "Started";

    /// <summary>It ended by itself.</summary>
    public const string Terminated = "Terminated";

    /// <summary>It will be started again.</summary>
    public const string Restarting = "Restarting";

    /// <summary>Its restarts are used up.</summary>
    public const string NotRestarting = "Not Restarting";

    /// <summary>It is being stopped.</summary>
    public const string Killing = "Killing";

    /// <summary>It was stopped.</summary>
    public const string Killed = "Killed";

    /// <summary>The node stopped the task because the standby of its volume might have taken over.</summary>
    public const string LeaseExpired = "Lease Expired";

    /// <summary>The task starts when its volume is mounted, or its lease is renewed.</summary>
    public const string WaitingForVolume = "Waiting for Volume";

    /// <summary>A signal was sent.</summary>
    public const string Signaling = "Signaling";

    /// <summary>A user asked to restart it.</summary>
    public const string RestartSignaled = "Restart Signaled";

    /// <summary>Another task of the group failed.</summary>
    public const string SiblingFailed = "Sibling Task Failed";

    /// <summary>The group's leader ended.</summary>
    public const string LeaderDead = "Leader Task Dead";

    /// <summary>The configuration is not valid.</summary>
    public const string FailedValidation = "Failed Validation";

    /// <summary>Artifacts are fetched.</summary>
    public const string DownloadingArtifacts = "Downloading Artifacts";

    /// <summary>An artifact could not be fetched.</summary>
    public const string FailedArtifactDownload = "Failed Artifact Download";

    /// <summary>Its services are not offered any more, and it is stopped in a while.</summary>
    public const string WaitingForShutdownDelay = "Waiting for shutdown delay";

    /// <summary>Something beside the running task failed.</summary>
    public const string HookFailed = "Task hook failed";

    /// <summary>A template tells something.</summary>
    public const string Template = "Template";

    /// <summary>A health check fails, so that the allocation does not become healthy.</summary>
    public const string AllocUnhealthy = "Alloc Unhealthy";

    /// <summary>The health checks pass that failed before.</summary>
    public const string ChecksPass = "Checks Pass";

    /// <summary>The main tasks ended.</summary>
    public const string MainDead = "Main Tasks Dead";

    /// <summary>The allocation used more disk than it asked for.</summary>
    public const string DiskExceeded = "Disk Resources Exceeded";
}

using System.Text.Json.Serialization;
using Actors.Contracts.Volumes;

namespace Actors.Contracts.Link;

/// <summary>
/// What a client can be asked over its link. The arguments are a JSON object of the record named with each method
/// (write it with <see cref="StreamJson"/>); the answer's bytes can be passed on to an HTTP caller as they are.
/// Errors end the stream with HTTP's status: 400 for arguments that make no sense or a path that leaves the allocation's
/// directory, 403 for a path that is kept private (secrets), 404 for an allocation, task or file that is not there.
/// </summary>
public static class StreamMethods
{
    /// <summary>A task's log (<see cref="LogsArguments"/>): Nomad's frames <c>{"File","Offset","Data"}</c>, or the plain bytes.</summary>
    public const string Logs = "fs.logs";

    /// <summary>The entries of a directory (<see cref="FileArguments"/>): a JSON array of Nomad's file infos.</summary>
    public const string List = "fs.ls";

    /// <summary>One file or directory (<see cref="FileArguments"/>): Nomad's file info as JSON.</summary>
    public const string Stat = "fs.stat";

    /// <summary>A whole file (<see cref="FileArguments"/>): its bytes.</summary>
    public const string Cat = "fs.cat";

    /// <summary>Part of a file (<see cref="FileArguments"/> with offset and limit): its bytes.</summary>
    public const string ReadAt = "fs.readat";

    /// <summary>A file and what is appended to it (<see cref="FileArguments"/> with offset, origin and follow): Nomad's frames.</summary>
    public const string Stream = "fs.stream";

    /// <summary>What an allocation's tasks use (<see cref="AllocationArguments"/>): Nomad's resource usage as JSON.</summary>
    public const string AllocationStats = "alloc.stats";

    /// <summary>Restarts one task, or all (<see cref="AllocationArguments"/>): answered with <c>{}</c> when it is under way.</summary>
    public const string Restart = "alloc.restart";

    /// <summary>Sends a signal to one task, or to all (<see cref="AllocationArguments"/>): answered with <c>{}</c> when it is sent.</summary>
    public const string Signal = "alloc.signal";

    /// <summary>
    /// Runs a command inside a task (<see cref="ExecArguments"/>). The caller sends Nomad's frames <c>{"stdin":…}</c>,
    /// <c>{"tty_size":…}</c> and <c>{}</c>, and gets <c>{"stdout":…}</c>, <c>{"stderr":…}</c> and, last,
    /// <c>{"exited":true,…}</c>: a JSON object a line, either way.
    /// </summary>
    public const string Exec = "alloc.exec";

    /// <summary>Like <see cref="Exec"/>, but in a new container with the settings of the task.</summary>
    public const string ExecInNew = "alloc.exec-new";

    /// <summary>Pulls the image of a task that will start (<see cref="PullArguments"/>): answered with the database that it has, if any.</summary>
    public const string PullImage = "alloc.pull";

    /// <summary>Connects to a port of an allocation (<see cref="ForwardArguments"/>). The bytes travel in the frames of <see cref="Exec"/>.</summary>
    public const string Forward = "alloc.forward";

    /// <summary>Searches the client's logs of a job (<see cref="LogSearch"/>): <see cref="FoundLines"/> as JSON.</summary>
    public const string SearchLogs = "job.logs";

    /// <summary>The latest results of an allocation's checks (<see cref="AllocationArguments"/>): Nomad's check results as JSON, by id.</summary>
    public const string Checks = "alloc.checks";

    /// <summary>What a task has written outside of its volumes (<see cref="AllocationArguments"/>): the details of its event as a JSON object.</summary>
    public const string UnsavedFiles = "alloc.unsaved_files";

    /// <summary>Removes an ended allocation from the client (<see cref="AllocationArguments"/>): answered with <c>{}</c> when its directory is gone.</summary>
    public const string CollectAllocation = "alloc.gc";

    /// <summary>The data of an ended allocation (<see cref="AllocationArguments"/>), for its replacement elsewhere: a tar of <c>alloc/data</c> and each task's <c>local</c>; 409 while it has not ended.</summary>
    public const string Snapshot = "alloc.snapshot";

    /// <summary>Of which tasks the client keeps the logs of an allocation that is gone (<see cref="AllocationArguments"/>): a JSON array of names; 404 when it keeps none.</summary>
    public const string KeptLogs = "alloc.kept_logs";

    /// <summary>How the node's ingress proxy is, and what went through it: JSON; <c>{}</c> when there is none.</summary>
    public const string IngressStats = "ingress.stats";

    /// <summary>Makes a host volume (<see cref="VolumeArguments"/>), or makes it as it now says: answered with <c>{}</c> when it is there, and the node shows it soon after.</summary>
    public const string CreateVolume = "host_volume.create";

    /// <summary>Shows a directory that is there as a host volume (<see cref="VolumeArguments"/>): answered with <c>{}</c>; 400 when there is none.</summary>
    public const string RegisterVolume = "host_volume.register";

    /// <summary>Gives up a host volume (<see cref="VolumeArguments"/>), whose files stay for some days: answered with <c>{}</c>; 409 while an allocation uses it.</summary>
    public const string DeleteVolume = "host_volume.delete";

    /// <summary>Keeps the copy with the generation in <see cref="VolumeArguments"/> for a restore; 404 without one, and 409 while a process uses it.</summary>
    public const string ReserveVolumeCopy = "host_volume.reserve_copy";

    /// <summary>Lets the copy with the generation in <see cref="VolumeArguments"/> be deleted after some days.</summary>
    public const string DiscardVolumeCopy = "host_volume.discard_copy";

    /// <summary>What the client's agent logs from now on (<see cref="MonitorArguments"/>), until the caller leaves.</summary>
    public const string Monitor = "agent.monitor";

    /// <summary>What the client's machine uses (no arguments): Nomad's host statistics as JSON.</summary>
    public const string HostStats = "client.stats";

    /// <summary>Another agent has the node's ID (<see cref="CopyArguments"/>). Any answer shows that this one still runs.</summary>
    public const string CopyFound = "client.copied";

    /// <summary>Connects to ports of the region's nodes (<see cref="ProbeArguments"/>): a JSON array with a <see cref="ProbeResult"/> for each.</summary>
    public const string ProbePorts = "network.probe";

    /// <summary>Sends a GET to a port of an allocation (<see cref="PageArguments"/>): the status code as text, or 0 without an answer.</summary>
    public const string RequestPage = "network.request";

    /// <summary>Reads the node's metadata, after changing it (<see cref="NodeMetadataArguments"/>): Nomad's <c>{"Meta","Dynamic","Static"}</c> as JSON.</summary>
    public const string NodeMetadata = "client.metadata";

    /// <summary>Removes all ended allocations from the client (no arguments): answered with <c>{}</c>.</summary>
    public const string CollectAll = "client.gc";
}

/// <summary>Arguments of <see cref="StreamMethods.Logs"/>.</summary>
public sealed record LogsArguments
{
    /// <summary>The allocation.</summary>
    [JsonPropertyName("alloc_id")]
    public required AllocationId AllocationId { get; init; }

    /// <summary>Its task.</summary>
    [JsonPropertyName("task")]
    public required string Task { get; init; }

    /// <summary>"stdout" or "stderr".</summary>
    [JsonPropertyName("type")]
    public string Type { get; init; } = "stdout";

    /// <summary>Whether the answer goes on with what the task will write, until the caller leaves or the task is gone.</summary>
    [JsonPropertyName("follow")]
    public bool Follow { get; init; }

    /// <summary>Bytes from <see cref="Origin"/>.</summary>
    [JsonPropertyName("offset")]
    public long Offset { get; init; }

    /// <summary>"start", or "end": the offset then counts backwards from the end.</summary>
    [JsonPropertyName("origin")]
    public string Origin { get; init; } = "start";

    /// <summary>The bytes of the log alone, without frames.</summary>
    [JsonPropertyName("plain")]
    public bool Plain { get; init; }
}

/// <summary>Arguments of the <c>fs.*</c> methods but <see cref="StreamMethods.Logs"/>.</summary>
public sealed record FileArguments
{
    /// <summary>The allocation.</summary>
    [JsonPropertyName("alloc_id")]
    public required AllocationId AllocationId { get; init; }

    /// <summary>The path inside the allocation's directory; "" and "/" are the directory itself.</summary>
    [JsonPropertyName("path")]
    public string Path { get; init; } = "/";

    /// <summary>Bytes from <see cref="Origin"/>.</summary>
    [JsonPropertyName("offset")]
    public long Offset { get; init; }

    /// <summary>Bytes at most; 0: to the end.</summary>
    [JsonPropertyName("limit")]
    public long Limit { get; init; }

    /// <summary>"start", or "end": the offset then counts backwards from the end.</summary>
    [JsonPropertyName("origin")]
    public string Origin { get; init; } = "start";

    /// <summary>Whether a stream goes on with what is appended later.</summary>
    [JsonPropertyName("follow")]
    public bool Follow { get; init; } = true;

    /// <summary>The bytes alone, without frames.</summary>
    [JsonPropertyName("plain")]
    public bool Plain { get; init; }
}

/// <summary>Arguments of the <c>alloc.*</c> methods.</summary>
public sealed record AllocationArguments
{
    /// <summary>The allocation.</summary>
    [JsonPropertyName("alloc_id")]
    public required AllocationId AllocationId { get; init; }

    /// <summary>One of its tasks; "": all.</summary>
    [JsonPropertyName("task")]
    public string Task { get; init; } = "";

    /// <summary>The signal's name, such as SIGHUP; "" is SIGKILL, as Nomad's API has it.</summary>
    [JsonPropertyName("signal")]
    public string Signal { get; init; } = "";

    /// <summary>With a restart: also those of its tasks that have ended already.</summary>
    [JsonPropertyName("all_tasks")]
    public bool AllTasks { get; init; }

    /// <summary>With a restart: not now, but when the job's <c>update</c> settings allow it. For all allocations of a group.</summary>
    [JsonPropertyName("in_turn"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool InTurn { get; init; }
}

/// <summary>Arguments of the <c>host_volume.*</c> methods.</summary>
public sealed record VolumeArguments
{
    /// <summary>The volume.</summary>
    [JsonPropertyName("volume")]
    public required HostVolume Volume { get; init; }

    /// <summary>A deletion removes the volume's files and its replaced data at once.</summary>
    [JsonPropertyName("erases_copies")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ErasesCopies { get; init; }

    // COMPAT(0.5): its nodes erase the generation that a deletion names, and keep any other.
    internal static VolumeArguments ToDelete(HostVolume volume, bool destroys) =>
        new() { Volume = volume with { Backup = null, Data = null, Generation = destroys ? volume.Generation : -1 }, ErasesCopies = destroys };
}

/// <summary>Arguments of <see cref="StreamMethods.ProbePorts"/>.</summary>
public sealed record ProbeArguments
{
    /// <summary>IP addresses with their ports.</summary>
    [JsonPropertyName("targets")]
    public required IReadOnlyList<string> Targets { get; init; }
}

/// <summary>Arguments of <see cref="StreamMethods.RequestPage"/>.</summary>
public sealed record PageArguments
{
    /// <summary>The allocation that gets the request.</summary>
    [JsonPropertyName("alloc_id")]
    public required AllocationId AllocationId { get; init; }

    /// <summary>The number of one of its ports on the node.</summary>
    [JsonPropertyName("port")]
    public required int Port { get; init; }

    /// <summary>The path that the instance sees.</summary>
    [JsonPropertyName("path")]
    public required string Path { get; init; }

    /// <summary>The instance speaks TLS.</summary>
    [JsonPropertyName("tls")]
    public bool IsTls { get; init; }

    /// <summary>The instance speaks only HTTP/2.</summary>
    [JsonPropertyName("http2")]
    public bool IsHttp2 { get; init; }

    /// <summary>The headers that the ingress would send.</summary>
    [JsonPropertyName("headers")]
    public required IReadOnlyDictionary<string, string> Headers { get; init; }
}

/// <summary>What a node found when it connected to a port.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ProbeResult>))]
public enum ProbeResult
{
    /// <summary>The address belongs to no node of the region.</summary>
    Skipped,

    /// <summary>A program listens.</summary>
    Open,

    /// <summary>The packets arrived, but nothing listens for TCP.</summary>
    Refused,

    /// <summary>The packets did not arrive.</summary>
    Unreachable,
}

/// <summary>Arguments of <see cref="StreamMethods.CopyFound"/>.</summary>
public sealed record CopyArguments
{
    /// <summary>The name and the address of the other agent.</summary>
    [JsonPropertyName("agent")]
    public required string Agent { get; init; }
}

/// <summary>Arguments of <see cref="StreamMethods.NodeMetadata"/>.</summary>
public sealed record NodeMetadataArguments
{
    /// <summary>New values by key; null removes a key, also one of the agent's configuration.</summary>
    [JsonPropertyName("changes")]
    public IReadOnlyDictionary<string, string?> Changes { get; init; } = new Dictionary<string, string?>();
}

/// <summary>Arguments of <see cref="StreamMethods.Monitor"/>.</summary>
public sealed record MonitorArguments
{
    /// <summary>The lowest level: trace, debug, info, warn or error.</summary>
    [JsonPropertyName("level")]
    public string Level { get; init; } = "info";

    /// <summary>Each line is a JSON object.</summary>
    [JsonPropertyName("json")]
    public bool Json { get; init; }

    /// <summary>The bytes of the lines alone, without frames.</summary>
    [JsonPropertyName("plain")]
    public bool Plain { get; init; }
}

/// <summary>Arguments of <see cref="StreamMethods.Forward"/>.</summary>
/// <param name="AllocationId">The allocation.</param>
/// <param name="Port">The label of one of its ports.</param>
public sealed record ForwardArguments(AllocationId AllocationId, string Port);

/// <summary>Arguments of <see cref="StreamMethods.PullImage"/>.</summary>
/// <param name="JobJson">A version that the region has accepted. It gives the rights.</param>
/// <param name="Group">One of its groups.</param>
/// <param name="TaskJson">A task of that group, perhaps as a later version has it.</param>
/// <param name="Region">The name of the region.</param>
public sealed record PullArguments(string JobJson, string Group, string TaskJson, string Region);

/// <summary>Arguments of <see cref="StreamMethods.Exec"/>.</summary>
public sealed record ExecArguments
{
    /// <summary>The longest line that either side may send.</summary>
    public const int MaxLine = 1024 * 1024;

    /// <summary>The allocation.</summary>
    [JsonPropertyName("alloc_id")]
    public required AllocationId AllocationId { get; init; }

    /// <summary>Its task.</summary>
    [JsonPropertyName("task")]
    public required string Task { get; init; }

    /// <summary>Refuse it in a task that sees the files of its node: the caller may not have that.</summary>
    [JsonPropertyName("only_isolated"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool OnlyIsolated { get; init; }

    /// <summary>The program and its arguments.</summary>
    [JsonPropertyName("command")]
    public required IReadOnlyList<string> Command { get; init; }

    /// <summary>The program gets a terminal.</summary>
    [JsonPropertyName("tty")]
    public bool Tty { get; init; }
}

/// <summary>The JSON of the link's arguments, made at compile time. Clients ignore what they do not know: a newer server may have sent it.</summary>
[JsonSourceGenerationOptions(
    RespectNullableAnnotations = true,
    NumberHandling = JsonNumberHandling.AllowReadingFromString)]
[JsonSerializable(typeof(LogsArguments))]
[JsonSerializable(typeof(LogSearch))]
[JsonSerializable(typeof(FoundLines))]
[JsonSerializable(typeof(ForwardArguments))]
[JsonSerializable(typeof(PullArguments))]
[JsonSerializable(typeof(FileArguments))]
[JsonSerializable(typeof(AllocationArguments))]
[JsonSerializable(typeof(ExecArguments))]
[JsonSerializable(typeof(VolumeArguments))]
[JsonSerializable(typeof(VolumeWork))]
[JsonSerializable(typeof(CsiCall))]
[JsonSerializable(typeof(CsiResult))]
[JsonSerializable(typeof(CsiGrant))]
[JsonSerializable(typeof(CsiExternalVolume))]
[JsonSerializable(typeof(CsiSnapshot))]
[JsonSerializable(typeof(Csi.CsiCapability))]
[JsonSerializable(typeof(Csi.CsiTopology))]
[JsonSerializable(typeof(PrimaryReport))]
[JsonSerializable(typeof(FollowerReport))]
[JsonSerializable(typeof(WalReport))]
[JsonSerializable(typeof(DatabaseSetup))]
[JsonSerializable(typeof(VolumeBackup[]))]
[JsonSerializable(typeof(MonitorArguments))]
[JsonSerializable(typeof(NodeMetadataArguments))]
[JsonSerializable(typeof(CopyArguments))]
[JsonSerializable(typeof(ProbeArguments))]
[JsonSerializable(typeof(PageArguments))]
[JsonSerializable(typeof(ProbeResult[]))]
[JsonSerializable(typeof(Jobs.Constraint))]
[JsonSerializable(typeof(HostVolumeCapability))]
[JsonSerializable(typeof(Collections.EquatableMap<string>))]
public sealed partial class StreamJson : JsonSerializerContext;

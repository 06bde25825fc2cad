namespace Actors.Connection.Answers;

public sealed class ApiAllocation : ApiObject
{
    public ApiAllocatedResources? AllocatedResources => Child<ApiAllocatedResources>("AllocatedResources");
    public string ClientDescription => Json.Text("ClientDescription");
    public string ClientStatus => Json.Text("ClientStatus");
    public long CreateIndex => Json.Number("CreateIndex");
    public DateTimeOffset? CreateTime => Json.Time("CreateTime");
    public string DeploymentId => Json.Text("DeploymentID");
    public ApiAllocationHealth? DeploymentStatus => Child<ApiAllocationHealth>("DeploymentStatus");
    public string DesiredDescription => Json.Text("DesiredDescription");
    public string DesiredStatus => Json.Text("DesiredStatus");
    public string EvalId => Json.Text("EvalID");
    public string FollowupEvalId => Json.Text("FollowupEvalID");
    public string Id => Json.Text("ID");
    public ApiJob? Job => Child<ApiJob>("Job");
    public string JobId => Json.Text("JobID");
    public long JobVersion => Job?.Version ?? Json.Number("JobVersion");
    public ApiPlacement? Metrics => Child<ApiPlacement>("Metrics");
    public DateTimeOffset? ModifyTime => Json.Time("ModifyTime");
    public string Name => Json.Text("Name");
    public string Namespace => Json.Text("Namespace");
    public string NextAllocation => Json.Text("NextAllocation");
    public string NodeId => Json.Text("NodeID");
    public string NodeName => Json.Text("NodeName");
    public IReadOnlyList<string> PreemptedAllocations => Texts("PreemptedAllocations");
    public string PreemptedByAllocation => Json.Text("PreemptedByAllocation");
    public string PreviousAllocation => Json.Text("PreviousAllocation");
    public string Problem => Json.Text("Problem");
    public string TaskGroup => Json.Text("TaskGroup");
    public ApiMap<ApiTaskState> TaskStates => Map<ApiTaskState>("TaskStates");
}

public sealed class ApiAllocationHealth : ApiObject
{
    public bool Canary => Json.Flag("Canary");
    public bool? Healthy => Json.Child("Healthy") is null ? null : Json.Flag("Healthy");
}

public sealed class ApiTaskState : ApiObject
{
    public IReadOnlyList<ApiTaskEvent> Events => List<ApiTaskEvent>("Events");
    public bool Failed => Json.Flag("Failed");
    public DateTimeOffset? FinishedAt => Json.Time("FinishedAt");
    public DateTimeOffset? LastRestart => Json.Time("LastRestart");
    public long Restarts => Json.Number("Restarts");
    public DateTimeOffset? StartedAt => Json.Time("StartedAt");
    public string State => Json.Text("State");
}

public sealed class ApiTaskEvent : ApiObject
{
    public TextMap Details => TextMap("Details");
    public string DisplayMessage => Json.Text("DisplayMessage");
    public DateTimeOffset? Time => Json.Time("Time");
    public string Type => Json.Text("Type");
}

public sealed class ApiAllocatedResources : ApiObject
{
    public ApiSharedResources? Shared => Child<ApiSharedResources>("Shared");
    public ApiMap<ApiResources> Tasks => Map<ApiResources>("Tasks");
}

public sealed class ApiSharedResources : ApiObject
{
    public long DiskMb => Json.Number("DiskMB");
    public IReadOnlyList<ApiPort> Ports => List<ApiPort>("Ports");
}

/// <summary>What a task has got, or what a node has or reserves.</summary>
public sealed class ApiResources : ApiObject
{
    public ApiCpu? Cpu => Child<ApiCpu>("Cpu");
    public IReadOnlyList<ApiDevices> Devices => List<ApiDevices>("Devices");
    public ApiDisk? Disk => Child<ApiDisk>("Disk");
    public ApiMemory? Memory => Child<ApiMemory>("Memory");
    public IReadOnlyList<ApiNetwork> Networks => List<ApiNetwork>("Networks");
}

public sealed class ApiCpu : ApiObject
{
    public long CpuShares => Json.Number("CpuShares");
}

public sealed class ApiMemory : ApiObject
{
    public long MemoryMaxMb => Json.Number("MemoryMaxMB");
    public long MemoryMb => Json.Number("MemoryMB");
}

public sealed class ApiDisk : ApiObject
{
    public long DiskMb => Json.Number("DiskMB");
}

public sealed class ApiNetwork : ApiObject
{
    public IReadOnlyList<ApiPort> DynamicPorts => List<ApiPort>("DynamicPorts");
    public string Ip => Json.Text("IP");
    public string Mode => Json.Text("Mode");
    public IReadOnlyList<ApiPort> ReservedPorts => List<ApiPort>("ReservedPorts");
}

public sealed class ApiPort : ApiObject
{
    public string HostIp => Json.Text("HostIP");
    public string Label => Json.Text("Label");
    public long To => Json.Number("To");
    public long Value => Json.Number("Value");
}

public sealed class ApiCheckResult : ApiObject
{
    public string Check => Json.Text("Check");
    public string Mode => Json.Text("Mode");
    public string Output => Json.Text("Output");
    public string Service => Json.Text("Service");
    public string Status => Json.Text("Status");
    public long StatusCode => Json.Number("StatusCode");
    public string Task => Json.Text("Task");
    public long Timestamp => Json.Number("Timestamp");
}

public sealed class ApiFile : ApiObject
{
    public string FileMode => Json.Text("FileMode");
    public bool IsDir => Json.Flag("IsDir");
    public DateTimeOffset? ModTime => Json.Time("ModTime");
    public string Name => Json.Text("Name");
    public long Size => Json.Number("Size");
}

public sealed class ApiKeptLogs : ApiObject
{
    public string NodeId => Json.Text("NodeID");
    public IReadOnlyList<string> Tasks => Texts("Tasks");
}

public sealed class ApiLogSearch : ApiObject
{
    public IReadOnlyList<ApiLogLine> Lines => List<ApiLogLine>("Lines");
    public IReadOnlyList<string> Missing => Texts("Missing");
    public long Omitted => Json.Number("Omitted");
}

public sealed class ApiLogLine : ApiObject
{
    public string Allocation => Json.Text("Allocation");
    public string Instance => Json.Text("Instance");
    public string Task => Json.Text("Task");
    public string Text => Json.Text("Text");
    public DateTimeOffset? Time => Json.Time("Time");
}

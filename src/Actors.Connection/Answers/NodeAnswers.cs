namespace Actors.Connection.Answers;

public sealed class ApiNode : ApiObject
{
    public string Address => Json.Text("Address");
    public TextMap Attributes => TextMap("Attributes");
    public string ClockOffset => Json.Text("ClockOffset");
    public string CopiedTo => Json.Text("CopiedTo");
    public ApiMap<ApiCsiInstance> CsiControllerPlugins => Map<ApiCsiInstance>("CSIControllerPlugins");
    public ApiMap<ApiCsiInstance> CsiNodePlugins => Map<ApiCsiInstance>("CSINodePlugins");
    public string Datacenter => Json.Text("Datacenter");
    public bool Drain => Json.Flag("Drain");
    public ApiDrain? DrainStrategy => Child<ApiDrain>("DrainStrategy");
    public ApiMap<ApiDriver> Drivers => Map<ApiDriver>("Drivers");
    public IReadOnlyList<ApiNodeEvent> Events => List<ApiNodeEvent>("Events");
    public ApiMap<ApiNodeVolume> HostVolumes => Map<ApiNodeVolume>("HostVolumes");
    public string Id => Json.Text("ID");
    public ApiLastDrain? LastDrain => Child<ApiLastDrain>("LastDrain");
    public TextMap Meta => TextMap("Meta");
    public string Name => Json.Text("Name");
    public string NodeClass => Json.Text("NodeClass");
    public string NodePool => Json.Text("NodePool");
    public ApiResources? NodeResources => Child<ApiResources>("NodeResources");
    public ApiResources? ReservedResources => Child<ApiResources>("ReservedResources");
    public string SchedulingEligibility => Json.Text("SchedulingEligibility");
    public string Status => Json.Text("Status");
    public string StatusDescription => Json.Text("StatusDescription");
    public string Version => Json.Text("Version");
}

public sealed class ApiDriver : ApiObject
{
    public bool Detected => Json.Flag("Detected");
    public string HealthDescription => Json.Text("HealthDescription");
    public bool Healthy => Json.Flag("Healthy");
    public DateTimeOffset? UpdateTime => Json.Time("UpdateTime");
}

public sealed class ApiNodeVolume : ApiObject
{
    public string Id => Json.Text("ID");
    public string Path => Json.Text("Path");
}

public sealed class ApiDrain : ApiObject
{
    public string ForceDeadline => Json.Text("ForceDeadline");
}

public sealed class ApiLastDrain : ApiObject
{
    public string Status => Json.Text("Status");
}

public sealed class ApiNodeEvent : ApiObject
{
    public TextMap Details => TextMap("Details");
    public string Message => Json.Text("Message");
    public string Subsystem => Json.Text("Subsystem");
    public DateTimeOffset? Timestamp => Json.Time("Timestamp");
}

public sealed class ApiNodeAdvice : ApiObject
{
    public IReadOnlyList<ApiPoolAdvice> Pools => List<ApiPoolAdvice>("Pools");
}

public sealed class ApiPoolAdvice : ApiObject
{
    public IReadOnlyList<string> History => Texts("History");
    public IReadOnlyList<string> Text => Texts("Text");
}

public sealed class ApiRebalancing : ApiObject
{
    public IReadOnlyList<ApiMove> Kept => List<ApiMove>("Kept");
    public IReadOnlyList<ApiMove> Moves => List<ApiMove>("Moves");
    public IReadOnlyList<ApiMove> Planned => List<ApiMove>("Planned");
}

public sealed class ApiMove : ApiObject
{
    public string AllocId => Json.Text("AllocID");
    public string From => Json.Text("From");
    public bool HasFailed => Json.Text("Status") == "failed";
    public bool IsRunning => Json.Text("Status") == "running";
    public string Reason => Json.Text("Reason");
    public string To => Json.Text("To");

    /// <summary>The instance, with its namespace unless that is the default.</summary>
    public string Subject => Json.Text("Namespace") is not Contracts.JobId.DefaultNamespace and var home ? $"{Json.Text("Name")} in {home}" : Json.Text("Name");

    public string Progress => Json.Text("Status") switch
    {
        "running" => $"Moving {Subject} from {From} to {To}",
        "failed" => $"{Subject} could not move to {To}, because {Reason}",
        _ => $"{Subject} is healthy on {To}",
    };
}

public sealed class ApiDiagnosis : ApiObject
{
    public IReadOnlyList<ApiFinding> Findings => List<ApiFinding>("Findings");

    /// <summary>The findings by their cause.</summary>
    public IReadOnlyList<ApiFinding> Grouped => List<ApiFinding>("Grouped");

    public long? Nodes => OptionalNumber("Nodes");
    public long? Omitted => OptionalNumber("Omitted");
}

public sealed class ApiMesh : ApiObject
{
    public IReadOnlyList<ApiOutsideMesh> Outside => List<ApiOutsideMesh>("Outside");
    public IReadOnlyList<string> Problems => Texts("Problems");
}

public sealed class ApiOutsideMesh : ApiObject
{
    public string Group => Json.Text("Group");
    public string Id => Json.Text("ID");
    public string Job => Json.Text("Job");
    public string Namespace => Json.Text("Namespace");
}

public sealed class ApiFinding : ApiObject
{
    public string Advice => Json.Text("Advice");
    public bool IsNote => Json.Text("Severity") == "note";
    public bool IsProblem => Json.Flag("IsProblem");
    public bool IsWarning => Json.Text("Severity") == "warning";
    public string JobId => Json.Text("JobID");
    public string Line => Json.Text("Line");
    public string Namespace => Json.Text("Namespace");
    public IReadOnlyList<ApiFinding> Symptoms => List<ApiFinding>("Symptoms");
    public string Text => Json.Text("Text");
}

public sealed class ApiNodeMeta : ApiObject
{
    public ApiMap<string?> All => Values("Meta");
    public ApiMap<string?> Dynamic => Values("Dynamic");
    public ApiMap<string?> Static => Values("Static");

    // A key that was unset has the value null.
    private ApiMap<string?> Values(string name) => new(Member(name), value => value.GetString());
}

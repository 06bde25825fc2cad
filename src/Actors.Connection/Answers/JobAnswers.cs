using System.Text.Json;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;

namespace Actors.Connection.Answers;

/// <summary>A job, or its entry in a list.</summary>
public sealed class ApiJob : ApiObject
{
    public long CreateIndex => Json.Number("CreateIndex");
    public IReadOnlyList<string> Datacenters => Texts("Datacenters");
    public bool Dispatched => Json.Flag("Dispatched");

    /// <summary>Whether a step of this workflow has failed. Only the entries of job lists report it.</summary>
    public bool HasFailedStep => Json.Flag("HasFailedStep");

    public string Id => Json.Text("ID");
    public long JobModifyIndex => Json.Number("JobModifyIndex");
    public ApiJobSummary? JobSummary => Child<ApiJobSummary>("JobSummary");
    public string Name => Json.Text("Name");
    public string Namespace => Json.Text("Namespace");
    public string NodePool => Json.Text("NodePool");
    public ApiParameters? ParameterizedJob => Child<ApiParameters>("ParameterizedJob");
    public string ParentId => Json.Text("ParentID");
    public ApiPeriodic? Periodic => Child<ApiPeriodic>("Periodic");
    public long? Priority => OptionalNumber("Priority");
    public bool Stable => Json.Flag("Stable");
    public string Status => Json.Text("Status");
    public bool Stop => Json.Flag("Stop");
    public DateTimeOffset? SubmitTime => Json.Time("SubmitTime");
    public IReadOnlyList<ApiGroup> TaskGroups => List<ApiGroup>("TaskGroups");
    public string Type => Json.Text("Type");
    public long Version => Json.Number("Version");
    public ApiVersionTag? VersionTag => Child<ApiVersionTag>("VersionTag");

    /// <summary>The whole definition. This starts the serializer, which the properties avoid.</summary>
    public Job ToJob() => Json.Deserialize(JobJson.Default.Job)!;
}

public sealed class ApiPeriodic : ApiObject;

public sealed class ApiParameters : ApiObject
{
    public IReadOnlyList<string> MetaOptional => Texts("MetaOptional");
    public IReadOnlyList<string> MetaRequired => Texts("MetaRequired");
    public string Payload => Json.Text("Payload");
}

public sealed class ApiVersionTag : ApiObject
{
    public string Description => Json.Text("Description");
    public string Name => Json.Text("Name");
}

public sealed class ApiGroup : ApiObject
{
    public long Count => Json.Number("Count");
    public string Name => Json.Text("Name");
    public IReadOnlyList<ApiService> Services => List<ApiService>("Services");
    public IReadOnlyList<ApiTask> Tasks => List<ApiTask>("Tasks");
    public ApiUpdate? Update => Child<ApiUpdate>("Update");
}

public sealed class ApiUpdate : ApiObject
{
    public string HealthCheck => Json.Text("HealthCheck");
    public long MinHealthyTime => Json.Number("MinHealthyTime");
}

public sealed class ApiTask : ApiObject
{
    public TextMap Config => TextMap("Config");
    public string Driver => Json.Text("Driver");
    public ApiLifecycle? Lifecycle => Child<ApiLifecycle>("Lifecycle");
    public TextMap Meta => TextMap("Meta");
    public string Name => Json.Text("Name");
    public IReadOnlyList<ApiService> Services => List<ApiService>("Services");
}

public sealed class ApiLifecycle : ApiObject
{
    public string Hook => Json.Text("Hook");
    public bool Sidecar => Json.Flag("Sidecar");
}

public sealed class ApiService : ApiObject
{
    public IReadOnlyList<ApiCheck> Checks => List<ApiCheck>("Checks");
    public string PortLabel => Json.Text("PortLabel");
}

public sealed class ApiCheck : ApiObject
{
    public string Name => Json.Text("Name");
    public string Path => Json.Text("Path");
    public string PortLabel => Json.Text("PortLabel");
    public string Type => Json.Text("Type");
}

public sealed class ApiJobSummary : ApiObject
{
    public ApiChildren? Children => Child<ApiChildren>("Children");
    public ApiMap<ApiGroupSummary> Summary => Map<ApiGroupSummary>("Summary");
}

public sealed class ApiGroupSummary : ApiObject
{
    public long Complete => Json.Number("Complete");
    public long Failed => Json.Number("Failed");
    public long Lost => Json.Number("Lost");
    public long Queued => Json.Number("Queued");
    public long Running => Json.Number("Running");
    public long Starting => Json.Number("Starting");
    public long Unknown => Json.Number("Unknown");
}

public sealed class ApiChildren : ApiObject
{
    public long Dead => Json.Number("Dead");
    public long Pending => Json.Number("Pending");
    public long Running => Json.Number("Running");
}

public sealed class ApiGroupHealth : ApiObject
{
    public IReadOnlyList<string> Allocations => Texts("Allocations");
    public string Group => Json.Text("Group");
    public long Healthy => Json.Number("Healthy");
    public bool IsFailing => Status is "degraded" or "down";
    public string JobId => Json.Text("JobID");
    public string Namespace => Json.Text("Namespace");
    public string Reason => Json.Text("Reason");
    public string Status => Json.Text("Status");
    public string Text => Json.Text("Text");
    public long Wanted => Json.Number("Wanted");
}

public sealed class ApiLostAllocation : ApiObject
{
    public string Group => Json.Text("Group");
    public bool HandsOver => Json.Flag("HandsOver");
    public bool HasData => Json.Flag("HasData");
    public bool HasStandby => Json.Flag("HasStandby");
    public string Id => Json.Text("ID");
    public bool IsBatch => Json.Flag("IsBatch");
    public bool IsFinished => Json.Flag("IsFinished");
    public bool IsReplaced => Json.Flag("IsReplaced");
    public string Job => Json.Text("Job");
    public string Namespace => Json.Text("Namespace");
    public long Others => Json.Number("Others");
    public bool UsesPreviousVariables => Json.Flag("UsesPreviousVariables");
}

public sealed class ApiWakeAnswer : ApiObject
{
    public IReadOnlyList<string> Starting => Texts("Starting");
}

public sealed class ApiSubmission : ApiObject
{
    public string Commit => Json.Text("Commit");
    public IReadOnlyList<string> EarlierCommits => Texts("EarlierCommits");
    public string Format => Json.Text("Format");
    public string Source => Json.Text("Source");
    public string SubmittedBy => Json.Text("SubmittedBy");

    /// <summary>Keeps the source and its variables, and leaves out the commit and the author.</summary>
    public JobSubmission ToSubmission() => new()
    {
        Source = Source,
        Format = Format,
        VariableFlags = TextMap("VariableFlags").Select(flag => KeyValuePair.Create(flag.Name, flag.Value)).ToEquatableMap(),
        Variables = Json.Text("Variables"),
    };
}

public sealed class ApiJobVersions : ApiObject
{
    public IReadOnlyList<ApiDiff> Diffs => List<ApiDiff>("Diffs");
    public IReadOnlyList<ApiJob> Versions => List<ApiJob>("Versions");
}

public sealed class ApiScaleStatus : ApiObject
{
    public ApiMap<ApiGroupScale> TaskGroups => Map<ApiGroupScale>("TaskGroups");
}

public sealed class ApiGroupScale : ApiObject
{
    public IReadOnlyList<ApiScalingEvent> Events => List<ApiScalingEvent>("Events");
}

public sealed class ApiScalingEvent : ApiObject
{
    public long? Count => OptionalNumber("Count");
    public bool Error => Json.Flag("Error");
    public string EvalId => Json.Text("EvalID");
    public string Message => Json.Text("Message");
    public long? PreviousCount => OptionalNumber("PreviousCount");
    public DateTimeOffset? Time => Json.Time("Time");
}

public sealed class ApiScalingPolicy : ApiObject
{
    public bool Enabled => Json.Flag("Enabled");
    public string Id => Json.Text("ID");
    public long? Max => OptionalNumber("Max");
    public long? Min => OptionalNumber("Min");
    public JsonElement? Policy => Json.Child("Policy");
    public TextMap Target => TextMap("Target");
    public string Type => Json.Text("Type");
}

namespace Actors.Connection.Answers;

/// <summary>The answer to a command that changes a job, an allocation or a deployment.</summary>
public sealed class ApiChange : ApiObject
{
    public string DispatchedJobId => Json.Text("DispatchedJobID");
    public string EvalId => Json.Text("EvalID");
    public long JobModifyIndex => Json.Number("JobModifyIndex");
    public string NoEffect => Json.Text("NoEffect");
    public long? RevertedJobVersion => OptionalNumber("RevertedJobVersion");
    public IEnumerable<string> Warnings => Bullets("Warnings");
}

public sealed class ApiPlan : ApiObject
{
    public ApiPlanAnnotations? Annotations => Child<ApiPlanAnnotations>("Annotations");
    public ApiDiff? Diff => Child<ApiDiff>("Diff");
    public ApiMap<ApiPlacement> Failed => Map<ApiPlacement>("Failed");
    public ApiMap<ApiPlacement> FailedGroups => Map<ApiPlacement>("FailedTGAllocs");
    public long JobModifyIndex => Json.Number("JobModifyIndex");
    public DateTimeOffset? NextPeriodicLaunch => Json.Time("NextPeriodicLaunch");
    public IReadOnlyList<string> Sizing => Texts("Sizing");
    public IReadOnlyList<string> SinglePoints => Texts("SinglePoints");
    public IReadOnlyList<ApiFileNotice> UnsavedFiles => List<ApiFileNotice>("UnsavedFiles");
    public IEnumerable<string> Warnings => Bullets("Warnings");
}

/// <summary>What becomes of files outside of volumes. Without volumes that get them, it is a warning.</summary>
public sealed class ApiFileNotice : ApiObject
{
    public string DatabaseGroup => Json.Text("DatabaseGroup");
    public string NodeId => Json.Text("NodeID");
    public string NodeName => Json.Text("NodeName");
    public string Text => Json.Text("Text");
    public IReadOnlyList<string> Volumes => Texts("Volumes");
}

public sealed class ApiPlanAnnotations : ApiObject
{
    public ApiMap<ApiGroupUpdates> GroupUpdates => Map<ApiGroupUpdates>("DesiredTGUpdates");
    public IReadOnlyList<ApiAllocation> PreemptedAllocs => List<ApiAllocation>("PreemptedAllocs");
}

public sealed class ApiGroupUpdates : ApiObject
{
    public long Canary => Json.Number("Canary");
    public long DestructiveUpdate => Json.Number("DestructiveUpdate");
    public long Ignore => Json.Number("Ignore");
    public long InPlaceUpdate => Json.Number("InPlaceUpdate");
    public long Migrate => Json.Number("Migrate");
    public long Place => Json.Number("Place");
    public long Preemptions => Json.Number("Preemptions");
    public long Stop => Json.Number("Stop");
}

/// <summary>What differs in a job, a group, a task, a block or a field.</summary>
public sealed class ApiDiff : ApiObject
{
    public IReadOnlyList<string> Annotations => Texts("Annotations");
    public IReadOnlyList<ApiDiff> Fields => List<ApiDiff>("Fields");
    public string Id => Json.Text("ID");
    public string Name => Json.Text("Name");
    public string New => Json.Text("New");
    public IReadOnlyList<ApiDiff> Objects => List<ApiDiff>("Objects");
    public string Old => Json.Text("Old");
    public IReadOnlyList<ApiDiff> TaskGroups => List<ApiDiff>("TaskGroups");
    public IReadOnlyList<ApiDiff> Tasks => List<ApiDiff>("Tasks");
    public string Type => Json.Text("Type");
    public ApiMap<double> Updates => Numbers("Updates");
}

public sealed class ApiEvaluation : ApiObject
{
    public string BlockedEval => Json.Text("BlockedEval");
    public long CreateIndex => Json.Number("CreateIndex");
    public DateTimeOffset? CreateTime => Json.Time("CreateTime");
    public string DeploymentId => Json.Text("DeploymentID");
    public ApiMap<ApiPlacement> FailedGroups => Map<ApiPlacement>("FailedTGAllocs");
    public string Id => Json.Text("ID");
    public string JobId => Json.Text("JobID");
    public DateTimeOffset? ModifyTime => Json.Time("ModifyTime");
    public string Namespace => Json.Text("Namespace");
    public string NextEval => Json.Text("NextEval");
    public string NodeId => Json.Text("NodeID");
    public string PreviousEval => Json.Text("PreviousEval");
    public long? Priority => OptionalNumber("Priority");
    public string Status => Json.Text("Status");
    public string StatusDescription => Json.Text("StatusDescription");
    public string TriggeredBy => Json.Text("TriggeredBy");
    public string Type => Json.Text("Type");
    public DateTimeOffset? WaitUntil => Json.Time("WaitUntil");
}

/// <summary>What the scheduler saw when it searched a node for a group.</summary>
public sealed class ApiPlacement : ApiObject
{
    public ApiMap<double> ClassExhausted => Numbers("ClassExhausted");
    public ApiMap<double> ClassFiltered => Numbers("ClassFiltered");
    public long CoalescedFailures => Json.Number("CoalescedFailures");
    public ApiMap<double> ConstraintFiltered => Numbers("ConstraintFiltered");
    public ApiMap<double> DimensionExhausted => Numbers("DimensionExhausted");
    public ApiMap<double> NodesAvailable => Numbers("NodesAvailable");
    public long NodesEvaluated => Json.Number("NodesEvaluated");
    public long NodesExhausted => Json.Number("NodesExhausted");
    public IReadOnlyList<string> QuotaExhausted => Texts("QuotaExhausted");
    public IReadOnlyList<ApiNodeScore> ScoreMetaData => List<ApiNodeScore>("ScoreMetaData");

    /// <summary>An explanation has this number, and Nomad's metric has one less.</summary>
    public long Unplaced => OptionalNumber("Unplaced") ?? CoalescedFailures + 1;

    public IReadOnlyList<ApiVerdict> Verdicts => List<ApiVerdict>("Verdicts");
}

public sealed class ApiVerdict : ApiObject
{
    public string Remedy => Json.Text("Remedy");
    public string Text => Json.Text("Text");
}

public sealed class ApiNodeScore : ApiObject
{
    public string Check => Json.Text("Check");
    public string Had => Json.Text("Had");
    public string Needed => Json.Text("Needed");
    public string NodeId => Json.Text("NodeID");
    public string NodeName => Json.Text("NodeName");
    public double? NormScore => Json.Child("NormScore")?.GetDouble();
    public ApiMap<double> Scores => Numbers("Scores");
}

public sealed class ApiExplanation : ApiObject
{
    public IReadOnlyList<ApiLostAllocation> Allocations => List<ApiLostAllocation>("Allocations");

    /// <summary>Why the job's latest version needs new allocations, by group.</summary>
    public TextMap DestructiveUpdates => TextMap("DestructiveUpdates");

    public ApiMap<ApiPlacement> Failed => Map<ApiPlacement>("Failed");
    public bool HasManagedRecords => Json.Flag("HasManagedRecords");
    public IReadOnlyList<string> Hosts => Texts("Hosts");
    public ApiMap<ApiList<ApiNodeScore>> Nodes => new(Member("Nodes"), nodes => new(nodes));
    public long? QueuePosition => OptionalNumber("QueuePosition");
    public IReadOnlyList<ApiStep> Steps => List<ApiStep>("Steps");
    public IReadOnlyList<string> Text => Texts("Text");
    public IReadOnlyList<string> Unplaced => Texts("Unplaced");
}

public sealed class ApiStep : ApiObject
{
    public IReadOnlyList<string> After => Texts("After");
    public long Complete => Json.Number("Complete");
    public DateTimeOffset? FinishedAt => Json.Time("FinishedAt");
    public string Name => Json.Text("Name");
    public DateTimeOffset? StartedAt => Json.Time("StartedAt");
    public string State => Json.Text("State");
    public long Wanted => Json.Number("Wanted");
}

public sealed class ApiDeployment : ApiObject
{
    public string Id => Json.Text("ID");
    public string JobId => Json.Text("JobID");
    public long JobVersion => Json.Number("JobVersion");
    public long ModifyIndex => Json.Number("ModifyIndex");
    public string Namespace => Json.Text("Namespace");
    public string Status => Json.Text("Status");
    public string StatusDescription => Json.Text("StatusDescription");
    public string StatusDetails => Json.Text("StatusDetails");
    public ApiMap<ApiDeploymentGroup> TaskGroups => Map<ApiDeploymentGroup>("TaskGroups");
}

public sealed class ApiDeploymentGroup : ApiObject
{
    public bool AutoRevert => Json.Flag("AutoRevert");
    public long DesiredCanaries => Json.Number("DesiredCanaries");
    public long DesiredTotal => Json.Number("DesiredTotal");
    public long HealthyAllocs => Json.Number("HealthyAllocs");
    public long PlacedAllocs => Json.Number("PlacedAllocs");
    public bool Promoted => Json.Flag("Promoted");
    public DateTimeOffset? RequireProgressBy => Json.Time("RequireProgressBy");
    public long UnhealthyAllocs => Json.Number("UnhealthyAllocs");
}

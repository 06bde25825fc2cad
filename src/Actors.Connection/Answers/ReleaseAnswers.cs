namespace Actors.Connection.Answers;

public sealed class ApiRelease : ApiObject
{
    public bool Archives => Json.Flag("Archives");
    public bool Standbys => Json.Flag("Standbys");
    public bool FileStandbys => Json.Flag("FileStandbys");
    public bool LacksVariable => Json.Flag("LacksVariable");
    public string Finding => Json.Text("Finding");
    public bool IsMarking => Json.Flag("IsMarking");
    public IReadOnlyList<string> MarkedVolumes => Texts("MarkedVolumes");
    public IReadOnlyList<string> MarkedMigrations => Texts("MarkedMigrations");
    public string MarkProblem => Json.Text("MarkProblem");
    public string SchemaNote => Json.Text("SchemaNote");
    public string SeedBackups => Json.Text("SeedBackups");
    public string SeedObstacle => Json.Text("SeedObstacle");
    public IReadOnlyList<string> UndoneCommits => Texts("UndoneCommits");
    public string UndoStep => Json.Text("UndoStep");
    public string Verdict => Json.Text("Verdict");

    public bool HasFailed => Verdict is "Failing" or "RolledBack";
    public bool IsUndoing => UndoStep is not ("" or "Done" or "Failed");
}

public sealed class ApiChangePlan : ApiObject
{
    public IReadOnlyList<ApiChangePlanLine> Lines => List<ApiChangePlanLine>("Lines");
    public string ChangeId => Json.Text("ChangeID");
    public IReadOnlyList<string> MissingRules => Texts("MissingRules");
    public string Obstacle => Json.Text("Obstacle");
    public long Version => Json.Number("Version");
}

public sealed class ApiChangePlanLine : ApiObject
{
    public string Text => Json.Text("Text");
    public string Topic => Json.Text("Topic");
}

/// <summary>A change that the region records and carries out.</summary>
public sealed class ApiAppChange : ApiObject
{
    public string Author => Json.Text("Author");
    public DateTimeOffset? Deadline => Json.Time("Deadline");
    public string Description => Json.Text("Description");
    public string Id => Json.Text("ID");
    public bool IsRunning => Json.Flag("IsRunning");
    public string Kind => Json.Text("Kind");
    public string Phase => Json.Text("Phase");
    public string Problem => Json.Text("Problem");
    public DateTimeOffset? StartedAt => Json.Time("StartedAt");

    public bool HasFailed => Phase == "Failed";
    public string Summary => Problem.Length == 0 ? $"{Description}." : $"{Description}. {Problem}.";
}

/// <summary>What belongs to the application of a job.</summary>
public sealed class ApiAppParts : ApiObject
{
    public IReadOnlyList<string> Variables => Texts("Variables");
    public IReadOnlyList<ApiAppVolume> Volumes => List<ApiAppVolume>("Volumes");
}

public sealed class ApiAppVolume : ApiVolume
{
    public string OperationId => Json.Text("OperationID");
}

public sealed class ApiDeletedVolume : ApiVolume
{
    public DateTimeOffset? DeletedAt => Json.Time("DeletedAt");
    public string NodeName => Json.Text("NodeName");
}

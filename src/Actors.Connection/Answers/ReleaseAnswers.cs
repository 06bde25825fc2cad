namespace Actors.Connection.Answers;

public sealed class ApiRelease : ApiObject
{
    public bool Archives => Json.Flag("Archives");
    public bool Standbys => Json.Flag("Standbys");
    public string Finding => Json.Text("Finding");
    public bool IsMarking => Json.Flag("IsMarking");
    public IReadOnlyList<string> MarkedVolumes => Texts("MarkedVolumes");
    public string MarkProblem => Json.Text("MarkProblem");
    public string SchemaNote => Json.Text("SchemaNote");
    public IReadOnlyList<string> UndoneCommits => Texts("UndoneCommits");
    public string UndoProblem => Json.Text("UndoProblem");
    public string UndoStep => Json.Text("UndoStep");
    public string Verdict => Json.Text("Verdict");

    public bool HasFailed => Verdict is "Failing" or "RolledBack";
    public bool IsUndoing => UndoStep is not ("" or "Done" or "Failed");
}

public sealed class ApiUndo : ApiObject
{
    public IReadOnlyList<ApiUndoLine> Lines => List<ApiUndoLine>("Lines");
    public string Obstacle => Json.Text("Obstacle");
    public long Version => Json.Number("Version");
}

public sealed class ApiUndoLine : ApiObject
{
    public string Text => Json.Text("Text");
    public string Topic => Json.Text("Topic");
}

/// <summary>What belongs to the application of a job.</summary>
public sealed class ApiAppParts : ApiObject
{
    public IReadOnlyList<string> Certificates => Texts("Certificates");
    public IReadOnlyList<string> Images => Texts("Images");
    public IReadOnlyList<string> Variables => Texts("Variables");
    public IReadOnlyList<ApiAppVolume> Volumes => List<ApiAppVolume>("Volumes");
}

public sealed class ApiAppVolume : ApiVolume
{
    public bool CanBackUp => Json.Flag("CanBackUp");
    public bool HasBackup => Json.Flag("HasBackup");
    public string NodeName => Json.Text("NodeName");
    public string OperationId => Json.Text("OperationID");
}

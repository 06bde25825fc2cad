namespace Actors.Connection.Answers;

public sealed class ApiKeptFiles : ApiObject
{
    public IReadOnlyList<ApiKeptRun> Runs => List<ApiKeptRun>("Runs");
    public IReadOnlyList<string> Warnings => Texts("Warnings");
}

public sealed class ApiKeptRun : ApiObject
{
    public long Bytes => Json.Number("Bytes");
    public DateTimeOffset? EndedAt => Json.Time("EndedAt");
    public string Id => Json.Text("ID");
    public string NodeName => Json.Text("NodeName");
    public IReadOnlyList<string> Paths => Texts("Paths");
    public string Status => Json.Text("Status");
    public string Task => Json.Text("Task");
}

public sealed class ApiRestoredFiles : ApiObject
{
    public string AllocationId => Json.Text("AllocID");
    public long Files => Json.Number("Files");
    public long InVolumes => Json.Number("InVolumes");
}

namespace Actors.Connection.Answers;

public sealed class ApiDatabaseCheck : ApiObject
{
    public IReadOnlyList<ApiDatabaseFit> Databases => List<ApiDatabaseFit>("Databases");
    public bool IsComplete => Json.Flag("IsComplete");
}

public sealed class ApiDatabaseFit : ApiObject
{
    public string Files => Json.Text("Files");
    public string Image => Json.Text("Image");
    public bool IsPinned => Json.Flag("IsPinned");
    public bool Opens => Json.Flag("Opens");
    public string Program => Json.Text("Program");
    public bool SortsDifferently => Json.Flag("SortsDifferently");
    public string Task => Json.Text("Task");
    public string Volume => Json.Text("Volume");
}

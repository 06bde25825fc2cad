namespace Actors.Connection.Answers;

/// <summary>Devices of one model, as a node has them, a task holds them, or their statistics show them.</summary>
public sealed class ApiDevices : ApiObject
{
    public ApiMap<ApiDeviceAttribute> Attributes => Map<ApiDeviceAttribute>("Attributes");
    public IReadOnlyList<string> DeviceIds => Texts("DeviceIDs");
    public IReadOnlyList<ApiDeviceInstance> Instances => List<ApiDeviceInstance>("Instances");
    public ApiMap<ApiDeviceUsage> InstanceStats => Map<ApiDeviceUsage>("InstanceStats");
    public long MemoryMb => Json.Number("MemoryMB");
    public string Name => Json.Text("Name");
    public bool Shared => Json.Flag("Shared");
    public long Shares => Json.Number("Shares");
    public string Type => Json.Text("Type");
    public string Vendor => Json.Text("Vendor");
}

public sealed class ApiDeviceAttribute : ApiObject
{
    public string Text => Json.Text("String");
}

public sealed class ApiDeviceInstance : ApiObject
{
    public string HealthDescription => Json.Text("HealthDescription");
    public bool Healthy => Json.Flag("Healthy");
    public string Id => Json.Text("ID");
}

public sealed class ApiDeviceUsage : ApiObject
{
    public ApiDeviceValues? Stats => Child<ApiDeviceValues>("Stats");
}

public sealed class ApiDeviceValues : ApiObject
{
    public ApiMap<ApiDeviceValue> Attributes => Map<ApiDeviceValue>("Attributes");
}

public sealed class ApiDeviceValue : ApiObject
{
    public string? Total => FirstOf("IntDenominatorVal", "FloatDenominatorVal");
    public string Unit => Json.Text("Unit");
    public string? Value => FirstOf("IntNumeratorVal", "FloatNumeratorVal", "StringVal", "BoolVal");

    private string? FirstOf(params string[] names) => names.Select(name => Json.Child(name)?.Show()).FirstOrDefault(text => text is not null);
}

namespace Actors.Connection.Answers;

public sealed class ApiRegionUsage : ApiObject
{
    public ApiList<ApiConsumer> Jobs => List<ApiConsumer>("Jobs");
    public ApiList<ApiConsumer> Nodes => List<ApiConsumer>("Nodes");
    public DateTimeOffset? Time => Json.Time("Time");
}

/// <summary>A job or a node.</summary>
public sealed class ApiConsumer : ApiObject
{
    public long CpuMhz => Json.Number("CpuMhz");
    public string Id => Json.Text("ID");
    public long MemoryMb => Json.Number("MemoryMb");
    public string Name => Json.Text("Name");
    public string Namespace => Json.Text("Namespace");
    public ApiUsageValues Values => new() { Json = Member("Values") };
}

public sealed class ApiUsageValues : ApiObject
{
    public double? CpuMhz => Measured("CpuMhz");
    public double? CpuReservedMhz => Measured("CpuReservedMhz");
    public double? DiskPercent => Measured("DiskPercent");
    public double? Errors => Measured("Errors");
    public double? Instances => Measured("Instances");
    public double? LatencyMs => Measured("LatencyMs");
    public double? MemoryMb => Measured("MemoryMb");
    public double? MemoryReservedMb => Measured("MemoryReservedMb");
    public double? Requests => Measured("Requests");

    private double? Measured(string name) => Json.Child(name) is null ? null : Json.Real(name);
}

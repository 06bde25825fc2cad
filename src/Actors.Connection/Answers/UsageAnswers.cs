namespace Actors.Connection.Answers;

public sealed class ApiAllocationUsage : ApiObject
{
    public ApiMap<ApiTaskUsage> Tasks => Map<ApiTaskUsage>("Tasks");
}

public sealed class ApiTaskUsage : ApiObject
{
    public ApiResourceUsage? ResourceUsage => Child<ApiResourceUsage>("ResourceUsage");
}

public sealed class ApiResourceUsage : ApiObject
{
    public ApiCpuUsage? CpuStats => Child<ApiCpuUsage>("CpuStats");
    public ApiMemoryUsage? MemoryStats => Child<ApiMemoryUsage>("MemoryStats");
}

public sealed class ApiCpuUsage : ApiObject
{
    public double Percent => Json.Real("Percent");
    public double TotalTicks => Json.Real("TotalTicks");
}

public sealed class ApiMemoryUsage : ApiObject
{
    public long Cache => Json.Number("Cache");
    public long Rss => Json.Number("RSS");
    public long Usage => Json.Number("Usage");
}

public sealed class ApiHostUsage : ApiObject
{
    public IReadOnlyList<ApiHostCore> Cpu => List<ApiHostCore>("CPU");
    public double CpuTicksConsumed => Json.Real("CPUTicksConsumed");
    public IReadOnlyList<ApiDevices> DeviceStats => List<ApiDevices>("DeviceStats");
    public IReadOnlyList<ApiHostDisk> DiskStats => List<ApiHostDisk>("DiskStats");
    public ApiHostMemory? Memory => Child<ApiHostMemory>("Memory");
    public long Uptime => Json.Number("Uptime");
}

public sealed class ApiHostMemory : ApiObject
{
    public long Total => Json.Number("Total");
    public long Used => Json.Number("Used");
}

public sealed class ApiHostCore : ApiObject
{
    public string Cpu => Json.Text("CPU");
    public double Idle => Json.Real("Idle");
    public double System => Json.Real("System");
    public double User => Json.Real("User");
}

public sealed class ApiHostDisk : ApiObject
{
    public long Available => Json.Number("Available");
    public double InodesUsedPercent => Json.Real("InodesUsedPercent");
    public string Mountpoint => Json.Text("Mountpoint");
    public long Size => Json.Number("Size");
    public long Used => Json.Number("Used");
    public double UsedPercent => Json.Real("UsedPercent");
}

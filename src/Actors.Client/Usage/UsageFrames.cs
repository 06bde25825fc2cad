using System.Runtime.InteropServices;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Ingress;
using Google.Protobuf;

namespace Actors.Client.Usage;

internal readonly record struct MeasuredTask(AllocationId Allocation, string Name, double CpuPercent, double MemoryMb);

/// <summary>Writes measurements in the client link's format.</summary>
internal static class UsageFrames
{
    public static UsageReport ReportOf(IReadOnlyCollection<MeasuredTask> tasks)
    {
        var names = tasks.Select(task => task.Name).Distinct().ToList();
        TaskSample[] samples = [.. tasks.Select(t => new TaskSample(t.Allocation.Value, names.IndexOf(t.Name), (float)t.CpuPercent, (float)t.MemoryMb))];
        return new UsageReport { TaskNames = { names }, Tasks = ByteString.CopyFrom(MemoryMarshal.AsBytes(samples.AsSpan())) };
    }

    public static ServiceReport ReportOf(ServiceTraffic traffic) => new()
    {
        Service = NameOf(traffic.Service),
        Requests = traffic.Requests,
        Errors = traffic.Errors,
        Open = traffic.Open,
        Latencies = { traffic.Latencies },
    };

    public static ServiceName NameOf(JobService service) => new() { Namespace = service.Namespace, JobId = service.Job, Name = service.Name };
}

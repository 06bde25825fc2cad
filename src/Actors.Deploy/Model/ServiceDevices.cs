using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.JobSpec;

namespace Actors.Deploy.Model;

/// <summary>Turns <c>gpu</c> and <c>devices</c> of a service into the device requests of its task.</summary>
internal static class ServiceDevices
{
    // Many machines with a graphics card also have a small GPU in their processor.
    private static readonly RequestedDevice AnyGpu = new()
    {
        Name = GpuMeta.Type,
        Affinities = [new Affinity { LeftTarget = "${device.vendor}", Operand = Operands.Equal, RightTarget = GpuMeta.Nvidia }],
    };

    /// <summary>A service with a device stops before its new version starts, which could otherwise wait for that device for ever.</summary>
    public static AppService Apply(AppService service)
    {
        service = service.WithMain(main => main with { Task = ApplyTo(main.Task, service.Settings) });
        var holders = service.Programs.Select(program => program.Task).Where(task => task.Resources is { Devices.Count: > 0 }).ToList();
        if (holders.Count == 0)
            return service;
        var overlaps = service.Updates.Overlaps == true && holders.TrueForAll(ReservesNothing);
        return service with { Updates = service.Updates with { Overlaps = overlaps } };
    }

    /// <summary>The settings win over the GPUs of the input, but keep their vendor and IDs.</summary>
    public static JobTask ApplyTo(JobTask task, ServiceSettings settings)
    {
        if (!settings.NamesDevices())
            return task;
        var named = settings.Devices.CountBy(name => name).Select(device => new RequestedDevice { Name = device.Key, Count = (ulong)device.Value });
        var requests = named.UnionBy(task.Resources?.Devices ?? [], request => request.Name).ToList();
        if (settings.Gpu is not { } gpu)
            return WithRequests(task, requests);

        var others = requests.FindAll(request => !IsGpu(request));
        if (gpu.Count == 0)
            return WithRequests(RemoveFrom(task), others);
        var wanted = (requests.Find(IsGpu) ?? AnyGpu) with { Count = (ulong)gpu.Count };
        var meta = GpuMeta.Memory.With(task.Meta.Remove(GpuMeta.TakesAll), gpu.MemoryMb);
        return WithRequests(task with { Meta = meta }, [wanted, .. others]);
    }

    public static JobTask RemoveFrom(JobTask task)
    {
        if (task.Resources is not { Devices.Count: > 0 })
            return task;
        string[] keys = [GpuMeta.Memory, GpuMeta.TakesAll, GpuMeta.Capabilities, GpuMeta.Driver, GpuMeta.Options];
        return WithRequests(task with { Meta = keys.Aggregate(task.Meta, (meta, key) => meta.Remove(key)) }, []);
    }

    public static JobTask WithRequests(JobTask task, IEnumerable<RequestedDevice> requests) =>
        task with { Resources = (task.Resources ?? new Resources()) with { Devices = requests.ToEquatableList() } };

    private static bool IsGpu(RequestedDevice request) => request.Name.Split('/').Take(2).Contains(GpuMeta.Type);

    private static bool ReservesNothing(JobTask task) => GpuMeta.Memory.Read(task.Meta) == 0 && task.Resources!.Devices.All(IsGpu);
}

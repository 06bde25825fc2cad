using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Actors.Client.Allocations;
using Actors.Client.Devices;
using Actors.Client.Fingerprints;
using Actors.Client.Hosting;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Telemetry;

/// <summary>
/// What this node has and uses, under Nomad's names, so that dashboards and alerts that were made for Nomad work. Everything is read when metrics are
/// collected. Drivers answer too late for that, so a collection shows what tasks used at the one before, and asks again.
/// </summary>
internal sealed class ClientMetrics : IDisposable
{
    private const double Mebibyte = 1024 * 1024;

    /// <summary>Several collectors that ask at once share one measurement.</summary>
    private static readonly TimeSpan MeasureAgain = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MeasureWithin = TimeSpan.FromSeconds(5);

    private readonly Meter _meter = new("Actors.Client");
    private readonly ClientContext _context;
    private readonly ClientStatus _status;
    private readonly CancellationTokenSource _life = new();
    private readonly ConcurrentDictionary<(AllocationId Allocation, string Task), TaskUsage> _usage = [];
    private readonly CoreStatistics _coreStatistics = new();
    private readonly long _begun;
    private IReadOnlyList<CoreUse> _cores = [];
    private long _coresMeasured;
    private long _measured;

    public ClientMetrics(ClientContext context, ClientStatus status, HostStatistics host)
    {
        (_context, _status, _begun) = (context, status, context.Time.GetTimestamp());
        Node("nomad.client.uptime", () => context.Time.GetElapsedTime(_begun).TotalSeconds);
        Node("nomad.client.allocations.running", () => Count(allocation => !allocation.Ended && !allocation.Running.IsEmpty));
        Node("nomad.client.allocations.pending", () => Count(allocation => IsPending(allocation) && allocation is { IsBlocked: false, IsMigrating: false }));
        Node("nomad.client.allocations.blocked", () => Count(allocation => IsPending(allocation) && allocation.IsBlocked));
        Node("nomad.client.allocations.migrating", () => Count(allocation => IsPending(allocation) && allocation.IsMigrating));
        Node("nomad.client.allocations.terminal", () => Count(allocation => allocation.Ended));

        Node("nomad.client.tasks.running", () => CountTasks((allocation, task) => allocation.Running.ContainsKey(task)));
        Node("nomad.client.tasks.pending", () => CountTasks((allocation, task) => !allocation.Ended && !allocation.Running.ContainsKey(task)));
        Node("nomad.client.tasks.dead", () => CountTasks((allocation, _) => allocation.Ended));

        Node("nomad.client.allocated.cpu", () => Allocated(resources => resources.TotalCpuMhz));
        Node("nomad.client.allocated.memory", () => Allocated(resources => resources.TotalMemoryMb));
        Node("nomad.client.allocated.max_memory", () => Allocated(resources => resources.Tasks.Values.Sum(task => Math.Max(task.MemoryMb, task.MemoryMaxMb))));
        Node("nomad.client.allocated.disk", () => Allocated(resources => resources.DiskMb));
        Node("nomad.client.unallocated.cpu", () => (_status.Node?.Resources.CpuMhz - _status.Node?.Reserved.CpuMhz ?? 0) - Allocated(resources => resources.TotalCpuMhz));
        Node("nomad.client.unallocated.memory", () => (_status.Node?.Resources.MemoryMb - _status.Node?.Reserved.MemoryMb ?? 0) - Allocated(resources => resources.TotalMemoryMb));
        Node("nomad.client.unallocated.disk", () => (_status.Node?.Resources.DiskMb - _status.Node?.Reserved.DiskMb ?? 0) - Allocated(resources => resources.DiskMb));

        Node("nomad.client.host.memory.total", () => ThisMachine.Facts.ReadMemory().Total);
        Node("nomad.client.host.memory.free", () => ThisMachine.Facts.ReadMemory().Free);
        Node("nomad.client.host.memory.available", () => ThisMachine.Facts.ReadMemory().Available);
        Node("nomad.client.host.memory.used", () => ThisMachine.Facts.ReadMemory() is var memory ? memory.Total - memory.Available : 0);
        Core("user", core => core.User);
        Core("system", core => core.System);
        Core("idle", core => core.Idle);
        Core("total", core => core.Busy);
        Core("total_percent", core => core.Busy);
        Core("total_ticks", core => core.Busy / 100 * host.MhzPerCore);

        Volume("size", () => Disk.TotalSize);
        Volume("used", () => Disk.TotalSize - Disk.TotalFreeSpace);
        Volume("available", () => Disk.AvailableFreeSpace);
        Volume("used_percent", () => 100 * ThisMachine.Facts.UseOf(context.Directories.Root).Space);
        Volume("inodes_percent", () => 100 * ThisMachine.Facts.UseOf(context.Directories.Root).Inodes);

        new DeviceMetrics(context, NodeLabels).AddTo(_meter);

        Task("nomad.client.allocs.cpu.total_percent", usage => usage.CpuPercent);
        Task("nomad.client.allocs.cpu.user", usage => usage.CpuUserPercent);
        Task("nomad.client.allocs.cpu.system", usage => usage.CpuSystemPercent);
        Task("nomad.client.allocs.cpu.total_ticks", usage => usage.CpuPercent / 100 * host.MhzPerCore);
        Task("nomad.client.allocs.cpu.allocated", (allocation, task) => allocation.Resources.Tasks.GetValueOrDefault(task)?.CpuMhz);
        Task("nomad.client.allocs.memory.usage", usage => usage.MemoryUsage);
        Task("nomad.client.allocs.memory.rss", usage => usage.MemoryRss);
        Task("nomad.client.allocs.memory.cache", usage => usage.MemoryCache);
        Task("nomad.client.allocs.memory.max_allocated", (allocation, task) => allocation.Resources.Tasks.GetValueOrDefault(task) is { } resources ? Math.Max(resources.MemoryMb, resources.MemoryMaxMb) * Mebibyte : null);
        Task("nomad.client.allocs.memory.allocated", (allocation, task) => allocation.Resources.Tasks.GetValueOrDefault(task)?.MemoryMb * Mebibyte);
    }

    private DriveInfo Disk => new(Path.GetFullPath(_context.Directories.Root));

    public void Dispose()
    {
        _life.Cancel();
        _meter.Dispose();
        _context.Counters.Dispose();
    }

    private void Node(string name, Func<double> read) => _meter.CreateObservableGauge(name, () => new Measurement<double>(read(), NodeLabels()));

    private void Volume(string name, Func<double> read)
    {
        var device = new Lazy<string>(() => ThisMachine.Facts.FileSystemOf(Disk.Name).Device);
        _meter.CreateObservableGauge($"nomad.client.host.disk.{name}", () => new Measurement<double>(read(), [.. NodeLabels(), new("disk", device.Value)]));
    }

    private void Core(string name, Func<CoreUse, double> read) => _meter.CreateObservableGauge($"nomad.client.host.cpu.{name}", () =>
    {
        var labels = NodeLabels();
        return MeasureCores().Select(core => new Measurement<double>(read(core), [.. labels, new("cpu", core.Name)]));
    });

    private void Task(string name, Func<TaskUsage, double> read) =>
        Task(name, (allocation, task) => _usage.TryGetValue((allocation.Id, task), out var usage) ? read(usage) : null);

    private void Task(string name, Func<Allocation, string, double?> read) => _meter.CreateObservableGauge(name, () => Tasks(read));

    private KeyValuePair<string, object?>[] NodeLabels() =>
    [
        new("node_id", _status.NodeId?.ToString()),
        new("datacenter", _status.Node?.Datacenter),
        new("node_class", _status.Node?.NodeClass is { Length: > 0 } nodeClass ? nodeClass : "none"),
        new("node_pool", _status.Node?.NodePool),
        new("node_status", _status.IsConnected ? "ready" : "disconnected"),
    ];

    private static bool IsPending(RegisteredAllocation allocation) => !allocation.Ended && allocation.Running.IsEmpty;

    private int Count(Func<RegisteredAllocation, bool> which) => _context.Registry.All.Count(allocation => which(allocation.Value));

    private int CountTasks(Func<RegisteredAllocation, string, bool> which) => _context.Registry.All.Sum(allocation => allocation.Value.Group.Tasks.Count(task => which(allocation.Value, task.Name)));

    private int Allocated(Func<AllocatedResources, int> which) => _context.Registry.All.Where(allocation => !allocation.Value.Ended).Sum(allocation => which(allocation.Value.Allocation.Resources));

    private List<Measurement<double>> Tasks(Func<Allocation, string, double?> read)
    {
        MeasureTasks();
        var measured = new List<Measurement<double>>();
        foreach (var (id, registered) in _context.Registry.All)
        {
            foreach (var task in registered.Running.Keys)
            {
                if (read(registered.Allocation, task) is { } value)
                    measured.Add(new Measurement<double>(value, [.. NodeLabels(), new("namespace", registered.Allocation.JobId.Namespace), new("job", registered.Allocation.JobId.Id), new("task_group", registered.Allocation.TaskGroup), new("task", task), new("alloc_id", id.ToString())]));
            }
        }

        return measured;
    }

    private IReadOnlyList<CoreUse> MeasureCores()
    {
        lock (_coreStatistics)
        {
            var now = _context.Time.GetTimestamp();
            if (_cores.Count == 0 || _context.Time.GetElapsedTime(_coresMeasured, now) >= MeasureAgain) (_cores, _coresMeasured) = (_coreStatistics.Measure(), now);
            return _cores;
        }
    }

    private void MeasureTasks()
    {
        var (last, now) = (Interlocked.Read(ref _measured), _context.Time.GetTimestamp());
        if ((last != 0 && _context.Time.GetElapsedTime(last, now) < MeasureAgain) || Interlocked.CompareExchange(ref _measured, now, last) != last)
            return;

        var running = _context.Registry.All.SelectMany(allocation => allocation.Value.Running.Select(task => (Key: (allocation.Key, task.Key), task.Value))).ToList();
        foreach (var gone in _usage.Keys.Except(running.Select(task => task.Key)))
            _usage.TryRemove(gone, out _);
        foreach (var (key, task) in running)
            _ = MeasureAsync(key, task);
    }

    private async Task MeasureAsync((AllocationId, string) key, IDriverTask task)
    {
        try
        {
            _usage[key] = await task.StatsAsync(_life.Token).WaitAsync(MeasureWithin, _life.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is DriverException or TimeoutException or OperationCanceledException)
        {
            // It ended just now, or its engine does not answer: there is no measurement then.
            _usage.TryRemove(key, out _);
        }
    }
}

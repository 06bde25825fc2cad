using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Feasibility;

namespace Actors.Scheduling.Devices;

/// <summary>Devices that a task asks for, made ready to be compared with many nodes.</summary>
internal sealed class DeviceAsk
{
    private readonly string[] _name;
    private readonly DeviceComparison[] _ofKind;
    private readonly DeviceComparison[] _ofId;
    private readonly (DeviceComparison Comparison, int Weight)[] _affinities;
    private readonly int? _gpuMemoryMb;

    /// <param name="confinedIn">The job's namespace if that is confined, or null.</param>
    public DeviceAsk(JobTask task, RequestedDevice device, string? confinedIn)
    {
        Task = task.Name;
        Count = (int)Math.Min(device.Count ?? 1, int.MaxValue);
        TakesAll = GpuMeta.TakesAll.Read(task.Meta);
        ConfinedIn = confinedIn;
        _gpuMemoryMb = GpuMeta.Memory.Read(task.Meta);
        _name = device.Name.Split('/', 3);
        var constraints = device.Constraints.Select(c => new DeviceComparison(c.LeftTarget, c.Operand, c.RightTarget)).ToArray();
        (_ofKind, _ofId) = ([.. constraints.Where(c => !c.IsAboutIds)], [.. constraints.Where(c => c.IsAboutIds)]);
        _affinities = [.. device.Affinities.Select(a => (new DeviceComparison(a.LeftTarget, a.Operand, a.RightTarget), a.Weight ?? AffinityAsk.DefaultWeight))];
        Weights = _affinities.Sum(a => Math.Abs(a.Weight)) + (_gpuMemoryMb > 0 ? AffinityAsk.DefaultWeight : 0);

        var devices = Count == 1 ? $"device {device.Name}" : $"{Count} devices {device.Name}";
        var namesGpu = _name.Take(2).Contains(GpuMeta.Type);
        Text = string.Join(", ", constraints.Select(c => c.Text).Prepend(_gpuMemoryMb > 0 && namesGpu ? $"{devices} with {_gpuMemoryMb} MiB" : devices));
    }

    public string Task { get; }

    public int Count { get; }

    /// <inheritdoc cref="GpuMeta.TakesAll"/>
    public bool TakesAll { get; }

    /// <summary>The job's namespace if that is confined, or null.</summary>
    public string? ConfinedIn { get; }

    /// <summary>The highest possible sum of <see cref="Liking"/> and <see cref="Packing"/>, whatever their sign. With 0, it has no preference.</summary>
    public int Weights { get; }

    /// <summary>What is asked for, for people.</summary>
    public string Text { get; }

    /// <summary>The healthy devices of a node that match and that the job may use, whether or not they are free.</summary>
    public IEnumerable<(NodeDevice Device, DeviceKey Key)> FindMeant(Node node) =>
        from device in node.Resources.Devices ?? []
        where Matches(device) && (ConfinedIn is null || device.IsOfferedTo(ConfinedIn))
        from instance in device.Instances
        where instance.Healthy && Array.TrueForAll(_ofId, c => c.HoldsFor(instance))
        select (device, DeviceKey.Of(device, instance.Id));

    /// <summary>Whether a node has enough devices, in use or not.</summary>
    public bool IsThere(Node node) => Count == 0 || (node.Resources.Devices is not null && DeviceChoice.Choose(node, [this], _ => default) is not null);

    /// <summary>What the task would hold of one such device.</summary>
    public DeviceLoad LoadOn(NodeDevice device)
    {
        var memory = device.IsGpu ? _gpuMemoryMb : null;
        return DeviceLoad.Of(isShared: memory is not null || device.Shares > 1, memory ?? 0);
    }

    /// <summary>Whether a device has room for the task beside its present load.</summary>
    public bool Fits(NodeDevice device, DeviceLoad load)
    {
        var own = LoadOn(device);
        if (own.Exclusive > 0) return load.Holders == 0;

        var hasShare = device.Shares == 0 || load.Shared < device.Shares;
        return load.Exclusive == 0 && hasShare && MemoryLeft(device, load) >= 0;
    }

    /// <summary>The MiB that the task would leave of a device, or 0 if it reserves none. Unknown memory is never promised.</summary>
    public long MemoryLeft(NodeDevice device, DeviceLoad load)
    {
        var own = LoadOn(device).MemoryMb;
        return own == 0 ? 0 : (device.MemoryMb ?? 0) - load.MemoryMb - own;
    }

    /// <summary>Σ of the weights of the affinities that a kind fulfils.</summary>
    public int Liking(NodeDevice device) => _affinities.Where(affinity => affinity.Comparison.Holds(device)).Sum(affinity => affinity.Weight);

    /// <summary>A weight for a GPU of which others have reserved a part, so that nodes with whole GPUs keep them.</summary>
    public double Packing(NodeDevice device, DeviceLoad load) => LoadOn(device).MemoryMb > 0 && load.Holders > 0 ? AffinityAsk.DefaultWeight : 0;

    /// <summary>Whether the name fits, whatever the constraints. A single word may also be the name of a declaration.</summary>
    public bool Names(NodeDevice device) => _name switch
    {
        [var word] => word == device.Type || word == device.Name,
        [var vendor, var type] => vendor == device.Vendor && type == device.Type,
        [var vendor, var type, var name] => vendor == device.Vendor && type == device.Type && name == device.Name,
        _ => false,
    };

    private bool Matches(NodeDevice device) => Names(device) && Array.TrueForAll(_ofKind, c => c.Holds(device));
}

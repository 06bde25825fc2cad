using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;

namespace Actors.Scheduling.Devices;

/// <summary>Chooses devices of a node for all that a group's tasks ask for.</summary>
internal sealed class DeviceChoice
{
    private readonly Node _node;
    private readonly Func<DeviceKey, DeviceLoad> _loadOf;
    private readonly List<(string Task, DeviceHold Hold)> _taken = [];

    private DeviceChoice(Node node, Func<DeviceKey, DeviceLoad> loadOf) => (_node, _loadOf) = (node, loadOf);

    public Dictionary<string, List<AllocatedDevice>> ByTask { get; } = new(StringComparer.Ordinal);

    /// <summary>The sum of <see cref="DeviceAsk.Liking"/> and <see cref="DeviceAsk.Packing"/> over all asks.</summary>
    public double Score { get; private set; }

    /// <returns>Null if the node has not enough devices with room.</returns>
    public static DeviceChoice? Choose(Node node, IReadOnlyList<DeviceAsk> asks, Func<DeviceKey, DeviceLoad> loadOf)
    {
        var choice = new DeviceChoice(node, loadOf);

        // An ask for any GPU must not take the only one that another ask accepts.
        var narrowestFirst = asks.Where(ask => ask.Count > 0).OrderBy(ask => ask.FindMeant(node).Count());
        return narrowestFirst.All(choice.TryTake) ? choice : null;
    }

    /// <summary>The number of devices that have room for an ask.</summary>
    public static int CountFree(Node node, DeviceAsk ask, Func<DeviceKey, DeviceLoad> loadOf) => new DeviceChoice(node, loadOf).FindFree(ask).Count;

    private bool TryTake(DeviceAsk ask)
    {
        var free = FindFree(ask);

        // One model is preferred. No program can work with the GPUs of several vendors at once.
        var ofOneModel = ask.TakesAll ? null : FindEnough(free.GroupBy(found => found.Device), ask);
        var enough = ofOneModel ?? FindEnough(free.GroupBy(found => (found.Device.Vendor, found.Device.Type)), ask);
        if (enough is null) return false;

        var chosen = enough.Take(ask.TakesAll && enough[0].Device.IsGpu ? enough.Count : ask.Count).ToList();
        Score += chosen.Average(found => ask.Liking(found.Device) + ask.Packing(found.Device, found.Load));
        if (!ByTask.TryGetValue(ask.Task, out var own)) ByTask[ask.Task] = own = [];
        foreach (var model in chosen.GroupBy(found => found.Device, found => found.Key.Id))
        {
            var (device, load) = (model.Key, ask.LoadOn(model.Key));
            own.Add(new AllocatedDevice(device.Vendor, device.Type, device.Name, [.. model]) { IsShared = load.Shared > 0, MemoryMb = (int)load.MemoryMb });
            _taken.AddRange(model.Select(id => (ask.Task, new DeviceHold(DeviceKey.Of(device, id), load))));
        }

        return true;
    }

    private static List<Candidate>? FindEnough(IEnumerable<IEnumerable<Candidate>> groups, DeviceAsk ask) =>
        groups.FirstOrDefault(group => group.Count() >= ask.Count)?.ToList();

    // Reservations of memory go to the fullest device, which keeps others whole for large and exclusive requests.
    private List<Candidate> FindFree(DeviceAsk ask) =>
    [
        .. from meant in ask.FindMeant(_node)
           where !_taken.Exists(taken => taken.Task == ask.Task && taken.Hold.Key == meant.Key)
           let load = _loadOf(meant.Key).Add(DeviceLoad.Sum(_taken.Select(taken => taken.Hold), meant.Key))
           where ask.Fits(meant.Device, load)
           orderby ask.Liking(meant.Device) descending, ask.MemoryLeft(meant.Device, load), load.Holders descending
           select new Candidate(meant.Device, meant.Key, load),
    ];

    private sealed record Candidate(NodeDevice Device, DeviceKey Key, DeviceLoad Load);
}

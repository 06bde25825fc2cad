using Actors.Contracts.Nodes;
using Actors.Scheduling.Feasibility;

namespace Actors.Scheduling.Devices;

/// <summary>Checks that a node has the devices of a group, whoever uses them now.</summary>
internal static class DeviceChecks
{
    public const string Kind = "device";
    public const string PermissionKind = "device_permission";

    private const string Counter = "missing devices";

    public static IEnumerable<NodeCheck> Of(GroupRequirements wanted)
    {
        var unconfined = wanted.Group.Tasks.SelectMany(task => (task.Resources?.Devices ?? []).Select(device => new DeviceAsk(task, device, null)));
        foreach (var ask in unconfined) yield return new(Kind, ask.Text, Counter, ByClass: false, Escapes: false, ask.IsThere, node => Describe(node, ask));

        foreach (var ask in wanted.Devices.Where(ask => ask.ConfinedIn is not null))
        {
            var needed = $"{ask.Text} for the confined namespace {ask.ConfinedIn}";
            yield return new(PermissionKind, needed, Counter, ByClass: false, Escapes: false, ask.IsThere, _ => "not offered it to that namespace");
        }
    }

    // The other devices help only if the name is mistyped.
    private static string Describe(Node node, DeviceAsk ask)
    {
        if (node.Resources.Devices is not { Count: > 0 } devices) return "no devices";
        var named = devices.Where(ask.Names).ToList();
        return string.Join(", ", (named.Count > 0 ? named : devices.AsEnumerable()).Select(Describe));
    }

    private static string Describe(NodeDevice device)
    {
        var text = $"{device.Instances.Count(instance => instance.Healthy)} {device}";
        if (device.IsGpu) text += device.MemoryMb is { } memory ? $" with {memory} MiB" : " with unknown memory";
        var failed = device.Instances.Where(instance => !instance.Healthy).ToList();
        return failed.Count == 0 ? text : $"{text} ({failed.Count} unhealthy: {failed[0].HealthDescription})";
    }
}

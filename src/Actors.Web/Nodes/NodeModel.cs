using Actors.Contracts;
using Actors.Contracts.Nodes;
using Actors.State;
using Actors.Web.Access;
using Actors.Web.Allocations;
using Actors.Web.Charts;
using Actors.Web.Events;
using Actors.Web.Overview;
using Actors.Web.Parts;

namespace Actors.Web.Nodes;

/// <param name="Note">An explanation of the status, or "".</param>
/// <param name="Facts">Properties of the machine.</param>
public sealed record NodeModel(NodeId Id, string Name, string State, Tone Tone, string Note, IReadOnlyList<ActionButton> ActionButtons, IReadOnlyList<Room> Room, IReadOnlyList<(string Name, string Value)> Facts, IReadOnlyList<DriverRow> Drivers, AllocationsModel Allocations, IReadOnlyList<TimelineEvent> Events, DateTimeOffset Now)
{
    private static readonly (string Attribute, string Name)[] Machine = [("os.name", "System"), ("os.version", "Version"), ("kernel.version", "Kernel"), ("cpu.arch", "Architecture"), ("cpu.modelname", "Processor"), ("cpu.numcores", "Cores"), ("actors.version", "Agent")];

    public ChartsModel? Charts { get; init; }

    public IReadOnlyList<DeviceRow> Devices { get; private init; } = [];

    public static NodeModel Of(RegionState state, PageAccess may, Node node, int page, DateTimeOffset now)
    {
        var (word, tone) = NodeRow.StateOf(node);
        var use = NodeUse.Of(state, node.Id);
        List<ActionButton> acts = [];
        if (node.Drain is not null) acts.Add(new ActionButton("Stop draining", Links.Node(node.Id, "undrain"), true));
        else acts.Add(new ActionButton("Drain", Links.Node(node.Id, "drain")));
        if (node.Drain is null) acts.Add(node.Eligibility == NodeEligibility.Eligible ? new ActionButton("Mark ineligible", Links.Node(node.Id, "close"), true) : new ActionButton("Mark eligible", Links.Node(node.Id, "open"), true));
        if (node.Status == NodeStatus.Down) acts.Add(new ActionButton("Remove", Links.Node(node.Id, "purge"), true));
        return new NodeModel(
            node.Id,
            node.Name,
            word,
            tone,
            NoteOf(node, use, now),
            acts,
            [
                new("CPU", use.Cpu, node.Resources.CpuMhz - node.Reserved.CpuMhz, Format.Cpu),
                new("Memory", use.Memory, node.Resources.MemoryMb - node.Reserved.MemoryMb, Format.Memory),
                new("Disk", use.Disk, node.Resources.DiskMb - node.Reserved.DiskMb, Format.Memory),
            ],
            [.. FactsOf(node)],
            [.. node.Drivers.Where(d => d.Value.Detected).OrderBy(d => d.Key, StringComparer.Ordinal).Select(d => new DriverRow(d.Key, d.Value.Healthy, d.Value.HealthDescription))],
            AllocationsModel.Of(state.AllocationsOfNode(node.Id).Where(a => may.Sees(a.JobId.Namespace)), page, now),
            History.OfNode(node),
            now)
        {
            Devices = [.. DeviceRow.Of(state, may, node)],
        };
    }

    private static string NoteOf(Node node, NodeUse use, DateTimeOffset now) => node switch
    {
        { Status: NodeStatus.Down or NodeStatus.Disconnected } => $"It has not responded for {Format.Duration(now - DateTimeOffset.FromUnixTimeSeconds(node.StatusUpdatedAt))}. {node.StatusDescription}",
        _ when node.IsRefused() => $"{NodeRefusal.Describe(node)}.",
        { Drain: { } drain } => $"{Format.Count(use.Allocations, "allocation")} {(use.Allocations == 1 ? "is" : "are")} still running{(drain.Deadline is { } deadline && deadline > TimeSpan.Zero ? $" and stopped in {Format.Duration(drain.StartedAt + deadline - now)} at the latest" : "")}.",
        { Eligibility: NodeEligibility.Ineligible } => "It gets no new allocations. Existing ones keep running.",
        _ => "",
    };

    private static IEnumerable<(string, string)> FactsOf(Node node)
    {
        yield return ("ID", node.Id.ToString());
        yield return ("Datacenter", node.Datacenter);
        yield return ("Node pool", node.NodePool);
        if (node.NodeClass.Length > 0) yield return ("Class", node.NodeClass);
        if (node.HttpAddress.Length > 0) yield return ("Address", node.HttpAddress);
        foreach (var (attribute, name) in Machine)
        {
            if (node.Attributes.TryGetValue(attribute, out var value) && value.Length > 0) yield return (name, value);
        }

        foreach (var (name, value) in node.Meta.OrderBy(m => m.Key, StringComparer.Ordinal)) yield return ($"meta.{name}", value);
    }
}

public sealed record DriverRow(string Name, bool IsHealthy, string Description);

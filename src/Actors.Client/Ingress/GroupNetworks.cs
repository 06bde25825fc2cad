using Actors.Client.Allocations;
using Actors.Client.Networks;
using Actors.Client.State;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Ingress;

namespace Actors.Client.Ingress;

/// <summary>The networks of groups at one moment, in which the proxy opens ports.</summary>
/// <param name="Paths">Their namespaces.</param>
/// <param name="Upstreams">The ports that groups asked for with <c>connect</c>, and those of host names.</param>
internal sealed record ProxyNetworks(IReadOnlyList<string> Paths, IReadOnlyList<UpstreamPort> Upstreams)
{
    public static ProxyNetworks None { get; } = new([], []);

    public bool IsSame(ProxyNetworks other) => Paths.SequenceEqual(other.Paths) && Upstreams.SequenceEqual(other.Upstreams);
}

/// <summary>Finds the networks of this node's groups and what they want from the proxy.</summary>
/// <param name="remembered">After a restart of the agent, their ports stay open although the allocations are looked for only later.</param>
internal sealed class GroupNetworks(NetworkManager networks, AllocationRegistry registry, IEnumerable<AllocationRecord> remembered)
{
    private readonly Dictionary<AllocationId, (JobId Job, TaskGroup Group, IReadOnlyList<JobName> Names)> _remembered = remembered
        .Select(record => (record.Allocation, record.Job, Group: record.Job.TaskGroups.FirstOrDefault(group => group.Name == record.Allocation.TaskGroup)))
        .Where(found => found.Group is not null)
        .Select(found => (found.Allocation, Group: found.Group!, Names: GroupNames.Of(found.Job, found.Group!)))
        .Where(found => found.Names.Count > 0 || UpstreamsOf(found.Group).Any())
        .ToDictionary(found => found.Allocation.Id, found => (found.Allocation.JobId, found.Group, found.Names));

    public ProxyNetworks Current()
    {
        var found = networks.Namespaces();
        return found.Count == 0 ? ProxyNetworks.None : new ProxyNetworks([.. found.Select(network => network.Path)], [.. found.SelectMany(network => PortsOf(network.Allocation, network.Path))]);
    }

    /// <summary>The services that a group reaches by ports of its own.</summary>
    public static IEnumerable<ConsulUpstream> UpstreamsOf(TaskGroup group) =>
        group.Services.SelectMany(service => service.Connect?.SidecarService?.Proxy?.Upstreams ?? []).Where(upstream => upstream is { LocalBindPort: > 0, DestinationName.Length: > 0 });

    /// <summary>Where tasks of the group reach the service.</summary>
    public static string AddressOf(ConsulUpstream upstream) => upstream.LocalBindAddress.Length > 0 ? upstream.LocalBindAddress : "127.0.0.1";

    private IEnumerable<UpstreamPort> PortsOf(AllocationId id, string network)
    {
        var (job, group, names) = _remembered.GetValueOrDefault(id);
        if (registry.Find(id) is { } running) (job, group, names) = (running.Allocation.JobId, running.Group, running.Names?.Served ?? names);
        var named = (names ?? []).Where(name => name.Port > 0)
            .Select(name => new UpstreamPort(network, name.Address, name.Port, new ServiceId(job.Namespace, name.Service), "")
            {
                Job = job.Id,
                PortLabel = name.PortLabel,
                Instance = name.Instance,
                OpensRelay = name.Port == JobNames.RelayPort && name.Group == group.Name && JobNames.HasRelay(group),
            });
        return group is null ? [] : UpstreamsOf(group).Select(upstream => new UpstreamPort(
            network, AddressOf(upstream), upstream.LocalBindPort,
            new ServiceId(upstream.DestinationNamespace.Length > 0 ? upstream.DestinationNamespace : job.Namespace, upstream.DestinationName), upstream.Datacenter)).Concat(named);
    }
}

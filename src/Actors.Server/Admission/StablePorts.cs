using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Ingress;
using Actors.State;

namespace Actors.Server.Admission;

/// <summary>
/// Chooses the ports of services with <c>ingress_port = "auto"</c>. The port becomes part of the job, so that a service keeps it from one version to the next.
/// </summary>
internal static class StablePorts
{
    private const int First = 10_000;
    private const int Count = 5_000;

    public static bool IsAutomatic(int port) => port is >= First and < First + Count;

    public static Job Assign(RegionState state, Job job)
    {
        if (!ServicesOf(job).Any(Asks)) return job;

        var id = new JobId(job.Namespace, job.Id);
        var before = state.FindJob(id) is { } known ? PortsOf(known.Job).DistinctBy(port => port.Service).ToDictionary(port => port.Service, port => port.Port) : [];
        var taken = state.Jobs.Where(other => other.Id != id && other.Job.Stop != true).Select(other => other.Job).Append(job)
            .SelectMany(other => AddressRules.StaticPorts(other).Concat(PortsOf(other).Select(port => port.Port)))
            .ToHashSet();
        var chosen = new Dictionary<string, int>(StringComparer.Ordinal);
        return job with
        {
            TaskGroups = job.TaskGroups.Map(group => group with
            {
                Services = group.Services.Map(Choose),
                Tasks = group.Tasks.Map(task => task with { Services = task.Services.Map(Choose) }),
            }),
        };

        Service Choose(Service service)
        {
            if (!Asks(service)) return service;
            if (!chosen.TryGetValue(service.Name, out var port))
            {
                port = before.TryGetValue(service.Name, out var own) && !taken.Contains(own) ? own : Free(state, job.Namespace, service.Name, taken);
                chosen[service.Name] = port;
                taken.Add(port);
            }

            return service with { Meta = IngressMeta.StablePort.With(service.Meta, port) };
        }
    }

    private static bool Asks(Service service) => service.Meta.TryGetValue(RuleReader.PortKey, out var port) && port.Trim() == RuleReader.AnyPort;

    // Each service begins somewhere else: two jobs that are registered at the same moment do not see each other.
    private static int Free(RegionState state, string ofNamespace, string service, HashSet<int> taken)
    {
        var start = $"{ofNamespace}/{service}".Aggregate(0u, (hash, letter) => (hash * 31) + letter);
        for (var i = 0u; i < Count; i++)
        {
            var port = First + (int)((start + i) % Count);
            if (!taken.Contains(port) && !state.Nodes.Any(node => port >= node.Resources.MinDynamicPort && port <= node.Resources.MaxDynamicPort)) return port;
        }

        // All are taken: the rules say so.
        return First + (int)(start % Count);
    }

    private static IEnumerable<(string Service, int Port)> PortsOf(Job job) => ServicesOf(job)
        .Select(service => (service.Name, Port: IngressMeta.StablePort.Read(service.Meta) ?? 0))
        .Where(claim => claim.Port > 0);

    private static IEnumerable<Service> ServicesOf(Job job) => job.TaskGroups.SelectMany(group => group.Services.Concat(group.Tasks.SelectMany(task => task.Services)));
}

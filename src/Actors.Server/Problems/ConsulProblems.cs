using Actors.Contracts.Jobs;
using Actors.State;
using Actors.State.Operators;
using Actors.Templates;

namespace Actors.Server.Problems;

/// <summary>Nodes whose requests to Consul fail, with the jobs that depend on them.</summary>
internal static class ConsulProblems
{
    private static readonly string[] Functions = [.. TaskFunctions.OfKeys, .. TaskFunctions.OfCatalog, "service", "services"];

    public static IEnumerable<Problem> Find(RegionState state)
    {
        var nodesByJob =
            from node in state.Nodes
            where node.Attributes.ContainsKey(ConsulAttributes.Problem)
            from allocation in state.AllocationsOfNode(node.Id)
            where !allocation.ClientTerminal && !state.IsConfined(allocation.JobId.Namespace)
            group node by allocation.JobId;
        foreach (var nodes in nodesByJob)
        {
            var id = nodes.Key;
            if (state.FindJob(id)?.Job is not { } job || !UsesConsul(job)) continue;
            foreach (var node in nodes.DistinctBy(node => node.Id))
            {
                var cause = node.Attributes[ConsulAttributes.Problem];
                var title = $"Job {id.Name()} depends on Consul, which fails on node {node.Name}";
                var reason = $"{cause}. Running tasks keep their last rendered files, and the services in Consul can be out of date.";
                yield return Problem.OfJob(id, ProblemKind.NodeUnhealthy, Severity.Warning, title, reason) with { Machine = node.Name };
            }
        }
    }

    public static bool UsesConsul(Job job)
    {
        if (AppJobs.IsGenerated(job)) return false;
        var tasks = job.TaskGroups.SelectMany(group => group.Tasks).ToList();
        var services = job.TaskGroups.SelectMany(group => group.Services).Concat(tasks.SelectMany(task => task.Services));
        return services.Any(service => service.Provider == "consul") || tasks.SelectMany(task => task.Templates).Any(MayReadConsul);
    }

    private static bool MayReadConsul(Template template) => template.Source.Length > 0
        || TaskFunctions.FindCalls(template.Data, template.LeftDelimiter, template.RightDelimiter).Any(call => Functions.Contains(call.Function));
}

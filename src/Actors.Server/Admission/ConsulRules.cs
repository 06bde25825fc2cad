using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.JobSpec;
using Actors.Server.Problems;
using Actors.State;
using Actors.State.Operators;
using Actors.Templates;

namespace Actors.Server.Admission;

/// <summary>Warns about jobs that would fail, wait or stay unregistered on a node without Consul.</summary>
internal static class ConsulRules
{
    private const string EnabledTarget = "${attr." + ConsulAttributes.Enabled + "}";

    public static IEnumerable<Diagnostic> Check(RegionState state, Job job) => CheckNodes(state, job).Concat(CheckTemplates(state, job));

    private static IEnumerable<Diagnostic> CheckNodes(RegionState state, Job job)
    {
        if (state.IsConfined(job.Namespace) || !ConsulProblems.UsesConsul(job)) yield break;
        if (job.Constraints.Any(constraint => constraint.LeftTarget == EnabledTarget)) yield break;
        var nodes = NodesOf(state, job);
        var without = nodes.FirstOrDefault(node => !HasConsul(node));
        if (without is null || !nodes.Any(HasConsul)) yield break;
        var message = $"node {without.Name} does not use Consul, so its instances are not registered there and cannot read from it. "
            + $"Set client.consul.address, or constrain the job to {EnabledTarget}";
        yield return new Diagnostic(DiagnosticSeverity.Warning, DiagnosticCodes.Doubtful, message);
    }

    private static IEnumerable<Diagnostic> CheckTemplates(RegionState state, Job job)
    {
        var isConfined = state.IsConfined(job.Namespace);
        var paths = state.Operator.Variables.Variables.Values.Where(found => found.Namespace == job.Namespace).Select(found => found.Path);
        foreach (var task in job.TaskGroups.SelectMany(group => group.Tasks))
        {
            foreach (var template in task.Templates)
            {
                var needs = ConsulNeed.Find(template.Data, template.LeftDelimiter, template.RightDelimiter);
                if (needs.FirstOrDefault(need => !need.IsMetBy(paths)) is not { } first) continue;
                if (!isConfined && NodesOf(state, job).All(HasConsul)) yield break;
                yield return new Diagnostic(DiagnosticSeverity.Warning, DiagnosticCodes.Doubtful, first.Describe(task.Name, template.Destination, isConfined));
            }
        }
    }

    private static IEnumerable<Node> NodesOf(RegionState state, Job job) => state.Nodes.Where(node => job.NodePool == "all" || node.NodePool == job.NodePool);

    private static bool HasConsul(Node node) => node.Attributes.ContainsKey(ConsulAttributes.Enabled);
}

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
            + $"Upgrade the node and set client.consul.address, or constrain the job to {EnabledTarget}";
        yield return new Diagnostic(DiagnosticSeverity.Warning, DiagnosticCodes.Doubtful, message);
    }

    private static IEnumerable<Diagnostic> CheckTemplates(RegionState state, Job job)
    {
        foreach (var task in job.TaskGroups.SelectMany(group => group.Tasks))
        {
            foreach (var template in task.Templates)
            {
                var calls = TaskFunctions.FindCalls(template.Data, template.LeftDelimiter, template.RightDelimiter);
                var first = calls.Select(call => FindNeed(state, job, call)).FirstOrDefault(need => need is not null);
                if (first is null) continue;
                if (!state.IsConfined(job.Namespace) && NodesOf(state, job).All(HasConsul)) yield break;
                yield return new Diagnostic(DiagnosticSeverity.Warning, DiagnosticCodes.Doubtful, $"task \"{task.Name}\": \"{template.Destination}\", {first}");
            }
        }
    }

    private static IEnumerable<Node> NodesOf(RegionState state, Job job) => state.Nodes.Where(node => job.NodePool == "all" || node.NodePool == job.NodePool);

    private static bool HasConsul(Node node) => node.Attributes.ContainsKey(ConsulAttributes.Enabled);

    private static string? FindNeed(RegionState state, Job job, TemplateCall call)
    {
        var readsKeys = TaskFunctions.OfKeys.Contains(call.Function) && call.Function is not ("keyExists" or "keyOrDefault");
        if (!readsKeys && !TaskFunctions.OfCatalog.Contains(call.Function)) return null;
        var missing = state.IsConfined(job.Namespace) ? "Consul in a namespace that is not confined" : "client.consul.address on every node";
        var need = $"template line {call.Line}: {call.Function} needs {missing}";
        if (!readsKeys) return need;

        var key = call.Literal?.Split('@')[0] ?? "";
        var path = call.Function == "key" ? KeyVariables.Locate(key).Path : KeyVariables.PathOf(key);
        var variables = state.Operator.Variables;
        var exists = variables.Find(job.Namespace, path) is not null
            || variables.Variables.Values.Any(found => found.Namespace == job.Namespace && found.Path.StartsWith($"{path}/", StringComparison.Ordinal));
        return exists ? null : $"{need}, or the variable {path}";
    }
}

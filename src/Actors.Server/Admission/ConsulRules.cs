using Actors.Contracts.Jobs;
using Actors.JobSpec;
using Actors.State;
using Actors.State.Operators;
using Actors.Templates;

namespace Actors.Server.Admission;

/// <summary>Warns about templates that would fail or wait on a node without Consul.</summary>
internal static class ConsulRules
{
    public static IEnumerable<Diagnostic> Check(RegionState state, Job job)
    {
        foreach (var task in job.TaskGroups.SelectMany(group => group.Tasks))
        {
            foreach (var template in task.Templates)
            {
                var calls = TaskFunctions.FindCalls(template.Data, template.LeftDelimiter, template.RightDelimiter);
                var first = calls.Select(call => FindNeed(state, job, call)).FirstOrDefault(need => need is not null);
                if (first is null) continue;
                if (HasConsul(state, job)) yield break;
                yield return new Diagnostic(DiagnosticSeverity.Warning, DiagnosticCodes.Doubtful, $"task \"{task.Name}\": \"{template.Destination}\", {first}");
            }
        }
    }

    private static bool HasConsul(RegionState state, Job job)
    {
        var nodes = state.Nodes.Where(node => job.NodePool == "all" || node.NodePool == job.NodePool);
        return !state.IsConfined(job.Namespace) && nodes.All(node => node.Attributes.ContainsKey(ConsulAttributes.Enabled));
    }

    private static string? FindNeed(RegionState state, Job job, TemplateCall call)
    {
        var readsKeys = TaskFunctions.OfKeys.Contains(call.Function) && call.Function is not ("keyExists" or "keyOrDefault");
        if (!readsKeys && !TaskFunctions.OfCatalog.Contains(call.Function)) return null;
        var need = $"template line {call.Line}: {call.Function} needs client.consul.address on every node";
        if (!readsKeys) return need;

        var key = call.Literal?.Split('@')[0] ?? "";
        var path = call.Function == "key" ? KeyVariables.Locate(key).Path : KeyVariables.PathOf(key);
        var variables = state.Operator.Variables;
        var exists = variables.Find(job.Namespace, path) is not null
            || variables.Variables.Values.Any(found => found.Namespace == job.Namespace && found.Path.StartsWith($"{path}/", StringComparison.Ordinal));
        return exists ? null : $"{need}, or the variable {path}";
    }
}

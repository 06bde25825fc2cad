using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;

namespace Actors.JobSpec;

/// <summary>Says what a driver would refuse, or take with a warning, of a task's <c>config</c>.</summary>
/// <param name="driver">The driver's name.</param>
/// <param name="schema">What a node told of the driver when it is a plugin there (<see cref="DriverInfo.TaskSchema"/>); null: the agent's own driver.</param>
/// <param name="config">The task's <c>config</c>.</param>
public delegate IReadOnlyList<DriverConfigFinding> DriverConfigCheck(string driver, string? schema, EquatableMap<ConfigValue> config);

/// <summary>Something in a task's <c>config</c> that its driver would refuse, or take with a warning.</summary>
/// <param name="Place">Where, from <c>config</c> on: <c>config.port_map.db</c>.</param>
/// <param name="Message">What was found, and what was expected.</param>
/// <param name="IsWarning">It works all the same.</param>
public sealed record DriverConfigFinding(string Place, string Message, bool IsWarning);

/// <summary>Turns what drivers find in the tasks of a job into diagnostics.</summary>
public static class DriverConfigRules
{
    /// <param name="schemasOf">The schemas that the nodes have for a driver. It is enough that one of them takes a task.</param>
    public static IEnumerable<Diagnostic> Check(
        DriverConfigCheck check, Func<string, IReadOnlyList<string?>> schemasOf, Job job, Func<string, SourceSpan?>? locate)
    {
        var schemas = job.TaskGroups.SelectMany(g => g.Tasks).Select(t => t.Driver).Distinct(StringComparer.Ordinal)
            .ToDictionary(d => d, schemasOf, StringComparer.Ordinal);
        foreach (var (g, group) in job.TaskGroups.Index())
        {
            foreach (var (t, task) in group.Tasks.Index())
            {
                var findings = schemas[task.Driver].Select(schema => check(task.Driver, schema, task.Config)).MinBy(found => found.Count(f => !f.IsWarning));
                foreach (var finding in findings ?? [])
                {
                    var path = $"TaskGroups[{g}].Tasks[{t}].{char.ToUpperInvariant(finding.Place[0])}{finding.Place[1..]}";
                    yield return new Diagnostic(
                        finding.IsWarning ? DiagnosticSeverity.Warning : DiagnosticSeverity.Error, DiagnosticCodes.DriverConfig,
                        $"task \"{task.Name}\" of group \"{group.Name}\": {finding.Place} ({task.Driver}): {finding.Message}", locate?.Invoke(path), path);
                }
            }
        }
    }
}

namespace Actors.Templates;

/// <summary>A call of a template that fails or waits on a node without Consul.</summary>
/// <param name="Variable">The path of the variable that can replace Consul, or null if none can.</param>
public sealed record ConsulNeed(TemplateCall Call, string? Variable)
{
    public static IEnumerable<ConsulNeed> Find(string template, string left, string right)
    {
        foreach (var call in TaskFunctions.FindCalls(template, left, right))
        {
            if (TaskFunctions.OfCatalog.Contains(call.Function)) yield return new ConsulNeed(call, Variable: null);
            if (!TaskFunctions.OfKeys.Contains(call.Function) || call.Function is "keyExists" or "keyOrDefault") continue;
            var key = call.Literal?.Split('@')[0] ?? "";
            yield return new ConsulNeed(call, call.Function == "key" ? KeyVariables.Locate(key).Path : KeyVariables.PathOf(key));
        }
    }

    /// <param name="paths">The variables of the job's namespace.</param>
    public bool IsMetBy(IEnumerable<string> paths) =>
        Variable is not null && paths.Any(path => $"{path}/".StartsWith($"{Variable}/", StringComparison.Ordinal));

    public string Describe(string task, string destination, bool isConfined)
    {
        var missing = isConfined ? "Consul in a namespace that is not confined" : "client.consul.address on every node";
        var alternative = Variable is null ? "" : $", or the variable {Variable}";
        return $"task \"{task}\": \"{destination}\", template line {Call.Line}: {Call.Function} needs {missing}{alternative}";
    }
}

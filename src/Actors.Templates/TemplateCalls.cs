namespace Actors.Templates;

/// <summary>A call of a function in a template.</summary>
/// <param name="Arguments">Their number, with the value that a pipe passes.</param>
public readonly record struct TemplateCall(string Function, int Arguments);

/// <summary>Finds calls without running the template, so also those in branches that are not taken.</summary>
internal static class TemplateCalls
{
    public static IEnumerable<TemplateCall> Find(IEnumerable<TemplateNode> nodes) => nodes.SelectMany(node => node switch
    {
        PrintNode print => Find(print.Pipeline),
        ConditionNode condition => Find(condition.Pipeline).Concat(Find(condition.Body.Concat(condition.Else))),
        RangeNode range => Find(range.Pipeline).Concat(Find(range.Body.Concat(range.Else))),
        _ => [],
    });

    private static IEnumerable<TemplateCall> Find(Pipeline pipeline)
    {
        foreach (var (index, step) in pipeline.Steps.Index())
        {
            if (step is [FunctionOperand function, ..])
                yield return new TemplateCall(function.Name, index == 0 ? step.Count - 1 : step.Count);
            foreach (var call in step.OfType<NestedOperand>().SelectMany(nested => Find(nested.Pipeline)))
                yield return call;
        }
    }
}

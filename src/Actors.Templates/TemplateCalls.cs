namespace Actors.Templates;

/// <summary>A call of a function in a template.</summary>
/// <param name="Arguments">Their number, with the value that a pipe passes.</param>
/// <param name="Literal">The first argument if it is a string literal, or null.</param>
public readonly record struct TemplateCall(string Function, int Arguments, int Line, string? Literal = null);

/// <summary>Finds calls without running the template, so also those in branches that are not taken.</summary>
internal static class TemplateCalls
{
    public static void Collect(IEnumerable<TemplateNode> nodes, List<TemplateCall> calls)
    {
        foreach (var node in nodes)
        {
            switch (node)
            {
                case PrintNode print:
                    Collect(print.Pipeline, node.Line, calls);
                    break;
                case IncludeNode { Pipeline: { } argument }:
                    Collect(argument, node.Line, calls);
                    break;
                case ConditionNode condition:
                    Collect(condition.Pipeline, node.Line, calls);
                    Collect(condition.Body.Concat(condition.Else), calls);
                    break;
                case RangeNode range:
                    Collect(range.Pipeline, node.Line, calls);
                    Collect(range.Body.Concat(range.Else), calls);
                    break;
            }
        }
    }

    private static void Collect(Pipeline pipeline, int line, List<TemplateCall> calls)
    {
        foreach (var (index, step) in pipeline.Steps.Index())
        {
            if (step[0] is FunctionOperand function)
            {
                var first = step.ElementAtOrDefault(1) as LiteralOperand;
                calls.Add(new TemplateCall(function.Name, index == 0 ? step.Count - 1 : step.Count, line, first?.Value as string));
            }

            foreach (var argument in step.Skip(1).OfType<FunctionOperand>())
                calls.Add(new TemplateCall(argument.Name, 0, line));
            foreach (var nested in step.OfType<NestedOperand>())
                Collect(nested.Pipeline, line, calls);
        }
    }
}

using Actors.Contracts.Jobs;

namespace Actors.JobSpec.Validation;

/// <summary>Finds values in templates with <c>env = true</c> that reach the task without their quotes.</summary>
internal static class VariableTemplateRules
{
    public static void Check(JobTask task, string path, string who, Findings found)
    {
        foreach (var (index, template) in task.Templates.Index().Where(template => template.Item.Env == true))
        {
            if (VariableQuotes.FindLosses(WithoutActions(template)) is not { Count: > 0 } names) continue;
            var message = $"{who}: the template \"{template.Destination}\" removes the quotes inside the value of {string.Join(", ", names)}";
            found.Warning(DiagnosticCodes.LostQuotes, $"{path}.Templates[{index}].EmbeddedTmpl", message, VariableQuotes.Advice);
        }
    }

    // Quotes inside an action belong to the template language. The client checks what the actions write.
    private static string WithoutActions(Template template)
    {
        var left = template.LeftDelimiter.Length > 0 ? template.LeftDelimiter : "{{";
        var right = template.RightDelimiter.Length > 0 ? template.RightDelimiter : "}}";
        var parts = template.Data.Split(left);
        return parts[0] + string.Concat(parts.Skip(1).Select(part => part.Split(right, 2)[^1]));
    }
}

using Actors.Client.Tasks.Hooks;
using Actors.Contracts.Link;
using Actors.Templates;

namespace Actors.Client.Templates;

/// <summary>Nomad's template functions for variables. They see what the task may read.</summary>
internal sealed class VariableFunctions(TaskStart start, TemplateVariables variables, bool isStrict)
{
    /// <summary>Any variable was looked for.</summary>
    public bool IsUsed { get; private set; }

    /// <exception cref="TemplateException">It can't take these arguments.</exception>
    /// <exception cref="MissingVariablesException">The variable was not read yet, or does not exist.</exception>
    public object? Call(string name, TemplateArguments given)
    {
        IsUsed = true;
        switch (name)
        {
            case "nomadVar":
                var query = QueryOf(given.Exactly(1), given.Text(0));
                return variables.Find(query, mustExist: true) is [var variable, ..] ? new VariableItems(variable, isStrict) : null;
            case "nomadVarExists":
                var exact = QueryOf(given.Exactly(1), given.Text(0));
                exact.List = true;
                return variables.Find(exact).Any(v => v.Path == exact.Path);
            default:
                var below = QueryOf(given, given.Count > 0 ? given.Text(0) : "");
                below.List = true;
                return variables.Find(below, mustExist: name == "nomadVarListSafe").Select(VariableItems.MetadataOf).ToList<object?>();
        }
    }

    /// <summary>Reads <c>path[@namespace[.region]]</c>.</summary>
    private VariablesQuery QueryOf(TemplateArguments given, string text)
    {
        var parts = text.Split('@', 2);
        var place = parts.Length == 2 ? parts[1].Split('.', 2) : [""];
        if (place.Length == 2 && place[1].Length > 0 && place[1] != start.Origin.Region) throw given.Wrong($"finds no region \"{place[1]}\"; this node is in the region \"{start.Origin.Region}\"");
        var allocation = start.Origin.Allocation;
        return new VariablesQuery { AllocId = allocation.Id.ToString(), Task = start.Origin.Task.Name, Namespace = place[0].Length > 0 ? place[0] : allocation.JobId.Namespace, Path = parts[0] };
    }
}

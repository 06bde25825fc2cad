using System.Collections;
using System.Diagnostics.CodeAnalysis;
using Actors.Client.Tasks.Hooks;
using Actors.Contracts.Link;
using Actors.Contracts.Variables;
using Actors.Templates;

namespace Actors.Client.Templates;

/// <summary>Nomad's template functions for variables. They see what the task may read.</summary>
internal sealed class VariableFunctions(TaskStart start, TemplateVariables variables)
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
                return variables.Find(query, mustExist: true) is [var variable, ..] ? new VariableItems(variable) : null;
            case "nomadVarExists":
                var exact = QueryOf(given.Exactly(1), given.Text(0));
                exact.List = true;
                return variables.Find(exact).Any(v => v.Path == exact.Path);
            default:
                var below = QueryOf(given, given.Count > 0 ? given.Text(0) : "");
                below.List = true;
                return variables.Find(below, mustExist: name == "nomadVarListSafe").Select(ToListed).ToList();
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

    private static object? ToListed(TaskVariable variable) => new Dictionary<string, object?>
    {
        ["Namespace"] = variable.Namespace,
        ["Path"] = variable.Path,
        ["CreateIndex"] = (long)variable.CreateIndex,
        ["ModifyIndex"] = (long)variable.ModifyIndex,
    };

    /// <summary>The items by key. <c>.Keys</c>, <c>.Values</c> and <c>.Tuples</c> are there, too, but no items: a loop does not see them.</summary>
    private sealed class VariableItems(TaskVariable variable) : IReadOnlyDictionary<string, object?>
    {
        public int Count => variable.Items.Count;

        public IEnumerable<string> Keys => variable.Items.Keys;

        public IEnumerable<object?> Values => variable.Items.Values;

        public object? this[string key] => TryGetValue(key, out var value) ? value : throw new KeyNotFoundException(key);

        public bool ContainsKey(string key) => TryGetValue(key, out _);

        public bool TryGetValue(string key, [MaybeNullWhen(false)] out object? value)
        {
            value = variable.Items.TryGetValue(key, out var item) ? item : key switch
            {
                "Keys" => Keys.ToList<object?>(),
                "Values" => Values.ToList(),
                "Tuples" => variable.Items.Select(i => (object?)new Dictionary<string, object?> { ["K"] = i.Key, ["V"] = i.Value }).ToList(),
                "Metadata" => ToListed(variable),
                _ => null,
            };
            return value is not null;
        }

        public IEnumerator<KeyValuePair<string, object?>> GetEnumerator() => variable.Items.Select(i => KeyValuePair.Create(i.Key, (object?)i.Value)).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}

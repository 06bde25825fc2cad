using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy.Jobs;

namespace Actors.Aspire.Mapping;

/// <summary>The environment variables and arguments of a task. Those with secrets come from a template.</summary>
internal sealed class TaskValues(string variablePath)
{
    private readonly SortedDictionary<string, IReadOnlyList<ValuePart>> _variables = new(StringComparer.Ordinal);
    private readonly List<string> _arguments = [];

    public IReadOnlyList<string> Arguments => _arguments;

    public IEnumerable<VariableItem> Items => _variables.Values.SelectMany(parts => parts).Select(part => part.Item).OfType<VariableItem>();

    public EquatableMap<string> Env => _variables.Where(variable => IsPlain(variable.Value)).Select(variable => KeyValuePair.Create(variable.Key, TextOf(variable.Value))).ToEquatableMap();

    public IReadOnlyList<ValuePart>? Find(string name) => _variables.GetValueOrDefault(name);

    public void Set(string name, IReadOnlyList<ValuePart> value) => _variables[name] = value;

    public void AddArgument(IReadOnlyList<ValuePart> value)
    {
        var name = $"ASPIRE_ARGUMENT_{_arguments.Count}";
        if (!IsPlain(value))
            Set(name, value);
        _arguments.Add(IsPlain(value) ? TextOf(value) : $"${{{name}}}");
    }

    public EquatableList<Template> ToTemplates()
    {
        var lines = string.Concat(_variables.Where(variable => !IsPlain(variable.Value)).Select(variable => $"{variable.Key}={{{{ {ToExpression(variable.Value)} | toJSON }}}}\n"));
        return lines.Length == 0 ? [] : [new Template
        {
            Destination = "secrets/aspire.env",
            Env = true,
            ErrorOnMissingKey = true,
            Data = Items.Any() ? $"{{{{ with nomadVar \"{variablePath}\" }}}}\n{lines}{{{{ end }}}}\n" : lines,
        }];
    }

    // Nodes replace ${…} in a task's env and config, but not in what a template renders.
    private static bool IsPlain(IReadOnlyList<ValuePart> value) => value.All(part => part.Item is null) && !TextOf(value).Contains("${", StringComparison.Ordinal);

    private static string TextOf(IEnumerable<ValuePart> value) => string.Concat(value.Select(part => part.Text));

    private static string ToExpression(IReadOnlyList<ValuePart> value)
    {
        var items = value.Select(part => part.Item).OfType<VariableItem>().Select(item => "." + item.Key).ToList();
        if (items.Count == 0)
            return JobSecrets.Quote(TextOf(value));
        var format = string.Concat(value.Select(part => part.Item is null ? part.Text.Replace("%", "%%", StringComparison.Ordinal) : "%s"));
        return format == "%s" ? items[0] : $"printf {JobSecrets.Quote(format)} {string.Join(' ', items)}";
    }
}

using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;

namespace Actors.Deploy.Jobs;

/// <summary>An item of the job's variable.</summary>
public interface ISecretItem
{
    /// <summary>The operand that reads it in a template.</summary>
    string Expression { get; }
}

/// <summary>A part of a value: text, or an item of the job's variable.</summary>
public sealed record ValuePart(string Text, ISecretItem? Item = null);

/// <summary>The environment variables and arguments of a task. Those with secrets come from a template.</summary>
public sealed class TaskValues(string variablePath)
{
    private readonly SortedDictionary<string, IReadOnlyList<ValuePart>> _variables = new(StringComparer.Ordinal);
    private readonly List<string> _arguments = [];

    public IReadOnlyList<string> Arguments => _arguments;

    public IEnumerable<ISecretItem> Items => _variables.Values.SelectMany(parts => parts).Select(part => part.Item).OfType<ISecretItem>();

    public EquatableMap<string> Env => _variables.Where(variable => IsPlain(variable.Value))
        .Select(variable => KeyValuePair.Create(variable.Key, TextOf(variable.Value))).ToEquatableMap();

    // The program itself connects to these, and to the addresses of its own endpoints. Others may reach a browser.
    public static bool IsForServers(string variable) =>
        ((string[])["services__", "ConnectionStrings__", "Kestrel__", "ASPNETCORE_URLS"])
            .Any(start => variable.StartsWith(start, StringComparison.OrdinalIgnoreCase));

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
        var lines = string.Concat(_variables.Where(variable => !IsPlain(variable.Value))
            .Select(variable => $"{variable.Key}={{{{ {ToExpression(variable.Value)} | toJSON }}}}\n"));
        return lines.Length == 0 ? [] : [new Template
        {
            Destination = "secrets/aspire.env",
            Env = true,
            ErrorOnMissingKey = true,
            Data = Items.Any() ? $"{{{{ with nomadVar \"{variablePath}\" }}}}\n{lines}{{{{ end }}}}\n" : lines,
        }];
    }

    // Nodes replace ${…} in a task's env and config, but not in what a template renders.
    private static bool IsPlain(IReadOnlyList<ValuePart> value) =>
        value.All(part => part.Item is null) && !TextOf(value).Contains("${", StringComparison.Ordinal);

    private static string TextOf(IEnumerable<ValuePart> value) => string.Concat(value.Select(part => part.Text));

    private static string ToExpression(IReadOnlyList<ValuePart> value)
    {
        var items = value.Select(part => part.Item).OfType<ISecretItem>().Select(item => item.Expression).ToList();
        if (items.Count == 0)
            return JobSecrets.Quote(TextOf(value));
        var format = string.Concat(value.Select(part => part.Item is null ? part.Text.Replace("%", "%%", StringComparison.Ordinal) : "%s"));
        return format == "%s" ? items[0] : $"printf {JobSecrets.Quote(format)} {string.Join(' ', items)}";
    }
}

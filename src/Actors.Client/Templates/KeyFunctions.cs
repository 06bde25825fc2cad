using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Actors.Client.Consul;
using Actors.Client.Tasks.Hooks;
using Actors.Contracts.Allocations;
using Actors.Contracts.Link;
using Actors.Contracts.Text;
using Actors.Contracts.Variables;
using Actors.Templates;

namespace Actors.Client.Templates;

/// <summary>The template functions for Consul's key-value store. Without Consul, they read <see cref="KeyVariables"/>.</summary>
internal sealed class KeyFunctions(TaskStart start, TemplateVariables variables, ConsulReads consul)
{
    public bool IsUsed { get; private set; }

    private string Namespace => start.Origin.Allocation.JobId.Namespace;

    /// <exception cref="MissingDataException">The key does not exist, or Consul has not responded yet.</exception>
    /// <exception cref="MissingVariablesException">The variable was not read yet.</exception>
    public object? Call(string name, TemplateArguments given)
    {
        IsUsed = true;
        var (path, datacenter) = ConsulReads.ParseTarget(given.Exactly(name == "keyOrDefault" ? 2 : 1));
        path = path.TrimStart('/');
        if (name is "ls" or "safeLs" or "tree" or "safeTree") return List(name, path, datacenter, given);

        var value = path.Length == 0 ? null : Read(path, datacenter, isRecursive: false, given).GetValueOrDefault(path);
        if (name == "keyExists") return value is not null;
        if (name == "keyOrDefault") return string.IsNullOrEmpty(value) ? given.Text(1) : value;
        if (path.Length == 0) return "";
        if (value is not null) variables.LastKeys[given.Text(0)] = value;
        return variables.LastKeys.GetValueOrDefault(given.Text(0)) ?? throw new MissingDataException($"Missing: kv.block({path}). {AdviseOn(path)}");
    }

    private List<object?> List(string function, string path, string datacenter, TemplateArguments given)
    {
        var folder = $"{path.TrimEnd('/')}/".TrimStart('/');
        var pairs = new List<object?>();
        foreach (var (key, value) in Read(folder, datacenter, isRecursive: true, given).OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            var relative = key[folder.Length..];
            if (key.EndsWith('/') || (function is "ls" or "safeLs" && relative.Contains('/'))) continue;
            pairs.Add(new Dictionary<string, object?> { ["Path"] = key, ["Key"] = relative, ["Value"] = value });
        }

        if (pairs.Count == 0 && function is "safeLs" or "safeTree") throw new MissingDataException($"Missing: kv.list({path})");
        return pairs;
    }

    private Dictionary<string, string> Read(string path, string datacenter, bool isRecursive, TemplateArguments given)
    {
        if (!consul.IsEnabled) return ReadVariables(path, isRecursive);
        var found = consul.ReadKeys(path, datacenter, isRecursive, given).ToDictionary(pair => pair.Text("Key"), DecodeValue);
        start.Secrets.Add(found.Values);
        return found;
    }

    // A binary value is no error, because a template may list its folder without printing it.
    private string DecodeValue(JsonElement pair)
    {
        var key = pair.Text("Key");
        var value = Convert.FromBase64String(pair.Text("Value"));
        if (!Utf8.IsValid(value) && variables.ReportedBinaryKeys.Add(key))
            start.Control.Tell(TaskEventTypes.Template, $"Consul key {key} is binary, and templates replace its bytes that are not UTF-8. Store it as text");
        return Encoding.UTF8.GetString(value);
    }

    private Dictionary<string, string> ReadVariables(string path, bool isRecursive)
    {
        var top = KeyVariables.Locate(path).Path;
        var below = isRecursive ? Find($"{top}/", isList: true) : [];
        var found = new Dictionary<string, string>();
        foreach (var variable in below.Select(listed => listed.Path).Append(top).SelectMany(each => Find(each, isList: false)))
        {
            foreach (var (item, value) in variable.Items) found[KeyVariables.KeyOf(variable.Path, item)] = value;
        }

        return found.Where(pair => pair.Key.StartsWith(path, StringComparison.Ordinal)).ToDictionary();
    }

    private IReadOnlyList<TaskVariable> Find(string path, bool isList) => variables.Find(new VariablesQuery
    {
        AllocId = start.Origin.Allocation.Id.ToString(),
        Task = start.Origin.Task.Name,
        Namespace = Namespace,
        Path = path,
        List = isList,
    });

    private string AdviseOn(string key)
    {
        if (consul.IsEnabled) return "Consul has no such key";
        var (path, item) = KeyVariables.Locate(key);
        return $"This task does not use Consul. To create the key: pbm var set {ShellWord.InNamespace(Namespace, path)} {item}=value";
    }
}

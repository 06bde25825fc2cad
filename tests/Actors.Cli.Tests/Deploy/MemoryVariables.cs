using System.Text.Json;
using Actors.Contracts.Jobs;
using Actors.Deploy.Jobs;
using Actors.Templates;

namespace Actors.Cli.Tests.Deploy;

/// <summary>The variables of a region, as a deployment and the templates of the task <c>web</c> of the job <c>shop</c> see them.</summary>
internal sealed class MemoryVariables : IRegionVariables, ITemplateFunctions
{
    public Dictionary<string, StoredItems> Stored { get; } = [];

    public bool IsForbidden { get; set; }

    public IReadOnlyCollection<string> Names => ["nomadVar", "nomadVarExists", "env"];

    public Task<StoredItems?> ReadAsync(string path, string? otherNamespace = null) =>
        Task.FromResult(IsForbidden ? null : Stored.GetValueOrDefault(path) ?? new StoredItems(new Dictionary<string, string>(), 0));

    public Task<WriteOutcome> WriteAsync(string path, StoredItems next)
    {
        var isCurrent = next.Index == (Stored.GetValueOrDefault(path)?.Index ?? 0);
        if (isCurrent)
            Stored[path] = next with { Index = next.Index + 1 };
        return Task.FromResult(isCurrent ? WriteOutcome.Written : WriteOutcome.Conflict);
    }

    public object? Call(string name, IReadOnlyList<object?> arguments, int line) => (name, (string)arguments[0]!) switch
    {
        ("nomadVarExists", var path) => Stored.ContainsKey(path),
        ("nomadVar", var path) => Stored[path].Items.ToDictionary(item => item.Key, item => (object?)item.Value),
        (_, "NOMAD_JOB_ID") => "shop",
        (_, "NOMAD_SECRETS_DIR") => "/secrets",
        _ => "web",
    };

    public string Render(Template template) => GoTemplate.Parse(template.Data).Render(new Dictionary<string, object?>(), this, missing: null);

    public Dictionary<string, string> EnvironmentOf(JobTask task) => task.Templates.Where(template => template.Env == true)
        .SelectMany(template => Render(template).Split('\n', StringSplitOptions.RemoveEmptyEntries)).Select(line => line.Split('=', 2))
        .ToDictionary(line => line[0], line => JsonSerializer.Deserialize<string>(line[1])!);
}

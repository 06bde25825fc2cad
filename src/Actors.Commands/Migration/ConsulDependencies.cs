using Actors.Contracts.Jobs;
using Actors.Templates;

namespace Actors.Commands.Migration;

/// <summary>Finds what templates would miss after Consul is turned off. Names that a template computes are not checked.</summary>
/// <param name="jobs">The jobs of both clusters.</param>
/// <param name="folders">The folders of Consul's keys that are copied.</param>
internal sealed class ConsulDependencies(IReadOnlyList<Job> jobs, IReadOnlyList<string> folders)
{
    public IReadOnlyList<string> Find()
    {
        var lines =
            from job in jobs
            where !AppJobs.IsGenerated(job)
            from call in NomadJobs.CallsOf(job)
            let loss = DescribeLoss(job, call)
            where loss is not null
            select $"{NomadJobs.NameOf(job)}: {loss}";
        return [.. lines.Distinct()];
    }

    private string? DescribeLoss(Job job, TemplateCall call)
    {
        if (TaskFunctions.OfCatalog.Contains(call.Function)) return $"the template function {call.Function} works only with Consul";
        if (call.Literal is null) return null;
        if (call.Function == "service") return DescribeMissingService(job, call.Literal);

        var key = call.Literal.Split('@')[0];
        if (!TaskFunctions.OfKeys.Contains(call.Function) || IsCopied(key)) return null;
        return $"it reads \"{key}\", which is outside the copied folders. Add a -consul-prefix";
    }

    private bool IsCopied(string key) => folders.Any(folder => AsFolder(key).StartsWith(AsFolder(folder), StringComparison.Ordinal));

    private static string AsFolder(string path) => $"{path.Trim('/')}/".TrimStart('/');

    private string? DescribeMissingService(Job job, string query)
    {
        var name = ServiceQuery.TryParse(query)?.Name ?? query;
        var services = jobs.Where(other => other.Namespace == job.Namespace).SelectMany(NomadJobs.ServicesOf);
        if (services.Any(service => service.Name == name)) return null;
        return $"it reads the service \"{name}\", which no job of its namespace declares. Run both in one namespace, or use a fixed address";
    }
}

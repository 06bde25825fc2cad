using Actors.Commands.Terminal;
using Actors.Contracts.Jobs;

namespace Actors.Commands;

/// <summary>Says in words what a deployment waits for while its allocations run and are not healthy.</summary>
internal static class HealthWaits
{
    /// <summary>So long after its last change an allocation that runs is worth a word.</summary>
    private static readonly TimeSpan WorthAWord = TimeSpan.FromSeconds(5);

    /// <summary>A line for each group of which something runs that is not healthy yet.</summary>
    /// <param name="allocations">The deployment's allocations.</param>
    public static IEnumerable<string> Lines(ApiJob job, ApiDeployment deployment, IEnumerable<ApiAllocation> allocations, TimeProvider clock)
    {
        foreach (var group in allocations
            .Where(allocation => IsWaiting(allocation, clock))
            .GroupBy(allocation => allocation.TaskGroup)
            .OrderBy(group => group.Key, StringComparer.Ordinal))
        {
            var definition = job.TaskGroups.FirstOrDefault(candidate => candidate.Name == group.Key);
            if (definition is null)
                continue;
            var deadline = deployment.TaskGroups.Where(entry => entry.Name == group.Key).Select(entry => entry.Value.RequireProgressBy).FirstOrDefault();
            var until = deadline is { Year: > 1 } at ? $"; it fails at {Times.Show(at, clock)}" : "";
            yield return $"Group \"{group.Key}\": {Count(group.Count())} not healthy yet: waiting for {What(definition)}{until}";
        }
    }

    /// <summary>Whether an allocation runs without being healthy for longer than a start takes.</summary>
    public static bool IsWaiting(ApiAllocation allocation, TimeProvider clock) =>
        allocation.ClientStatus == "running"
        && allocation.DesiredStatus == "run"
        && allocation.DeploymentStatus?.Healthy is null
        && allocation.CreateTime is { } created
        && clock.GetUtcNow() - created > WorthAWord;

    private static string Count(int count) => count == 1 ? "1 running allocation is" : $"{count} running allocations are";

    private static string What(ApiGroup group)
    {
        var update = group.Update;
        var checks = group.Services
            .Concat(group.Tasks.SelectMany(task => task.Services))
            .SelectMany(service => service.Checks.Select(check => Check(check, service))).ToList();
        var stays = $" (for {GoDuration.Format(TimeSpan.FromMicroseconds((update?.MinHealthyTime ?? 0) / 1000))})";
        return update?.HealthCheck switch
        {
            "manual" => "a manual health status",
            "checks" when checks.Count > 0 => $"{string.Join(", ", checks)} to pass{stays}",
            _ => $"their tasks to keep running{stays}",
        };
    }

    private static string Check(ApiCheck check, ApiService service)
    {
        var port = check.PortLabel is { Length: > 0 } own ? own : service.PortLabel;
        var path = check.Path is { Length: > 0 } given ? " " + given : "";
        return $"check \"{check.Name}\" ({check.Type}{(port.Length > 0 ? $", port {port}" : "")}{path})";
    }
}

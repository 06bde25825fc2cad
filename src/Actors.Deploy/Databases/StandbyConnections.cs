using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Connection.Answers;
using Actors.Contracts.Jobs;
using Actors.State.Jobs;

namespace Actors.Deploy.Databases;

/// <summary>The Npgsql options in the generated connection string of a PostgreSQL with a standby.</summary>
public static partial class StandbyConnections
{
    /// <summary>
    /// Npgsql cancels a commit after its timeout. PostgreSQL then reports success, although the standby may lack the commit. Keepalive removes
    /// the pooled connections that a switchover has ended, before a request gets one.
    /// </summary>
    private const string FailoverOptions = ";Cancellation Timeout=-1;Keepalive=2";

    /// <summary>PostgreSQL's default <c>max_connections</c>, less ten for backups, migrations and operators.</summary>
    private const int AvailableConnections = 90;
    private const int MinPoolSize = 5;

    /// <param name="instances">The largest number of instances of all services that connect.</param>
    /// <param name="running">The deployed version of the service, or null for a new one.</param>
    public static string OptionsFor(int instances, TaskGroup? running)
    {
        // The pool of a dead or replaced instance exists beside that of its successor.
        var poolSize = Math.Max(AvailableConnections / 2 / Math.Max(instances, 1), MinPoolSize);

        // Fewer instances need no restart.
        var deployedSize = FindOptions(running).Groups["size"];
        if (deployedSize.Success) poolSize = Math.Min(poolSize, int.Parse(deployedSize.Value, CultureInfo.InvariantCulture));
        return string.Create(CultureInfo.InvariantCulture, $"{FailoverOptions};Maximum Pool Size={poolSize}");
    }

    /// <summary>A service that an earlier release has given other options gets the new ones only when its instances are replaced anyway.</summary>
    /// <param name="running">The job that the region has, or null.</param>
    internal static async Task<Job> DeferPoolSizesAsync(Job job, Job? running, Func<Job, Task<ApiPlan>> plan, Action<string> showNote)
    {
        if (running is null) return job;
        var limited = job.TaskGroups.Where(group => HasOutdatedOptions(group, job, running)).ToList();
        if (limited.Count == 0) return job;

        var changes = await plan(WithDeployedOptions(job, running, limited)).ConfigureAwait(false);
        var deferred = limited.FindAll(group => !IsReplaced(group, changes));
        foreach (var group in limited)
        {
            var setting = $"Maximum Pool Size={FindOptions(group).Groups["size"].Value}";
            var hasOptions = FindOptions(running.GroupNamed(group.Name)).Success;
            var risk = hasOptions ? "run out of database connections" : "lose a commit that has timed out";
            var options = hasOptions ? setting : FindOptions(group).Value[1..];
            showNote(deferred.Contains(group)
                ? $"{group.Name} may {risk} after a failover. The next deployment that replaces it sets {options}."
                : $"{group.Name} gets {setting}, so that the database has enough connections after a failover.");
        }

        return WithDeployedOptions(job, running, deferred);
    }

    private static bool IsReplaced(TaskGroup group, ApiPlan changes)
    {
        var startsAllInstances = changes.CountPlaced(group.Name) >= Math.Max(group.Count ?? 1, 1);
        return startsAllInstances || changes.Replaces(group.Name);
    }

    private static bool HasOutdatedOptions(TaskGroup group, Job job, Job running)
    {
        var wanted = FindOptions(group);
        if (!wanted.Groups["size"].Success || running.GroupNamed(group.Name) is not { } before) return false;

        // 0.3 set no pool size.
        var deployed = FindOptions(before);
        if (deployed.Success && !deployed.Groups["size"].Success) return true;

        // Earlier releases gave the projects of AddDotnetProject no options, and did not count them for the pools of the others.
        var hasNewStandby = job.TaskGroups.Any(other => HasStandby(other) && !HasStandby(running.GroupNamed(other.Name)));
        var hasMoreInstances = CountInstances(job) > CountInstances(running);
        return job.Application == ApplicationKinds.Aspire && deployed.Value != wanted.Value && !hasNewStandby && !hasMoreInstances;
    }

    private static int CountInstances(Job job) => job.TaskGroups.Sum(group => group.Count ?? 1);

    private static bool HasStandby(TaskGroup? group) => group?.Tasks.Any(task => TaskMeta.Standby.Read(task.Meta)) == true;

    private static Job WithDeployedOptions(Job job, Job running, List<TaskGroup> groups) => job with
    {
        TaskGroups = job.TaskGroups.Map(group => groups.Contains(group) ? WithOptions(group, FindOptions(running.GroupNamed(group.Name)).Value) : group),
    };

    private static TaskGroup WithOptions(TaskGroup group, string options)
    {
        return group with { Tasks = group.Tasks.Map(task => task with { Templates = task.Templates.Map(OfTemplate) }) };

        Template OfTemplate(Template template) => template with { Data = DeployedOptions().Replace(template.Data, options) };
    }

    private static Match FindOptions(TaskGroup? group)
    {
        var templates = group?.Tasks.SelectMany(task => task.Templates) ?? [];
        return DeployedOptions().Match(string.Concat(templates.Select(template => template.Data)));
    }

    [GeneratedRegex(FailoverOptions + "(;Maximum Pool Size=(?<size>[0-9]{1,4}))?")]
    private static partial Regex DeployedOptions();
}

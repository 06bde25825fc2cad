using Actors.Contracts.Jobs;
using Actors.State.Jobs;

namespace Actors.Deploy.Databases;

/// <summary>The images of databases run the scripts of one folder, but only when they create their files.</summary>
public static class InitScripts
{
    private const string Folder = "/docker-entrypoint-initdb.d";

    /// <summary>A note for each database that has other scripts than before, and will not run them.</summary>
    /// <param name="isNew">Whether the deployment creates a volume.</param>
    public static IEnumerable<string> DescribeIgnored(Job job, Job? before, Func<string, bool> isNew) =>
        from database in JobSchema.DatabasesOf(job)
        join earlier in before is null ? [] : JobSchema.DatabasesOf(before) on database.Volume equals earlier.Volume
        where !isNew(database.Volume) && ContentOf(database.Task).Except(ContentOf(earlier.Task)).Any()
        select $"The changed scripts in {Folder} of {database.Task.Name} will not run, because volume {database.Volume} has a database already. "
            + "Run their statements yourself, or make them a migration.";

    private static IEnumerable<string> ContentOf(JobTask task)
    {
        var places = (task.Config.GetValueOrDefault("volumes")?.AsList() ?? []).Select(bind => (bind.AsString() ?? "").Split(':'))
            .Where(bind => bind.Length > 1 && bind[1].StartsWith(Folder, StringComparison.Ordinal)).Select(bind => bind[0])
            .Concat(task.VolumeMounts.Index().Where(mount => mount.Item.Destination.TrimEnd('/') == Folder).Select(mount => TaskMeta.SeedArchive(mount.Index)))
            .ToList();
        return task.Templates.Where(template => IsMounted(template.Destination)).Select(template => template.Data)
            .Concat(task.Artifacts.Where(artifact => IsMounted(artifact.Destination)).Select(artifact => artifact.Source));

        bool IsMounted(string? path) => places.Exists(place => $"{place}/".StartsWith($"{path}/", StringComparison.Ordinal));
    }
}

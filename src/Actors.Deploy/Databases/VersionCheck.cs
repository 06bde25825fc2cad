using Actors.Connection.Answers;
using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Deploy.Deploying;
using Actors.State.Jobs;

namespace Actors.Deploy.Databases;

/// <summary>Refuses a deployment that would start a database on files that it cannot open.</summary>
internal sealed class VersionCheck(DeployTarget target, IDeploymentUser user)
{
    /// <summary>Each takes up to 20 s while a node pulls an image.</summary>
    private const int MostRequests = 30;

    /// <returns>The upgrade that the user has asked for; null: none, or it is not needed.</returns>
    /// <exception cref="DeployException">A database cannot open its files.</exception>
    public async Task<MajorUpgrade?> RunAsync(Job job, ApiPlan changes)
    {
        var chosen = FindChosen(job);
        var starting = job with { TaskGroups = [.. job.TaskGroups.Where(group => group.Name == chosen?.Group || Starts(changes, group))] };
        MajorUpgrade? upgrade = null;
        foreach (var database in JobSchema.DatabasesOf(starting).Any() ? await AskAsync(starting).ConfigureAwait(false) : [])
        {
            if ((!database.Opens || database.SortsDifferently) && database.Volume == chosen?.Volume)
                upgrade = new MajorUpgrade(target, user, database, job);
            else if (!database.Opens && target.Options.Forces != true)
                throw new DeployException(DescribeRefusal(database));
            else if (database.SortsDifferently)
                target.AddNote($"{database.Image} uses a different collation than the indexes of {database.Task}. Convert its files: {CommandFor(database)}");
            if (database is { Opens: true, IsPinned: false })
                target.AddNote($"{database.Image} may become a version that cannot open the files of {database.Task}. Name {database.Program} in its tag.");
        }

        if (chosen is not null && upgrade is null)
            target.AddNote($"The files of {chosen.Task.Name} are not upgraded, because no other major version or collation was found.");
        return upgrade;
    }

    private PostgresServer? FindChosen(Job job)
    {
        if (target.Options.Upgrade is not { Length: > 0 } name) return null;
        var servers = PostgresServer.Of(job);
        var found = string.Join(", ", servers.Select(server => server.Task.Name).DefaultIfEmpty("none"));
        return servers.FirstOrDefault(server => server.Task.Name == name || server.Group == name)
            ?? throw new DeployException($"Cannot upgrade {name}, because it is not a PostgreSQL service with a volume. The job has: {found}.");
    }

    private static bool Starts(ApiPlan changes, TaskGroup group)
    {
        var updates = changes.Annotations?.GroupUpdates.Find(group.Name);
        return changes.FailedGroups.Find(group.Name) is not null || updates?.Place + updates?.DestructiveUpdate + updates?.Canary > 0;
    }

    private async Task<IReadOnlyList<ApiDatabaseFit>> AskAsync(Job job)
    {
        // A token may submit jobs without reading them.
        if (await target.Region.Releases.FindAsync(target.JobId, target.Namespace, target.Cancellation).ConfigureAwait(false) is null) return [];
        for (var request = 1; ; request++)
        {
            var check = await target.Region.Releases.CheckDatabasesAsync(job, target.Namespace, target.Cancellation).ConfigureAwait(false);
            if (check.IsComplete || request == MostRequests) return check.Databases;
        }
    }

    private string CommandFor(ApiDatabaseFit database) => target.Options.Forces is null
        ? $"{DeployOptions.UpgradeVariable}={database.Task} {target.Options.Command}"
        : $"{target.Options.Command} -upgrade {database.Task}";

    private string DescribeRefusal(ApiDatabaseFit database)
    {
        var before = target.JobBefore?.TaskGroups.SelectMany(group => group.Tasks).FirstOrDefault(task => task.Name == database.Task);
        var earlier = before?.Config.GetValueOrDefault("image")?.AsString() ?? database.Image;
        var images = earlier == database.Image ? database.Image : $"{earlier} → {database.Image}";
        var command = CommandFor(database);
        if (database.SortsDifferently)
        {
            return $"{database.Task} ({images}) would run {database.Program}, which uses a different collation than {database.Files}. That would damage the "
                + $"indexes in volume {database.Volume}. Nothing was changed. Keep the earlier image, or convert the files: {command}";
        }

        var way = database.Files.StartsWith(DatabaseVersion.Postgres, StringComparison.Ordinal)
            ? $"or convert its files: {command}"
            : "or add a service with the new image, and copy the rows with a dump.";
        return $"{database.Task} ({images}) would run {database.Program}, which cannot open the files of {database.Files} in volume {database.Volume}. "
            + $"Nothing was changed. Keep {database.Files} for this service, {way}";
    }
}

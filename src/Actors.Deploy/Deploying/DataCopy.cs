using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Deploy.Databases;
using Actors.State.Jobs;

namespace Actors.Deploy.Deploying;

/// <summary>A volume that gets the data of another one, by their names.</summary>
public sealed record VolumePair(string From, string To);

/// <summary>A command that gives a copied database the name that its own job uses.</summary>
public sealed record DatabaseRename(PostgresServer Server, IReadOnlyList<string> Command);

/// <summary>Decides how one environment of an application gets the data of another.</summary>
public static class DataCopy
{
    /// <summary>Pairs the volumes that the same task of both jobs writes at the same folder.</summary>
    /// <exception cref="DeployException">There are none.</exception>
    public static IReadOnlyList<VolumePair> PairVolumes(Job source, Job target)
    {
        var pairs = (
            from given in WritesOf(source)
            join taken in WritesOf(target) on given.Place equals taken.Place
            select new VolumePair(given.Volume, taken.Volume)).DistinctBy(pair => pair.To).ToList();
        if (source.Namespace == target.Namespace)
            pairs.RemoveAll(pair => pair.From == pair.To);
        return pairs.Count > 0 ? pairs : throw new DeployException($"The jobs {source.Id} and {target.Id} have no volumes that correspond to each other.");
    }

    /// <summary>The copies of PostgreSQL whose database has another name in the source. Their nodes give them their own passwords.</summary>
    /// <exception cref="DeployException">Another database would keep a password that its job does not have.</exception>
    public static IReadOnlyList<DatabaseRename> PlanRenames(Job source, Job target, IReadOnlyList<VolumePair> pairs)
    {
        foreach (var (task, _) in JobSchema.DatabasesOf(target).Where(database => pairs.Any(pair => pair.To == database.Volume)))
        {
            var kind = KnownImage.Of(task.Config.GetValueOrDefault("image")?.AsString() ?? "").Official;
            if (kind is OfficialImage.MySql or OfficialImage.SqlServer && task.Templates.Any(template => template.Env == true))
            {
                throw new DeployException($"The copy of {task.Name} would keep the password of {source.Id}. Only PostgreSQL gets its own. Nothing was changed. "
                    + "Load a dump instead.");
            }
        }

        return
        [
            .. from copy in PostgresServer.Of(target)
               join original in PostgresServer.Of(source) on copy.Task.Name equals original.Task.Name
               where pairs.Any(pair => pair.To == copy.Volume) && original.Database is not null && copy.Database is not null
               where original.Database != copy.Database
               select new DatabaseRename(copy, PostgresCommands.Rename(original.Database!, copy.Database!)),
        ];
    }

    private static IEnumerable<((string Task, string Folder) Place, string Volume)> WritesOf(Job job) =>
        job.TaskGroups.SelectMany(VolumeWriters.WritesOf).Select(write => ((write.Task.Name, write.Folder), write.Request.Source));
}

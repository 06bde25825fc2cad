using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.State.Jobs;

namespace Actors.Deploy.Deploying;

/// <summary>A volume that gets the data of another one, by their names.</summary>
public sealed record VolumePair(string From, string To);

/// <summary>A command that makes a copied database accept the password of its own job.</summary>
public sealed record PasswordReset(string Group, string Task, IReadOnlyList<string> Command);

/// <summary>Decides how one environment of an application gets the data of another.</summary>
public static class DataCopy
{
    private const string DatabaseVariable = "POSTGRES_DB";

    // The argument is the name that the database has in the source. The passwords never leave the container.
    // Where the local socket asks for a password, it is opened for the moment of the change.
    private const string PostgresScript = """
        set -e
        password=${POSTGRES_PASSWORD:-$([ -z "$POSTGRES_PASSWORD_FILE" ] || cat "$POSTGRES_PASSWORD_FILE")}
        sql() { psql -X -q -w -v ON_ERROR_STOP=1 -U "${POSTGRES_USER:-postgres}" -d template1 "$@"; }
        reload() { read -r server <"$PGDATA/postmaster.pid"; kill -HUP "$server"; sleep 1; }
        pg_isready -q
        if ! sql -c 'SELECT' >/dev/null 2>&1; then
          rules=$(cat "$PGDATA/pg_hba.conf")
          trap 'printf "%s\n" "$rules" >"$PGDATA/pg_hba.conf"; reload' EXIT
          printf 'local all all trust\n%s\n' "$rules" >"$PGDATA/pg_hba.conf"
          reload
        fi
        sql -v old="$1" -v new="$POSTGRES_DB" -v password="$password" <<'SQL'
        SELECT format('ALTER DATABASE %I RENAME TO %I', datname, :'new') FROM pg_database
        WHERE datname = :'old' AND :'new' <> '' AND NOT EXISTS (SELECT FROM pg_database WHERE datname = :'new') \gexec
        SELECT format('ALTER USER CURRENT_USER PASSWORD %L', :'password') WHERE :'password' <> '' \gexec
        SQL
        """;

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

    /// <exception cref="DeployException">A database would keep a password that its job does not have.</exception>
    public static IReadOnlyList<PasswordReset> PlanResets(Job source, Job target, IReadOnlyList<VolumePair> pairs)
    {
        var resets = new List<PasswordReset>();
        var copied = JobSchema.DatabasesOf(target).Where(database => pairs.Any(pair => pair.To == database.Volume));
        foreach (var task in copied.Select(database => database.Task).Distinct())
        {
            var kind = KnownImage.Of(task.Config.GetValueOrDefault("image")?.AsString() ?? "").Official;
            if (kind == OfficialImage.Postgres || task.Env.ContainsKey("PGDATA"))
            {
                var original = source.TaskGroups.SelectMany(group => group.Tasks).First(other => other.Name == task.Name);
                var group = target.TaskGroups.First(candidate => candidate.Tasks.Contains(task));
                resets.Add(new PasswordReset(group.Name, task.Name, ["sh", "-c", PostgresScript, "sh", original.Env.GetValueOrDefault(DatabaseVariable, "")]));
            }
            else if (kind is OfficialImage.MySql or OfficialImage.SqlServer && task.Templates.Any(template => template.Env == true))
            {
                throw new DeployException($"The copy of {task.Name} would keep the password of {source.Id}. Only PostgreSQL gets its own. Nothing was changed. "
                    + "Load a dump instead.");
            }
        }

        return resets;
    }

    private static IEnumerable<((string Task, string Folder) Place, string Volume)> WritesOf(Job job) =>
        job.TaskGroups.SelectMany(VolumeWriters.WritesOf).Select(write => ((write.Task.Name, write.Folder), write.Request.Source));
}

using Actors.Contracts.Jobs;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;

namespace Actors.Deploy.Databases;

/// <summary>Creates the PostgreSQL databases of <c>AddDatabase</c>, which Aspire does only in <c>aspire run</c>.</summary>
public static class DatabaseCreation
{
    private const string Script = "local/databases.sql";

    public static string DescribeUnsupported(string server, string database) =>
        $"{server}: the deployment does not create the database \"{database}\". Let the application or a migration create it.";

    /// <summary>A task that runs <c>psql</c> of the server's image each time the server is placed.</summary>
    public static JobTask ToTask(JobTask server, TaskValues serverValues, int port, IEnumerable<(string Name, string? Script)> databases, string variablePath)
    {
        var values = new TaskValues(variablePath);
        values.Set("PGHOST", [new("127.0.0.1")]);
        values.Set("PGPORT", [new($"{port}")]);
        values.Set("PGDATABASE", [new("postgres")]);
        values.Set("PGUSER", serverValues.Find("POSTGRES_USER") ?? [new("postgres")]);
        values.Set("PGPASSWORD", serverValues.Find("POSTGRES_PASSWORD") ?? []);
        const string Command = $"until pg_isready --quiet; do sleep 0.2; done; psql --set ON_ERROR_STOP=1 --file /{Script}";
        return AppMapper.Helper(server, "databases", "sh", "-c", Command) with
        {
            Lifecycle = new TaskLifecycle { Hook = "poststart" },
            Env = values.Env,
            Templates = [.. values.ToTemplates(), JobFiles.Literal(Script, string.Concat(databases.Select(ToSql)))],
        };
    }

    private static string ToSql((string Name, string? Script) database)
    {
        var create = database.Script ?? $"CREATE DATABASE \"{database.Name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
        var name = database.Name.Replace("'", "''", StringComparison.Ordinal);
        return $"SELECT NOT EXISTS (SELECT FROM pg_database WHERE datname = '{name}') AS missing \\gset\n"
            + $"\\if :missing\n{create.ReplaceLineEndings("\n").Trim()}\n;\n\\endif\n";
    }
}

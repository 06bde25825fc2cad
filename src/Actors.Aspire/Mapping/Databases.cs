using Actors.Contracts.Jobs;
using Actors.Deploy.Model;
using Aspire.Hosting.ApplicationModel;

namespace Actors.Aspire.Mapping;

/// <summary>Creates the databases of <c>AddDatabase</c>, which Aspire does only in <c>aspire run</c>. Types are matched by name, so that the package needs no integration.</summary>
internal static class Databases
{
    private const string Script = "local/databases.sql";

    /// <summary>The databases of a server, by their names in it.</summary>
    public static IReadOnlyList<(string Name, IResource Resource)> Of(IResource server, IEnumerable<IResource> all) =>
    [
        .. all.OfType<IResourceWithConnectionString>().Where(resource => (resource as IResourceWithParent)?.Parent == server)
            .SelectMany(resource => resource.GetConnectionProperties().Where(property => property.Key == "DatabaseName").Select(property => (property.Value.ValueExpression, (IResource)resource))),
    ];

    /// <summary>Whether a resource is a relational database or its server.</summary>
    public static bool IsRelational(IResource resource) =>
        ((string[])["Postgres", "SqlServer", "MySql", "Oracle"]).Any(product => resource.GetType().Name.Contains(product, StringComparison.Ordinal));

    public static bool IsPostgres(IResource database) => database.GetType().Name == "PostgresDatabaseResource";

    /// <summary>A task that runs <c>psql</c> of the server's image each time the server is placed.</summary>
    public static JobTask ToTask(JobTask server, TaskValues serverValues, int port, IEnumerable<(string Name, IResource Resource)> databases, string variablePath)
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
            Templates = [.. values.ToTemplates(), ContainerFiles.Literal(Script, string.Concat(databases.Select(ToSql)))],
        };
    }

    private static string ToSql((string Name, IResource Resource) database)
    {
        var annotation = database.Resource.Annotations.LastOrDefault(candidate => candidate.GetType().Name == "PostgresCreateDatabaseScriptAnnotation");
        var create = annotation?.GetType().GetProperty("Script")?.GetValue(annotation) as string ?? $"CREATE DATABASE \"{database.Name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
        return $"SELECT NOT EXISTS (SELECT FROM pg_database WHERE datname = '{database.Name.Replace("'", "''", StringComparison.Ordinal)}') AS missing \\gset\n\\if :missing\n{create.ReplaceLineEndings("\n").Trim()}\n;\n\\endif\n";
    }
}

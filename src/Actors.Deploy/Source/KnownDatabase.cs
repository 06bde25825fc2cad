using System.Text.RegularExpressions;

namespace Actors.Deploy.Source;

/// <summary>The official image of a database, and how .NET connects to it.</summary>
/// <param name="Folder">Where it keeps its data.</param>
/// <param name="PasswordVariable">The variable from which it takes the password at its first start.</param>
/// <param name="Connection">The connection string, with {host}, {port}, {name} and {password}.</param>
internal sealed partial record KnownDatabase(int Port, string Folder, string PasswordVariable, string Connection)
{
    private static readonly KnownDatabase Postgres = new(
        5432, "/var/lib/postgresql/data", "POSTGRES_PASSWORD", "Host={host};Port={port};Database={name};Username=postgres;Password={password}")
    {
        NameVariable = "POSTGRES_DB",

        // The default differs between versions. With this one, a new major version refuses the old data instead of starting without it.
        Variables = [("PGDATA", "/var/lib/postgresql/data/pgdata")],
    };

    private static readonly KnownDatabase MySql = new(
        3306, "/var/lib/mysql", "MYSQL_ROOT_PASSWORD", "Server={host};Port={port};Database={name};User ID=root;Password={password}")
    {
        NameVariable = "MYSQL_DATABASE",
        MemoryMb = 1024,
    };

    private static readonly KnownDatabase SqlServer = new(
        1433, "/var/opt/mssql", "MSSQL_SA_PASSWORD", "Server={host},{port};Database={name};User ID=sa;Password={password};TrustServerCertificate=true")
    {
        MemoryMb = 2560,
    };

    /// <summary>The variable that names the database to create, or null.</summary>
    public string? NameVariable { get; init; }

    public IReadOnlyList<(string Name, string Value)> Variables { get; init; } = [];

    public int MemoryMb { get; init; } = 512;

    public static KnownDatabase? Find(string image) => Repository().Match(image).Groups["name"].Value switch
    {
        "postgres" or "postgis" or "pgvector" => Postgres,
        "mysql" or "mariadb" => MySql,
        "server" when image.Contains("mssql/server", StringComparison.Ordinal) => SqlServer,
        _ => null,
    };

    [GeneratedRegex("(?<name>[^/:@]+)(:[^/@]*)?(@.*)?$")]
    private static partial Regex Repository();
}

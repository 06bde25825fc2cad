using Actors.Contracts.Images;
using Actors.Contracts.Jobs;

namespace Actors.Deploy.Source;

/// <summary>How the official image of a database gets its account, and how .NET connects to it.</summary>
/// <param name="Image">A version of it, for the catalogue.</param>
/// <param name="PasswordVariable">The variable from which it takes the password at its first start.</param>
/// <param name="Connection">The connection string, with {host}, {port}, {name} and {password}.</param>
internal sealed record KnownDatabase(string Image, string PasswordVariable, string Connection)
{
    public const string PasswordFile = "secrets/password.env";

    public static readonly KnownDatabase Postgres = new(
        "postgres:17", "POSTGRES_PASSWORD", "Host={host};Port={port};Database={name};Username=postgres;Password={password}")
    {
        NameVariable = "POSTGRES_DB",

        // The default differs between versions. With this one, a new major version refuses the old data instead of starting without it.
        Variables = [("PGDATA", $"{KnownImage.PostgresData}/pgdata")],
    };

    private static readonly KnownDatabase MySql = new(
        "mysql", "MYSQL_ROOT_PASSWORD", "Server={host};Port={port};Database={name};User ID=root;Password={password}")
    {
        NameVariable = "MYSQL_DATABASE",
        MemoryMb = 1024,
    };

    private static readonly KnownDatabase SqlServer = new(
        "mssql/server", "MSSQL_SA_PASSWORD", "Server={host},{port};Database={name};User ID=sa;Password={password};TrustServerCertificate=true")
    {
        MemoryMb = KnownImage.Of("mssql/server").MemoryMb,
    };

    public string Folder => KnownImage.Of(Image).Folders[0];

    /// <summary>The variable that names the database to create, or null.</summary>
    public string? NameVariable { get; init; }

    public IReadOnlyList<(string Name, string Value)> Variables { get; init; } = [];

    public int MemoryMb { get; init; } = 512;

    public static KnownDatabase? Find(string image) => KnownImage.Of(image).Official switch
    {
        OfficialImage.Postgres => Postgres,
        OfficialImage.MySql => MySql,
        OfficialImage.SqlServer => SqlServer,
        _ => null,
    };

    /// <summary>The database whose generated account a deployed task has, or null.</summary>
    public static KnownDatabase? FindAccount(JobTask task)
    {
        var template = task.Templates.FirstOrDefault(candidate => candidate.Destination == PasswordFile)?.Data ?? "";
        return Array.Find([Postgres, MySql, SqlServer], database => template.Contains(database.PasswordVariable, StringComparison.Ordinal));
    }
}

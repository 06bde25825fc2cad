using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Deploy.Model;

namespace Actors.Deploy.Dotnet;

/// <summary>A kind of server that a .NET program may need, and how to recognize its client.</summary>
/// <param name="Packages">Their names are also the namespaces in a stack trace.</param>
/// <param name="Words">Parts of its connection strings, for a program that has several providers.</param>
internal sealed record ServerProvider(string Name, string Image, string[] Packages, string[] Words)
{
    public static readonly ServerProvider Redis = new("Redis", "redis:7", ["StackExchange.Redis"], ["6379"]) { Service = "redis" };

    public static readonly ServerProvider[] Databases =
    [
        new("PostgreSQL", "postgres:17", ["Npgsql"], ["Host=", "Username=", "5432"]) { EfCoreName = "PostgreSQL", ConnectionType = "NpgsqlConnection" },
        new("MySQL", "mysql:8.4", ["MySqlConnector", "MySql.Data"], ["Uid=", "3306"])
        {
            EfCoreName = "MySql",
            ConnectionType = "MySqlConnection",
        },
        new("SQL Server", "mcr.microsoft.com/mssql/server:2022-latest", ["Microsoft.Data.SqlClient", "System.Data.SqlClient"],
            ["(local", "Trusted_Connection", "Initial Catalog", "SQLEXPRESS", "1433"])
        {
            EfCoreName = "SqlServer",
            ConnectionType = "SqlConnection",
            Variables = EquatableMap.Of((SqlServerRules.Eula, "Y"), (SqlServerRules.Edition, "Express")),
            Terms = $"{SqlServerRules.Eula} = \"Y\" accepts Microsoft's licence terms. ",
        },
    ];

    /// <summary>The name for its new service.</summary>
    public string Service { get; private init; } = "db";

    public EquatableMap<string> Variables { get; private init; } = EquatableMap<string>.Empty;

    public string Terms { get; private init; } = "";

    /// <summary>The name of its <c>DbConnection</c>, without the namespace.</summary>
    public string ConnectionType { get; private init; } = "";

    /// <summary>The word in the names of its provider and its extension methods, or null.</summary>
    private string? EfCoreName { get; init; }

    /// <summary>The provider of a program's databases. Of several, the one that fits its connection strings.</summary>
    public static ServerProvider? Of(DotnetProgram program, IEnumerable<string> connections)
    {
        var used = Array.FindAll(Databases, provider => provider.IsUsedBy(program));
        var text = string.Join(';', connections);
        return Array.Find(used, provider => provider.Words.Any(word => text.Contains(word, StringComparison.OrdinalIgnoreCase))) ?? used.FirstOrDefault();
    }

    public bool IsUsedBy(DotnetProgram program) => program.Packages.Overlaps(Packages);

    // The program's own name may have such a word in its middle.
    public bool IsNamedIn(string trace) =>
        Packages.Append(EfCoreName).OfType<string>().Any(name => Regex.IsMatch(trace, $@"\b(Use|Add)?{Regex.Escape(name)}", RegexOptions.IgnoreCase));
}

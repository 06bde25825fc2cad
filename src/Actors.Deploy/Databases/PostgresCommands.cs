using System.Text.RegularExpressions;
using Actors.Contracts.Databases;

namespace Actors.Deploy.Databases;

/// <summary>What runs in the container of a database. Names are arguments, which <c>psql</c> quotes.</summary>
public static partial class PostgresCommands
{
    /// <summary>The last line of a load that has read all of its input.</summary>
    public const string Loaded = "actors: loaded";

    private const string CreateScript = """
        name=$1; shift
        sql -d template1 -v name="$name" <<'SQL'
        CREATE DATABASE :"name" TEMPLATE template0;
        SQL
        for role; do
          sql -d template1 -v role="$role" <<'SQL'
        SELECT format('CREATE ROLE %I', :'role') WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'role') \gexec
        SQL
        done
        """;

    // A program may connect again just before the rename, which then fails and changes nothing.
    private const string SwapScript = """
        swap() {
          sql -d template1 -v name="$1" -v loaded="$2" -v kept="$3" >/dev/null <<'SQL'
        BEGIN;
        SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = :'name';
        SELECT format('ALTER DATABASE %I RENAME TO %I', datname, :'kept') FROM pg_database WHERE datname = :'name' \gexec
        ALTER DATABASE :"loaded" RENAME TO :"name";
        COMMIT;
        SQL
        }
        swap "$@" 2>/dev/null || swap "$@" 2>/dev/null || swap "$@"
        """;

    private const string DropScript = """
        sql -d template1 -v name="$1" >/dev/null <<'SQL'
        SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = :'name';
        DROP DATABASE IF EXISTS :"name";
        SQL
        """;

    /// <summary>Prints a line for each database.</summary>
    public static IReadOnlyList<string> List { get; } =
        PostgresTasks.Command("sql -d template1 -c 'SELECT datname FROM pg_database WHERE NOT datistemplate ORDER BY 1'");

    // Through the variable, a name with "=" is not taken for a connection string.
    public static IReadOnlyList<string> Shell(string database, IEnumerable<string> arguments) =>
        PostgresTasks.Command("export PGDATABASE=\"$1\"; shift; exec psql \"$@\"", [database, .. arguments]);

    /// <summary>Whether <c>psql -c</c> reads standard input for a statement.</summary>
    public static bool ReadsInput(string statement) => CopyFromInput().IsMatch(statement);

    public static IReadOnlyList<string> Dump(string database) => PostgresTasks.Command("PGDATABASE=\"$1\" exec pg_dump -w -Fc", database);

    /// <summary>Creates an empty database, and the roles that the server lacks. They cannot log in.</summary>
    public static IReadOnlyList<string> Create(string database, IEnumerable<string> roles) => PostgresTasks.Command(CreateScript, [database, .. roles]);

    /// <summary>Reads SQL. The caller appends a line that prints <see cref="Loaded"/>, because <c>psql</c> ends with 0 if its input breaks off.</summary>
    public static IReadOnlyList<string> LoadText(string database) => PostgresTasks.Command("export PGDATABASE=\"$1\"; sql -o /dev/null", database);

    public static IReadOnlyList<string> LoadArchive(string database) =>
        PostgresTasks.Command($"PGDATABASE=\"$1\" pg_restore -w -d '' --exit-on-error --no-owner --no-acl; echo '{Loaded}'", database);

    public static IReadOnlyList<string> Analyze(string database) => PostgresTasks.Command("export PGDATABASE=\"$1\"; sql -c ANALYZE", database);

    /// <summary>Gives a loaded database the name of another one, which is kept under a third name.</summary>
    public static IReadOnlyList<string> Swap(string database, string loaded, string kept) => PostgresTasks.Command(SwapScript, database, loaded, kept);

    public static IReadOnlyList<string> Drop(string database) => PostgresTasks.Command(DropScript, database);

    [GeneratedRegex(@"\bcopy\b.*\bfrom\s+(p?stdin\b|'/dev/stdin')", RegexOptions.IgnoreCase | RegexOptions.Singleline)]
    private static partial Regex CopyFromInput();
}

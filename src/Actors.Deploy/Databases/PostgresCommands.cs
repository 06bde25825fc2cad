using System.Text.RegularExpressions;
using Actors.Contracts.Databases;

namespace Actors.Deploy.Databases;

/// <summary>What runs in the container of a database. Names are arguments, which <c>psql</c> quotes.</summary>
public static partial class PostgresCommands
{
    /// <summary>The last line of a load that has read all of its input.</summary>
    public const string Loaded = "actors: loaded";

    /// <summary>For <see cref="Create"/>, if the replaced database cannot tell how it was made.</summary>
    public const string PlainCreation = "CREATE DATABASE :\"name\" TEMPLATE template0;";

    private const string RoleComment = "Created by pbm db load";

    // The owner of the database may use what the new roles own.
    private const string CreateScript = $"""
        export PGCLIENTENCODING=UTF8
        name=$1 replaced=$2; shift 2
        sql -d template1 -v name="$name"
        sql -d template1 -v name="$name" -v replaced="$replaced" <<'SQL'
        SELECT format('ALTER DATABASE %I OWNER TO %s', :'name', datdba::regrole) FROM pg_database WHERE datname = :'replaced' \gexec
        SQL
        for role; do
          sql -d template1 -v role="$role" -v name="$name" <<'SQL'
        SELECT format('CREATE ROLE %I ROLE %s', :'role', datdba::regrole), format('COMMENT ON ROLE %I IS %L', :'role', '{RoleComment}') FROM pg_database
        WHERE datname = :'name' AND NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'role') \gexec
        SQL
        done
        """;

    private const string DescribeScript = $$"""
        PGCLIENTENCODING=UTF8 sql -d template1 -v name="$1" <<'SQL'
        SELECT 'role', rolname FROM pg_roles;
        SELECT 'user', rolname FROM pg_roles WHERE rolcanlogin AND NOT rolsuper;
        SELECT 'loaded', rolname FROM pg_roles WHERE NOT rolcanlogin AND shobj_description(oid, 'pg_authid') = '{{RoleComment}}';
        SELECT 'slot', slot_name FROM pg_replication_slots WHERE database = :'name';
        SELECT 'cron' FROM pg_settings WHERE name = 'cron.database_name' AND setting = :'name';
        SELECT 'invalid' FROM pg_database WHERE datname = :'name' AND datconnlimit = -2;
        SELECT 'load', datname FROM pg_database WHERE datname ~ '_load_[0-9]{14}$|^contrib_regression$';
        SQL
        """;

    // Extensions such as PostGIS bring tables into every new database.
    private const string TablesScript = """
        for name; do
          (export PGDATABASE="$name"; sql 2>/dev/null) <<'SQL' || :
        SELECT current_database() FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
        WHERE relkind IN ('r', 'p') AND nspname !~ '^pg_|^information_schema$'
        AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e') LIMIT 1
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
        shift
        for role; do echo 'DROP ROLE IF EXISTS :"role"' | PGCLIENTENCODING=UTF8 sql -d template1 -v role="$role"; done
        """;

    // Since version 17, pg_dump begins with a setting that earlier servers lack, also in a dump of such a server.
    private const string LoadTextScript = """
        export PGDATABASE="$1"
        {
          while IFS= read -r line; do
            case $line in 'SET transaction_timeout = 0;'*) break ;; esac
            printf '%s\n' "$line"
            case $line in '' | ? | *--* | 'SET '* | '\restrict '*) ;; *) break ;; esac
          done
          cat
        } | sql -o /dev/null
        """;

    /// <summary>Prints a line for each database.</summary>
    public static IReadOnlyList<string> List { get; } =
        OwnCommand("sql -d template1 -c 'SELECT datname FROM pg_database WHERE NOT datistemplate ORDER BY 1'");

    /// <summary>Prints those of the databases that have tables of their own. One that refuses the connection is left out.</summary>
    public static IReadOnlyList<string> ListWithTables(IEnumerable<string> databases) => OwnCommand(TablesScript, databases);

    /// <summary>Reads an archive, and prints its statements without the rows. Before version 12, "-" was a file.</summary>
    public static IReadOnlyList<string> ReadSchema { get; } =
        ["sh", "-c", "case $(pg_restore -V) in *') 9.'* | *') 1'[01].*) pg_restore -s -C ;; *) pg_restore -s -C -f - ;; esac"];

    // Through the variable, a name with "=" is not taken for a connection string.
    public static IReadOnlyList<string> Shell(string database, IEnumerable<string> arguments) =>
        PostgresTasks.Command("export PGDATABASE=\"$1\"; shift; exec psql \"$@\"", [database, .. arguments]);

    /// <summary>Whether <c>psql -c</c> reads standard input for a statement.</summary>
    public static bool ReadsInput(string statement) => CopyFromInput().IsMatch(statement);

    public static IReadOnlyList<string> Dump(string database) => OwnCommand("PGDATABASE=\"$1\" exec pg_dump -w -Fc", database);

    /// <summary>Prints lines with a kind of fact and a name, such as <c>role|app</c>, about the server and one of its databases.</summary>
    public static IReadOnlyList<string> DescribeServer(string database) => OwnCommand(DescribeScript, database);

    /// <summary>Prints the <see cref="DatabaseProperties"/> of a database.</summary>
    public static IReadOnlyList<string> DumpProperties(string database) => OwnCommand("PGDATABASE=\"$1\" pg_dump -w -s -C -E UTF8 -N '*'", database);

    /// <summary>Reads <see cref="DatabaseProperties.Creation"/>, and also creates roles that cannot log in.</summary>
    public static IReadOnlyList<string> Create(string database, string replaced, IEnumerable<string> roles) =>
        OwnCommand(CreateScript, [database, replaced, .. roles]);

    /// <summary>Reads <see cref="DatabaseProperties.Changes"/>, and prints the errors of those that fail.</summary>
    public static IReadOnlyList<string> Change(string database) => OwnCommand(
        "PGCLIENTENCODING=UTF8 PGOPTIONS=\"$PGOPTIONS -c client_min_messages=error\" sql -d template1 -v name=\"$1\" -v ON_ERROR_STOP=0 2>&1", database);

    /// <summary>Reads SQL. The caller appends a line that prints <see cref="Loaded"/>, because <c>psql</c> ends with 0 if its input breaks off.</summary>
    public static IReadOnlyList<string> LoadText(string database) => OwnCommand(LoadTextScript, database);

    public static IReadOnlyList<string> LoadArchive(string database, bool keepsRights) => OwnCommand(
        $"PGDATABASE=\"$1\" LC_MESSAGES=C pg_restore -w -d '' --exit-on-error $2; echo '{Loaded}'", database, keepsRights ? "" : "--no-owner --no-acl");

    public static IReadOnlyList<string> Analyze(string database) => OwnCommand("export PGDATABASE=\"$1\"; sql -c ANALYZE", database);

    /// <summary>Gives a loaded database the name of another one, which is kept under a third name.</summary>
    public static IReadOnlyList<string> Swap(string database, string loaded, string kept) => OwnCommand(SwapScript, database, loaded, kept);

    /// <summary>A renamed database with pg_cron could not be upgraded or loaded again. It may lack the extension, so a failure does not count.</summary>
    public static IReadOnlyList<string> RetireCron(string database) => OwnCommand(
        "export PGDATABASE=\"$1\"; sql -c 'CREATE TABLE public.cron_job AS TABLE cron.job; DROP EXTENSION pg_cron' || :", database);

    public static IReadOnlyList<string> Drop(string database, params IEnumerable<string> roles) => OwnCommand(DropScript, [database, .. roles]);

    // The server's timeouts are meant for the statements of applications.
    private static IReadOnlyList<string> OwnCommand(string script, params IEnumerable<string> arguments) =>
        PostgresTasks.Command($"export PGOPTIONS=\"$PGOPTIONS -c statement_timeout=0 -c lock_timeout=0\"\n{script}", arguments);

    [GeneratedRegex(@"\bcopy\b.*\bfrom\s+(p?stdin\b|'/dev/stdin')", RegexOptions.IgnoreCase | RegexOptions.Singleline)]
    private static partial Regex CopyFromInput();
}

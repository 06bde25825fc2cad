using Actors.Contracts.Allocations;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;

namespace Actors.Contracts.Databases;

/// <summary>Recognizes the tasks that run the official image of PostgreSQL, or one that is built on it.</summary>
internal static class PostgresTasks
{
    public const string PasswordVariable = "POSTGRES_PASSWORD";
    public const string PasswordFileVariable = "POSTGRES_PASSWORD_FILE";

    /// <summary>Types of task events: the node gives the database the password that its task has.</summary>
    public const string PasswordPending = "Password Pending";
    public const string PasswordSet = "Password Set";
    public const string PasswordFailed = "Password Not Set";
    public const string PasswordKept = "Password Kept";

    /// <summary>Types of task events: the log of the server has logins with a wrong password, or no longer has them.</summary>
    public const string LoginsRefused = "Logins Refused";
    public const string RefusalsEnded = "Refusals Ended";

    private const int UsualPort = 5432;

    // The password never leaves the container.
    private const string Login = """
        set -e
        export PGUSER="${POSTGRES_USER:-postgres}"
        export PGPASSWORD="${POSTGRES_PASSWORD:-$([ -z "$POSTGRES_PASSWORD_FILE" ] || cat "$POSTGRES_PASSWORD_FILE")}"
        sql() { psql -X -q -w -A -t -v ON_ERROR_STOP=1 "$@"; }

        """;

    /// <summary>The command for a script that uses the programs of the image as the superuser. It also has the function <c>sql</c>.</summary>
    public static IReadOnlyList<string> Command(string script, params IEnumerable<string> arguments) => ["sh", "-c", Login + script, "sh", .. arguments];

    /// <summary>The mounts through which the servers of a group write their data.</summary>
    public static IEnumerable<VolumeWrite> WritesOf(TaskGroup group) => VolumeWriters.WritesOf(group)
        .Where(write => write.Writer == ImageKind.Database && IsPostgres(write))
        .OrderByDescending(write => IsDataFolder(write.Folder))
        .DistinctBy(write => write.Task.Name);

    /// <summary>Whether a port of the node leads to a server, directly or through the port to which it is mapped.</summary>
    public static bool ListensOn(JobTask task, int value, int to) =>
        (to > 0 ? to : value) == (int.TryParse(task.Env.GetValueOrDefault("PGPORT"), out var port) ? port : UsualPort);

    public static bool RefusesPassword(TaskState task) =>
        task.Events.LastOrDefault(happened => happened.Type is LoginsRefused or RefusalsEnded or TaskEventTypes.Started)?.Type == LoginsRefused;

    private static bool IsPostgres(VolumeWrite write) => IsDataFolder(write.Folder)
        || write.Task.Env.ContainsKey("PGDATA")
        || KnownImage.Of(write.Task.Config.GetValueOrDefault("image")?.AsString() ?? "").Official == OfficialImage.Postgres;

    private static bool IsDataFolder(string folder) => folder.TrimEnd('/') is KnownImage.PostgresHome or KnownImage.PostgresData;
}

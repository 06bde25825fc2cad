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

    /// <summary>Types of task events: the image runs its init scripts on a temporary server, which may pass the task's checks.</summary>
    public const string InitPending = "Init Scripts Running";
    public const string InitDone = "Init Scripts Done";

    /// <summary>Types of task events: the node finds out whether the database has an archive of its own, which needs a restart.</summary>
    public const string SetupPending = "Setup Pending";
    public const string SetupRead = "Setup Read";

    /// <summary>The type of a task event: the node runs the image that the files had.</summary>
    public const string ImageKept = "Image Kept";

    /// <summary>The file in the data directory with what the server has said about itself. Its first line is the superuser.</summary>
    public const string SetupFile = "actors-setup";

    /// <summary>The first word of a command that runs in the past of its task's database. The second is the ID of the operation that has opened it.</summary>
    public const string InPast = "@past";

    private const int UsualPort = 5432;

    // The server writes its port and socket into postmaster.pid. The one that the image starts for its init scripts listens on no address. The files may
    // have another superuser than the task names, and the socket may admit only the user of the server. The password never leaves the container.
    private const string Login = $$"""
        set -e
        variable() { if [ -n "$1" ] || [ -z "$2" ]; then printf %s "$1"; else cat "$2"; fi; }
        sql() { psql -X -q -w -A -t -v ON_ERROR_STOP=1 "$@"; }
        find_server() {
          port= socket= address=
          { read -r _; read -r _; read -r _; read -r port; read -r socket; read -r address; } 2>/dev/null <"$PGDATA/postmaster.pid" || :
          [ -z "$port" ] || export PGPORT="$port" PGHOST="${socket:-127.0.0.1}"
        }
        is_serving() { find_server; if [ -n "$port" ]; then [ -n "$address" ] && pg_isready -q; else pg_isready -q -h 127.0.0.1; fi; }
        try_login() { sql -U "$1" -h "$2" -d template1 -c '' </dev/null 2>/dev/null && export PGUSER="$1" PGHOST="$2"; }
        log_in() {
          find_server
          try_login "$task_user" "$PGHOST" || try_login "$task_user" 127.0.0.1 ||
            { IFS= read -r known 2>/dev/null <"$PGDATA/{{SetupFile}}" && [ "$known" != "$task_user" ] && try_login "$known" "$PGHOST"; }
        }
        wait_for_server() { pg_isready -V >/dev/null; psql -V >/dev/null; until is_serving; do sleep 0.2; done; }
        task_user=$(variable "$POSTGRES_USER" "$POSTGRES_USER_FILE")
        export PGUSER="${task_user:=postgres}" PGPASSWORD="$(variable "$POSTGRES_PASSWORD" "$POSTGRES_PASSWORD_FILE")"

        """;

    /// <summary>The command for a script that uses the programs of the image as the superuser. It also has the function <c>sql</c>.</summary>
    public static IReadOnlyList<string> Command(string script, params IEnumerable<string> arguments) => CommandAtStart($"log_in || :\n{script}", arguments);

    /// <summary>The same for a server that may not be ready. The script calls <c>wait_for_server</c> and <c>log_in</c> itself.</summary>
    public static IReadOnlyList<string> CommandAtStart(string script, params IEnumerable<string> arguments) => ["sh", "-c", Login + script, "sh", .. arguments];

    /// <summary>The mounts through which the servers of a group write their data.</summary>
    public static IEnumerable<VolumeWrite> WritesOf(TaskGroup group) => VolumeWriters.WritesOf(group)
        .Where(write => write.Writer == ImageKind.Database && IsPostgres(write))
        .OrderByDescending(write => IsDataFolder(write.Folder))
        .DistinctBy(write => write.Task.Name);

    /// <summary>Whether a port of the node leads to a server, directly or through the port to which it is mapped.</summary>
    /// <remarks>Without a port that the server has reported, its variable or the default counts.</remarks>
    public static bool ListensOn(JobTask task, int? reported, int value, int to) =>
        (to > 0 ? to : value) == (reported ?? (int.TryParse(task.Env.GetValueOrDefault("PGPORT"), out var port) ? port : UsualPort));

    public static bool IsInitPending(TaskState task) => IsLatest(task, InitPending, InitDone);

    public static bool IsSetupPending(TaskState task) => IsLatest(task, SetupPending, SetupRead);

    /// <summary>Whether a database is not ready for its users yet, whatever its checks say.</summary>
    public static bool IsBeingPrepared(TaskState task) =>
        IsInitPending(task) || IsSetupPending(task) || IsLatest(task, PasswordPending, PasswordSet, PasswordFailed, PasswordKept);

    public static bool HasPasswordFailed(TaskState task) => IsLatest(task, PasswordFailed, PasswordPending);

    public static bool RefusesPassword(TaskState task) => IsLatest(task, LoginsRefused, RefusalsEnded);

    /// <summary>Whether a task has had an event since its start, and none of those that end it.</summary>
    private static bool IsLatest(TaskState task, string type, params string[] ends) =>
        task.Events.LastOrDefault(found => found.Type == type || found.Type == TaskEventTypes.Started || ends.Contains(found.Type))?.Type == type;

    private static bool IsPostgres(VolumeWrite write) => IsDataFolder(write.Folder)
        || write.Task.Env.ContainsKey("PGDATA")
        || KnownImage.Of(write.Task.Config.GetValueOrDefault("image")?.AsString() ?? "").Official == OfficialImage.Postgres;

    private static bool IsDataFolder(string folder) => folder.TrimEnd('/') is KnownImage.PostgresHome or KnownImage.PostgresData;
}

using Actors.Contracts.Jobs;

namespace Actors.Deploy.Model;

/// <summary>Lets Microsoft's image of SQL Server become healthy only when it accepts logins, and stop when it is asked to.</summary>
internal static class SqlServerLifecycle
{
    /// <summary>Since 2022 CU18, the image starts the server through a script that ignores SIGTERM (microsoft/mssql-docker#968).</summary>
    internal const string StartScript = """
        launcher=/opt/mssql/bin/launch_sqlservr.sh
        [ -x $launcher ] || exec "$@"
        trap 'kill $(cat /dev/shm/sqlservr.pid)' TERM INT
        $launcher sh -c 'echo $$ >/dev/shm/sqlservr.pid; exec "$@"' sh "$@" &
        while wait $!; code=$?; kill -0 $! 2>/dev/null; do :; done
        exit $code
        """;

    /// <summary>
    /// After an update, the server refuses logins with error 18401 while it upgrades itself. Other refusals pass, because a user may have
    /// disabled the account. After its first success the check always passes, so that it never takes a busy server from its clients.
    /// </summary>
    internal const string CheckScript = """
        [ ! -e /dev/shm/sqlservr.ready ] || exit 0
        PATH=/opt/mssql-tools18/bin:/opt/mssql-tools/bin:$PATH
        export SQLCMDPASSWORD="$MSSQL_SA_PASSWORD"
        [ -n "$SQLCMDPASSWORD" ] || SQLCMDPASSWORD=$SA_PASSWORD
        answer=$(sqlcmd -S 127.0.0.1 -U sa -C -l 5 -Q 'SELECT 1' 2>&1 </dev/null)
        case $answer in *'upgrade mode'* | *'Login timeout'*) echo "$answer"; exit 2 ;; esac
        touch /dev/shm/sqlservr.ready || :
        """;

    private const int Port = 1433;

    private static readonly string[] CommandKeys = ["entrypoint", "command", "args"];

    private static readonly ServiceCheck Login = new()
    {
        Name = "login",
        Type = "script",
        Command = "/bin/sh",
        Args = ["-c", CheckScript],
        Interval = TimeSpan.FromSeconds(10),
        Timeout = TimeSpan.FromSeconds(10),
        FailuresBeforeCritical = 6,
    };

    public static AppService Apply(AppService service)
    {
        var task = service.Main.Task;
        if (!CommandKeys.Any(task.Config.ContainsKey))
        {
            service = service.WithMain(main => main
                .WithConfig("entrypoint", AppMapper.ListOf(["/bin/sh", "-c", StartScript, "sh"]))
                .WithConfig("args", AppMapper.ListOf(["/opt/mssql/bin/sqlservr"])));
        }

        var checksOnlyPort = service.MainPort is { Number: Port } listener && listener.Checks.All(check => check.Type == "tcp");
        return checksOnlyPort ? service.WithMainPort(AddLogin) : service;

        AppPort AddLogin(AppPort port) => port with { Checks = [.. port.Checks, Login with { TaskName = task.Name }] };
    }
}

using System.Globalization;

namespace Actors.Deploy.Databases;

/// <summary>The Npgsql options in the generated connection string of a PostgreSQL with a standby.</summary>
public static class StandbyConnections
{
    /// <summary>
    /// Npgsql cancels a commit after its timeout. PostgreSQL then reports success, although the standby may lack the commit. Keepalive removes
    /// the pooled connections that a switchover has ended, before a request gets one.
    /// </summary>
    private const string FailoverOptions = ";Cancellation Timeout=-1;Keepalive=2";

    /// <summary>PostgreSQL's default <c>max_connections</c>, less ten for backups, migrations and operators.</summary>
    private const int AvailableConnections = 90;
    private const int MinPoolSize = 5;

    /// <param name="instances">The largest number of instances of all services that connect.</param>
    public static string OptionsFor(int instances)
    {
        // The pool of a dead or replaced instance exists beside that of its successor.
        var poolSize = Math.Max(AvailableConnections / 2 / Math.Max(instances, 1), MinPoolSize);
        return string.Create(CultureInfo.InvariantCulture, $"{FailoverOptions};Maximum Pool Size={poolSize}");
    }
}

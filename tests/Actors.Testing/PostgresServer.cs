using System.Diagnostics;
using Actors.Testing.Tiers;
using Npgsql;

namespace Actors.Testing;

/// <summary>A PostgreSQL server of the test's own: own data folder, own port, stopped and deleted afterwards.</summary>
public sealed class PostgresServer : IAsyncDisposable
{
    /// <summary>The name of a role that needs a password; to be created by the test.</summary>
    public const string SecuredRole = "secured";

    // A busy machine may need more than Npgsql's 15 s for a connection and 30 s for a new database.
    private const int PatienceSeconds = 300;

    private readonly TemporaryFolder _folder;
    private readonly string _programs;
    private readonly string? _account;

    private readonly string _address;

    private PostgresServer(TemporaryFolder folder, string programs, string? account, string address, int port) =>
        (_folder, _programs, _account, _address, Port) = (folder, programs, account, address, port);

    /// <summary>The port that it listens on.</summary>
    public int Port { get; }

    /// <summary>Connects to a database of it.</summary>
    public string ConnectionString(string database = "postgres") => $"Host={_address};Port={Port};Username=actors;Database={database};Timeout=15";

    /// <summary>Connects through a socket in the file system, which also works from another network namespace.</summary>
    public string SocketConnectionString(string database) => $"Host={_folder.Path};Port={Port};Username=actors;Database={database};Timeout=15";

    /// <summary>Makes a data folder and starts a server on it, durable as in production (fsync on).</summary>
    /// <param name="parent">Where its folder is created; null: with the other temporary files.</param>
    /// <param name="networkNamespace">Path of the network namespace that it listens in; null: that of this process.</param>
    /// <param name="address">The address that it listens on.</param>
    /// <exception cref="InvalidOperationException">PostgreSQL is not installed, or did not start; the message has its output.</exception>
    public static async Task<PostgresServer> StartAsync(string? parent = null, string? networkNamespace = null, string address = "127.0.0.1")
    {
        Tier.Require(Need.Programs);
        var programs = Directory.Exists("/usr/lib/postgresql")
            ? Directory.GetDirectories("/usr/lib/postgresql").Order().Select(v => Path.Combine(v, "bin")).LastOrDefault(b => File.Exists(Path.Combine(b, "initdb")))
            : null;
        if (programs is null)
            throw new InvalidOperationException("PostgreSQL is not installed: apt-get install postgresql");

        // PostgreSQL refuses to run as root.
        var account = Environment.UserName == "root" ? "postgres" : null;
        var server = new PostgresServer(new TemporaryFolder("actors-postgres-", parent), programs, account, address, FreePorts.Take(1)[0]);
        if (account is not null)
            await RunAsync("chown", [account, server._folder.Path], null);

        await server.RunProgramAsync("initdb", "-D", server.Data, "-U", "actors", "--auth=trust", "--encoding=UTF8", "--no-sync");
        var access = Path.Combine(server.Data, "pg_hba.conf");
        await File.WriteAllTextAsync(access, $"host all {SecuredRole} {address}/24 scram-sha-256\n{await File.ReadAllTextAsync(access)}host all all {address}/24 trust\n");
        string[] start = ["-D", server.Data, "-w", "-t", $"{PatienceSeconds}", "-l", server._folder.At("log"), "-o", $"-p {server.Port} -c listen_addresses={address} -c unix_socket_directories={server._folder.Path}", "start"];
        await RunAsync(Path.Combine(programs, "pg_ctl"), start, account, networkNamespace);
        return server;
    }

    /// <summary>Makes a new, empty database and answers how to connect to it.</summary>
    public async Task<string> CreateDatabaseAsync(string name)
    {
        // The socket's file is reachable from every network namespace.
        await using var connection = new NpgsqlConnection(new NpgsqlConnectionStringBuilder(ConnectionString()) { Host = _folder.Path, Timeout = PatienceSeconds, CommandTimeout = PatienceSeconds }.ConnectionString);
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = $"CREATE DATABASE \"{name}\"";
        await command.ExecuteNonQueryAsync();
        return ConnectionString(name);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        NpgsqlConnection.ClearAllPools();
        await RunProgramAsync("pg_ctl", "-D", Data, "-m", "immediate", "-w", "stop");
        _folder.Dispose();
    }

    private string Data => _folder.At("data");

    private Task RunProgramAsync(string program, params string[] arguments) => RunAsync(Path.Combine(_programs, program), arguments, _account);

    private static async Task RunAsync(string program, string[] arguments, string? account, string? networkNamespace = null)
    {
        // The server that pg_ctl leaves behind would hold a redirected pipe open: the output goes to a file.
        var output = Path.GetTempFileName();
        try
        {
            var start = new ProcessStartInfo("/bin/sh") { WorkingDirectory = "/" };
            start.ArgumentList.Add("-c");
            start.ArgumentList.Add("out=$1; shift; exec \"$@\" >\"$out\" 2>&1 </dev/null");
            start.ArgumentList.Add("sh");
            start.ArgumentList.Add(output);
            foreach (var word in networkNamespace is null ? (string[])[] : ["nsenter", $"--net={networkNamespace}"])
                start.ArgumentList.Add(word);
            foreach (var word in account is null ? (string[])[program, .. arguments] : ["runuser", "-u", account, "--", program, .. arguments])
                start.ArgumentList.Add(word);

            using var process = Process.Start(start)!;
            await process.WaitForExitAsync();
            if (process.ExitCode != 0)
                throw new InvalidOperationException($"{program} {string.Join(' ', arguments)} ended with {process.ExitCode}:\n{await File.ReadAllTextAsync(output)}");
        }
        finally
        {
            File.Delete(output);
        }
    }
}

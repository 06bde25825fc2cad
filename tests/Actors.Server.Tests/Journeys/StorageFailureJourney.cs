using System.Diagnostics;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Server.Hosting;
using Actors.Server.Tests.Hosting;
using Actors.Server.Tests.RegionLog;
using Actors.Testing;
using Actors.Testing.Tiers;
using Npgsql;
using Xunit;

namespace Actors.Server.Tests.Journeys;

/// <summary>What callers see while PostgreSQL is away, and afterwards.</summary>
[Needs(Need.Programs)]
public sealed class StorageFailureJourney(PostgresFixture postgres) : IClassFixture<PostgresFixture>
{
    /// <summary>Connections keep what was allowed when they were opened.</summary>
    private const string Disconnect = $"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '{PostgresServer.SecuredRole}'";

    /// <summary>On an idle machine it takes 6 s at most; the SDK gives a command 30 s.</summary>
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(25);

    [Fact]
    public async Task While_PostgreSQL_is_stopped_changes_are_refused_with_the_reason_and_reads_go_on()
    {
        await using var gate = new TcpGate(postgres.Server.Port);
        await using var server = await StartAsync("stopped", gate);
        await RegisterAsync(server, "before");

        gate.Refuse();
        Assert.Contains("PostgreSQL", (await FailedAsync(server, "meanwhile")).Message, StringComparison.Ordinal);
        await Eventually.IsSoAsync(() => Task.FromResult(server.Region.WriteProblem?.Contains("PostgreSQL", StringComparison.Ordinal) == true), "the server's health says so");
        Assert.NotNull((await ReadConsistentAsync(server)).FindJob(Samples.Id("before")));

        gate.Open();
        await RecoversAsync(server, "before", "meanwhile");
    }

    [Fact]
    public async Task While_PostgreSQL_is_silent_changes_are_refused_with_the_reason_and_none_is_lost_or_doubled()
    {
        await using var gate = new TcpGate(postgres.Server.Port);
        await using var server = await StartAsync("silent", gate);
        await RegisterAsync(server, "before");

        gate.Close();
        Assert.Contains("does not answer", (await FailedAsync(server, "in-flight")).Message, StringComparison.Ordinal);
        Assert.Contains("does not answer", (await RefusedAsync(server, "meanwhile")).Message, StringComparison.Ordinal);
        Assert.NotNull((await ReadConsistentAsync(server)).FindJob(Samples.Id("before")));

        gate.Open();
        await RecoversAsync(server, "before", "in-flight", "meanwhile");
    }

    [Fact]
    public async Task A_region_that_nobody_changes_notices_that_its_database_is_gone()
    {
        await using var gate = new TcpGate(postgres.Server.Port);
        await using var server = await StartAsync("idle", gate);

        gate.Close();
        await Eventually.IsSoAsync(() => Task.FromResult(server.Region.WriteProblem is not null), "the problem is known", TestServer.Patience);

        gate.Open();
        await Eventually.IsSoAsync(() => Task.FromResult(server.Region.WriteProblem is null), "the problem is over", TestServer.Patience);
    }

    [Theory]
    [InlineData("password", "password authentication failed")]
    [InlineData("connections", "too many connections")]
    [InlineData("read-only", "read-only transaction")]
    [InlineData("disk", "has not finished a write")]
    public async Task While_PostgreSQL_answers_and_stores_nothing_changes_are_refused_with_the_reason(string fault, string reason)
    {
        const string Role = PostgresServer.SecuredRole;
        var region = $"fault-{fault}";
        var database = await postgres.Server.CreateDatabaseAsync(region);
        await using var operators = new NpgsqlConnection(database);
        await operators.OpenAsync();
        await RunAsync(operators, $"DO $$ BEGIN CREATE ROLE {Role} LOGIN; EXCEPTION WHEN duplicate_object THEN NULL; END $$; ALTER ROLE {Role} PASSWORD 'one' CONNECTION LIMIT -1; ALTER DATABASE \"{region}\" OWNER TO {Role}");

        // A write that times out would replace the reason of a slow disk.
        var connection = database.Replace("Username=actors", $"Username={Role};Password=one;Command Timeout=60", StringComparison.Ordinal);
        await using var server = await TestServer.StartAsync(o => o with
        {
            Region = region,
            Storage = new StorageOptions { Kind = StorageKind.PostgreSql, ConnectionString = connection },
        });
        await RegisterAsync(server, "before");

        var (begin, end) = fault switch
        {
            "password" => ($"ALTER ROLE {Role} PASSWORD 'two'", $"ALTER ROLE {Role} PASSWORD 'one'"),
            "connections" => ($"ALTER ROLE {Role} CONNECTION LIMIT 0", $"ALTER ROLE {Role} CONNECTION LIMIT -1"),
            "read-only" => ($"ALTER DATABASE \"{region}\" SET default_transaction_read_only = on", $"ALTER DATABASE \"{region}\" RESET default_transaction_read_only"),
            _ => ("BEGIN; LOCK TABLE journal IN EXCLUSIVE MODE", "ROLLBACK"),
        };
        await RunAsync(operators, begin);
        if (fault != "disk")
            await RunAsync(operators, Disconnect);
        await FailedAsync(server, "meanwhile");
        await Eventually.IsSoAsync(() => Task.FromResult(server.Region.WriteProblem?.Contains(reason, StringComparison.Ordinal) == true), "the server's health says so");
        Assert.Contains(reason, (await RefusedAsync(server, "meanwhile")).Message, StringComparison.Ordinal);
        Assert.NotNull((await ReadConsistentAsync(server)).FindJob(Samples.Id("before")));

        await RunAsync(operators, end);
        if (fault != "disk")
            await RunAsync(operators, Disconnect);
        await RecoversAsync(server, "before", "meanwhile");
    }

    private static async Task RunAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }

    private async Task<TestServer> StartAsync(string region, TcpGate gate)
    {
        var database = await postgres.Server.CreateDatabaseAsync(region);
        return await TestServer.StartAsync(o => o with
        {
            Region = region,
            Storage = new StorageOptions
            {
                Kind = StorageKind.PostgreSql,
                ConnectionString = database.Replace($"Port={postgres.Server.Port}", $"Port={gate.Port}", StringComparison.Ordinal),
            },
        });
    }

    /// <summary>A server that stood still for 2 s is not sure who leads, and refuses such reads for 15 s while its log is closed.</summary>
    private static Task<Actors.State.RegionState> ReadConsistentAsync(TestServer server) => Eventually.Despite<RegionUnavailableException>().BecomesAsync(
        () => server.Region.Replica.ReadConsistentAsync(CancellationToken.None), _ => true, "a consistent read is answered", TestServer.Patience);

    /// <summary>On a busy machine, the probe can take a working database for silent, which closes the log for a moment.</summary>
    private static async Task RegisterAsync(TestServer server, string job) =>
        await server.SendWhenAvailableAsync<JobChanged>(c => new RegisterJob(c, Samples.Id(job), Samples.Service(job) with { Region = "" }));

    private static async Task<CommandRefused> RefusedAsync(TestServer server, string job)
    {
        var refused = await FailedAsync(server, job);
        Assert.Equal(RefusalKind.Unavailable, refused.Kind);
        return refused;
    }

    /// <summary>The write that discovers the fault has an unknown outcome, unless the probe was faster.</summary>
    private static async Task<CommandRefused> FailedAsync(TestServer server, string job)
    {
        var begun = Stopwatch.GetTimestamp();
        var refused = await server.SendAsync<CommandRefused>(c => new RegisterJob(c, Samples.Id(job), Samples.Service(job) with { Region = "" }));
        Assert.InRange(Stopwatch.GetElapsedTime(begun), TimeSpan.Zero, AnswerWithin);
        Assert.Contains(refused.Kind, (RefusalKind[])[RefusalKind.Timeout, RefusalKind.Unavailable]);
        return refused;
    }

    private static async Task RecoversAsync(TestServer server, params string[] jobs)
    {
        await Eventually.IsSoAsync(() => Task.FromResult(server.Region.WriteProblem is null), "the region takes changes again", TestServer.Patience);
        foreach (var job in jobs)
            await RegisterAsync(server, job);
        var state = await ReadConsistentAsync(server);
        Assert.All(jobs, job => Assert.Equal(0ul, state.FindJob(Samples.Id(job))!.Job.Version));
    }
}

using System.Diagnostics;
using System.Globalization;
using Actors.Server.Hosting;
using Actors.Server.Storage;
using Actors.Server.Tests.RegionLog;
using Actors.Testing;
using Actors.Testing.Tiers;
using Microsoft.Data.Sqlite;
using Xunit;

namespace Actors.Server.Tests.Storage;

/// <summary>A server does not start on a database that has lost acknowledged changes, unless it is told to.</summary>
public sealed class StorageCheckTests : IDisposable
{
    private static readonly StorageOptions Sqlite = new();
    private readonly TemporaryFolder _folder = new("actors-check-");

    private string Database => _folder.At("server", "region.db");

    public void Dispose()
    {
        StorageSetup.CloseSqlite(Sqlite, _folder.Path);
        _folder.Dispose();
    }

    [Fact]
    public async Task A_deleted_write_ahead_log_is_noticed_and_going_on_without_it_is_recorded()
    {
        var last = await WriteAsync(nodes: 3);
        CopyDatabase(withLog: true, "full");
        CopyDatabase(withLog: false, "main-only");
        Restore("main-only");

        var refused = Assert.Throws<StorageException>(() => Check());
        Assert.Contains($"to {last} are missing", refused.Message, StringComparison.Ordinal);
        Assert.Contains("-accept-data-loss", refused.Message, StringComparison.Ordinal);

        // The first way out: the files are put back.
        Restore("full");
        Assert.Null(Check());

        // The second one.
        Restore("main-only");
        Assert.Contains($"to {last} are missing", Check(accept: true), StringComparison.Ordinal);
        Assert.Contains($"to {last} are missing", File.ReadAllText(StorageCheck.RecordFile(_folder.Path)), StringComparison.Ordinal);
        Assert.Null(Check());

        // Clients know of the lost indexes: they are not used for anything else.
        Assert.True(await WriteAsync(nodes: 1) > last);
        Assert.Null(Check());
    }

    [Fact]
    public async Task An_older_copy_is_noticed_even_after_it_was_written_to()
    {
        await WriteAsync(nodes: 2);
        CopyDatabase(withLog: true, "old");
        await WriteAsync(nodes: 5);
        File.Copy(Database + "-witness", _folder.At("witness"));
        Restore("old");
        Assert.Contains("are missing", Assert.Throws<StorageException>(() => Check()).Message, StringComparison.Ordinal);

        // As on another machine, which has no witness of what came after the copy.
        File.Delete(Database + "-witness");
        for (var i = 0; i < 4; i++)
            await WriteAsync(nodes: 5, from: 10 + (10 * i));
        File.Copy(_folder.At("witness"), Database + "-witness", overwrite: true);
        Assert.Contains("not the log that this server wrote", Assert.Throws<StorageException>(() => Check()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_damaged_row_is_named_and_can_be_set_aside_with_those_after_it()
    {
        await WriteAsync(nodes: 1);
        var good = await WriteAsync(nodes: 1, from: 2);
        await WriteAsync(nodes: 1, from: 3);
        Execute("UPDATE journal SET message = zeroblob(100) WHERE sequence_number = (SELECT MAX(sequence_number) - 1 FROM journal)");

        var refused = Assert.Throws<StorageException>(() => Check());
        Assert.Contains($"follows index {good}, is damaged", refused.Message, StringComparison.Ordinal);

        Assert.NotNull(Check(accept: true));
        Assert.Null(Check());
        await using var server = await LogServer.StartAsync(Sqlite, _folder.Path);
        Assert.NotNull((await server.Replica.ReadConsistentAsync()).FindNode(server.Node(2).Id));
        Assert.Null(server.Replica.State.FindNode(server.Node(3).Id));
        Assert.True((await server.Node(4).WriteAsync(server.Node(4).Registered)).Index > good);
    }

    [Fact]
    public async Task A_database_that_is_cut_off_or_gone_is_refused_with_what_to_do()
    {
        await WriteAsync(nodes: 20);
        StorageSetup.CloseSqlite(Sqlite, _folder.Path);
        using (var file = File.OpenWrite(Database))
            file.SetLength(file.Length / 2 / 4096 * 4096);
        Assert.Contains("-accept-data-loss", Assert.Throws<StorageException>(() => Check()).Message, StringComparison.Ordinal);

        foreach (var file in Directory.GetFiles(_folder.At("server"), "region.db*").Where(f => !f.EndsWith("-witness", StringComparison.Ordinal)))
            File.Delete(file);
        Assert.Contains("nothing is left", Assert.Throws<StorageException>(() => Check()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_database_of_before_there_were_witnesses_starts()
    {
        await WriteAsync(nodes: 2);
        File.Delete(Database + "-witness");
        Assert.Null(Check());
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task A_killed_server_never_raises_a_false_alarm()
    {
        for (var round = 0; round < 6; round++)
        {
            using var process = Process.Start(new ProcessStartInfo("dotnet", ["exec", typeof(StorageCheckTests).Assembly.Location, "write-until-killed", _folder.Path]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
            var errors = process.StandardError.ReadToEndAsync();
            var last = 0ul;
            for (var left = Random.Shared.Next(1, 1000); left > 0 && await process.StandardOutput.ReadLineAsync() is { } line; left--)
                last = Math.Max(last, ulong.Parse(line.Split(' ')[2], CultureInfo.InvariantCulture));
            process.Kill();
            await process.WaitForExitAsync();

            Assert.True(last > 0, await errors);
            using (var witness = LogWitness.Open(Sqlite, _folder.Path))
                Assert.True(witness.Read()!.Index >= last, "what was acknowledged is witnessed");
            Assert.Null(Check());
        }
    }

    private string? Check(bool accept = false)
    {
        StorageSetup.CloseSqlite(Sqlite, _folder.Path);
        return new StorageCheck(Sqlite, _folder.Path, LogServer.Options()).Run(accept);
    }

    private async Task<ulong> WriteAsync(int nodes, int from = 1)
    {
        ulong last = 0;
        await using (var server = await LogServer.StartAsync(Sqlite, _folder.Path))
        {
            for (var i = from; i < from + nodes; i++)
                last = (await server.Node(i).WriteAsync(server.Node(i).Registered)).Index;

            // While the log's connections are open, the latest rows are in the write-ahead log only.
            Directory.CreateDirectory(_folder.At("running"));
            foreach (var file in Directory.GetFiles(_folder.At("server"), "region.db*"))
                File.Copy(file, _folder.At("running", Path.GetFileName(file)), overwrite: true);
        }

        return last;
    }

    private void CopyDatabase(bool withLog, string name)
    {
        Directory.CreateDirectory(_folder.At(name));
        File.Copy(_folder.At("running", "region.db"), _folder.At(name, "region.db"));
        if (withLog)
            File.Copy(_folder.At("running", "region.db-wal"), _folder.At(name, "region.db-wal"));
    }

    private void Restore(string name)
    {
        StorageSetup.CloseSqlite(Sqlite, _folder.Path);
        foreach (var file in (string[])["region.db", "region.db-wal", "region.db-shm"])
            File.Delete(_folder.At("server", file));
        foreach (var file in Directory.GetFiles(_folder.At(name)))
            File.Copy(file, _folder.At("server", Path.GetFileName(file)));
    }

    private void Execute(string sql)
    {
        using var connection = new SqliteConnection($"Data Source={Database};Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        Assert.Equal(1, command.ExecuteNonQuery());
    }
}

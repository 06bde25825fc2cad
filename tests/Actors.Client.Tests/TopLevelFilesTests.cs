using Actors.Client.Volumes.Databases;
using Actors.Testing;
using Xunit;

namespace Actors.Client.Tests;

public sealed class TopLevelFilesTests : IDisposable
{
    private readonly TemporaryFolder _volume = new("database-");

    public TopLevelFilesTests()
    {
        foreach (var name in (string[])["PG_VERSION", "pg_hba.conf", "postmaster.pid"]) File.WriteAllText(_volume.At(name), "17\n");
        TopLevelFiles.Read(_volume.Path).Write(Record, "aaaa");
    }

    private string Record => _volume.At("records/top-level");

    [Theory]
    [InlineData("pg_hba.conf", "The file pg_hba.conf has changed since the last backup")]
    [InlineData("server.key", "The file server.key has changed since the last backup")]
    [InlineData("postmaster.pid", null)]
    public void A_written_file_differs_unless_each_start_writes_it(string name, string? expected)
    {
        File.AppendAllText(_volume.At(name), "more");

        Assert.Equal(expected, FindDifference("aaaa"));
    }

    [Fact]
    public void A_deleted_file_differs()
    {
        File.Delete(_volume.At("pg_hba.conf"));

        Assert.Contains("pg_hba.conf", FindDifference("aaaa"));
    }

    [Fact]
    public void Nothing_is_known_of_another_backup_or_without_a_record()
    {
        Assert.Contains("does not know", FindDifference("bbbb"));

        File.Delete(Record);
        Assert.Contains("does not know", FindDifference("aaaa"));
    }

    public void Dispose() => _volume.Dispose();

    private string? FindDifference(string backupId) => TopLevelFiles.Read(_volume.Path).FindDifference(Record, backupId);
}

using System.Buffers.Binary;
using System.IO.Compression;
using Actors.Client.Volumes.Databases;
using Actors.Testing;
using Xunit;

namespace Actors.Client.Tests;

public sealed class WalSpoolTests : IDisposable
{
    private const int SegmentBytes = 16 << 20;

    private readonly TemporaryFolder _folder = new("spool-");

    private string Folder => _folder.At("spools", "db");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("postgres", true)]
    [InlineData("-c fsync=off", true)]
    [InlineData("/usr/local/bin/postgres -N 300", true)]
    [InlineData("sh -c postgres", false)]
    [InlineData("postgres -c archive_command=wal-g", false)]
    [InlineData("postgres -c wal_level=minimal", false)]
    public void Only_a_server_without_an_archive_of_its_own_gets_one(string command, bool archives) =>
        Assert.Equal(archives, WalSpool.CanArchive(command.Split(' ')));

    [Fact]
    public void A_full_spool_drops_its_oldest_segments_and_what_is_no_segment_is_not_handed_over()
    {
        var spool = new WalSpool(Directory.CreateDirectory(Folder).FullName);
        var lengths = Enumerable.Range(1, 4).Select(Write).ToList();
        File.WriteAllText(Path.Combine(Folder, $"{NameOf(3)}.gz"), "");

        spool.Trim(lengths[3] + 1);
        var oldest = spool.OpenOldest()!;
        oldest.Content.Dispose();

        Assert.Equal($"{NameOf(4)}.gz", oldest.File);
        Assert.Single(Directory.GetFiles(Folder));
    }

    private static string NameOf(int number) => $"0000000100000000{number:X8}";

    private long Write(int number)
    {
        var header = new byte[40];
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(8), (long)number * SegmentBytes);
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(32), SegmentBytes);
        var path = Path.Combine(Folder, $"{NameOf(number)}.gz");
        using (var gzip = new GZipStream(File.Create(path), CompressionLevel.Fastest)) gzip.Write(header);
        return new FileInfo(path).Length;
    }
}

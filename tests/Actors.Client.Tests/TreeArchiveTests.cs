using System.Formats.Tar;
using Actors.Client.Volumes.Copying;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>Exports and imports of volumes.</summary>
public sealed class TreeArchiveTests : TestTrees
{
    public TreeArchiveTests() => Directory.CreateDirectory(Target);

    [Theory]
    [InlineData("--format=gnu")]
    [InlineData("--format=pax --sparse-version=0.0")]
    [InlineData("--format=pax --sparse-version=0.1")]
    [InlineData("--format=pax --sparse-version=1.0")]
    public void An_import_has_the_files_that_tar_packed(string format)
    {
        Shell($"{OddFiles}\ntar {format} --sparse -cf {Folder}/archive .");

        Unpack(File.ReadAllBytes($"{Folder}/archive"));

        AssertIsCopy();
    }

    [Theory]
    [InlineData(OddFiles)]
    [InlineData(OddFiles + "\nrm data* small/holes Gr*/holes")]
    [InlineData("true")]
    public void Every_export_can_be_imported(string fill)
    {
        Shell(fill);

        Unpack(Pack());

        AssertIsCopy();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(512)]
    [InlineData(1024)]
    [InlineData(3000)]
    [InlineData(1024 + 4096)]
    public void An_archive_that_is_cut_off_is_refused(int length)
    {
        Shell($"head -c 4096 /dev/zero >zeros; echo last >last; tar --no-recursion --format=gnu -cf {Folder}/archive . zeros last");

        Assert.Throws<InvalidDataException>(() => Unpack(File.ReadAllBytes($"{Folder}/archive")[..length]));
    }

    [Fact]
    public void Zeros_are_no_archive() => Assert.Throws<InvalidDataException>(() => Unpack(new byte[10240]));

    [Theory]
    [InlineData("../outside", TarEntryType.RegularFile, "")]
    [InlineData("link/outside", TarEntryType.RegularFile, "")]
    [InlineData("up/outside", TarEntryType.RegularFile, "")]
    [InlineData(".", TarEntryType.RegularFile, "")]
    [InlineData(".", TarEntryType.SymbolicLink, "/")]
    [InlineData("stolen", TarEntryType.HardLink, "link/secret")]
    [InlineData("stolen", TarEntryType.HardLink, "../secret")]
    [InlineData("pipe", TarEntryType.Fifo, "")]
    public void An_entry_that_a_volume_may_not_have_is_refused_by_name(string name, TarEntryType type, string target)
    {
        File.WriteAllText($"{Folder}/secret", "");
        var bytes = new MemoryStream();
        using (var archive = new TarWriter(bytes, leaveOpen: true))
        {
            archive.WriteEntry(new PaxTarEntry(TarEntryType.SymbolicLink, "link") { LinkName = Folder });
            archive.WriteEntry(new PaxTarEntry(TarEntryType.SymbolicLink, "up") { LinkName = ".." });
            archive.WriteEntry(target.Length > 0 ? new PaxTarEntry(type, name) { LinkName = target } : new PaxTarEntry(type, name));
        }

        Assert.Contains(name, Assert.Throws<InvalidDataException>(() => Unpack(bytes.ToArray())).Message, StringComparison.Ordinal);
        Assert.False(File.Exists($"{Folder}/outside"));
    }

    [Fact]
    public void An_imported_program_does_not_run_as_its_owner()
    {
        Shell("touch program; chmod 6755 program");

        Unpack(Pack());

        Assert.Equal("755\n", Shell($"stat -c %a {Target}/program"));
    }

    private byte[] Pack()
    {
        var bytes = new MemoryStream();
        TreeArchive.Pack(Source, bytes);
        return bytes.ToArray();
    }

    private void Unpack(byte[] archive) => TreeArchive.Unpack(new MemoryStream(archive), Target);
}

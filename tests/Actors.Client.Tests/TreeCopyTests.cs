using System.IO.MemoryMappedFiles;
using Actors.Client.Volumes.Copying;
using Actors.Machine;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>The copies of volumes for backups, moves and exports.</summary>
public sealed class TreeCopyTests : TestTrees
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void After_any_changes_between_passes_the_other_node_has_the_same_tree(int seed)
    {
        var (random, bytes) = (new Random(seed), new MemoryStream());
        var wire = new TreeWire(new BinaryWriter(bytes));
        var copy = new TreeCopy(Source, wire, TimeProvider.System, default) { MostPagedBytes = seed * 40L * TreeCopy.BlockSize };
        for (var i = 0; i < 300; i++)
        {
            Change(random);
            if (random.Next(4) == 0) copy.Pass();
        }

        copy.LastPass();
        wire.EndPass(isLast: true);
        bytes.Position = 0;
        using (var writer = new TreeWriter(Target)) Assert.True(TreeWire.ReadPass(new BinaryReader(bytes), writer));

        Assert.Equal(Describe(Source), Describe(Target));
    }

    [Theory]
    [InlineData(long.MaxValue, TreeCopy.PageSize)]
    [InlineData(0, TreeCopy.BlockSize)]
    public void Holes_and_unchanged_blocks_are_not_sent(long mostPagedBytes, int sentPerChange)
    {
        using var file = File.OpenHandle($"{Source}/table", FileMode.Create, FileAccess.Write);
        var bytes = new MemoryStream();
        var copy = new TreeCopy(Source, new TreeWire(new BinaryWriter(bytes)), TimeProvider.System, default) { MostPagedBytes = mostPagedBytes };
        RandomAccess.Write(file, [1], (50 * TreeCopy.BlockSize) - 1);
        copy.Pass();
        RandomAccess.Write(file, [2], 7);
        copy.LastPass();

        Assert.Equal(2, bytes.Length / sentPerChange);
    }

    [Theory]
    [InlineData(TreeCopy.LargeFileSize)]
    [InlineData(TreeCopy.LargeFileSize + TreeCopy.BlockSize + 1)]
    public void Both_halves_of_a_large_file_reach_the_other_node_with_their_changes(int size)
    {
        var (random, content, bytes) = (new Random(size), new byte[size], new MemoryStream());
        var wire = new TreeWire(new BinaryWriter(bytes));
        var copy = new TreeCopy(Source, wire, TimeProvider.System, default);
        random.NextBytes(content);
        File.WriteAllBytes($"{Source}/table", content);
        copy.Pass();
        foreach (var at in (int[])[0, (TreeCopy.LargeFileSize / 2) - 1, TreeCopy.LargeFileSize / 2, size - 1]) content[at]++;
        File.WriteAllBytes($"{Source}/table", content);

        copy.LastPass();
        wire.EndPass(isLast: true);
        bytes.Position = 0;
        using (var writer = new TreeWriter(Target)) TreeWire.ReadPass(new BinaryReader(bytes), writer);

        Assert.Equal(content, File.ReadAllBytes($"{Target}/table"));
        Assert.InRange(bytes.Length, size, size + (5 * TreeCopy.PageSize));
    }

    [Fact]
    public async Task A_second_write_through_a_memory_map_is_copied()
    {
        using var map = MemoryMappedFile.CreateFromFile($"{Source}/mapped", FileMode.Create, null, 4096);
        using var view = map.CreateViewAccessor();
        using var writer = new TreeWriter(Target);
        var copy = new TreeCopy(Source, writer, TimeProvider.System, default);
        view.Write(0, (byte)1);

        // Files that are younger are read again in any case.
        await Task.Delay(TimeSpan.FromSeconds(2.1));
        copy.Pass();
        view.Write(0, (byte)2);
        copy.LastPass();

        Assert.Equal(2, File.ReadAllBytes($"{Target}/mapped")[0]);
    }

    [Fact]
    public void A_write_during_the_last_pass_fails_the_copy()
    {
        File.WriteAllText($"{Source}/log", "a");
        var sink = new TreeWire(new MeddlingWriter(() => File.AppendAllText($"{Source}/log", "b")));

        Assert.Contains("log changed", Assert.Throws<IOException>(new TreeCopy(Source, sink, TimeProvider.System, default).LastPass).Message);
    }

    [Fact]
    public void Holes_hard_links_and_any_names_reach_the_other_node()
    {
        Shell(OddFiles);
        var bytes = new MemoryStream();
        var wire = new TreeWire(new BinaryWriter(bytes));

        new TreeCopy(Source, wire, TimeProvider.System, default).LastPass();
        wire.EndPass(isLast: true);
        bytes.Position = 0;
        using (var writer = new TreeWriter(Target))
        {
            TreeWire.ReadPass(new BinaryReader(bytes), writer);
            writer.Flush();
        }

        AssertIsCopy();
        FileTrees.Delete(Target);
        Assert.False(Path.Exists(Target));
    }

    [Theory]
    [InlineData("../outside", "file")]
    [InlineData("link/outside", "file")]
    [InlineData("stolen", "link/secret")]
    [InlineData("stolen", "link")]
    public void A_hard_link_cannot_lead_out_of_the_volume(string path, string existing)
    {
        Shell($"mkdir {Target}; touch {Target}/file {Folder}/secret; ln -s {Folder} {Target}/link");
        using var writer = new TreeWriter(Target);

        Assert.Throws<InvalidDataException>(() => writer.Link(path, existing));
    }

    private sealed class MeddlingWriter(Action meddle) : BinaryWriter(Stream.Null)
    {
        public override void Write(byte value) => meddle();
    }
}

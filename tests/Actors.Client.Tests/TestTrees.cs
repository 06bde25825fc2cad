using System.Diagnostics;
using System.Globalization;
using System.Text;
using Actors.Client.Volumes.Copying;
using Actors.Machine;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>A directory and the place for its copy. The machine's own programs fill and compare them, because .NET cannot name all files.</summary>
public abstract class TestTrees : IDisposable
{
    protected const string OddFiles = """
        printf head >data.mdb; printf tail | dd of=data.mdb bs=1M seek=70 conv=notrunc status=none; ln data.mdb 'data[1]*'; echo other >data1x
        mkdir $'Gr\366\337e' small; truncate -s 8M $'Gr\366\337e/holes' small/holes; chmod 640 small/holes
        head -c 1000000 /dev/urandom >mail; for i in $(seq 25); do ln mail mail$i; done
        echo one >$'M\374ller.pdf'; echo two >$'M\366ller.pdf'; echo three >$'line\nbreak'; echo four >'Müller 😀'
        ln -s $'M\374ller.pdf' link; ln -s $'/a\nb' small/link
        find . -exec touch -h -d @1700000000 {} +
        """;

    protected TestTrees() => Directory.CreateDirectory(Source);

    protected string Folder { get; } = Directory.CreateTempSubdirectory("actors-copy-").FullName;

    protected string Source => $"{Folder}/source/data";

    protected string Target => $"{Folder}/data";

    public void Dispose()
    {
        Shell($"rm -rf {Folder}");
        GC.SuppressFinalize(this);
    }

    /// <summary>Runs commands in <see cref="Source"/>.</summary>
    protected string Shell(string script)
    {
        var start = new ProcessStartInfo("bash", ["-ec", script])
        {
            WorkingDirectory = Source,
            RedirectStandardOutput = true,
            StandardOutputEncoding = Encoding.Latin1,
        };
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
        return output;
    }

    protected void Change(Random random)
    {
        var path = $"{Source}/.{random.Next(4)}";
        if (Inodes.Read(path)?.Type == Inode.Directory && random.Next(4) > 0) path += $"/{random.Next(3)}";
        var (type, kind) = (Inodes.Read(path)?.Type, random.Next(15));
        if (type == Inode.Directory) Directory.Delete(path, recursive: true);
        else if (type == Inode.Link || kind is < 3 or > 11) File.Delete(path);
        if (kind == 1) Directory.CreateDirectory(path);
        if (kind == 2) File.CreateSymbolicLink(path, Folder);
        var other = $"{Source}/.{random.Next(4)}";
        if (kind > 11 && Inodes.Read(other)?.Type == Inode.File) FileTrees.CreateHardLink(path, other);
        if (kind is < 3 or > 11) return;

        using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write);
        var data = new byte[random.Next(2 * TreeCopy.BlockSize)];
        if (kind > 7) random.NextBytes(data);
        if (kind < 6) RandomAccess.SetLength(file, random.Next(4 * TreeCopy.BlockSize));
        else RandomAccess.Write(file, data, random.Next(3 * TreeCopy.BlockSize));
        File.SetUnixFileMode(file, (UnixFileMode)(0x180 + random.Next(64)));
    }

    /// <summary>Names, types, modes, owners, times, numbers of names, targets and content.</summary>
    protected string Describe(string root) => Shell($$"""
        cd {{root}}
        find . -printf '%p %y %m %U %T@ %n %l\n' | LC_ALL=C sort
        find . -type f -exec cksum {} + | LC_ALL=C sort
        """);

    /// <summary>The target has the same files as the source, and needs little room for <see cref="OddFiles"/>.</summary>
    protected void AssertIsCopy()
    {
        Assert.Equal(Describe(Source), Describe(Target));
        Assert.InRange(int.Parse(Shell($"du -sk {Target} | cut -f1"), CultureInfo.InvariantCulture), 0, 2000);
    }
}

using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Text;

namespace Actors.Setup;

/// <summary>Writes the package as deb(5) describes, for systems without <c>dpkg-deb</c>. It lacks the manual page and the completion for bash.</summary>
internal static class DebianArchive
{
    private const UnixFileMode Plain = (UnixFileMode)0b110_100_100;
    private const UnixFileMode Executable = (UnixFileMode)0b111_101_101;

    /// <summary>Configurations contain passwords.</summary>
    private const UnixFileMode Closed = (UnixFileMode)0b111_101_000;

    /// <param name="packaging">The folder with the unit, the configuration and the scripts.</param>
    /// <param name="published">The folder of the program.</param>
    public static void Write(string path, string packaging, string published, string version, string architecture)
    {
        var programs = new DirectoryInfo(published).EnumerateFiles("*", SearchOption.AllDirectories).Where(file => file.Extension is not (".xml" or ".pdb"))
            .ToDictionary(file => $"usr/lib/actors/{Path.GetRelativePath(published, file.FullName).Replace('\\', '/')}");
        var control = Read("debian/control").Replace("@VERSION@", version).Replace("@ARCHITECTURE@", architecture)
            .Replace("@SIZE@", (programs.Values.Sum(file => file.Length) / 1024).ToString(CultureInfo.InvariantCulture));
        using var archive = File.Create(path);
        archive.Write("!<arch>\n"u8);
        Add(archive, "debian-binary", "2.0\n"u8.ToArray());
        Add(archive, "control.tar.gz", Pack(
        [
            Text("control", control),
            Text("conffiles", "/etc/actors/agent.hocon\n"),
            .. ((string[])["postinst", "prerm", "postrm"]).Select(script => Text(script, Read($"debian/{script}"), Executable)),
        ]));
        Add(archive, "data.tar.gz", Pack(
        [
            .. FoldersOf(["etc/actors/agent.hocon", "lib/systemd/system/actors.service", "usr/bin/pbm", .. programs.Keys]),
            Text("etc/actors/agent.hocon", Read("agent.hocon")),
            Text("lib/systemd/system/actors.service", Read("actors.service")),
            .. programs.Select(file => Entry(file.Key, File.ReadAllBytes(file.Value.FullName), file.Value.Extension.Length == 0 ? Executable : Plain)),
            new GnuTarEntry(TarEntryType.SymbolicLink, "./usr/bin/pbm") { LinkName = "../lib/actors/pbm" },
        ]));

        // Git on Windows may have changed the line ends.
        string Read(string name) => File.ReadAllText(Path.Combine(packaging, name)).ReplaceLineEndings("\n");
    }

    private static IEnumerable<TarEntry> FoldersOf(IEnumerable<string> files) =>
        files.SelectMany(file => file.Index().Where(letter => letter.Item == '/').Select(slash => file[..(slash.Index + 1)])).Distinct()
            .Select(folder => new GnuTarEntry(TarEntryType.Directory, $"./{folder}") { Mode = folder == "etc/actors/" ? Closed : Executable });

    private static GnuTarEntry Text(string name, string text, UnixFileMode mode = Plain) => Entry(name, Encoding.UTF8.GetBytes(text), mode);

    private static GnuTarEntry Entry(string name, byte[] content, UnixFileMode mode) =>
        new(TarEntryType.RegularFile, $"./{name}") { DataStream = new MemoryStream(content), Mode = mode };

    private static byte[] Pack(IEnumerable<TarEntry> entries)
    {
        using var packed = new MemoryStream();
        using (var tar = new TarWriter(new GZipStream(packed, CompressionLevel.Optimal)))
        {
            foreach (var entry in entries)
                tar.WriteEntry(entry);
        }

        return packed.ToArray();
    }

    // The header of ar(5) has the name, the time, the owner, the group, the mode and the size.
    private static void Add(Stream archive, string name, byte[] content)
    {
        archive.Write(Encoding.ASCII.GetBytes($"{name,-16}{0,-12}{0,-6}{0,-6}{100644,-8}{content.Length,-10}`\n"));
        archive.Write(content);
        if (content.Length % 2 == 1)
            archive.WriteByte((byte)'\n');
    }
}

using System.Net;
using System.Text;
using Actors.Ingress;
using Actors.Machine;

namespace Actors.Client.Networks;

/// <summary>The <c>/etc/hosts</c> of a task in a group's network.</summary>
internal static class HostsFile
{
    /// <summary>What a container has without further names.</summary>
    public const string OfContainers = "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\nfe00::\tip6-localnet\nff00::\tip6-mcastprefix\nff02::1\tip6-allnodes\nff02::2\tip6-allrouters\n";

    // Tasks may add lines of their own. Only those with this comment are replaced.
    private const string Mark = " # service of this job";
    private const int MaxBytes = 8 * 1024 * 1024;

    /// <summary>The line for an item of <c>extra_hosts</c>: <c>name:address</c> or <c>name=address</c>.</summary>
    /// <param name="gateway">Stands for <c>host-gateway</c>; null: the network has none.</param>
    /// <exception cref="FormatException">The item has another form.</exception>
    public static string Line(string item, IPAddress? gateway)
    {
        var parts = item.Split([':', '='], 2);
        var address = parts.Length < 2 ? null : parts[1] == "host-gateway" ? gateway : IPAddress.TryParse(parts[1], out var given) ? given : null;
        return address is not null && JobNames.IsHostName(parts[0])
            ? $"{address}\t{parts[0]}\n"
            : throw new FormatException($"found \"{item}\", expected a name and an address such as \"db:10.0.0.7\"");
    }

    /// <summary>The text with exactly these names of services. Other lines take precedence. Lines that stay keep their order.</summary>
    public static string With(string text, IReadOnlyList<(string Host, string Address)> names)
    {
        var lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var others = lines.Where(line => !IsMarked(line)).SelectMany(line => line.Split('#')[0].Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries).Skip(1)).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var wanted = names.Where(name => !others.Contains(name.Host)).Select(name => $"{name.Address}\t{name.Host}{Mark}").ToHashSet(StringComparer.Ordinal);
        return string.Concat(lines.Where(line => !IsMarked(line) || wanted.Contains(line)).Concat(wanted.Except(lines).Order(StringComparer.Ordinal)).Select(line => line + "\n"));
    }

    /// <summary>Writes the file for a task that is about to start.</summary>
    public static void Create(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text, Encoding.Latin1);
        ThisMachine.Files.SetMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
    }

    /// <summary>Changes the names in place: a running task has this very file mounted, and must never find it empty.</summary>
    /// <exception cref="IOException">The file cannot be written, or the task has made it too large.</exception>
    public static void Update(string path, IReadOnlyList<(string Host, string Address)> names)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var length = RandomAccess.GetLength(file);
        if (length > MaxBytes) throw new IOException($"/etc/hosts of task {Path.GetFileName(path)} is larger than {MaxBytes} bytes");
        var bytes = new byte[length];
        var before = Encoding.Latin1.GetString(bytes, 0, RandomAccess.Read(file, bytes, 0));
        var after = With(before, names);
        if (after == before) return;
        RandomAccess.Write(file, Encoding.Latin1.GetBytes(after), 0);
        RandomAccess.SetLength(file, after.Length);
    }

    private static bool IsMarked(string line) => line.EndsWith(Mark, StringComparison.Ordinal);
}

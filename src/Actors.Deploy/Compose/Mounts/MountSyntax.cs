using System.Text.RegularExpressions;
using Actors.Contracts.Text;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

internal enum MountKind
{
    Unnamed,
    Named,
    Project,
    Machine,
    Memory,
}

/// <summary>An item of <c>volumes</c> or <c>tmpfs</c>.</summary>
/// <param name="Source">The key of a named volume, a full path, or the service that owns an unnamed volume.</param>
/// <param name="Inside">The path in the container, as it is written.</param>
internal sealed record ComposeMount(MountKind Kind, string Source, string Inside, bool IsReadOnly, YamlValue Place)
{
    /// <summary>The path in the container, for comparisons.</summary>
    public string Target => Inside.TrimEnd('/');

    /// <summary>The source as it is written.</summary>
    public string Written { get; init; } = "";

    public string Subpath { get; init; } = "";

    /// <summary>A new volume does not get the files of the image.</summary>
    public bool NoCopy { get; init; }

    /// <summary>The size of a mount in memory, or null.</summary>
    public long? Bytes { get; init; }

    /// <summary>The permissions of a mount in memory in octal digits, or null.</summary>
    public string? Mode { get; init; }

    /// <summary>Programs can be started from this mount in memory.</summary>
    public bool IsExecutable { get; init; }
}

/// <summary>Reads <c>volumes</c>, <c>volumes_from</c> and <c>tmpfs</c> in all their forms.</summary>
internal sealed partial class MountSyntax(ComposeReader reader)
{
    /// <summary>Of two mounts at one path, the later one counts.</summary>
    public List<ComposeMount> Read(YamlValue service)
    {
        var all = Volumes(service, []).Concat(reader.Items(service["tmpfs"]).Select(ReadMemory));
        return [.. all.Where(IsInside).GroupBy(mount => mount.Target, (_, same) => same.Last())];
    }

    /// <summary>Whether a path is a folder or lies within it.</summary>
    public static bool IsWithin(string path, string folder) => path.StartsWith(folder, StringComparison.Ordinal)
        && (path.Length == folder.Length || path[folder.Length] is '/' or '\\' || folder is [.., '/' or '\\']);

    private IEnumerable<ComposeMount> Volumes(YamlValue service, HashSet<string> seen)
    {
        if (!seen.Add(service.Key))
            yield break;
        foreach (var item in reader.Items(service["volumes_from"]))
        {
            var parts = (reader.Text(item) ?? "").Split(':');
            var other = reader.File.Root["services"]?[parts[0]];
            if (other is null)
                reader.Error(item, $"\"{parts[0]}\" is no service of this file", "mount a named volume instead", DiagnosticCodes.DanglingReference);
            foreach (var mount in other is null ? [] : Volumes(other, seen))
                yield return mount with { IsReadOnly = mount.IsReadOnly || parts[^1] == "ro" };
        }

        foreach (var item in reader.Items(service["volumes"]))
        {
            if ((item.Entries is null ? ReadShort(item) : ReadLong(item)) is { } mount)
                yield return mount.Kind == MountKind.Unnamed ? mount with { Source = service.Key } : mount;
        }
    }

    private ComposeMount? ReadShort(YamlValue item)
    {
        if (reader.Text(item) is not { } text)
            return null;
        var parts = ShortForm().Match(text).Groups;
        var options = parts["options"].Value.Split(',');
        var mount = new ComposeMount(MountKind.Unnamed, "", parts["inside"].Value, options.Contains("ro"), item) { NoCopy = options.Contains("nocopy") };
        return WithSource(mount, parts["source"].Value, isPath: null);
    }

    private ComposeMount? ReadLong(YamlValue item)
    {
        reader.Map(item, ["type", "source", "target", "read_only", "bind", "volume", "tmpfs", "consistency"]);
        var type = reader.OneOf(item["type"], "volume", "bind", "tmpfs");
        var mount = new ComposeMount(MountKind.Unnamed, "", reader.Text(item["target"]) ?? "", reader.Flag(item["read_only"]) ?? false, item)
        {
            Subpath = reader.Text(item["volume"]?["subpath"]) ?? "",
            NoCopy = reader.Flag(item["volume"]?["nocopy"]) ?? false,
            Bytes = reader.Bytes(item["tmpfs"]?["size"]),
            Mode = reader.Mode(item["tmpfs"]?["mode"]),
        };
        return type == "tmpfs"
            ? mount with { Kind = MountKind.Memory }
            : WithSource(mount, reader.Text(item["source"]) ?? "", type is null ? null : type == "bind");
    }

    private ComposeMount ReadMemory(YamlValue item)
    {
        var parts = (reader.Text(item) ?? "").Split([':', ',']);
        string? Option(string name) => Array.Find(parts, part => part.StartsWith(name + "=", StringComparison.Ordinal))?[(name.Length + 1)..];
        if (parts.Skip(1).FirstOrDefault(option => !MemoryOption().IsMatch(option)) is { } unknown)
            reader.Note(item, $"the option {unknown} of tmpfs has no effect");
        return new ComposeMount(MountKind.Memory, "", parts[0], false, item)
        {
            Bytes = ComposeReader.BytesOf(Option("size") ?? ""),
            IsExecutable = parts.Skip(1).Contains("exec"),
            Mode = Option("mode") is { } mode && MemoryOption().IsMatch($"mode={mode}") ? mode : null,
        };
    }

    private ComposeMount? WithSource(ComposeMount mount, string source, bool? isPath)
    {
        if (source.Length == 0)
            return mount;
        if (isPath ?? (source[0] is '.' or '~' || source.AsSpan().ContainsAny('/', '\\')))
            return WithPath(mount, source);

        var all = reader.Entries(reader.File.Root["volumes"]);
        if (all.FirstOrDefault(volume => volume.Key == source) is not { } declared)
        {
            var help = NearestName.Suggest(source, all.Select(volume => volume.Key)) ?? $"add: volumes: {{ {source}: {{}} }}";
            reader.Error(mount.Place, $"\"{source}\" is not listed under \"volumes\" of the file", help, DiagnosticCodes.DanglingReference);
            return null;
        }

        var options = declared["driver_opts"];
        return reader.Text(options?["o"])?.Split(',').Contains("bind") == true && reader.Text(options!["device"]) is { Length: > 0 } device
            ? WithPath(mount, device)
            : mount with { Kind = MountKind.Named, Source = source };
    }

    private ComposeMount WithPath(ComposeMount mount, string source)
    {
        var path = mount.Place.FullPath(source);
        if (!MachinePath().IsMatch(source) || (Path.IsPathRooted(source) && IsWithin(path, reader.File.Folder)))
            return mount with { Kind = MountKind.Project, Source = path, Written = source };
        var plain = Slashes().Replace(source, "/");
        return mount with { Kind = MountKind.Machine, Source = plain.Length > 1 ? plain.TrimEnd('/') : plain, Written = source };
    }

    private bool IsInside(ComposeMount mount)
    {
        if (mount.Target is ['/', _, ..] && !mount.Inside.Contains(':'))
            return true;
        const string Help = "write a mount such as \"data:/var/lib/data\" or \"./app.conf:/etc/app.conf:ro\"";
        reader.Error(mount.Place, $"expected an absolute path in the container, found \"{mount.Inside}\"", Help);
        return false;
    }

    [GeneratedRegex(@"^(?:(?<source>(?:[A-Za-z]:(?=[\\/][^:]*:/))?[^:]*):)?(?<inside>[^:]*)(?::(?<options>[^:]*))?$")]
    private static partial Regex ShortForm();

    [GeneratedRegex(@"^([\\/~]|[A-Za-z]:)")]
    private static partial Regex MachinePath();

    [GeneratedRegex(@"[\\/]+")]
    private static partial Regex Slashes();

    [GeneratedRegex("^(size=[0-9]+[kmgKMG]?|mode=[0-7]{3,4}|rw|exec|noexec|nosuid|nodev)$")]
    private static partial Regex MemoryOption();
}

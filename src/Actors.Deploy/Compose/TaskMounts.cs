using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Contracts;
using Actors.Contracts.Text;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>A host volume in a container.</summary>
/// <param name="Volume">Its name in the region.</param>
internal sealed record HostMount(string Volume, string Inside, bool IsReadOnly, YamlValue Place);

/// <summary>A <c>tmpfs</c> mount of a container.</summary>
/// <param name="Mode">Permissions in octal digits, or null.</param>
internal sealed record MemoryMount(string Inside, long? Bytes, string? Mode);

/// <summary>Reads <c>volumes</c> and <c>tmpfs</c> of a service.</summary>
internal sealed partial class TaskMounts(ComposeReader reader, ComposeService service, ComposeTarget target, TaskFiles files)
{
    public List<HostMount> Volumes { get; } = [];

    public List<MemoryMount> Memory { get; } = [];

    /// <summary>The beginning of the names of a job's volumes. A node has one volume of a name for all namespaces, and policies cannot name underscores.</summary>
    public static string PrefixOf(string job, string place) => $"{(place == JobId.DefaultNamespace ? "" : App.NameOf(place) + "--")}{App.NameOf(job)}--";

    public void Read()
    {
        foreach (var item in reader.Items(service["volumes"]))
        {
            if (item.Entries is not null)
                ReadLong(item);
            else if (reader.Text(item) is { } text && ShortForm().Match(text) is var match)
                Add(item, match.Groups["source"].Value, match.Groups["inside"].Value, match.Groups["options"].Value.Split(',').Contains("ro"), isPath: null);
        }

        foreach (var item in reader.Items(service["tmpfs"]))
        {
            var parts = (reader.Text(item) ?? "").Split([':', ',']);
            string? Option(string name) => Array.Find(parts, part => part.StartsWith(name + "=", StringComparison.Ordinal))?[(name.Length + 1)..];
            if (parts.Skip(1).FirstOrDefault(option => !MemoryOption().IsMatch(option)) is { } unknown)
                reader.Note(item, $"the option {unknown} of tmpfs has no effect");
            AddMemory(item, parts[0], ComposeReader.BytesOf(Option("size") ?? ""), Option("mode") is { } mode && MemoryOption().IsMatch($"mode={mode}") ? mode : null);
        }
    }

    private void ReadLong(YamlValue item)
    {
        reader.Map(item, ["type", "source", "target", "read_only", "bind", "volume", "tmpfs", "consistency"]);
        if (item["volume"]?["subpath"] is { } subpath)
            reader.Error(subpath, "subpath is not supported", "use a volume of its own for this folder", DiagnosticCodes.NotSupported);
        var (type, inside) = (reader.OneOf(item["type"], "volume", "bind", "tmpfs"), reader.Text(item["target"]) ?? "");
        if (type == "tmpfs")
            AddMemory(item, inside, reader.Bytes(item["tmpfs"]?["size"]), reader.Mode(item["tmpfs"]?["mode"]));
        else
            Add(item, reader.Text(item["source"]) ?? "", inside, reader.Flag(item["read_only"]) ?? false, type is null ? null : type == "bind");
    }

    private void AddMemory(YamlValue item, string inside, long? bytes, string? mode)
    {
        if (IsInside(item, inside))
            Memory.Add(new MemoryMount(inside, bytes, mode));
    }

    private bool IsInside(YamlValue item, string inside)
    {
        if (inside is ['/', _, ..] && !inside.Contains(':'))
            return true;
        reader.Error(item, $"expected an absolute path in the container, found \"{inside}\"", "write a mount such as \"data:/var/lib/data\" or \"./app.conf:/etc/app.conf:ro\"");
        return false;
    }

    private void Add(YamlValue item, string source, string inside, bool isReadOnly, bool? isPath)
    {
        if (!IsInside(item, inside))
            return;
        if (source.Length == 0)
            reader.Note(item, $"the volume at {inside} has no name, so its data is lost with each update. To keep it, give the volume a name");
        else if (!(isPath ?? (source[0] is '.' or '~' || source.AsSpan().ContainsAny('/', '\\'))))
            AddNamed(item, source, inside, isReadOnly);
        else if (reader.File.FullPath(source) is var path && source[0] != '~' && (!MachinePath().IsMatch(source) || (Path.IsPathRooted(source) && IsWithin(path, reader.File.Folder))))
            AddOfProject(item, source, path, inside, isReadOnly);
        else
            AddOfMachine(item, source.Length > 1 ? source.TrimEnd('/') : source, inside, isReadOnly);
    }

    private void AddNamed(YamlValue item, string name, string inside, bool isReadOnly)
    {
        var all = reader.Entries(reader.File.Root["volumes"]);
        if (all.FirstOrDefault(volume => volume.Key == name) is not { } declared)
        {
            reader.Error(item, $"\"{name}\" is not listed under \"volumes\" of the file", NearestName.Suggest(name, all.Select(volume => volume.Key)) ?? $"add: volumes: {{ {name}: {{}} }}", DiagnosticCodes.DanglingReference);
            return;
        }

        reader.Map(declared, ["name", "external", "driver", "driver_opts"], "labels");
        if ((declared["driver_opts"] ?? (reader.Text(declared["driver"]) is null or "local" ? null : declared["driver"])) is { } driver)
            reader.Error(driver, "volume drivers and their options are not supported", "mount the storage on a node, offer it as a host volume, and write \"external: true\"", DiagnosticCodes.NotSupported);
        var isExternal = declared["external"]?.Entries is not null || reader.Flag(declared["external"]) == true;
        var volume = reader.Text(declared["name"] ?? declared["external"]?["name"]) ?? (isExternal ? name : PrefixOf(target.JobId, target.Namespace) + name);
        if (isExternal && target.Volumes?.Any(known => known.Name == volume) == false)
            reader.Error(declared, $"the volume {volume} is external, and no node has it", "create it with \"pbm volume create\", or remove \"external\"", DiagnosticCodes.DanglingReference);
        Volumes.Add(new HostMount(volume, inside, isReadOnly, item));
    }

    private void AddOfProject(YamlValue item, string source, string path, string inside, bool isReadOnly)
    {
        var volume = PrefixOf(target.JobId, target.Namespace) + App.NameOf(Path.GetRelativePath(reader.File.Folder, path));
        var isEmpty = !Directory.Exists(path) || !Directory.EnumerateFileSystemEntries(path, "*", new EnumerationOptions { AttributesToSkip = 0 }).Any(entry => Path.GetFileName(entry) is not (".gitkeep" or ".gitignore" or ".keep"));
        var isVolume = target.Volumes?.Any(known => known.Name == volume) == true;
        if (File.Exists(path))
        {
            files.AddFile(item, path, inside, isReadOnly);
        }
        else if (IsWithin(reader.File.Folder, path))
        {
            reader.Error(item, $"{source} is the whole project, which nodes do not have", "remove the mount, and copy what the service needs in its Dockerfile", DiagnosticCodes.NotSupported);
        }
        else if (!isVolume && !Directory.Exists(path) && (isReadOnly || FileName().IsMatch(inside)))
        {
            reader.Error(item, $"there is no file or folder {source}", "create it, or use a named volume for data that the services write", DiagnosticCodes.DanglingReference);
        }
        else if (isVolume || (isEmpty && !isReadOnly))
        {
            reader.Note(item, $"{source} is the volume {volume} on a node");
            Volumes.Add(new HostMount(volume, inside, isReadOnly, item));
        }
        else if (!isReadOnly && DataPath().IsMatch(inside))
        {
            reader.Error(item, $"{source} has files, and {service.Name} may write its data there", "to keep what it writes, use a named volume. To upload the files, add \":ro\"", DiagnosticCodes.NotSupported);
        }
        else
        {
            if (!isReadOnly)
                reader.Note(item, $"{source} is uploaded and mounted read-only. To write there, use a named volume");
            files.AddFolder(item, path, inside);
        }
    }

    private void AddOfMachine(YamlValue item, string path, string inside, bool isReadOnly)
    {
        if (path.EndsWith("docker.sock", StringComparison.Ordinal) || path.EndsWith("podman.sock", StringComparison.Ordinal))
        {
            reader.Error(item, "the socket of the container engine cannot be mounted: it controls the whole node, and knows only that node's containers", "remove the service or the mount. The ingress replaces proxies that read labels", DiagnosticCodes.NotSupported);
        }
        else if (target.Volumes?.Where(volume => volume.Path.TrimEnd('/') == path).MinBy(volume => volume.Name, StringComparer.Ordinal) is { } offered)
        {
            Volumes.Add(new HostMount(offered.Name, inside, isReadOnly, item));
        }
        else if (path is "/etc/localtime" or "/etc/timezone")
        {
            reader.Note(item, $"{path} is not mounted. For a time zone, set the variable TZ");
        }
        else if (target.Volumes is not null)
        {
            var name = App.NameOf(path.Split('/', '\\')[^1]);
            reader.Error(
                item,
                $"{path} is a path of the machine, and no node offers it as a host volume",
                string.Create(CultureInfo.InvariantCulture, $"use a named volume, or add to the configuration of a node: actors.client.host-volumes.{name}.path = \"{path}\""),
                DiagnosticCodes.NotSupported);
        }
    }

    private static bool IsWithin(string path, string folder) => Path.GetRelativePath(folder, path) is var relative && !Path.IsPathRooted(relative) && relative.Split('/', '\\')[0] != "..";

    [GeneratedRegex(@"^(?:(?<source>(?:[A-Za-z]:(?=[\\/][^:]*:/))?[^:]*):)?(?<inside>[^:]*)(?::(?<options>[^:]*))?$")]
    private static partial Regex ShortForm();

    [GeneratedRegex(@"^([\\/]|[A-Za-z]:)")]
    private static partial Regex MachinePath();

    [GeneratedRegex(@"[^/]\.(conf|cnf|ya?ml|json|toml|ini|xml|env|sh|sql|pem|crt|key|txt)$|file$")]
    private static partial Regex FileName();

    [GeneratedRegex("^/var/lib/|data|storage|upload|backup", RegexOptions.IgnoreCase)]
    private static partial Regex DataPath();

    [GeneratedRegex("^(size=[0-9]+[kmgKMG]?|mode=[0-7]{3,4}|rw|noexec|nosuid|nodev)$")]
    private static partial Regex MemoryOption();
}

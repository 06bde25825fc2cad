using System.Formats.Tar;
using System.Text.Json;
using System.Text.Json.Nodes;
using SharpCompress.Compressors.ZStandard;

namespace Actors.Deploy.Images;

/// <summary>Reads the archives that <c>docker save</c>, <c>podman save</c> and the .NET SDK write. Layers stay in the archive until they are needed.</summary>
public static class ImageArchive
{
    private const int MaxConfigurationBytes = 8 * 1024 * 1024;
    private const int MaxIndexDepth = 4;

    /// <summary>Finds the archive's first image.</summary>
    /// <exception cref="DeployException">The file is no image archive.</exception>
    public static async Task<LocalImage> ReadAsync(string path, CancellationToken cancellation)
    {
        try
        {
            var entries = await IndexAsync(path, cancellation).ConfigureAwait(false);
            var (config, files) = DockerImage(path, entries) ?? OciImage(path, entries, Json(path, entries, "index.json"), 0)
                ?? throw new DeployException($"{path} is no image archive: it has no manifest.json, and no index.json with an image");
            var configuration = Json(path, entries, config)!.AsObject();
            var digests = configuration["rootfs"]!["diff_ids"]?.AsArray() ?? [];
            if (files.Count + digests.Count == 0)
                throw new DeployException("The image has no files, so it cannot run a program. Copy one into it.");
            if (digests.Count != files.Count)
                throw new DeployException($"{path} is damaged: it has {files.Count} layers, and its configuration names {digests.Count}");
            return new LocalImage(configuration, [.. digests.Zip(files, (digest, file) => Layer(path, (string)digest!, Find(entries, file)))]);
        }
        catch (Exception e) when (e is JsonException or InvalidDataException or IOException or KeyNotFoundException or NullReferenceException
            or InvalidOperationException or ArgumentException or FormatException or OverflowException or NotSupportedException)
        {
            throw new DeployException($"{path} is no image archive, or it is damaged: {e.Message}", e);
        }
    }

    private static (string Config, List<string> Layers)? DockerImage(string path, Dictionary<string, Entry> entries) =>
        Json(path, entries, "manifest.json")?[0] is { } image
            ? ((string)image["Config"]!, [.. (image["Layers"]?.AsArray() ?? []).Select(file => (string)file!)])
            : null;

    // An index may name further indexes, attestations, and images for other architectures that the archive does not contain.
    private static (string Config, List<string> Layers)? OciImage(string path, Dictionary<string, Entry> entries, JsonNode? node, int depth)
    {
        if (node?["layers"] is JsonArray layers)
            return (BlobOf(node["config"]), [.. layers.Select(BlobOf)]);
        return depth == MaxIndexDepth ? null : (node?["manifests"] as JsonArray ?? [])
            .Where(manifest => (string?)manifest!["platform"]?["os"] != "unknown")
            .Select(manifest => OciImage(path, entries, Json(path, entries, BlobOf(manifest)), depth + 1))
            .FirstOrDefault(image => image is not null);
    }

    private static string BlobOf(JsonNode? descriptor) => "blobs/" + ((string)descriptor!["digest"]!).Replace(':', '/');

    // Layers with zstd are uploaded with gzip, because Docker before version 23 cannot pull them.
    private static LocalLayer Layer(string path, string digest, Entry entry)
    {
        Span<byte> start = stackalloc byte[4];
        using var stream = Open();
        stream.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        return start is [0x28, 0xb5, 0x2f, 0xfd]
            ? new LocalLayer(digest, false, () => new DecompressionStream(Open(), 0, checkEndOfStream: true, leaveOpen: false))
            : new LocalLayer(digest, start is [0x1f, 0x8b, ..], Open);

        Stream Open() => new FileSlice(path, entry.Start, entry.Length);
    }

    // Docker's older engines store a layer that occurs twice as a link.
    private static Entry Find(Dictionary<string, Entry> entries, string name)
    {
        for (var links = 0; links < 10; links++)
        {
            var entry = entries[name];
            if (entry.Link is null)
                return entry;
            name = Resolve(name, entry.Link);
        }

        throw new InvalidDataException($"{name} is a link to itself");
    }

    // Paths in archives have slashes on every system.
    private static string Resolve(string name, string link)
    {
        var parts = new List<string>(link.StartsWith('/') ? [] : name.Split('/')[..^1]);
        foreach (var part in link.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (part != "..")
                parts.Add(part);
            else if (parts.Count > 0)
                parts.RemoveAt(parts.Count - 1);
        }

        return string.Join('/', parts);
    }

    private static async Task<Dictionary<string, Entry>> IndexAsync(string path, CancellationToken cancellation)
    {
        var entries = new Dictionary<string, Entry>(StringComparer.Ordinal);
        await using var file = File.OpenRead(path);
        await using var reader = new TarReader(file);
        while (await reader.GetNextEntryAsync(copyData: false, cancellation).ConfigureAwait(false) is { } entry)
        {
            var name = entry.Name.StartsWith("./", StringComparison.Ordinal) ? entry.Name[2..] : entry.Name;
            entries[name] = entry.EntryType is TarEntryType.SymbolicLink or TarEntryType.HardLink
                ? new Entry(0, 0, entry.EntryType == TarEntryType.HardLink ? "/" + entry.LinkName : entry.LinkName)
                : new Entry(entry.DataOffset, entry.Length, null);
        }

        return entries;
    }

    private static JsonNode? Json(string path, Dictionary<string, Entry> entries, string name)
    {
        if (!entries.ContainsKey(name))
            return null;
        var entry = Find(entries, name);
        if (entry.Length > MaxConfigurationBytes)
            throw new InvalidDataException($"{name} has {entry.Length} bytes");
        using var stream = new FileSlice(path, entry.Start, entry.Length);
        return JsonNode.Parse(stream);
    }

    private readonly record struct Entry(long Start, long Length, string? Link);
}

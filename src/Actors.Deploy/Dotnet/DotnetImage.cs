using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Deploy.Building;
using Actors.Deploy.Images;

namespace Actors.Deploy.Dotnet;

/// <summary>Finds the .NET program of an image and reads what it uses, alike for the SDK's images, Dockerfiles and plain programs.</summary>
public static class DotnetImage
{
    private const int MaxFileBytes = 64 * 1024 * 1024;
    private const string Dependencies = ".deps.json";
    private const string RuntimeConfig = ".runtimeconfig.json";

    private static readonly JsonDocumentOptions Lenient = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    /// <summary>The services with the .NET programs of their images.</summary>
    public static async Task<IReadOnlyList<LocalService>> InspectAsync(IEnumerable<LocalService> services, CancellationToken cancellation)
    {
        var inspected = new List<LocalService>();
        foreach (var service in services)
        {
            var isKnown = service.IsSite || service.Stored is not null;
            var dotnet = isKnown ? null : await ReadAsync(service.Image, service.CompiledAssembly, cancellation).ConfigureAwait(false);
            if (dotnet is not null)
            {
                dotnet = dotnet with
                {
                    IsAspNet = dotnet.IsAspNet || service.IsAspNet,
                    LaunchPorts = ReadLaunchPorts(service.Project),
                    LacksShell = service.Program is null && !await ImageShell.ExistsAsync(service.Image, cancellation).ConfigureAwait(false),
                };
            }

            inspected.Add(service with { Dotnet = dotnet ?? service.Dotnet });
        }

        return inspected;
    }

    /// <param name="compiledAssembly">The path on this machine if the image was built from a project, or else null.</param>
    /// <returns>Null: the image runs no .NET program.</returns>
    public static async Task<DotnetProgram?> ReadAsync(LocalImage image, string? compiledAssembly, CancellationToken cancellation)
    {
        var config = image.Configuration["config"];
        var variables = VariablesOf(image);
        var command = Texts(config?["Entrypoint"]).Concat(Texts(config?["Cmd"])).ToList();
        var words = command.SelectMany(word => word.Split(' ')).ToList();
        var assembly = words.Find(word => word.EndsWith(".dll", StringComparison.Ordinal));
        var isDirect = compiledAssembly is not null || assembly is not null;

        // Unpacking layers takes seconds, so other images are not searched.
        if (words.Count == 0 || !(isDirect || variables.Keys.Any(name => name.Split('_')[0] is "DOTNET" or "ASPNETCORE")))
            return null;
        var work = (string?)config?["WorkingDir"] ?? "/";
        var entry = ImagePaths.Resolve(work, assembly ?? words[0]);
        var folder = isDirect ? ImagePaths.Resolve(entry, "..") : ImagePaths.Resolve("/", work);
        var name = entry[(entry.LastIndexOf('/') + 1)..];
        var found = await FindFilesAsync(image, folder, files => files.ContainsKey(name) || (!isDirect && files.Keys.Any(IsRuntimeConfig)), cancellation)
            .ConfigureAwait(false);
        if (!isDirect && !found.Files.Keys.Any(IsRuntimeConfig))
            return null;

        var unread = new List<string>();
        var settings = found.Files.Where(file => IsSettings(file.Key))
            .ToDictionary(file => EnvironmentOf(file.Key), file => ReadSettings(file.Value, reason => unread.Add($"Cannot read {file.Key}: {reason}")));
        var program = new DotnetProgram
        {
            Command = command,
            Folder = folder,
            StartsAnywhere = isDirect && (assembly ?? words[0]).StartsWith('/'),
            Variables = variables,
            Files = found.Files.Keys.ToHashSet(StringComparer.Ordinal),
            Settings = settings,
            UnreadFiles = unread,
            ForbidsHooks = found.Files.Where(file => IsRuntimeConfig(file.Key)).Any(file => file.Value.AsSpan().IndexOf("StartupHookProvider"u8) >= 0),
            WorkingDirectory = work.Length > 1 ? ImagePaths.Resolve("/", work) : null,
        };
        var own = (assembly is null ? name : name[..^".dll".Length]) + Dependencies;
        var manifest = found.Files.GetValueOrDefault(own)
            ?? found.Files.FirstOrDefault(file => file.Key.EndsWith(Dependencies, StringComparison.Ordinal)).Value;
        if (manifest is null)
            return compiledAssembly is null ? program : WithCompiledCode(program, compiledAssembly);

        var (code, assemblies) = (new DotnetCode(ReadSettings(manifest)), new Dictionary<string, byte[]?>(StringComparer.Ordinal));
        foreach (var layer in found.Layers)
            await ReadLayerAsync(layer, folder, code.OwnAssemblies.Contains, assemblies, cancellation).ConfigureAwait(false);
        return code.Describe(program, assemblies.Values.OfType<byte[]>());
    }

    internal static List<int> ReadLaunchPorts(string? project)
    {
        var path = project is null ? null : Path.Combine(Path.GetDirectoryName(project)!, "Properties", "launchSettings.json");
        if (!File.Exists(path))
            return [];
        var lists = ReadSettings(File.ReadAllBytes(path)).Where(value => value.Key.EndsWith(":applicationUrl", StringComparison.OrdinalIgnoreCase));
        return [.. lists.SelectMany(list => list.Value.Split(';')).Select(url => LocalAddresses.Parse(url)?.Port).OfType<int>()];
    }

    // A single file and a native program have no assemblies to read.
    private static DotnetProgram WithCompiledCode(DotnetProgram program, string assembly)
    {
        var manifest = Path.ChangeExtension(assembly, Dependencies);
        if (!File.Exists(manifest))
            return program;
        var code = new DotnetCode(ReadSettings(File.ReadAllBytes(manifest)));
        var files = code.OwnAssemblies.Select(name => Path.Combine(Path.GetDirectoryName(assembly)!, name));
        return code.Describe(program, files.Where(File.Exists).Select(File.ReadAllBytes));
    }

    internal static Dictionary<string, string> VariablesOf(LocalImage image) => Texts(image.Configuration["config"]?["Env"])
        .Select(line => line.Split('=', 2)).Where(parts => parts.Length == 2).GroupBy(parts => parts[0])
        .ToDictionary(same => same.Key, same => same.Last()[1]);

    // From the top down to the layer with the program. Only settings and manifests get their content.
    private static async Task<(Dictionary<string, byte[]?> Files, List<LocalLayer> Layers)> FindFilesAsync(
        LocalImage image, string folder, Func<Dictionary<string, byte[]?>, bool> isComplete, CancellationToken cancellation)
    {
        var (files, layers) = (new Dictionary<string, byte[]?>(StringComparer.Ordinal), new List<LocalLayer>());
        foreach (var layer in image.Layers.Reverse().TakeWhile(_ => !isComplete(files)))
        {
            layers.Add(layer);
            await ReadLayerAsync(layer, folder, IsWanted, files, cancellation).ConfigureAwait(false);
        }

        return (files, layers);

        static bool IsWanted(string file) => IsSettings(file) || IsRuntimeConfig(file) || file.EndsWith(Dependencies, StringComparison.Ordinal);
    }

    private static async Task ReadLayerAsync(
        LocalLayer layer, string folder, Func<string, bool> isWanted, Dictionary<string, byte[]?> files, CancellationToken cancellation)
    {
        await using var stream = layer.Open();
        await using var archive = layer.IsCompressed ? new GZipStream(stream, CompressionMode.Decompress) : stream;
        await using var reader = new TarReader(archive);
        try
        {
            while (await reader.GetNextEntryAsync(copyData: false, cancellation).ConfigureAwait(false) is { } entry)
            {
                var name = ImagePaths.Below(folder, ImagePaths.Resolve("/", entry.Name));
                if (entry.EntryType is not (TarEntryType.RegularFile or TarEntryType.V7RegularFile) || name is null || !files.TryAdd(name, null))
                    continue;
                if (entry is not { DataStream: { } data, Length: <= MaxFileBytes } || name.Contains('/') || !isWanted(name))
                    continue;
                var bytes = files[name] = new byte[entry.Length];
                await data.ReadExactlyAsync(bytes, cancellation).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException or NotSupportedException)
        {
            // Engines read more kinds of archives than .NET does. What is not detected can be set in deploy.hcl.
        }
    }

    internal static IReadOnlyDictionary<string, string> ReadSettings(byte[]? json, Action<string>? onError = null)
    {
        var values = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        try
        {
            // As in .NET's configuration, a byte order mark chooses the encoding, and invalid bytes are replaced.
            using var reader = new StreamReader(new MemoryStream(json ?? []));
            using var document = JsonDocument.Parse(reader.ReadToEnd(), Lenient);
            Flatten(document.RootElement, "", values);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            onError?.Invoke(e.Message);
        }

        return values;
    }

    private static void Flatten(JsonElement element, string key, Dictionary<string, string> values)
    {
        if (element.ValueKind != JsonValueKind.Object || element.GetPropertyCount() == 0)
        {
            values[key] = element.ValueKind == JsonValueKind.Object ? "" : element.ToString();
            return;
        }

        foreach (var member in element.EnumerateObject())
            Flatten(member.Value, key.Length == 0 ? member.Name : $"{key}:{member.Name}", values);
    }

    private static IEnumerable<string> Texts(JsonNode? list) => (list as JsonArray ?? []).Select(item => (string?)item ?? "");

    private static bool IsRuntimeConfig(string file) => file.EndsWith(RuntimeConfig, StringComparison.Ordinal) && !file.Contains('/');

    private static bool IsSettings(string file) => file.Split('.') is ["appsettings", "json"] or ["appsettings", not "", "json"];

    private static string EnvironmentOf(string file) => file.Split('.') is [_, var name, _] ? name : "";
}

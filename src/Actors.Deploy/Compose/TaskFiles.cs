using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.Deploy.Jobs;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Brings files and folders of the project, <c>secrets</c> and <c>configs</c> into a service's container.</summary>
internal sealed class TaskFiles(ComposeReader reader, ComposeService service, ComposeTarget target, TaskEnvironment environment)
{
    // Larger files would make every version of the job large.
    private const int MaxTemplateBytes = 32 * 1024;

    // What nodes unpack by default.
    private const int MaxFiles = 4096;

    public List<Template> Templates { get; } = [];

    public List<TaskArtifact> Artifacts { get; } = [];

    /// <summary>As <c>volumes</c> of the driver takes them.</summary>
    public List<string> Binds { get; } = [];

    /// <summary>Full paths of what the artifacts need in the region's store.</summary>
    public List<string> Uploads { get; } = [];

    private string NextPlace => string.Create(CultureInfo.InvariantCulture, $"local/mount-{Binds.Count + 1}");

    public void ReadSecretsAndConfigs()
    {
        foreach (var (kind, folder) in new[] { ("secrets", "/run/secrets/"), ("configs", "/") })
        {
            var declared = reader.Entries(reader.File.Root[kind]);
            foreach (var item in reader.Items(service[kind]))
            {
                if (reader.Text(item.Entries is null ? item : reader.Map(item, ["source", "target", "mode", "uid", "gid"])!["source"] ?? item) is not { } name)
                    continue;
                var path = reader.Text(item["target"]) ?? name;
                if (declared.FirstOrDefault(entry => entry.Key == name) is { } source)
                    AddDeclared(source, item, path.StartsWith('/') ? path : folder + path, kind == "secrets");
                else
                    reader.Error(item, $"\"{name}\" is not listed under \"{kind}\" of the file", NearestName.Suggest(name, declared.Select(entry => entry.Key)) ?? $"add: {kind}: {{ {name}: {{ file: ./{name}.txt }} }}", DiagnosticCodes.DanglingReference);
            }
        }
    }

    /// <summary>Mounts a copy of a file of this machine.</summary>
    public void AddFile(YamlValue place, string path, string inside, bool isReadOnly)
    {
        if (SmallText(place, path) is { Length: > 0 } text)
            AddText(place, Path.GetFileName(path), new Expanded(text), inside, isReadOnly, isSecret: false);
        else
            AddUpload(path, $"/{Path.GetFileName(path)}", inside, isReadOnly);
    }

    /// <summary>Mounts a copy of a folder of this machine, read-only: what a task wrote into it would be lost with the next update.</summary>
    public void AddFolder(YamlValue place, string path, string inside)
    {
        try
        {
            var files = Directory.EnumerateFiles(path, "*", SearchOption.AllDirectories).Take(MaxFiles + 1).Order(StringComparer.Ordinal).ToList();
            if (files.Count + Directory.EnumerateDirectories(path, "*", SearchOption.AllDirectories).Take(MaxFiles).Count() > MaxFiles)
                reader.Error(place, $"the folder has more than {MaxFiles} files", "copy it into the image with a Dockerfile", DiagnosticCodes.LimitExceeded);
            else
                service.Texts.AddRange(files.Select(file => ("", SmallText(place, file) ?? "", place)));
            AddUpload(path, "", inside, isReadOnly: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            reader.Error(place, $"the folder cannot be read: {e.Message}", null);
        }
    }

    private void AddDeclared(YamlValue source, YamlValue item, string inside, bool isSecret)
    {
        reader.Map(source, ["file", "environment", "content", "external", "name"], "labels");
        var path = reader.Text(source["file"]) is { } file ? reader.File.FullPath(file) : null;
        if (!isSecret && path is not null && !File.Exists(path))
        {
            reader.Error(source["file"]!, $"there is no file {reader.Text(source["file"])}", "create it, or write its text under \"content\"", DiagnosticCodes.DanglingReference);
        }
        else if (!isSecret && path is not null && SmallText(source, path) is not { Length: > 0 })
        {
            AddUpload(path, $"/{Path.GetFileName(path)}", inside, isReadOnly: true);
        }
        else if (Content(source, path) is { } content)
        {
            AddText(source, source.Key, content, inside, isReadOnly: true, isSecret || content.Origin == ValueOrigin.Missing || content.Text.Length == 0);
            Templates[^1] = Templates[^1] with { Perms = reader.Mode(item["mode"]) ?? Templates[^1].Perms, Uid = reader.Number(item["uid"]), Gid = reader.Number(item["gid"]) };
        }
    }

    private Expanded? Content(YamlValue source, string? path)
    {
        static Expanded Missing(string problem) => new("", true, ValueOrigin.Missing, problem);
        if (path is not null && !File.Exists(path))
            return Missing($"there is no file {reader.Text(source["file"])}");
        if (path is not null && SmallText(source, path) is { } text)
            return new Expanded(text);
        if (path is not null)
            reader.Error(source["file"]!, $"a secret must be text in UTF-8 of at most {MaxTemplateBytes / 1024} KB", "encode it, such as with base64 or as PEM", DiagnosticCodes.NotSupported);
        else if (reader.Text(source["environment"]) is { } name)
            return reader.File.Variables.Find(name) ?? Missing($"the variable {name} is required and not set");
        else if (source["content"] is not null)
            return reader.Expand(source["content"]);
        else if (source["external"]?.Entries is not null || reader.Flag(source["external"]) == true)
            return Missing($"{source.Key} is external, and the region does not have it");
        else
            reader.Error(source, $"{source.Key} has no source", "add \"file\", \"environment\", \"content\" or \"external: true\"", DiagnosticCodes.Required);
        return null;
    }

    private void AddText(YamlValue place, string name, Expanded content, string inside, bool isReadOnly, bool isSecret)
    {
        service.Texts.Add(("", content.Text, place));
        var template = isSecret || environment.IsSecret(content)
            ? environment.File(name, content, place)
            : new Template { Destination = NextPlace, Data = reader.Plain(place, content).Replace("{{", "{{ \"{{\" }}", StringComparison.Ordinal) };

        // Windows has no mode that says so.
        Templates.Add(content.Text.StartsWith("#!", StringComparison.Ordinal) ? template with { Perms = "0755" } : template);
        Bind(template.Destination, inside, isReadOnly);
    }

    private void AddUpload(string path, string within, string inside, bool isReadOnly)
    {
        Uploads.Add(path);
        if (target.Uploads.TryGetValue(path, out var stored))
            Artifacts.AddRange(stored.Layers.Select(layer => new TaskArtifact { Source = StoreAddress.OfLayer(stored.Repository, layer), Destination = NextPlace }));
        Bind(NextPlace + within, inside, isReadOnly);
    }

    private void Bind(string source, string inside, bool isReadOnly) => Binds.Add($"{source}:{inside}{(isReadOnly ? ":ro" : "")}");

    private string? SmallText(YamlValue place, string path)
    {
        try
        {
            return new FileInfo(path).Length <= MaxTemplateBytes && File.ReadAllBytes(path) is var bytes && Utf8.IsValid(bytes) && !bytes.Contains((byte)0) ? Encoding.UTF8.GetString(bytes) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            reader.Error(place, $"the file cannot be read: {e.Message}", null);
            return null;
        }
    }
}

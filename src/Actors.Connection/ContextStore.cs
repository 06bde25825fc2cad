using System.Text.Json;
using Actors.Machine;
using Actors.Tls;

namespace Actors.Connection;

/// <summary>The contexts of a user, with one private file for each.</summary>
/// <param name="variable">Reads an environment variable.</param>
public sealed class ContextStore(Func<string, string?> variable)
{
    public const string ContextVariable = "ACTORS_CONTEXT";

    private readonly string? _folder = FindFolder(variable);

    public IReadOnlyList<string> Names => Directory.Exists(_folder)
        ? [.. Directory.EnumerateFiles(_folder, "*.json").Select(file => Path.GetFileNameWithoutExtension(file)).Order(StringComparer.Ordinal)]
        : [];

    public string? CurrentName => _folder is not null && File.Exists(CurrentFile) ? File.ReadAllText(CurrentFile).Trim() : null;

    private string Folder => _folder ?? throw new ConnectionException("Cannot find the folder of contexts. Set HOME or ACTORS_CONFIG_DIR.");

    private string CurrentFile => Path.Combine(Folder, "current");

    /// <summary>The context that applies, or null. With an address from elsewhere none applies, so that its token cannot reach another region.</summary>
    /// <param name="preferred">The context that the application names, or null.</param>
    /// <exception cref="ConnectionException">The context does not exist.</exception>
    public RegionContext? Choose(string? preferred = null)
    {
        if (!string.IsNullOrEmpty(variable(AgentConnection.AddressVariable)))
            return null;
        var name = variable(ContextVariable) is { Length: > 0 } named ? named : preferred ?? CurrentName;
        return name is null ? null : Get(name);
    }

    /// <exception cref="ConnectionException">It does not exist, or is damaged.</exception>
    public RegionContext Get(string name) => Find(name) ?? throw NotFound(name);

    /// <exception cref="ConnectionException">It is damaged.</exception>
    public RegionContext? Find(string name)
    {
        var file = PathOf(name, ".json");
        try
        {
            return File.Exists(file) ? RegionContext.Parse(File.ReadAllBytes(file)) with { Name = name } : null;
        }
        catch (JsonException e)
        {
            throw new ConnectionException($"Cannot read {file}: {e.Message} Correct the file, or run \"pbm context remove {name}\".", e);
        }
    }

    public void Save(RegionContext context)
    {
        if (context.Authority is { } authority)
            Write(PathOf(context.Name, ".ca.pem"), authority);
        Write(PathOf(context.Name, ".json"), JsonSerializer.Serialize(context, ContextJson.Default.RegionContext));
    }

    /// <summary>Stores the master key of a region. Keys of earlier regions with that name are kept, because their backups need them.</summary>
    /// <returns>The path of the file.</returns>
    public string SaveRecoveryKey(string name, string key)
    {
        var file = PathOf(name, "-recovery.key");
        for (var number = 2; File.Exists(file) && File.ReadAllText(file) != key; number++)
            file = PathOf(name, $"-recovery-{number}.key");
        Write(file, key);
        return file;
    }

    /// <param name="name">Null: commands use the agent of this machine.</param>
    public void Use(string? name)
    {
        if (name is not null)
            Write(CurrentFile, Get(name).Name);
        else if (CurrentName is not null)
            File.Delete(CurrentFile);
    }

    public void Remove(string name)
    {
        if (!File.Exists(PathOf(name, ".json")))
            throw NotFound(name);
        if (CurrentName == name)
            Use(null);
        File.Delete(PathOf(name, ".json"));
        File.Delete(PathOf(name, ".ca.pem"));
    }

    /// <summary>A stored context as the variables of Nomad's tools. Those that it does not need are null.</summary>
    public IReadOnlyDictionary<string, string?> VariablesOf(RegionContext context) => new Dictionary<string, string?>
    {
        [AgentConnection.AddressVariable] = context.Servers[0],
        ["NOMAD_CACERT"] = context.Authority is null ? null : PathOf(context.Name, ".ca.pem"),
        ["NOMAD_TLS_SERVER_NAME"] = context.ServerName,
        ["NOMAD_TOKEN"] = context.Token,
    };

    /// <summary>The path of a file that belongs to a context.</summary>
    public string PathOf(string name, string suffix) => Path.Combine(Folder, RegionContext.CheckName(name) + suffix);

    private ConnectionException NotFound(string name) => new(
        $"Context \"{name}\" does not exist. Create it with \"pbm context add\"{(Names is [] ? "" : $", or use one of these: {string.Join(", ", Names)}")}.");

    private void Write(string file, string text)
    {
        PrivateFiles.CreateDirectory(Folder);
        PemFiles.Replace(file, text, isSecret: true);
    }

    private static string? FindFolder(Func<string, string?> variable)
    {
        return Below("ACTORS_CONFIG_DIR", "") ?? Below("XDG_CONFIG_HOME", "actors") ?? Below("APPDATA", "actors") ?? Below("HOME", ".config/actors");

        string? Below(string name, string path) => variable(name) is { Length: > 0 } root ? Path.GetFullPath(Path.Combine(root, path, "contexts")) : null;
    }
}

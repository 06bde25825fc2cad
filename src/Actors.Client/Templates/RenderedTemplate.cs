using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Actors.Client.Artifacts;
using Actors.Client.Tasks.Hooks;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Drivers;
using Actors.Machine;
using Actors.Templates;

namespace Actors.Client.Templates;

/// <summary>A template block of a task: what it last gave, and from which files.</summary>
/// <param name="template">As the job has it.</param>
/// <param name="variables">Those of all templates of the task.</param>
internal sealed class RenderedTemplate(Template template, TaskStart start, TemplateVariables variables)
{
    private const UnixFileMode Permissions = (UnixFileMode)0b111_111_111;

    private readonly string _destination = TaskPlaces.OnHost(start, start.Replace(template.Destination), "template.destination");
    private IReadOnlyDictionary<string, FileStamp> _files = new Dictionary<string, FileStamp>();
    private ServiceFunctions? _services;
    private ConsulReads? _consul;
    private int? _variables;
    private string? _text;

    /// <summary>As the job has it.</summary>
    public Template Template => template;

    /// <summary>The digest of the text that the run began with, or was last told of; null: not known.</summary>
    public string? KnownDigest { get; private set; }

    /// <summary>The run does not know this text yet.</summary>
    public bool IsNews => KnownDigest is { } known && known != Digest;

    public bool RestartsForVariables => UsesVariables && template.ChangeMode is "" or "restart";

    private string Digest => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(_text ?? "")));

    /// <summary>It is made from files or services that may change, and is made again when they do.</summary>
    public bool MayChange => template.Once != true && (_files.Count > 0 || UsesServices || UsesVariables || UsesConsul);

    private bool UsesConsul => _consul?.IsUsed == true;

    /// <summary>It was made from variables or secrets, which change for all allocations at once.</summary>
    public bool UsesVariables => _variables is not null;

    /// <summary>It was made from services.</summary>
    public bool UsesServices => _services?.IsUsed == true;

    /// <inheritdoc cref="ServiceFunctions.IsTooEarly"/>
    public bool IsTooEarly => _services?.IsTooEarly == true;

    /// <inheritdoc cref="ServiceFunctions.Misses"/>
    public bool Misses(string service) => _services?.Misses(service) == true;

    /// <summary>A file or a service that it was made from is another one now.</summary>
    public bool Outdated => _consul?.IsOutdated == true || _services?.IsOutdated == true || HasOldVariables || HasOldFiles;

    private bool HasOldVariables => UsesVariables && _variables != variables.Version;

    private bool HasOldFiles => _files.Any(f => FileStamp.Of(f.Key) != f.Value);

    /// <summary>Makes it again; true when something else came out. Writes nothing yet.</summary>
    /// <exception cref="TaskHookException">It can't be made.</exception>
    /// <exception cref="MissingVariablesException">It needs variables that were not read yet.</exception>
    /// <exception cref="MissingSecretException">It needs a secret of Vault that was not read yet.</exception>
    /// <exception cref="MissingDataException">It needs a key, or a response from Consul.</exception>
    public bool Render()
    {
        _consul = new ConsulReads(start);
        var isStrict = template.ErrorOnMissingKey == true;
        var functions = new TaskTemplateFunctions(start, variables, _consul, isStrict);
        var seen = variables.Version;
        try
        {
            var source = template.Data.Length > 0 ? template.Data : functions.Read(template.Source, "template.source");
            var parsed = GoTemplate.Parse(source, template.LeftDelimiter, template.RightDelimiter);
            var text = parsed.Render(new Dictionary<string, object?>(), functions, isStrict ? null : "<no value>");
            var changed = text != _text;
            _text = text;
            return changed;
        }
        catch (TemplateException e)
        {
            throw new TaskHookException(TaskEventTypes.Template, $"template \"{template.Destination}\": {start.Secrets.Apply(e.Message)}", recoverable: false, e);
        }
        finally
        {
            _files = functions.Files;
            _services = functions.Services;
            _variables = functions.Variables.IsUsed || functions.Vault.IsUsed || functions.Keys.IsUsed ? seen : null;
        }
    }

    /// <summary>Makes it for the first time when the task was found running.</summary>
    /// <param name="known">What an earlier agent remembered as <see cref="KnownDigest"/>.</param>
    public void Adopt(string? known)
    {
        try
        {
            if (_text is null) Render();
            KnownDigest ??= known ?? Digest;
        }
        catch (TaskHookException)
        {
            // It is made anew, and the problem told, when one of its files changes.
            KnownDigest ??= known;
        }
    }

    /// <summary>The run knows the text: it begins with it, or was told.</summary>
    public void Told() => KnownDigest = Digest;

    /// <summary>Writes what was made, at once or not at all: no reader sees half of it.</summary>
    /// <param name="isRunning">The task runs. A file that its container mounts is then overwritten, because the mount would keep a replaced one.</param>
    /// <exception cref="TaskHookException">It can't be written.</exception>
    public void Write(bool isRunning = false)
    {
        try
        {
            var content = Encoding.UTF8.GetBytes(_text ?? "");
            if (isRunning && IsMounted() && PlainFiles.IsPlain(_destination)) TaskFile.Overwrite(start, _destination, content);
            else TaskFile.Write(start, _destination, content, Mode(template.Perms), template.Uid, template.Gid);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArtifactException)
        {
            throw new TaskHookException(TaskEventTypes.Template, $"template \"{template.Destination}\" can't be written: {e.Message}", recoverable: e is IOException, e);
        }
    }

    /// <summary>The variables that it gives; none when it is no file of variables, or not there yet.</summary>
    /// <exception cref="TaskHookException">A line is no variable.</exception>
    public IReadOnlyDictionary<string, string> Variables()
    {
        if (template.Env != true) return new Dictionary<string, string>();
        var text = _text ?? ReadDestination();
        return VariableLines.Parse(text, template.Destination);
    }

    /// <summary>The names of its variables that lose quotes. Their values may be secrets.</summary>
    public IReadOnlyList<string> FindLostQuotes() => template.Env == true ? VariableQuotes.FindLosses(_text ?? "") : [];

    private bool IsMounted()
    {
        if (start.Driver.Capabilities.Isolation != FileSystemIsolation.Image) return false;
        var volumes = ConfigItems("volumes").Select(volume => volume.ToText()?.Split(':')[0]);
        var mounts = ConfigItems("mount").Concat(ConfigItems("mounts")).Select(mount => mount.AsMap().GetValueOrDefault("source")?.ToText());
        return volumes.Concat(mounts).OfType<string>().Any(source => Path.GetFullPath(start.Replace(source), start.Paths.Task) == _destination);
    }

    private IEnumerable<ConfigValue> ConfigItems(string key)
    {
        if (!start.Origin.Task.Config.TryGetValue(key, out var value)) return [];
        return value.Kind == ConfigValueKind.List ? value.AsList() : [value];
    }

    private string ReadDestination() => new FileInfo(_destination) is { Exists: true, LinkTarget: null } ? File.ReadAllText(_destination) : "";

    private UnixFileMode Mode(string perms)
    {
        if (perms.Length == 0) return (UnixFileMode)0b110_100_100;
        try
        {
            return (UnixFileMode)Convert.ToInt32(perms, 8) & Permissions;
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            throw new TaskHookException(TaskEventTypes.Template, string.Create(CultureInfo.InvariantCulture, $"template \"{template.Destination}\": perms: expected octal digits such as 0644, found \"{perms}\""), recoverable: false, e);
        }
    }
}

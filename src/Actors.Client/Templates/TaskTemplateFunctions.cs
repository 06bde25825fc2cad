using System.Net.NetworkInformation;
using Actors.Client.Artifacts;
using Actors.Client.Tasks;
using Actors.Client.Tasks.Hooks;
using Actors.Machine;
using Actors.Templates;

namespace Actors.Client.Templates;

/// <summary>What a task's templates can look at: its environment, what its node is known by, the files of its allocation, and the region's services; beside that, the helpers. Notes which files were looked at.</summary>
/// <param name="isStrict">The template has <c>error_on_missing_key</c>.</param>
internal sealed class TaskTemplateFunctions(TaskStart start, TemplateVariables variables, ConsulReads consul, bool isStrict) : ITemplateFunctions
{
    private const int MaxFileBytes = 8 << 20;

    private readonly TextFunctions _helpers = new(start.Client.Time);

    /// <summary>The files that were looked at, as they were.</summary>
    public Dictionary<string, FileStamp> Files { get; } = new(StringComparer.Ordinal);

    /// <summary>The services that were looked for.</summary>
    public ServiceFunctions Services { get; } = new(start, consul, isStrict);

    public KeyFunctions Keys { get; } = new(start, variables, consul);

    /// <summary>The variables that were looked for.</summary>
    public VariableFunctions Variables { get; } = new(start, variables, isStrict);

    /// <summary>The secrets of Vault that were looked for.</summary>
    public VaultFunctions Vault { get; } = new(variables);

    public IReadOnlyCollection<string> Names => TaskFunctions.Names;

    public object? Call(string name, IReadOnlyList<object?> arguments, int line)
    {
        if (_helpers.Names.Contains(name)) return _helpers.Call(name, arguments, line);
        var given = new TemplateArguments(name, arguments, line);
        if (TaskFunctions.FindRefusal(name, given.Count, start.Origin.Task.Vault is not null) is { } reason) throw given.Wrong(reason);
        if (TaskFunctions.OfServices.Contains(name)) return Services.Call(name, given);
        if (TaskFunctions.OfVariables.Contains(name)) return Variables.Call(name, given);
        if (TaskFunctions.OfKeys.Contains(name)) return Keys.Call(name, given);
        if (TaskFunctions.OfCatalog.Contains(name)) return consul.Call(name, given);
        return name switch
        {
            TaskFunctions.Secret => Vault.Call(given),
            TaskFunctions.Sockaddr => new SockaddrFunctions(ListAddresses()).Evaluate(given.Exactly(1).Text(0), line),
            "env" => start.Find(given.Exactly(1).Text(0)) ?? "",
            "envOrDefault" => start.Find(given.Exactly(2).Text(0)) is { Length: > 0 } value ? value : given.Text(1),
            "mustEnv" => start.Find(given.Exactly(1).Text(0)) ?? throw given.Wrong($"finds no variable \"{given.Text(0)}\""),
            _ => Read(given.Exactly(1).Text(0), "file"),
        };
    }

    private static List<InterfaceAddress> ListAddresses()
    {
        var defaultName = ThisMachine.Facts.FindDefaultInterface();
        var addresses =
            from card in HostInterfaces.List()
            where card.OperationalStatus != OperationalStatus.Down
            from unicast in card.GetIPProperties().UnicastAddresses
            select new InterfaceAddress(card.Name, unicast.Address, unicast.PrefixLength, card.Name == defaultName);
        return [.. addresses];
    }

    /// <summary>Reads a file of the allocation.</summary>
    /// <exception cref="TaskHookException">It is not there (it may come), or it is no file that a template may read.</exception>
    public string Read(string path, string setting)
    {
        string host;
        try
        {
            host = TaskPlaces.OnHost(start, start.Replace(path), setting);
        }
        catch (InvalidTaskException e)
        {
            throw Problem(e.Message, recoverable: false, e);
        }

        Files[host] = FileStamp.Of(host);
        using var directory = HeldDirectory.Open(start.Paths.Allocation, Path.GetDirectoryName(host)!, out var obstacle);
        if (obstacle.Length > 0) throw Problem($"\"{obstacle}\" is a symbolic link, and is not followed", recoverable: false);
        var place = directory is null ? null : new FileInfo(directory.At(Path.GetFileName(host)));
        if (place?.LinkTarget is not null) throw Problem($"\"{path}\" is a symbolic link, and is not followed", recoverable: false);
        if (place is not { Exists: true }) throw Problem($"there is no file \"{path}\"", recoverable: true);
        using var file = PlainFiles.OpenToRead(place.FullName) ?? throw Problem($"\"{path}\" is no file", recoverable: false);
        var length = RandomAccess.GetLength(file);
        if (length > MaxFileBytes) throw Problem($"\"{path}\" is larger than {ByteText.Format(MaxFileBytes)}", recoverable: false);
        using var reader = new StreamReader(new FileStream(file, FileAccess.Read));
        return reader.ReadToEnd();

        TaskHookException Problem(string problem, bool recoverable, Exception? cause = null) => new(Contracts.Allocations.TaskEventTypes.Template, $"{setting}: {problem}", recoverable, cause);
    }
}

/// <summary>By which a change of a file is noticed.</summary>
/// <param name="Written">When it was last written; null: it is not there.</param>
/// <param name="Length">Its size.</param>
internal sealed record FileStamp(DateTime? Written, long Length)
{
    /// <summary>The file as it is now.</summary>
    public static FileStamp Of(string path) => new FileInfo(path) is { Exists: true } file ? new FileStamp(file.LastWriteTimeUtc, file.Length) : new FileStamp(null, 0);
}

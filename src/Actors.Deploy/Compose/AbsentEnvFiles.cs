using Actors.Deploy.Jobs;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Keeps the secrets that a service got from an <c>env_file</c> on machines that lack the file, such as those of CI.</summary>
/// <param name="path">The variable with the service's secrets.</param>
internal sealed class AbsentEnvFiles(ComposeReader reader, ComposeService service, ComposeTarget target, string path)
{
    /// <summary>The source of the variables that no env file declares.</summary>
    public const string ComposeSource = "compose";

    private readonly List<(YamlValue Item, string File)> _absent = [];
    private readonly HashSet<string> _present = [ComposeSource];

    /// <summary>The secret variables of the service that runs.</summary>
    public IEnumerable<string> Stored => target.Running.SecretsOf(service.TaskName).Where(name => target.HasSecret(path, name));

    /// <summary>The first file that is absent, or null.</summary>
    public YamlValue? Place => _absent.FirstOrDefault().Item;

    public void AddPresent(string file) => _present.Add(file);

    /// <returns>The secrets that are known to come from the file. They win over earlier files, as its lines would.</returns>
    public IEnumerable<string> AddAbsent(YamlValue item, string file)
    {
        _absent.Add((item, file));
        return Stored.Where(name => target.SourceOfSecret(path, name) == file);
    }

    /// <summary>The secrets that may come from an absent file: a stored record may lack their source, and files can be renamed.</summary>
    public List<string> FindUndeclared(Predicate<string> isDeclared)
    {
        if (_absent.Count == 0) return [];
        return [.. Stored.Where(name => !isDeclared(name) && !WasRemoved(name))];

        bool WasRemoved(string name) => target.SourceOfSecret(path, name) is { } source && _present.Contains(source);
    }

    /// <summary>Reports the files that are required, and the stored secrets that the absent ones may have named.</summary>
    /// <param name="kept">The secrets that the service keeps.</param>
    public void Report(IReadOnlyCollection<string> kept)
    {
        var listed = target.Settings.Services.Values.SelectMany(settings => settings.Secrets);
        var unused = reader.File.Loader.Secrets.Unused.Except(listed).Order(StringComparer.Ordinal).ToList();
        foreach (var (item, file) in _absent)
        {
            if (reader.Flag(item["required"]) != false)
                reader.Error(item, $"there is no file {file}", AdviseOn(file, [.. kept.Union(unused)]), DiagnosticCodes.DanglingReference);
            else if (unused.Count > 0)
                reader.Note(item, $"there is no file {file}, so some stored secrets are not used. If {service.Name} needs them, {Advise(unused)}");
        }
    }

    private string AdviseOn(string file, List<string> secrets) =>
        $"create it, or write: - {{ path: {file}, required: false }}. Without the file, {service.Name} keeps its secrets, but loses its other variables. "
        + $"For secrets that you set with pbm var, {Advise(secrets.Count > 0 ? secrets : ["NAME"])}";

    private static string Advise(List<string> secrets) =>
        $"add to its block in {DeployFile.Name}: secrets = [{string.Join(", ", secrets.Select(JobSecrets.Quote))}]";
}

using System.Text.RegularExpressions;
using Actors.Cli.CommandLine;
using Actors.Cli.Commands.Jobs;
using Actors.Cli.Terminal;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.Deploy;
using Actors.Deploy.Jobs;
using Actors.JobSpec;

namespace Actors.Cli.Commands.Deploy;

/// <summary>The settings of an application in the environment that was asked for.</summary>
/// <param name="Values">Those of <c>deploy.hcl</c>; empty without that file.</param>
/// <param name="Environment">The environment's name, or null.</param>
/// <param name="HasPlace">The environment has a namespace or a name of its own, so its job cannot replace that of another one.</param>
internal sealed partial record UpSettings(DeploySettings Values, string? Environment, bool HasPlace)
{
    /// <summary>Images of environments are apart, so that a deployment to one does not change what is new in another.</summary>
    public string Tag => Environment is null ? ServiceJob.Tag : App.NameOf(Environment);

    /// <exception cref="CommandFailedException">The file is invalid, or does not have the environment.</exception>
    public static async Task<UpSettings> ReadAsync(Invocation invocation, App app)
    {
        var path = Path.Combine(app.Folder, DeployFile.Name);
        var name = invocation.Flags.Text("env");
        if (!File.Exists(path) && name is not null && app.Kind == AppKind.JobFile && EnvironmentVariable().IsMatch(await JobSource.ReadAsync(invocation, app.Path).ConfigureAwait(false)))
            return new UpSettings(new DeploySettings { Variables = EquatableMap<string>.Empty.SetItem("environment", name) }, name, true);
        if (!File.Exists(path))
            return name is null ? new UpSettings(new DeploySettings(), null, false) : throw new CommandFailedException($"-env {name}: {path} does not exist. Create it with this content: environment \"{name}\" {{ namespace = \"{name}\" }}");
        var text = await JobSource.ReadAsync(invocation, path).ConfigureAwait(false);
        var parsed = DeployFile.Parse(text, path);
        foreach (var diagnostic in parsed.Diagnostics)
            await invocation.Cli.Error.WriteLineAsync(diagnostic.Render(text, invocation.Cli.UseColor)).ConfigureAwait(false);
        if (parsed.Settings is not { } settings)
            throw new CommandFailedException($"{path} is invalid");
        if (name is null)
            return new UpSettings(settings, null, false);
        if (!settings.Environments.TryGetValue(name, out var environment))
        {
            var known = settings.Environments.Keys.ToList();
            throw new CommandFailedException($"{path} has no environment \"{name}\"{(NearestName.Find(name, known) is { } nearest ? $"; did you mean \"{nearest}\"?" : known.Count == 0 ? "" : $"; there are: {string.Join(", ", known)}")}");
        }

        return new UpSettings(settings.In(environment), name, environment.Namespace.Length > 0 || environment.Name.Length > 0);
    }

    /// <summary>The name of the job that an application has without settings.</summary>
    public static async Task<string> NameAsync(Invocation invocation, App app) => app.Kind switch
    {
        AppKind.JobFile => (await JobSource.LoadAsync(invocation, app.Path).ConfigureAwait(false)).Job.Id,
        AppKind.Compose => ComposeProject.Read(invocation, app.Path).Name,
        _ => app.Name,
    };

    /// <summary>The namespace that the command line or the settings name, or null.</summary>
    public string? Namespace(Invocation invocation) => invocation.Setting("namespace") ?? (Values.Namespace.Length > 0 ? Values.Namespace : null);

    /// <summary>The ID of the application's job.</summary>
    /// <param name="otherwise">The application's own name.</param>
    public string JobId(string otherwise)
    {
        var name = Values.Name.Length > 0 ? Values.Name : otherwise;
        return Environment is null || HasPlace ? name : $"{name}-{App.NameOf(Environment)}";
    }

    /// <exception cref="CommandFailedException">The settings are for a service that does not exist.</exception>
    public void CheckServices(IEnumerable<string> names)
    {
        var known = names.ToList();
        if (Values.Services.Keys.FirstOrDefault(name => !known.Contains(name)) is { } unknown)
            throw new CommandFailedException($"{DeployFile.Name} has settings for the service \"{unknown}\", which does not exist; there are: {string.Join(", ", known)}");
    }

    /// <summary>The flags with the variables of the settings. Those of the command line win.</summary>
    public ParsedFlags WithVariables(ParsedFlags flags) => Values.Variables.Count == 0 ? flags : flags.With("var", [.. Values.Variables.Select(variable => $"{variable.Key}={variable.Value}"), .. flags.List("var")]);

    /// <summary>A job file's job with the counts, addresses and environment variables of the settings.</summary>
    /// <exception cref="CommandFailedException">The settings are for a group that does not exist.</exception>
    public Job Apply(Job job, CliContext cli)
    {
        CheckServices(job.TaskGroups.Select(group => group.Name));
        foreach (var (name, _) in Values.Services.Where(service => HasOtherKeys(service.Value)))
            UpSteps.Note(cli, $"{DeployFile.Name}, service \"{name}\": only count, address, redirect, drain and env have an effect, because the job file sets the rest.");
        return job with
        {
            Id = Environment is null && Values.Name.Length == 0 ? job.Id : JobId(job.Id),
            TaskGroups = job.TaskGroups.Map(group => Values.Services.TryGetValue(group.Name, out var settings) ? Apply(group, settings) : group),
        };
    }

    private static bool HasOtherKeys(ServiceSettings settings) =>
        settings with { Count = null, Address = "", Redirect = "", Drain = null, Env = EquatableMap<string>.Empty } != new ServiceSettings();

    private static TaskGroup Apply(TaskGroup group, ServiceSettings settings) => group with
    {
        Count = settings.Count ?? group.Count,
        Scaling = settings.Scale?.ToPolicy() ?? group.Scaling,
        Services = group.Services.Map(service => service.Meta.ContainsKey("ingress") || group.Services.Count == 1 ? service with { Meta = settings.AddIngress(service.Meta) } : service),
        Tasks = group.Tasks.Map(task => task with { Env = settings.Env.Aggregate(task.Env, (all, variable) => all.SetItem(variable.Key, variable.Value)) }),
    };

    // A job file that has environments itself gets the name.
    [GeneratedRegex("""^\s*variable\s+"environment"\s*\{""", RegexOptions.Multiline)]
    private static partial Regex EnvironmentVariable();
}

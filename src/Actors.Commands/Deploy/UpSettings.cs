using System.Text.RegularExpressions;
using Actors.Commands.CommandLine;
using Actors.Commands.Jobs;
using Actors.Connection;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Text;
using Actors.Deploy;
using Actors.Deploy.Deploying;
using Actors.JobSpec;

namespace Actors.Commands.Deploy;

/// <summary>Reads <c>deploy.hcl</c>, and combines it with the command line.</summary>
internal static partial class UpSettings
{
    /// <exception cref="CommandFailedException">The file is invalid, or does not have the environment.</exception>
    public static async Task<AppSettings> ReadAsync(Invocation invocation, App app)
    {
        var path = Path.Combine(app.Folder, DeployFile.Name);
        var name = invocation.Flags.Text("env");
        if (!File.Exists(path))
            return name is null ? new(new DeploySettings(), null, false) : await WithoutFileAsync(invocation, app, name, path).ConfigureAwait(false);
        var text = await JobSource.ReadAsync(invocation, path).ConfigureAwait(false);
        var parsed = DeployFile.Parse(text, path);
        foreach (var diagnostic in parsed.Diagnostics)
            await invocation.Cli.Error.WriteLineAsync(diagnostic.Render(text, invocation.Cli.UseColor)).ConfigureAwait(false);
        if (parsed.Settings is not { } settings)
            throw new CommandFailedException($"{path} is invalid");
        if (name is null)
            return new AppSettings(settings, null, false);
        if (!settings.Environments.TryGetValue(name, out var environment))
            throw new CommandFailedException($"{path} has no environment \"{name}\"{Suggest(name, [.. settings.Environments.Keys])}");
        return new AppSettings(settings.In(environment), name, environment.Namespace.Length > 0 || environment.Name.Length > 0);
    }

    /// <summary>The name of the job that an application has without settings.</summary>
    public static async Task<string> NameAsync(Invocation invocation, App app) => app.Kind switch
    {
        AppKind.JobFile => (await JobSource.LoadAsync(invocation, app.Path).ConfigureAwait(false)).Job.Id,
        AppKind.Compose => ComposeProject.Read(invocation, app.Path).Name,
        _ => app.Name,
    };

    /// <summary>The invocation with the context that the settings name.</summary>
    /// <exception cref="CommandFailedException">An address leads elsewhere.</exception>
    public static Invocation ChooseContext(this AppSettings settings, Invocation invocation)
    {
        var name = settings.Values.Context;
        var chosen = invocation.ChooseContext(name);
        if (name.Length == 0 || invocation.Flags.IsOn("force") || invocation.Variable(AgentConnection.AddressVariable) is not { Length: > 0 } address)
            return chosen;
        if (new ContextStore(invocation.Variable).Find(name) is not { } context || context.HasServer(address))
            return chosen;
        var further = invocation.Command.AllFlags.Any(flag => flag.Name == "force") ? " If that is what you want, use -force." : "";
        throw new CommandFailedException(
            $"{DeployFile.Name} names the context {name}, but the address {address} is none of its servers. Nothing was changed. "
            + $"Leave out -address, and unset NOMAD_ADDR.{further}");
    }

    /// <summary>The ID and the namespace of the job that <c>pbm up</c> deploys.</summary>
    public static async Task<(string Id, string Namespace)> JobOfAsync(this AppSettings settings, Invocation invocation, App app)
    {
        if (app.Kind != AppKind.JobFile)
            return (settings.JobId(await NameAsync(invocation, app).ConfigureAwait(false)), settings.Namespace(invocation) ?? JobId.DefaultNamespace);
        var job = (await settings.LoadJobAsync(invocation, app).ConfigureAwait(false)).Job;
        return (job.Id, job.Namespace);
    }

    /// <summary>The namespace that the command line or the settings name, or null.</summary>
    public static string? Namespace(this AppSettings settings, Invocation invocation) =>
        invocation.Setting("namespace") ?? (settings.Values.Namespace.Length > 0 ? settings.Values.Namespace : null);

    public static DeployOptions ToOptions(this AppSettings settings, Invocation invocation, App app) => new("pbm up", app.Folder, invocation.Cli.Variable)
    {
        Tag = settings.Tag,
        Architecture = invocation.Flags.Text("arch"),
        Driver = invocation.Flags.Text("driver"),
        Forces = invocation.Flags.IsOn("force"),
        IsConfined = settings.Values.Confined == true,
        Settings = settings.Values,
        RollsBack = settings.Values.Rollback,
        SkipsMarks = invocation.Flags.IsOn("skip-backup"),
        Pulls = invocation.Flags.IsOn("pull"),
        Upgrade = invocation.Flags.Text("upgrade"),
        Detaches = invocation.Flags.IsOn("detach"),
    };

    /// <summary>A job file with the settings and its namespace. Variables of the command line win over those of the settings.</summary>
    public static async Task<LoadedJob> LoadJobAsync(this AppSettings settings, Invocation invocation, App app)
    {
        var variables = settings.Values.Variables.Select(variable => $"{variable.Key}={variable.Value}");
        var flags = invocation.Flags.With("var", [.. variables, .. invocation.Flags.List("var")]);
        var loaded = await JobSource.LoadAsync(invocation with { Flags = flags }, app.Path).ConfigureAwait(false);
        var jobNamespace = settings.Namespace(invocation) ?? (loaded.Job.Namespace.Length > 0 ? loaded.Job.Namespace : JobId.DefaultNamespace);
        return loaded with { Job = settings.Apply(loaded.Job with { Namespace = jobNamespace }, text => Output.Note(invocation.Cli, text)) };
    }

    // A job file that has environments itself gets the name.
    private static async Task<AppSettings> WithoutFileAsync(Invocation invocation, App app, string name, string path)
    {
        if (app.Kind == AppKind.JobFile && EnvironmentVariable().IsMatch(await JobSource.ReadAsync(invocation, app.Path).ConfigureAwait(false)))
            return new AppSettings(new DeploySettings { Variables = EquatableMap.Of(("environment", name)) }, name, true);
        throw new CommandFailedException(
            $"-env {name}: {path} does not exist. Create it with this content: environment \"{name}\" {{ namespace = \"{name}\" }}");
    }

    private static string Suggest(string name, List<string> known)
    {
        if (NearestName.Find(name, known) is { } nearest)
            return $"; did you mean \"{nearest}\"?";
        return known.Count == 0 ? "" : $"; there are: {string.Join(", ", known)}";
    }

    [GeneratedRegex("""^\s*variable\s+"environment"\s*\{""", RegexOptions.Multiline)]
    private static partial Regex EnvironmentVariable();
}

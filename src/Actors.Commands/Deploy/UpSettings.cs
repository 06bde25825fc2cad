using System.Text.RegularExpressions;
using Actors.Commands.CommandLine;
using Actors.Commands.Jobs;
using Actors.Commands.Previews;
using Actors.Connection;
using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Text;
using Actors.Deploy;
using Actors.Deploy.Deploying;
using Actors.Deploy.Previews;
using Actors.JobSpec;

namespace Actors.Commands.Deploy;

/// <summary>Reads <c>deploy.hcl</c>, and combines it with the command line.</summary>
internal static partial class UpSettings
{
    /// <param name="app">Null: only the settings of the current folder are known.</param>
    /// <exception cref="CommandFailedException">The file is invalid, or does not have the environment.</exception>
    public static async Task<AppSettings> ReadAsync(Invocation invocation, App? app)
    {
        var path = Path.Combine(app?.Folder ?? invocation.Cli.WorkingDirectory, DeployFile.Name);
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
        if (PreviewEnvironment.IsMeant(settings, name))
            return await ReadPreviewAsync(invocation, app, settings, name);
        if (!settings.Environments.ContainsKey(name))
            throw new CommandFailedException($"{path} has no environment \"{name}\"{Suggest(name, [.. settings.Environments.Keys])}");
        return AppSettings.Of(settings, name);
    }

    /// <summary>The name of the job that an application has without settings.</summary>
    public static async Task<string> NameAsync(Invocation invocation, App app) => app.Kind switch
    {
        AppKind.JobFile => (await JobSource.LoadAsync(invocation, app.Path).ConfigureAwait(false)).Job.Id,
        AppKind.Compose => ComposeProject.Read(invocation, app.Path).Name,
        _ => app.Name,
    };

    /// <summary>A sentence if the address of the command line is not in the context that the settings name, or null.</summary>
    public static string? FindAddressProblem(this AppSettings settings, Invocation invocation)
    {
        var name = settings.Values.Context;
        if (name.Length == 0 || invocation.Variable(AgentConnection.AddressVariable) is not { Length: > 0 } address)
            return null;
        if (new ContextStore(invocation.Variable).Find(name) is not { } context || context.HasServer(address))
            return null;
        return $"{DeployFile.Name} names the context {name}, but the address {address} is none of its servers.";
    }

    /// <exception cref="CommandFailedException">An address leads to another region than the settings.</exception>
    public static void CheckAddress(this AppSettings settings, Invocation invocation)
    {
        if (invocation.Flags.IsOn("force") || settings.FindAddressProblem(invocation) is not { } problem)
            return;
        var further = invocation.Command.AllFlags.Any(flag => flag.Name == "force") ? " If that is what you want, use -force." : "";
        throw new CommandFailedException($"{problem} Nothing was changed. Leave out -address, and unset NOMAD_ADDR.{further}");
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
        SkipsMarks = invocation.Flags.IsOn("skip-backup") || settings.Preview is not null,
        Preview = settings.Preview,
        IsPromotable = settings is { Environment: not null, Preview: null },
        Pulls = invocation.Flags.IsOn("pull"),
        Upgrade = invocation.Flags.Text("upgrade"),
        LeftVolumes = string.Join(',', invocation.Flags.List("leave-volume")),
        KeepsData = invocation.Flags.IsOn("keep-data") || settings.Preview is not null,
        ReturnsData = invocation.Flags.IsOn("data"),
        Detaches = invocation.Flags.IsOn("detach"),
    };

    /// <summary>Adds the settings' values for the variables of a job file. Those of the command line win.</summary>
    public static Invocation AddVariables(this AppSettings settings, Invocation invocation)
    {
        var variables = settings.Values.Variables.Select(variable => $"{variable.Key}={variable.Value}");
        return invocation with { Flags = invocation.Flags.With("var", [.. variables, .. invocation.Flags.List("var")]) };
    }

    /// <summary>A job file with the settings and its namespace.</summary>
    public static async Task<LoadedJob> LoadJobAsync(this AppSettings settings, Invocation invocation, App app)
    {
        var loaded = await JobSource.LoadAsync(settings.AddVariables(invocation), app.Path).ConfigureAwait(false);
        var jobNamespace = settings.Namespace(invocation) ?? (loaded.Job.Namespace.Length > 0 ? loaded.Job.Namespace : JobId.DefaultNamespace);
        return loaded with { Job = settings.Apply(loaded.Job with { Namespace = jobNamespace }, text => Output.Note(invocation.Cli, text)) };
    }

    private static async Task<AppSettings> ReadPreviewAsync(Invocation invocation, App? app, DeploySettings file, string name)
    {
        file = file with { Preview = file.Preview ?? await PreviewList.FindRemovedBlockAsync(invocation, app, file) };
        if (file.Preview is null)
            throw new CommandFailedException($"-env {name} needs a block such as this in {DeployFile.Name}:\n{PreviewEnvironment.Example}");
        if (app?.Kind == AppKind.JobFile)
            throw new CommandFailedException("Previews need a solution, a Dockerfile, a compose file or a front end. A job file names its own volumes.");
        if (app is null && file.Name.Length == 0)
            throw new CommandFailedException($"-env {name}: this folder has no single application. Set name or input in {DeployFile.Name}.");
        var ownName = file.Name.Length > 0 ? file.Name : await NameAsync(invocation, app!);
        return AppSettings.Of(PreviewEnvironment.Of(file, ownName, name), name);
    }

    // A job file that has environments itself gets the name.
    private static async Task<AppSettings> WithoutFileAsync(Invocation invocation, App? app, string name, string path)
    {
        if (app?.Kind == AppKind.JobFile && EnvironmentVariable().IsMatch(await JobSource.ReadAsync(invocation, app.Path).ConfigureAwait(false)))
            return new AppSettings(new DeploySettings { Variables = EquatableMap.Of(("environment", name)) }, name, true);
        if (name.StartsWith($"{PreviewEnvironment.Word}/", StringComparison.Ordinal))
            return await ReadPreviewAsync(invocation, app, new DeploySettings(), name);
        throw new CommandFailedException(
            $"-env {name}: {path} does not exist. Create it with this content: environment \"{name}\" {{ namespace = \"{name}\" }}");
    }

    private static string Suggest(string name, List<string> known)
    {
        if (NearestName.Find(name, known) is { } nearest)
            return $"; did you mean \"{nearest}\"?";
        if (name.Contains('/'))
            return "; a preview is written as -env preview/pr-12";
        return known.Count == 0 ? "" : $"; there are: {string.Join(", ", known)}";
    }

    [GeneratedRegex("""^\s*variable\s+"environment"\s*\{""", RegexOptions.Multiline)]
    private static partial Regex EnvironmentVariable();
}

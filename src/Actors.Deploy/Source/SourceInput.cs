using Actors.Contracts.Jobs;
using Actors.Deploy.AppHosts;
using Actors.Deploy.Building;
using Actors.Deploy.Building.Sites;
using Actors.Deploy.Compose;
using Actors.Deploy.Deploying;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.Deploy.Promoting;
using Actors.JobSpec;

namespace Actors.Deploy.Source;

/// <summary>A solution, a project, a Dockerfile or a static site, with the services that its settings add.</summary>
public sealed class SourceInput(DeployTarget target, App app, AppSettings settings, IFolderUser user) : FolderInput(target, app, settings, user)
{
    internal const string SiteName = "web";

    private readonly AppReport _report = new();
    private List<AddedBuild> _added = [];
    private SourceTarget? _source;
    private AppHostServices? _appHost;

    public override string Kind => ApplicationKinds.Source;

    public override IReadOnlyList<RequiredVariable> RequiredVariables => SourceApp.VariablesOf(Target.JobId, Settings.Values);

    protected override string Repositories => $"{Target.Namespace}/{(App.Kind == AppKind.Dotnet ? App.Name : OwnName)}";

    private Promotion? Promotion => Target.Options.Promotion;

    private string OwnName => Settings.Values.Name.Length > 0 ? App.NameOf(Settings.Values.Name) : App.Name;

    private IEnumerable<KeyValuePair<string, ServiceSettings>> ImageSettings =>
        (_appHost?.Settings ?? Settings.Values).Services.Where(service => service.Value.Image.Length > 0);

    public override Task CheckRightsAsync() => Target.Rights.CheckSourceAsync(Settings.Values);

    public override async Task CheckAsync()
    {
        ImageServices.Check(ImageSettings);
        await CheckFormerNameAsync(App.FormerName, App.Name).ConfigureAwait(false);
        _added = AddedBuilds.Read(App, Settings.Values);
        var search = new MissingFrontEnds(App, Settings.Values);
        if (App.Kind != AppKind.Site)
            _report.Add(await search.FindAsync(Target.Cancellation).ConfigureAwait(false));
        foreach (var site in _added.Where(added => added.Source.Kind == AppKind.Site))
        {
            if (Promotion is null)
                BuildTarget.Of(Target, site.Name).PrepareSite(site.Source, NameOf(site.Source));
            if (search.FindMissingRoute(site.Name, FrontEnd.Read(site.Source.Folder)) is { } route)
                _report.Add(route);
        }

        _report.Add(search.FindUnusable());
    }

    public override async Task<IReadOnlyList<LocalService>> BuildAsync()
    {
        var nodes = await Target.ReadNodesAsync().ConfigureAwait(false);
        var summary = await IsForWindowsAsync(nodes.Summary).ConfigureAwait(false) ? nodes.Summary.OnWindows() : nodes.Summary;

        // Without a source of the application itself, its first service chooses the driver and the architecture.
        var added = new List<BuiltApp>();
        if (App.Kind == AppKind.Settings)
            added.Add(await BuildAddedAsync(_added[0], summary, Target.Options.Driver ?? "").ConfigureAwait(false));
        var built = added.Count > 0 ? added[0] with { Services = [] } : await BuildAsync(summary).ConfigureAwait(false);
        _appHost = await ReadAppHostAsync(built, nodes).ConfigureAwait(false);
        CheckNames(built);
        foreach (var build in _added.Skip(added.Count))
            added.Add(await BuildAddedAsync(build, summary with { Architecture = built.Architecture }, built.Driver).ConfigureAwait(false));

        var source = _source = await DescribeAsync(built, added, nodes).ConfigureAwait(false);
        var own = SourceChoice.Services(await DotnetImage.InspectAsync(built.Services, Target.Cancellation).ConfigureAwait(false), source, _report);
        var others = await DotnetImage.InspectAsync(added.Select(other => other.Services[0]), Target.Cancellation).ConfigureAwait(false);
        List<LocalService> services = [.. own.Select(service => WithWebPort(service, App)), .. others.Zip(_added.Select(build => build.Source), WithWebPort)];
        var launchPorts = services.SelectMany(service => service.Dotnet?.LaunchPorts ?? []).ToList();
        foreach (var service in services.Where(service => service.LocalCall is not null))
        {
            var folder = _added.Find(build => build.Name == service.Name)?.Source.Folder ?? App.Folder;
            _report.Add(new LocalCalls(service, source.Settings, launchPorts).Describe(folder));
        }

        var webServices = services.FindAll(service => (source.SettingsOf(service.Name).Port ?? service.Port) is not null);
        _report.EntryServices = [.. (webServices.Count > 0 ? webServices : services).Select(service => service.Name)];
        return services;

        LocalService WithWebPort(LocalService service, App from) =>
            SourceChoice.WithWebPort(service, from.Kind == AppKind.Dockerfile ? File.ReadAllText(from.Path) : null, source, _report);
    }

    public override async Task<Release> CreateReleaseAsync(IReadOnlyList<BuiltService> uploaded)
    {
        var model = SourceApp.Read(uploaded, _source! with { Counts = await Target.ReadCountsAsync().ConfigureAwait(false) }, _report);
        List<AppSecret> secrets = [.. ImageServices.CreatePasswords(model), .. await PrepareParametersAsync(model).ConfigureAwait(false)];
        model = model with { MigrationHook = await UploadMigrationHookAsync(model.Services).ConfigureAwait(false) };
        var text = JobHcl.Write(AppMapper.ToJob(model, _report));
        User.ShowReport(_report);
        await User.SaveJobAsync(JobFileName, text).ConfigureAwait(false);
        var document = await User.ParseJobAsync(JobFileName, text).ConfigureAwait(false);
        return new Release(document) { Backups = BackupPlan.Of(model), Secrets = secrets, Report = _report };
    }

    private async Task<AppHostServices?> ReadAppHostAsync(BuiltApp built, RegionNodes nodes)
    {
        var reader = new AppHostReader(App.Folder, Settings.Values, Target.Running);
        var hosts = Promotion?.Record.AppHosts.ConvertAll(host => host with { Path = ToFullPath(host.Path) }) ?? [.. built.AppHosts];
        Target.Build.AppHosts = hosts.ConvertAll(host => host with { Path = ToRelativePath(host.Path), CompiledAssembly = "" });
        if (reader.Choose(hosts) is not { } project)
        {
            _report.Add(AppHostNote.Find(hosts, App.Folder, Settings.Values));
            return null;
        }

        try
        {
            var manifest = await ReadManifestAsync(reader, project).ConfigureAwait(false);
            Target.Build.Manifest = manifest.MapPaths(ToRelativePath);
            var host = new AppHostServices(manifest, App.Folder, built.Services, Settings.Values, Target.Running);
            var hasContainers = NodeSummary.IsContainerDriver(built.Driver) || host.Resources.Values.Any(resource => resource.Image is not null);
            var canConnect = nodes.Summary.ContainerDriver is { } engine && nodes.HaveBridge(engine);
            if (hasContainers && !canConnect && !reader.IsNamed)
                throw new DeployException("They need nodes with Docker Engine or Podman, and with the CNI plugins. \"pbm doctor\" says what is missing.");
            _report.AddFound(project.Name, $"Aspire AppHost ({string.Join(", ", host.Resources.Keys)})");
            return host;
        }
        catch (DeployException e) when (!reader.IsNamed)
        {
            reader.RefuseLoss(e);
            _report.Add(reader.DescribeFailure(project, e.Message));
            return null;
        }
    }

    private async Task<AppHostManifest> ReadManifestAsync(AppHostReader reader, DotnetProject project)
    {
        if (Promotion is null)
            return await reader.ReadAsync(project, Target.WorkFolder, Target.Cancellation).ConfigureAwait(false);
        return Promotion.Record.Manifest?.MapPaths(ToFullPath)
            ?? throw new DeployException($"{Promotion.Environment} was deployed without {project.Name}. Set apphost for it, or deploy without -from.");
    }

    /// <summary>Checks that the region has the AppHost's parameters, and proposes values for those that Aspire would generate.</summary>
    private async Task<List<AppSecret>> PrepareParametersAsync(AppModel model)
    {
        var path = JobSecrets.PathOf(model.Id);
        var parameters = model.Services.SelectMany(service => service.Parameters).DistinctBy(parameter => parameter.Key).ToList();
        var required = parameters.Where(parameter => parameter.IsFromUser).Select(parameter => parameter.Key).ToList();
        if (required.Count > 0)
            await Target.Secrets.CheckAsync([new RequiredVariable(path, null, required)]).ConfigureAwait(false);
        var generated = parameters.FindAll(parameter => parameter.Generated is not null);
        if (generated.Count == 0)
            return [];
        var stored = await Target.Secrets.ReadAsync(path).ConfigureAwait(false);
        generated.RemoveAll(parameter => stored.ContainsKey(parameter.Key));
        return generated.ConvertAll(parameter => new AppSecret(path, parameter.Key, parameter.Generate(), IsGiven: false));
    }

    private async Task<BuiltApp> BuildAsync(NodeSummary nodes)
    {
        var driver = Target.Options.Driver ?? nodes.KeptDriver(await ReadDriversAsync().ConfigureAwait(false));
        var name = App.Kind == AppKind.Dotnet ? null : await NameDockerfileServiceAsync().ConfigureAwait(false);
        if (FindPromoted(nodes, NameOf(App), service => !service.IsAdded) is { } promoted)
            return Rename(promoted, name);
        var builder = new AppBuilder(nodes, driver, Target.WorkFolder) { Settings = Settings.Values.Build, TargetOf = _ => BuildTarget.Of(Target, name!) };
        return await BuildAsync(nodes, () => BuildAsAsync(name, builder, App)).ConfigureAwait(false);
    }

    /// <param name="driverOfApp">The driver of the application's own services.</param>
    private async Task<BuiltApp> BuildAddedAsync(AddedBuild added, NodeSummary nodes, string driverOfApp)
    {
        var promoted = FindPromoted(nodes, added.Name, service => service.IsAdded && service.Built.Name == added.Name);
        if (promoted is not null)
            return promoted;
        var folder = Directory.CreateDirectory(Path.Combine(Target.WorkFolder, $"service-{added.Name}")).FullName;

        // The context in the settings is that of the application's own Dockerfile.
        var builder = new AppBuilder(nodes, ChooseDriver(added, nodes, driverOfApp), folder)
        {
            Settings = Settings.Values.Build is { } settings ? settings with { Context = "" } : null,
            TargetOf = _ => BuildTarget.Of(Target, added.Name),
            Adjust = source => _appHost is null ? source : AppHostBuild.Apply(_appHost, added.Name, source, _report),
        };
        return await BuildAsync(nodes, () => BuildAsAsync(added.Name, builder, added.Source), NameOf(added.Source)).ConfigureAwait(false);
    }

    /// <returns>Null: the best one that the nodes have.</returns>
    private string? ChooseDriver(AddedBuild added, NodeSummary nodes, string driverOfApp)
    {
        if (added.Source.Kind == AppKind.Dockerfile)
            return NodeSummary.IsContainerDriver(driverOfApp) ? driverOfApp : null;
        if (App.Kind is not (AppKind.Dockerfile or AppKind.Settings))
            return driverOfApp;

        // Nobody has tried yet whether the base image of .NET can be fetched.
        var running = Target.JobBefore?.TaskGroups.Where(group => group.Name == added.Name).SelectMany(group => group.Tasks) ?? [];
        return Target.Options.Driver ?? nodes.KeptDriver(running.Select(task => task.Driver));
    }

    private void CheckNames(BuiltApp built)
    {
        var own = built.Services.Select(service => service.Name).ToList();
        if (_added.Find(added => own.Contains(added.Name)) is { } twin)
        {
            throw new DeployException($"{DeployFile.Name}: the service \"{twin.Name}\" has build, "
                + $"but {Path.GetFileName(App.Path)} has a service of that name. Give the block another name.");
        }

        Settings.CheckServices([.. own, .. _added.Select(added => added.Name), .. ImageSettings.Select(service => service.Key)]);
    }

    /// <param name="name">That of its only service; null: the projects give the names.</param>
    private static BuiltApp Rename(BuiltApp built, string? name)
    {
        if (name is null) return built;
        return built with { Services = [built.Services[0] with { Name = name }] };
    }

    private async Task<BuiltApp> BuildAsAsync(string? name, AppBuilder builder, App source) =>
        Rename(await builder.BuildAsync(source, App.Folder, Target.Cancellation).ConfigureAwait(false), name);

    private bool IsFromOwnFile(JobTask task) => task.Meta.GetValueOrDefault(TaskMeta.SourceKey) == NameOf(App);

    private string NameOf(App source) => ToRelativePath(source.Path);

    private string ToRelativePath(string path) => Path.GetRelativePath(App.Folder, path).Replace('\\', '/');

    private string ToFullPath(string path) => Path.GetFullPath(path, App.Folder);

    /// <summary>Whether a group was built from the application itself, and not from a folder that the settings add.</summary>
    private bool IsOfApp(TaskGroup group) => group.Tasks.Any(task => task.Meta.ContainsKey(TaskMeta.SourceKey))
        && Settings.Values.Services.GetValueOrDefault(group.Name) is not { Build.Length: > 0 };

    /// <summary>A service that was deployed keeps its name, unless it has a <c>data_name</c>. Otherwise the settings come before the folder.</summary>
    internal async Task<string> NameDockerfileServiceAsync()
    {
        var deployed = Target.JobBefore?.TaskGroups.Where(IsOfApp).ToList();

        // The block of another one may have been removed.
        if (deployed is { Count: > 1 } && deployed.FindAll(other => other.Tasks.Any(IsFromOwnFile)) is [var own])
            deployed = [own];
        var declared = Settings.Values.Services.Where(service => service.Value is { Image: "", Build: "" }).Select(service => service.Key).ToList();
        var isRenamed = declared.Exists(name => Settings.Values.Services[name].DataName.Length > 0);
        if (deployed is [var group] && !isRenamed)
            return group.Name;
        if (declared is [var only] && only == App.NameOf(only))
            return only;
        if (App.Kind == AppKind.Site && !Settings.Values.Services.ContainsKey(SiteName))
            return SiteName;
        if (OwnName == App.FormerName)
            return OwnName;
        var volume = ComposeJob.VolumePrefix(Target.JobId, Target.Namespace) + App.FormerName;
        var hasUsedFolder = Target.JobBefore is not null || await Target.HasVolumesAsync(volume).ConfigureAwait(false);
        return hasUsedFolder ? App.FormerName : OwnName;
    }

    /// <summary>Those of the tasks that were built, if the job has any: a database runs in a container also beside programs that do not.</summary>
    private async Task<IEnumerable<string>> ReadDriversAsync()
    {
        var groups = await Target.ReadRunningGroupsAsync(Target.JobId).ConfigureAwait(false);
        var isOfApp = groups.ToLookup(IsOfApp);
        var tasks = isOfApp[isOfApp.Contains(true)].SelectMany(group => group.Tasks).ToLookup(task => task.Meta.ContainsKey(TaskMeta.SourceKey));

        // A Dockerfile whose block was removed says nothing about a solution.
        var isProject = tasks[tasks.Contains(true)].ToLookup(task => App.FindKind(task.Meta.GetValueOrDefault(TaskMeta.SourceKey, "")) == App.Kind);
        return isProject[isProject.Contains(true)].Select(task => task.Driver);
    }

    private async Task<bool> IsForWindowsAsync(NodeSummary nodes)
    {
        if (Promotion is not null)
            return Promotion.Record.Services.Exists(service => ServiceJob.IsForWindows(service.Built.Program));
        if (App.Kind != AppKind.Dotnet || Target.Options.Driver is not (null or "raw_exec") || nodes.OnWindows().Nodes.Count == 0)
            return false;
        return nodes.Kernel == NodeSummary.Windows
            || await new DotnetBuild(App.Folder, Target.WorkFolder).TargetsWindowsAsync(App.Path, Target.Cancellation).ConfigureAwait(false);
    }

    private async Task<SourceTarget> DescribeAsync(BuiltApp built, List<BuiltApp> added, RegionNodes nodes)
    {
        var engine = NodeSummary.IsContainerDriver(built.Driver) ? built.Driver : nodes.Summary.ContainerDriver;
        var services = built.Services.Concat(added.SelectMany(other => other.Services)).ToList();
        var volumes = services.ToDictionary(service => service.Name, service => service.Image.Volumes);
        foreach (var (name, service) in engine is null ? [] : ImageSettings)
        {
            if ((await Target.FindImageAsync(engine!, service.Image).ConfigureAwait(false)).Volumes is { } declared)
                volumes[name] = declared;
        }

        return new SourceTarget(Target.JobId, Target.Namespace, built.Driver, Settings.Values)
        {
            Architecture = built.Architecture,
            Environment = Settings.EnvironmentKind,
            Running = Target.Running,
            ContainerDriver = engine,
            HasBridge = nodes.HaveBridge(built.Driver),
            ImageVolumes = volumes,
            Sites = [.. services.Where(service => service.IsSite).Select(service => service.Name)],
            Drivers = added.ToDictionary(other => other.Services[0].Name, other => other.Driver),
        }.With(_appHost);
    }
}

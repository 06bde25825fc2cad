using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Actors.Contracts;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Deploy.AppHosts;
using Actors.Deploy.Building;
using Actors.Deploy.Compose;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Findings;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.Deploy.Source;
using Actors.Ingress;
using Actors.JobSpec;
using Actors.State.Images;

namespace Actors.Deploy.Drafting;

/// <summary>Builds and maps an application as a first deployment to nodes with Docker would, but without a region.</summary>
/// <param name="address">The public address that the user wants, or null.</param>
/// <param name="folder">An existing folder for what is built.</param>
public sealed class AppDrafter(App app, string? address, string folder, CancellationToken cancellation)
{
    public const string DefaultAddress = "http://:80";

    private const string Driver = "docker";
    private const int UsualPort = 8080;

    private static readonly string[] EntryNames = ["proxy", "gateway", "nginx", "caddy", "frontend", "webapp", "web", "ui", "site", "app", "server"];
    private static readonly Images.StoredImage NoImage = new("draft", "", [""], 0, 0);

    // Another architecture would need emulation.
    private static readonly NodeSummary ThisMachine = new([]) { Architecture = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "amd64" };

    private readonly SettingsDraft _draft = new();
    private AppHostManifest? _manifest;

    /// <summary>Whether a compose file builds something, or has an image that is named after the source.</summary>
    public static bool MayRun(ComposeFile file, App source)
    {
        var result = ComposeJob.Create(file, new ComposeTarget(file.Name, JobId.DefaultNamespace, Driver));
        var firstWord = source.Name.Split('-')[0];
        var images = result.Job.TaskGroups.SelectMany(group => group.Tasks).Select(ImageUse.ConfiguredImage);
        return result.Builds.Count > 0 || images.Any(image => image.Contains(firstWord, StringComparison.Ordinal));
    }

    /// <exception cref="DeployException">The projects do not compile.</exception>
    public async Task<SettingsDraft> DraftSourceAsync() => await DraftSourceAsync(await BuildSourceAsync().ConfigureAwait(false)).ConfigureAwait(false);

    public async Task<SettingsDraft> DraftComposeAsync(ComposeFile file)
    {
        var target = new ComposeTarget(file.Name, JobId.DefaultNamespace, Driver);
        var builds = ComposeJob.Create(file, target).Builds;
        var built = await TryBuildAsync(builder => builder.BuildServicesAsync(file.FileName, builds, cancellation)).ConfigureAwait(false);
        target = target with
        {
            Dotnet = built.ToDictionary(service => ComposeInput.ServiceOf(service.Source), service => service.Dotnet),
            ImagePorts = built.ToDictionary(service => ComposeInput.ServiceOf(service.Source), service => service.Image.ExposedPorts),
            ImageVolumes = built.ToDictionary(service => ComposeInput.ServiceOf(service.Source), service => service.Image.Volumes),
        };

        var first = ComposeJob.Create(file, target);
        var groups = first.Job.TaskGroups.Where(group => first.Services.Contains(group.Name)).ToList();
        var servers = groups.FindAll(MayServePages);
        var published = servers.FindAll(group => group.Services.Any(service => IngressMeta.Address.Read(service.Meta) is not null));

        // The file says itself what is public.
        if (address is not null)
            AddAddress((published.Count > 0 ? published : servers).ConvertAll(group => group.Name));
        _draft.ApplyAll(settings => Inspect(ComposeJob.Create(file, target with { Settings = settings })));
        return _draft;
    }

    internal async Task<SettingsDraft> DraftSourceAsync(IReadOnlyList<LocalService> programs)
    {
        var target = TargetOf(new(), programs);
        var services = ChooseServices(programs, target, new AppReport());
        services.ForEach(service => _draft.AddService(service.Name));
        var servers = services.Where(service => service.Port is not null || app.Kind == AppKind.Dockerfile).Select(service => service.Name).ToList();
        if (servers.Count > 0)
            _draft.Workers.AddRange(services.Select(service => service.Name).Except(servers));
        var external = servers.FindAll(name => target.AppHost?.IsExternal(name) == true);
        AddAddress(external.Count > 0 ? external : servers);
        var search = new MissingFrontEnds(app, _draft.Settings);
        var frontEnds = app.Kind == AppKind.Site ? [] : await search.FindAsync(cancellation).ConfigureAwait(false);
        frontEnds.AddRange(search.FindUnusable());
        _draft.ApplyAll(settings =>
        {
            var report = Inspect(programs, TargetOf(settings, programs));
            report.Add(frontEnds.Where(finding => !finding.Fixes.Any(fix => fix.AddsService && settings.Services.ContainsKey(fix.Service))));
            return report;
        });
        foreach (var service in services.Where(IsStateless))
            _draft.Apply(new Fix(service.Name, new() { Count = 2 }), "It seems to keep no files, so a second instance can serve if a machine fails.");
        return _draft;
    }

    // Nothing is known about the files of other programs.
    private bool IsStateless(LocalService service)
    {
        var settings = _draft.Settings.Services[service.Name];
        var hasNoFiles = app.Kind == AppKind.Site || service.Dotnet is { HasFileDatabase: false, UsesMemoryDatabase: false, UploadFolders: null };
        var hasNoVolume = settings is { Volume: "", Keep.Count: 0 } && service.Image.Volumes.Count == 0;
        return service.Port is not null && settings.Run != ServiceSettings.Once && hasNoFiles && hasNoVolume;
    }

    private static bool MayServePages(TaskGroup group)
    {
        var images = group.Tasks.Select(task => KnownImage.Of(task.ConfiguredImage()));
        var hasPort = group.Networks.SelectMany(network => network.DynamicPorts).Any(port => port.To != JobNames.RelayPort);
        return hasPort && images.All(image => image.Kind == ImageKind.Other);
    }

    private static AppReport Inspect(ComposeResult result)
    {
        var unset = result.Secrets.Select(secret => secret.Problem).OfType<Diagnostic>();
        result.Report.Add(result.ToFindings(result.Problems.Where(problem => problem.Severity == DiagnosticSeverity.Error).Concat(unset)));
        result.Report.Add(PublicPorts.FindDatabases(result.Job with { Application = ApplicationKinds.Compose }, JobId.DefaultNamespace));
        return result.Report;
    }

    private AppReport Inspect(IReadOnlyList<LocalService> programs, SourceTarget target)
    {
        var report = new AppReport();
        target = target with { ImageVolumes = programs.ToDictionary(program => program.Name, program => program.Image.Volumes) };
        var built = ChooseServices(programs, target, report)
            .Select(service => new BuiltService(service.Name, service.Source, NoImage, null, service.Port, service.IsAspNet) { Dotnet = service.Dotnet });
        AppMapper.ToJob(SourceApp.Read(built, target, report), report);
        return report;
    }

    private SourceTarget TargetOf(DeploySettings settings, IReadOnlyList<LocalService> programs)
    {
        var host = _manifest is null ? null : new AppHostServices(_manifest, app.Folder, programs, settings, RunningJob.None);
        return new SourceTarget(app.Name, JobId.DefaultNamespace, Driver, settings) { ContainerDriver = Driver, HasBridge = true }.With(host);
    }

    private List<LocalService> ChooseServices(IReadOnlyList<LocalService> programs, SourceTarget target, AppReport report)
    {
        var dockerfile = app.Kind == AppKind.Dockerfile ? File.ReadAllText(app.Path) : null;
        return [.. SourceChoice.Services(programs, target, report).Select(service => SourceChoice.WithWebPort(service, dockerfile, target, report))];
    }

    private void AddAddress(List<string> candidates)
    {
        if (candidates.Count == 0)
        {
            if (address is not null)
                _draft.AddOpenPoint($"No service has a known web port. Add \"port\" and address = \"{address}\" to the one that visitors open.");
            return;
        }

        var named = EntryNames.SelectMany(word => candidates.Where(name => name.EndsWith(word, StringComparison.Ordinal)));
        var entry = named.FirstOrDefault(candidates[0]);
        var reason = address is null ? "Port 80 of every server. For HTTPS, write your domain, such as \"https://shop.example.com\"." : "The public URL.";
        var guess = candidates.Count > 1 ? "\nGuess: this is the service that visitors open." : "";
        _draft.Apply(new Fix(entry, new() { Address = address ?? DefaultAddress }), reason + guess);
    }

    private async Task<IReadOnlyList<LocalService>> BuildSourceAsync()
    {
        var unbuilt = new LocalService(app.Name, Path.GetFileName(app.Path), new LocalImage(new JsonObject(), []), null, UsualPort, IsAspNet: false);
        if (app.Kind == AppKind.Site)
            return [unbuilt with { Name = SourceInput.SiteName }];
        if (app.Kind == AppKind.Dockerfile)
            return [.. (await TryBuildAsync(builder => builder.BuildAsync(app, app.Folder, cancellation)).ConfigureAwait(false)).DefaultIfEmpty(unbuilt)];

        var built = await new AppBuilder(ThisMachine, "exec", folder) { OmitsRuntime = true }.BuildAsync(app, app.Folder, cancellation).ConfigureAwait(false);
        foreach (var finding in await ReadAppHostAsync(built).ConfigureAwait(false))
            _draft.AddOpenPoint(new AppReport().Describe(finding));
        return [.. (await DotnetImage.InspectAsync(built.Services, cancellation).ConfigureAwait(false)).Select(InContainer)];

        static LocalService InContainer(LocalService service) =>
            service.Dotnet is { } program ? service with { Dotnet = program with { Folder = "/app" } } : service;
    }

    /// <returns>The findings of the AppHosts that were not read.</returns>
    private async Task<IEnumerable<Finding>> ReadAppHostAsync(BuiltApp built)
    {
        var reader = new AppHostReader(app.Folder, _draft.Settings, RunningJob.None);
        if (reader.Choose(built.AppHosts) is not { } project)
            return AppHostNote.Find(built.AppHosts, app.Folder, _draft.Settings);
        try
        {
            _manifest = await reader.ReadAsync(project, folder, cancellation).ConfigureAwait(false);
            _draft.AppHost = AppHostReader.FolderOf(project, app.Folder);
            return [];
        }
        catch (DeployException e)
        {
            return [reader.DescribeFailure(project, $"{FirstLineOf(e)} {FindCompilerError(e)}".TrimEnd())];
        }
    }

    // The log of a build may have secrets, and the draft is committed.
    private static string FirstLineOf(DeployException failure) => $"{failure.Message.Split('\n')[0].TrimEnd(':', '.')}.";

    internal string FindCompilerError(DeployException failure)
    {
        var error = failure.Message.Split('\n').Skip(1).FirstOrDefault(line => line.Contains(": error ", StringComparison.Ordinal)) ?? "";
        return error.Replace(app.Folder + Path.DirectorySeparatorChar, "", StringComparison.Ordinal).Trim();
    }

    // The build may need an engine that this machine lacks, or settings of the file that is being written.
    private async Task<IReadOnlyList<LocalService>> TryBuildAsync(Func<AppBuilder, Task<BuiltApp>> build)
    {
        try
        {
            var built = await build(new AppBuilder(ThisMachine, Driver, folder)).ConfigureAwait(false);
            return await DotnetImage.InspectAsync(built.Services, cancellation).ConfigureAwait(false);
        }
        catch (DeployException e)
        {
            _draft.AddOpenPoint($"Databases and folders were not detected. {FirstLineOf(e)} \"pbm up\" shows the build log and what it detects.");
            return [];
        }
    }
}

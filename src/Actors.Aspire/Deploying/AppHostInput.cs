using Actors.Aspire.Mapping;
using Actors.Contracts.Jobs;
using Actors.Deploy;
using Actors.Deploy.Building;
using Actors.Deploy.Deploying;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.JobSpec;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Pipelines;

namespace Actors.Aspire.Deploying;

/// <summary>The resources of an environment. A service that was built has the name of its resource.</summary>
/// <param name="values">Those of the secret parameters.</param>
internal sealed class AppHostInput(DeployTarget target, AppJob app, IReadOnlyList<ItemValue> values, PipelineStepContext context, IDeploymentUser user)
    : AppInput(target)
{
    private readonly Dictionary<string, IReadOnlyList<string>> _imageVolumes = [];

    public override string Kind => ApplicationKinds.Aspire;

    public override Task CheckRightsAsync() => Target.Rights.CheckJobAsync(app.Job);

    public override async Task<IReadOnlyList<LocalService>> BuildAsync()
    {
        var projects = await BuildProjectsAsync().ConfigureAwait(false);
        var services = new List<LocalService>();
        foreach (var resource in app.Built)
        {
            var service = AppJob.ProjectOf(resource) is { } path ? projects[path] : await ExportAsync(resource).ConfigureAwait(false);
            services.Add(service with { Name = resource.Name });
            _imageVolumes[App.NameOf(resource.Name)] = service.Image.Volumes;
        }

        return await DotnetImage.InspectAsync(services, Target.Cancellation).ConfigureAwait(false);
    }

    public override string RepositoryOf(LocalService service) => app.Settings.RepositoryOf(ResourceOf(service.Name));

    public override async Task<Release> CreateReleaseAsync(IReadOnlyList<BuiltService> uploaded)
    {
        foreach (var service in app.Model.Services.Where(service => !_imageVolumes.ContainsKey(service.Name)))
        {
            var image = service.Main.Task.Config["image"].AsString()!;
            if ((await Target.FindImageAsync(app.Settings.Driver, image).ConfigureAwait(false)).Volumes is { } declared)
                _imageVolumes[service.Name] = declared;
        }

        var report = new AppReport(Kind);
        var model = app.WithPrograms(uploaded).Complete(_imageVolumes, report);
        model = model with { MigrationHook = await UploadMigrationHookAsync(model.Services).ConfigureAwait(false) };
        var mapped = app.Map(model, report);
        foreach (var service in uploaded)
            mapped = mapped.WithTasksOf(ResourceOf(service.Name), task => ServiceJob.WithImage(task, service.Image, program: null));
        user.ShowReport(report);
        return new Release(new JobDocument(mapped.Job, new JobSubmission { Source = JobHcl.Write(mapped.Job) }))
        {
            // Other names come from PublishAsActorsGroup, and are the operator's volumes.
            CreatesVolume = name => name.StartsWith($"{app.Settings.Name}-", StringComparison.Ordinal),
            Backups = mapped.Backups,
            Report = report,
            Secrets = await JobVariable.ReadSecretsAsync(Target.Secrets, Target.JobBefore, app.Settings.VariablePath, values).ConfigureAwait(false),
        };
    }

    private IResource ResourceOf(string name) => app.Built.First(resource => resource.Name == name);

    private async Task<Dictionary<string, LocalService>> BuildProjectsAsync()
    {
        var projects = app.Built.Select(AppJob.ProjectOf).OfType<string>().Distinct().ToList();
        if (projects.Count == 0)
            return [];
        var root = JobImages.RootOf([Target.Options.Folder, .. projects.Select(project => Path.GetDirectoryName(project)!)]);
        var nodes = await Target.ReadNodesAsync().ConfigureAwait(false);
        var builder = new AppBuilder(nodes.Summary, app.Settings.Driver, Target.WorkFolder);
        var names = string.Join(", ", projects.Select(Path.GetFileNameWithoutExtension));
        var built = await user.FollowBuildAsync(names, () => builder.BuildAsync(root, projects, Target.Cancellation)).ConfigureAwait(false);
        return built.Services.ToDictionary(service => service.Source, StringComparer.Ordinal);
    }

    private async Task<LocalService> ExportAsync(IResource resource)
    {
        var image = await JobImages.ExportAsync(context, resource, app.Settings.RepositoryOf(resource), Target.WorkFolder).ConfigureAwait(false);
        return new LocalService(resource.Name, resource.Name, image, Program: null, Port: null, IsAspNet: false);
    }
}

using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.JobSpec;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace Actors.Aspire.Mapping;

/// <summary>The job of an environment, and what it needs in the region.</summary>
/// <param name="Items">The items of its variable.</param>
/// <param name="Built">The resources whose images are built from source.</param>
/// <param name="Notes">What works differently than in <c>aspire run</c>.</param>
internal sealed record AppJob(
    JobSettings Settings, AppModel Model, IReadOnlyList<VariableItem> Items, IReadOnlyList<IResource> Built, IReadOnlyList<string> Notes)
{
    /// <summary>Empty until <see cref="Map"/> has written it.</summary>
    public Job Job { get; init; } = new();

    /// <summary>The settings of backups, by the name of the volume.</summary>
    public IReadOnlyDictionary<string, BackupSettings> Backups { get; private init; } = new Dictionary<string, BackupSettings>();

    /// <summary>The image of a resource that is built from source, before its digest is known.</summary>
    public static string ImageOf(JobSettings settings, IResource resource) => $"{RegionImage.Host}/{settings.RepositoryOf(resource)}:{ServiceJob.Tag}";

    /// <summary>The project file, if building it is all that the image needs. Null: only Aspire knows how to build the image.</summary>
    public static string? ProjectOf(IResource resource) =>
        !resource.IsContainer() && !resource.HasAnnotationOfType<ContainerFilesDestinationAnnotation>() && !resource.HasAnnotationOfType<DockerfileBaseImageAnnotation>()
        && resource.Annotations.OfType<IProjectMetadata>().LastOrDefault() is { IsFileBasedApp: false } project
            ? Path.GetFullPath(project.ProjectPath)
            : null;

    /// <summary>Adds the images to the model, with what they tell about their programs. Migrations need both.</summary>
    /// <param name="uploaded">Each has the name of its resource.</param>
    public AppJob WithPrograms(IEnumerable<BuiltService> uploaded)
    {
        var builds = uploaded.ToDictionary(built => App.NameOf(built.Name));
        return this with { Model = Model with { Services = [.. Model.Services.Select(WithProgram)] } };

        AppService WithProgram(AppService service)
        {
            if (!builds.TryGetValue(service.Name, out var built))
                return service;
            var known = service.Main.Dotnet;
            var program = built.Dotnet is { } read ? read with { IsAspNet = read.IsAspNet || known?.IsAspNet == true } : known;
            var asked = Built.First(resource => resource.Name == built.Name).Annotations.OfType<MigrationAnnotation>().LastOrDefault();
            service = service.WithMain(main => main with { Dotnet = program, Build = built.Image });
            return service with { Settings = service.Settings with { Migrate = asked?.IsOn } };
        }
    }

    /// <summary>Sets <see cref="Job"/> and <see cref="Backups"/>.</summary>
    /// <param name="complete">The result of <see cref="Complete"/>.</param>
    public AppJob Map(AppModel complete, AppReport report) => this with { Job = AppMapper.ToJob(complete, report), Backups = BackupPlan.Of(complete) };

    /// <param name="imageVolumes">The <c>VOLUME</c> paths of the images whose configuration is known, by group.</param>
    public AppModel Complete(IReadOnlyDictionary<string, IReadOnlyList<string>> imageVolumes, AppReport report)
    {
        AppService WithVolumes(AppService service) => service.WithMain(main => main with { ImageVolumes = imageVolumes.GetValueOrDefault(service.Name) });
        var naming = new ImageVolumeNaming(RequestFor, folder => $"add WithVolume(\"{folder}\")");
        return AppMapper.Complete(Model with { Services = [.. Model.Services.Select(WithVolumes)] }, naming, report);

        // The name that WithVolume gives a volume without a name.
        VolumeRequest RequestFor(AppService service, string folder) =>
            ResourceGroup.ToRequest(Settings, App.NameOf($"{service.Name}-{folder}"), Math.Max(1, service.Count));
    }

    /// <summary>Changes all tasks that run the image of a resource.</summary>
    public AppJob WithTasksOf(IResource resource, Func<JobTask, JobTask> change) => this with
    {
        Job = Job with { TaskGroups = Job.TaskGroups.Map(group => group with { Tasks = group.Tasks.Map(task => task.Config.GetValueOrDefault("image")?.AsString() == ImageOf(Settings, resource) ? change(task) : task) }) },
    };

    /// <summary>The job file for a folder. <c>pbm up</c> can build its projects from there.</summary>
    public string ToFile(string folder)
    {
        var app = Built.Aggregate(this, (changed, resource) => ProjectOf(resource) is { } project
            ? changed.WithTasksOf(resource, task =>
                task with { Meta = task.Meta.SetItem(TaskMeta.SourceKey, Path.GetRelativePath(folder, project).Replace('\\', '/')) })
            : changed);
        string[] needs =
        [
            .. Built.Select(resource => $"image {ImageOf(Settings, resource)}"),
            .. Job.TaskGroups.SelectMany(group => group.Volumes.Values).Select(volume => $"host volume {volume.Source}").Distinct(),
            .. Items.Select(item => $"item {item.Key} of the variable {Settings.VariablePath}{(item.IsEscaped ? $": {VariableItem.KeyOf(item.Parameter)}, escaped for URIs" : "")}"),
        ];
        var list = needs.Length == 0 ? "" : $"#\n# The job needs what \"aspire deploy\" creates in the region:\n{string.Concat(needs.Select(need => $"#   {need}\n"))}";
        return $"# Written by \"aspire publish\".\n{list}\n{JobHcl.Write(app.Job)}";
    }
}

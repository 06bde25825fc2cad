using System.Text.RegularExpressions;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy;
using Actors.Deploy.Databases;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace Actors.Aspire.Mapping;

/// <summary>Reads a project or container into the model of an application.</summary>
internal sealed partial class ResourceGroup(IResource resource, JobMapper job)
{
    private const int MemoryMb = 512;

    // Somebody waits for the answer. Without a progress deadline, the first unhealthy instance fails the deployment.
    private static readonly UpdateStrategy Rolling = new() { AutoRevert = true, MinHealthyTime = TimeSpan.FromSeconds(2), ProgressDeadline = TimeSpan.Zero };

    private readonly ResourcePorts _ports = job.Ports[resource];
    private readonly TaskValues _values = new(job.Settings.VariablePath);
    private readonly List<ContainerMountAnnotation> _volumes = [.. VolumesOf(resource)];
    private readonly SortedSet<string> _databases = new(StringComparer.Ordinal);
    private bool _hasExternalConnection;

    /// <exception cref="DeployException">The resource uses something that a job cannot express.</exception>
    public async Task<AppService> ReadAsync(CancellationToken cancellation)
    {
        await ReadValuesAsync(cancellation).ConfigureAwait(false);
        job.Items.UnionWith(_values.Items.Cast<VariableItem>());
        var task = ToTask(await ContainerFiles.ReadAsync(resource, job.Execution.Services, cancellation).ConfigureAwait(false));
        var isOneOff = job.IsAwaitedToComplete(resource);
        var after = job.PrerequisitesOf(resource);
        var hasHttp = _ports.All.Any(port => port.IsHttp);

        // The build tells more, but "aspire publish" builds nothing.
        var main = new AppProgram(task)
        {
            Dotnet = IsProject(resource) ? new DotnetProgram { IsAspNet = hasHttp } : null,
            HasExternalConnection = _hasExternalConnection,
            HasMemoryLimit = resource.HasAnnotationOfType<MemoryAnnotation>(),
        };
        var helpers = isOneOff ? [] : DatabaseTasks(task).Select(helper => new AppProgram(helper));

        // Two versions of a database or a queue must not run side by side.
        var updates = new AppUpdates(Rolling) { Overlaps = resource.RequiresImageBuild() && hasHttp ? null : false };
        var service = new AppService(_ports.Host, [main, .. helpers], updates)
        {
            Count = resource.GetReplicaCount(),
            After = after,
            OwnDatabases = [.. _databases],
            RunsOnce = isOneOff,
            Network = new NetworkResource { Mode = "bridge" },
            Ports = isOneOff ? [] : _ports.ToModel(job.Settings.Name, job.NextHttpPort),
            Hostnames = [_ports.Host],
            Volumes = [.. _volumes.Select(ToRequest).DistinctBy(volume => volume.Name)],
            Settings = new()
            {
                Backup = resource.Annotations.OfType<BackupAnnotation>().LastOrDefault()?.Settings,
                Keep = [.. resource.Annotations.OfType<FolderAnnotation>().SelectMany(folders => folders.Kept)],
                Disposable = [.. resource.Annotations.OfType<FolderAnnotation>().SelectMany(folders => folders.Disposable)],
                Standby = resource.Annotations.OfType<StandbyAnnotation>().LastOrDefault() is { MaxLoss: var loss } ? new(loss is null, loss) : null,
            },
            Customize = group => resource.Annotations.OfType<GroupAnnotation>().Aggregate(group, (changed, annotation) => annotation.Change(changed)),
        };
        if (resource.HasAnnotationOfType<ContainerRuntimeArgsCallbackAnnotation>())
            job.Notes.Add($"{resource.Name}: WithContainerRuntimeArgs has no effect. Change the task's config with PublishAsActorsGroup.");
        return service;
    }

    private async Task ReadValuesAsync(CancellationToken cancellation)
    {
        var environment = new EnvironmentCallbackContext(job.Execution, resource, cancellationToken: cancellation);
        foreach (var annotation in resource.Annotations.OfType<EnvironmentCallbackAnnotation>().ToList())
            await annotation.Callback(environment).ConfigureAwait(false);
        var variables = environment.EnvironmentVariables;
        if (resource is not ContainerResource && (variables.Remove("HTTPS_PORTS") || variables.ContainsKey("HTTP_PORTS")))
            variables["HTTP_PORTS"] = string.Join(';', _ports.All.Where(port => port.IsHttp).Select(port => port.Number));
        if (job.Settings.OtlpEndpoint is { } collector && resource.TryGetLastAnnotation<OtlpExporterAnnotation>(out var exporter))
        {
            variables.TryAdd("OTEL_EXPORTER_OTLP_ENDPOINT", collector);
            variables.TryAdd("OTEL_SERVICE_NAME", resource.Name);
            if (exporter.RequiredProtocol is { } protocol)
                variables.TryAdd("OTEL_EXPORTER_OTLP_PROTOCOL", protocol switch { OtlpProtocol.HttpProtobuf => "http/protobuf", OtlpProtocol.HttpJson => "http/json", _ => "grpc" });
        }

        foreach (var (name, value) in variables)
        {
            // Service discovery prefers HTTPS, and requires that the URL has the scheme of its name.
            var isDiscovery = name.StartsWith("services__", StringComparison.Ordinal) && job.Values.IsTerminated(value);
            var renamed = isDiscovery ? name.Replace("__https__", "__http__", StringComparison.Ordinal) : name;
            if (renamed != name && variables.ContainsKey(renamed))
                continue;
            if (name.StartsWith("ConnectionStrings__", StringComparison.OrdinalIgnoreCase))
                RecordConnection(value);
            var parts = await (TaskValues.IsForServers(name) ? job.Values : job.PublicValues).RenderAsync(value).ConfigureAwait(false);
            _values.Set(renamed, IsProject(resource) && LeadsToStandby(value) ? [.. parts, new(ChooseStandbyOptions())] : parts);
        }

        var arguments = new CommandLineArgsCallbackContext([], resource, cancellation) { ExecutionContext = job.Execution };
        foreach (var annotation in resource.Annotations.OfType<CommandLineArgsCallbackAnnotation>().ToList())
            await annotation.Callback(arguments).ConfigureAwait(false);
        foreach (var argument in arguments.Args)
            _values.AddArgument(await job.PublicValues.RenderAsync(argument).ConfigureAwait(false));
    }

    // The resource of AddDotnetProject, which Aspire 17 recommends, is no ProjectResource.
    private static bool IsProject(IResource candidate) =>
        candidate is ProjectResource || (!candidate.IsContainer() && candidate.HasAnnotationOfType<IProjectMetadata>());

    // The rules for .NET read a plain text themselves.
    private void RecordConnection(object value)
    {
        if (value is not ConnectionStringReference { Resource: var target } || job.GroupOf(target) is not { } group)
            _hasExternalConnection |= value is not string;
        else if (Databases.IsRelational(target))
            _databases.Add(group);
    }

    private string ChooseStandbyOptions()
    {
        var instances = job.Model.Resources.Where(IsProject).Sum(project => project.GetReplicaCount());
        return StandbyConnections.OptionsFor(instances);
    }

    private static bool LeadsToStandby(object? value) => value is ConnectionStringReference reference
        && ((reference.Resource as IResourceWithParent)?.Parent ?? reference.Resource).Annotations.Contains(new StandbyAnnotation(MaxLoss: null));

    private JobTask ToTask(JobFiles files)
    {
        var image = resource.RequiresImageBuild() ? AppJob.ImageOf(job.Settings, resource)
            : resource.TryGetContainerImageName(out var name) ? name
            : throw new DeployException("It has no image. Name one with WithImage.");
        (string Key, IReadOnlyList<string> Values)[] lists = [("entrypoint", resource is ContainerResource { Entrypoint: { } entrypoint } ? [entrypoint] : []), ("args", _values.Arguments), ("volumes", files.Mounts)];
        return new JobTask
        {
            Name = _ports.Host,
            Driver = job.Settings.Driver,
            Config = EquatableMap.Of([.. lists.Where(list => list.Values.Count > 0).Select(list => (list.Key, AppMapper.ListOf(list.Values)))])
                .SetItem("image", ConfigValue.Of(image)),
            Env = _values.Env,

            // A project may bring its first data, as the Identity template brings its database.
            Meta = EquatableMap.Of([.. _volumes.Index().Where(mount => !mount.Item.IsReadOnly && IsProject(resource))
                .Select(mount => (TaskMeta.Seed(mount.Index).Name, TaskMeta.FromImage))]),
            Templates = [.. _values.ToTemplates(), .. files.Templates],
            VolumeMounts = [.. _volumes.Select(mount => new VolumeMount { Volume = NameOf(resource, mount), Destination = mount.Target, ReadOnly = mount.IsReadOnly ? true : null })],
            Resources = new Resources { MemoryMb = resource.TryGetLastAnnotation<MemoryAnnotation>(out var memory) ? memory.Megabytes : MemoryMb },
        };
    }

    private IEnumerable<JobTask> DatabaseTasks(JobTask server)
    {
        var databases = Databases.Of(resource, job.Model.Resources);
        foreach (var other in databases.Where(database => !Databases.IsPostgres(database.Resource)))
            job.Notes.Add(DatabaseCreation.DescribeUnsupported(resource.Name, other.Name));
        return databases.Where(database => Databases.IsPostgres(database.Resource)).ToList() is { Count: > 0 } postgres
            ? [DatabaseCreation.ToTask(server, _values, _ports.All[0].Number, postgres.Select(Databases.WithScript), job.Settings.VariablePath)]
            : [];
    }

    // With a single writer, a new instance starts only after the old one has ended.
    private VolumeRequest ToRequest(ContainerMountAnnotation mount)
    {
        var name = NameOf(resource, mount);
        var instances = job.Ports.Keys.Where(other => VolumesOf(other).Any(volume => NameOf(other, volume) == name)).Sum(other => other.GetReplicaCount());
        return ToRequest(job.Settings, name, instances);
    }

    public static VolumeRequest ToRequest(JobSettings settings, string name, int instances) => new()
    {
        Name = name,
        Type = "host",
        Source = $"{settings.Name}-{name}",
        AttachmentMode = VolumeModes.FileSystem,
        AccessMode = instances == 1 ? VolumeModes.SingleWriter : VolumeModes.MultiWriter,
    };

    private static IEnumerable<ContainerMountAnnotation> VolumesOf(IResource owner) => owner.Annotations.OfType<ContainerMountAnnotation>().Where(mount => mount.Type == ContainerMountType.Volume);

    private static string NameOf(IResource owner, ContainerMountAnnotation volume) => App.NameOf(volume.Source is null ? $"{owner.Name}-{volume.Target}" : AppHostPrefix().Replace(volume.Source, ""));

    // Aspire begins generated names with the AppHost's name and its hash. Without them, the data survives a renamed AppHost.
    [GeneratedRegex("^.+?-[0-9a-f]{10}-")]
    private static partial Regex AppHostPrefix();
}

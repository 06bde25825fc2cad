using Actors.Aspire;
using Actors.Aspire.Mapping;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Aspire.Hosting.ApplicationModel;

// An AppHost imports this namespace implicitly.
namespace Aspire.Hosting;

/// <summary>Deploys the resources of an AppHost to a region of Actors.</summary>
public static class ActorsExtensions
{
    /// <summary>
    /// Adds a region as the target of <c>aspire publish</c>, <c>aspire deploy</c> and <c>aspire destroy</c>. The region is the one that <c>NOMAD_ADDR</c>, <c>NOMAD_TOKEN</c> and
    /// <c>NOMAD_CACERT</c> name, or else the current context of <c>pbm</c>. <c>aspire run</c> is not affected.
    /// </summary>
    /// <param name="builder">The AppHost's builder.</param>
    /// <param name="name">The name of the environment. It is part of the job's name: the job of <c>Shop.AppHost</c> in <c>prod</c> is <c>shop-prod</c>.</param>
    public static IResourceBuilder<ActorsEnvironmentResource> AddActorsEnvironment(this IDistributedApplicationBuilder builder, [ResourceName] string name)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var environment = new ActorsEnvironmentResource(name, JobSettings.Of(builder, name));
        return builder.ExecutionContext.IsRunMode ? builder.CreateResourceBuilder(environment) : builder.AddResource(environment);
    }

    /// <summary>Sets the name of the job. The names of its services, images, volumes and variable follow from it.</summary>
    /// <param name="builder">The environment.</param>
    /// <param name="name">Small letters, digits and dashes.</param>
    public static IResourceBuilder<ActorsEnvironmentResource> WithJobName(this IResourceBuilder<ActorsEnvironmentResource> builder, string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return Actors.Deploy.App.NameOf(name) == name
            ? builder.With(settings => settings with { Name = name, FormerName = null })
            : throw new ArgumentException($"Found the job name \"{name}\", expected small letters, digits and dashes, such as \"{Actors.Deploy.App.NameOf(name)}\".", nameof(name));
    }

    /// <summary>Sets the namespace of the job. Default: <c>NOMAD_NAMESPACE</c>, or else <c>default</c>.</summary>
    /// <param name="builder">The environment.</param>
    /// <param name="name">An existing namespace.</param>
    public static IResourceBuilder<ActorsEnvironmentResource> WithNamespace(this IResourceBuilder<ActorsEnvironmentResource> builder, string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return builder.With(settings => settings with { Namespace = name });
    }

    /// <summary>Sets whether a release that fails its users is rolled back. Default: as before, and a new job is rolled back.</summary>
    /// <param name="builder">The environment.</param>
    /// <param name="isOn">False: only an alert.</param>
    public static IResourceBuilder<ActorsEnvironmentResource> WithRollback(this IResourceBuilder<ActorsEnvironmentResource> builder, bool isOn = true) =>
        builder.With(settings => settings with { RollsBack = isOn });

    /// <summary>Sends the telemetry of all projects, and of containers with <c>WithOtlpExporter</c>, to an OpenTelemetry collector.</summary>
    /// <param name="builder">The environment.</param>
    /// <param name="url">The collector as the tasks reach it, such as <c>http://collector:4317</c>.</param>
    public static IResourceBuilder<ActorsEnvironmentResource> WithOtlpEndpoint(this IResourceBuilder<ActorsEnvironmentResource> builder, string url)
    {
        ArgumentException.ThrowIfNullOrEmpty(url);
        return builder.With(settings => settings with { OtlpEndpoint = url });
    }

    /// <summary>Makes an endpoint public: the ingress of every node answers at the address.</summary>
    /// <typeparam name="T">The type of the resource.</typeparam>
    /// <param name="builder">The resource.</param>
    /// <param name="address">Such as <c>https://shop.example.com</c>, <c>http://:8000</c> or <c>tcp://:5432</c>. Several calls add several addresses.</param>
    /// <param name="endpointName">The endpoint; null: the first HTTP endpoint, or else the first one.</param>
    public static IResourceBuilder<T> WithAddress<T>(this IResourceBuilder<T> builder, string address, [EndpointName] string? endpointName = null) where T : IComputeResource, IResourceWithEndpoints
    {
        ArgumentException.ThrowIfNullOrEmpty(address);
        return builder.WithAnnotation(new AddressAnnotation(address, endpointName));
    }

    /// <summary>Sets the memory of each instance. Default: 512 MB.</summary>
    /// <typeparam name="T">The type of the resource.</typeparam>
    /// <param name="builder">The resource.</param>
    /// <param name="megabytes">What the node reserves, and the most that an instance may use.</param>
    public static IResourceBuilder<T> WithMemory<T>(this IResourceBuilder<T> builder, int megabytes) where T : IComputeResource
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(megabytes);
        return builder.WithAnnotation(new MemoryAnnotation(megabytes));
    }

    /// <summary>Sets how the volumes of a resource are backed up. Default: daily, if the region has a target for backups.</summary>
    /// <typeparam name="T">The type of the resource.</typeparam>
    /// <param name="builder">The resource.</param>
    /// <param name="settings">Its commands belong to the resource's first volume.</param>
    public static IResourceBuilder<T> WithActorsBackup<T>(this IResourceBuilder<T> builder, BackupSettings settings) where T : IComputeResource
    {
        ArgumentNullException.ThrowIfNull(settings);
        return builder.WithAnnotation(new BackupAnnotation(settings));
    }

    /// <summary>Keeps what a resource writes into some folders, beginning with the files that its running instance has there.</summary>
    /// <typeparam name="T">The type of the resource.</typeparam>
    /// <param name="builder">The resource.</param>
    /// <param name="folders">Paths in its container, such as <c>/app</c>. Files of the image in them are still updated.</param>
    public static IResourceBuilder<T> WithActorsKeptFolders<T>(this IResourceBuilder<T> builder, params string[] folders) where T : IComputeResource
    {
        ArgumentNullException.ThrowIfNull(folders);
        return builder.WithAnnotation(new FolderAnnotation([.. folders], Disposable: []));
    }

    /// <summary>Says that what a resource writes to some paths may be lost, so that deployments do not warn of it.</summary>
    /// <typeparam name="T">The type of the resource.</typeparam>
    /// <param name="builder">The resource.</param>
    /// <param name="paths">Files and folders in its container.</param>
    public static IResourceBuilder<T> WithActorsDisposablePaths<T>(this IResourceBuilder<T> builder, params string[] paths) where T : IComputeResource
    {
        ArgumentNullException.ThrowIfNull(paths);
        return builder.WithAnnotation(new FolderAnnotation(Kept: [], [.. paths]));
    }

    /// <summary>Sets whether <c>aspire deploy</c> applies the EF Core migrations of a resource before its new version starts. Default: detected.</summary>
    /// <typeparam name="T">The type of the resource.</typeparam>
    /// <param name="builder">A .NET program with a host and migrations.</param>
    /// <param name="isOn">False: something else applies them.</param>
    public static IResourceBuilder<T> WithActorsMigrations<T>(this IResourceBuilder<T> builder, bool isOn = true) where T : IComputeResource =>
        builder.WithAnnotation(new MigrationAnnotation(isOn));

    /// <summary>Keeps a standby of a PostgreSQL server on another node, which takes over when the server's machine dies.</summary>
    /// <typeparam name="T">The type of the resource.</typeparam>
    /// <param name="builder">A server with a data volume, in a region with three servers.</param>
    public static IResourceBuilder<T> WithActorsStandby<T>(this IResourceBuilder<T> builder) where T : IComputeResource =>
        builder.WithAnnotation(new StandbyAnnotation(MaxLoss: null));

    /// <summary>Keeps a copy of a resource's volumes on another node, which takes over when the resource's machine dies.</summary>
    /// <typeparam name="T">The type of the resource.</typeparam>
    /// <param name="builder">A resource with a volume, in a region with three servers.</param>
    /// <param name="maxLoss">The changes of at most this time are lost. It must be at least a minute.</param>
    public static IResourceBuilder<T> WithActorsStandby<T>(this IResourceBuilder<T> builder, TimeSpan maxLoss) where T : IComputeResource =>
        builder.WithAnnotation(new StandbyAnnotation(maxLoss));

    /// <summary>Changes the task group of a resource, for what Aspire cannot express: constraints, scaling, the update strategy.</summary>
    /// <typeparam name="T">The type of the resource.</typeparam>
    /// <param name="builder">The resource.</param>
    /// <param name="change">Receives the generated group, and returns the group to run. It must keep the name.</param>
    public static IResourceBuilder<T> PublishAsActorsGroup<T>(this IResourceBuilder<T> builder, Func<TaskGroup, TaskGroup> change) where T : IComputeResource
    {
        ArgumentNullException.ThrowIfNull(change);
        return builder.WithAnnotation(new GroupAnnotation(change));
    }

    private static IResourceBuilder<ActorsEnvironmentResource> With(this IResourceBuilder<ActorsEnvironmentResource> builder, Func<JobSettings, JobSettings> change)
    {
        builder.Resource.Settings = change(builder.Resource.Settings);
        return builder;
    }
}

using Actors.Contracts.Jobs;
using Actors.Deploy;
using Actors.Deploy.Model;
using Actors.JobSpec;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace Actors.Aspire.Mapping;

/// <summary>Turns the resources of an environment into one job.</summary>
internal sealed class JobMapper
{
    private const int FurtherHttpPorts = 8080;

    // Aspire replaces an executable that it publishes by a container of the same name. References still name the executable.
    private static readonly EqualityComparer<IResource> ByName =
        EqualityComparer<IResource>.Create((one, other) => one?.Name == other?.Name, resource => resource.Name.GetHashCode(StringComparison.Ordinal));

    private readonly IReadOnlyList<IResource> _resources;
    private readonly CancellationToken _cancellation;
    private int _publicPorts;

    public JobMapper(JobSettings settings, IReadOnlyList<IResource> resources, DistributedApplicationModel model, DistributedApplicationExecutionContext execution, CancellationToken cancellation)
    {
        (Settings, _resources, Model, Execution, _cancellation) = (settings, resources, model, execution, cancellation);
        Ports = resources.ToDictionary(resource => resource, resource => new ResourcePorts(resource), ByName);
        Values = new ValueRenderer(Ports, isPublic: false, cancellation);
        PublicValues = new ValueRenderer(Ports, isPublic: true, cancellation);
    }

    public JobSettings Settings { get; }

    public DistributedApplicationModel Model { get; }

    public DistributedApplicationExecutionContext Execution { get; }

    public IReadOnlyDictionary<IResource, ResourcePorts> Ports { get; }

    public ValueRenderer Values { get; }

    public ValueRenderer PublicValues { get; }

    public RunningJob Running { get; init; } = RunningJob.None;

    public HashSet<VariableItem> Items { get; } = [];

    public List<string> Notes { get; } = [];

    /// <exception cref="DeployException">The message names all resources that cannot run in a region.</exception>
    public async Task<AppJob> MapAsync()
    {
        if (_resources.Count == 0)
            throw new DeployException("The environment has no project and no container. Add one with AddProject or AddContainer.");
        var (services, problems) = (new List<AppService>(), new List<string>());
        foreach (var resource in _resources)
        {
            try
            {
                services.Add(await new ResourceGroup(resource, this).ReadAsync(_cancellation).ConfigureAwait(false));
            }
            catch (DeployException e)
            {
                problems.Add($"{resource.Name}: {e.Message}");
            }
        }

        Notes.AddRange(Model.Resources.OfType<ExecutableResource>().Where(resource => !resource.IsExcludedFromPublish() && !resource.IsContainer() && !resource.RequiresImageBuild())
            .Select(resource => $"{resource.Name} is an executable and is not deployed. Add PublishAsDockerFile, or ExcludeFromManifest."));
        var app = new AppModel(Settings.Name, Settings.Namespace, services)
        {
            Constraints = Settings.Constraints,
            Environment = Settings.Environment,
            Running = Running,
            Kind = ApplicationKinds.Aspire,
        };
        List<VariableItem> items = [.. Items.OrderBy(item => item.Key, StringComparer.Ordinal)];
        var read = new AppJob(Settings, app, items, [.. _resources.Where(resource => resource.RequiresImageBuild())], Notes);
        var report = new AppReport(app.Kind);
        var mapped = read.Map(read.Complete(new Dictionary<string, IReadOnlyList<string>>(), report), report);
        var job = mapped.Job;
        Notes.AddRange(job.TaskGroups.Select(group => VolumeWriters.DescribeSharing(job, group)).OfType<string>());
        if (problems.Count == 0)
            problems.AddRange(JobValidator.Validate(JobCanonicalizer.Canonicalize(job)).Where(found => found.Severity == DiagnosticSeverity.Error).Select(found => found.Message));
        return problems.Count == 0
            ? mapped
            : throw new DeployException($"Job \"{Settings.Name}\" cannot be created:\n{string.Join('\n', problems.Select(problem => "  " + problem))}");
    }

    /// <summary>80 for the first external HTTP endpoint of the AppHost, then 8081, 8082 and so on.</summary>
    public int NextHttpPort() => _publicPorts++ is > 0 and var taken ? FurtherHttpPorts + taken : 80;

    public bool IsAwaitedToComplete(IResource resource) =>
        _resources.SelectMany(WaitsOf).Any(wait => wait.Resource == resource && wait.WaitType == WaitType.WaitForCompletion);

    /// <summary>The groups that a resource waits for. A database stands for its server.</summary>
    public IReadOnlyList<string> PrerequisitesOf(IResource resource) => WaitsOf(resource).FirstOrDefault(wait => wait.ExitCode != 0) is { } failure
        ? throw new DeployException($"It waits for the exit code {failure.ExitCode} of \"{failure.Resource.Name}\". In a region, only 0 means success.")
        : [.. WaitsOf(resource).Select(wait => GroupOf(wait.Resource)).OfType<string>().Distinct()];

    /// <summary>The group that runs a resource or its server, or null if the job has none.</summary>
    public string? GroupOf(IResource resource) =>
        Ports.GetValueOrDefault(resource)?.Host ?? (resource is IResourceWithParent child ? GroupOf(child.Parent) : null);

    private static IEnumerable<WaitAnnotation> WaitsOf(IResource resource) => resource.Annotations.OfType<WaitAnnotation>();
}

using Actors.Aspire.Deploying;
using Actors.Aspire.Mapping;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Pipelines;

namespace Actors.Aspire;

/// <summary>A region of Actors in which the projects and containers of an AppHost run as one job.</summary>
public sealed class ActorsEnvironmentResource : Resource, IComputeEnvironmentWithVolumeMounts
{
    internal ActorsEnvironmentResource(string name, JobSettings settings)
        : base(name)
    {
        Settings = settings;
        var steps = new EnvironmentSteps(this);
        Annotations.Add(new PipelineStepAnnotation(_ => steps.Create()));
        Annotations.Add(new PipelineConfigurationAnnotation(steps.Configure));
    }

    internal JobSettings Settings { get; set; }

    /// <summary>The projects and containers that run here.</summary>
    internal IReadOnlyList<IResource> ResourcesOf(DistributedApplicationModel model) =>
        [.. model.GetComputeResources().Where(resource => resource.GetComputeEnvironment() is not { } other || other == this)];
}

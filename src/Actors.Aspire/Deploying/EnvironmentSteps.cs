using System.Net;
using Actors.Aspire.Mapping;
using Actors.Connection.Answers;
using Actors.Contracts.Jobs;
using Actors.Contracts.Queries;
using Actors.Deploy;
using Actors.Deploy.Deploying;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Pipelines;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Actors.Aspire.Deploying;

/// <summary>The steps that an environment adds to Aspire's pipeline.</summary>
internal sealed class EnvironmentSteps(ActorsEnvironmentResource environment)
{
    private readonly SecretParameters _secrets = new();
    private IReadOnlyDictionary<string, string> _stored = new Dictionary<string, string>();
    private AppJob? _app;
    private Job? _before;
    private bool _hasReadRegion;

    private JobSettings Settings => environment.Settings;

    public IEnumerable<PipelineStep> Create() =>
    [
        Step("prepare", "Reads nodes and secrets from the region.", PrepareAsync, [], WellKnownPipelineSteps.ProcessParameters),
        Step("plan", "Turns the resources into a job.", PlanAsync, [WellKnownPipelineSteps.ProcessParameters], WellKnownPipelineSteps.BuildPrereq),
        Step("publish", "Writes the job file.", PublishAsync, [NameOf("plan"), WellKnownPipelineSteps.PublishPrereq], WellKnownPipelineSteps.Publish),
        Step("deploy", "Builds and uploads the images, and runs the job.", DeployAsync, [NameOf("plan"), WellKnownPipelineSteps.DeployPrereq], WellKnownPipelineSteps.Deploy, WellKnownPipelineTags.DeployCompute),
        Step("destroy", "Stops the job.", DestroyAsync, [WellKnownPipelineSteps.DestroyPrereq], WellKnownPipelineSteps.Destroy),
    ];

    public void Configure(PipelineConfigurationContext context)
    {
        foreach (var resource in BuiltByAspire(context.Model))
            context.GetSteps(environment, WellKnownPipelineTags.DeployCompute).DependsOn(context.GetSteps(resource, WellKnownPipelineTags.BuildCompute));
    }

    // It runs before Aspire asks for missing parameters.
    private async Task PrepareAsync(PipelineStepContext context)
    {
        var goal = OptionsOf(context).Step;
        if (goal == WellKnownPipelineSteps.Deploy || goal == NameOf("deploy"))
        {
            using var api = Connect(context);
            using var target = CreateTarget(context, api);
            await ReadRegionAsync(context, target).ConfigureAwait(false);
            if (context.Model.Resources.OfType<ParameterResource>().Any(parameter => parameter.Secret))
                _stored = await target.Secrets.ReadAsync(Settings.VariablePath).ConfigureAwait(false);
            _secrets.Supply(context, _stored.GetValueOrDefault);
        }
        else if ((goal == WellKnownPipelineSteps.Publish || goal == NameOf("publish")) && IsOnlyEnvironment(context))
        {
            // The job file contains no secrets, so nobody has to enter them.
            _secrets.Supply(context, _ => "");
        }
    }

    private async Task PlanAsync(PipelineStepContext context)
    {
        _app = await MapAsync(context).ConfigureAwait(false);
        foreach (var note in _app.Notes)
            context.ReportingStep.Log(LogLevel.Warning, note);
        if (IsOnlyEnvironment(context))
            await SecretParameters.ForgetAsync(context, context.Model.Resources.OfType<ParameterResource>().Concat(_app.Items.Select(item => item.Parameter))).ConfigureAwait(false);
    }

    private async Task PublishAsync(PipelineStepContext context)
    {
        var folder = Directory.CreateDirectory(context.Services.GetRequiredService<IPipelineOutputService>().GetOutputDirectory()).FullName;
        var path = Path.Combine(folder, $"{Settings.Name}.nomad.hcl");
        await File.WriteAllTextAsync(path, _app!.ToFile(folder), context.CancellationToken).ConfigureAwait(false);
        context.Summary.Add("Job file", path);
    }

    private async Task DeployAsync(PipelineStepContext context)
    {
        using var api = Connect(context);
        using var target = CreateTarget(context, api);
        var app = _app!;
        if (!_hasReadRegion)
        {
            // A step of the user's own led here.
            await ReadRegionAsync(context, target).ConfigureAwait(false);
            app = await MapAsync(context).ConfigureAwait(false);
        }

        // Aspire's own builds have run since the job was read.
        target.Remember(_before);
        var values = await _secrets.ReadAsync(app.Items, _stored, context.CancellationToken).ConfigureAwait(false);
        var user = new PipelineUser(context, api, Settings.Id, target);
        var deployment = new Deployment(new AppHostInput(target, app, values, context, user), user);
        user.ShowResult(await deployment.RunAsync().ConfigureAwait(false));
    }

    private async Task DestroyAsync(PipelineStepContext context)
    {
        var cancellation = context.CancellationToken;
        using var api = Connect(context);
        if ((await api.AskAsync<JobFound>(new FindJob(Settings.Id), cancellation).ConfigureAwait(false)).Report is null)
        {
            using var target = CreateTarget(context, api);
            await Settings.CheckFormerNameAsync(target).ConfigureAwait(false);
            context.Summary.Add("Job", $"{Settings.Name} does not exist");
            return;
        }

        var user = context.Services.GetRequiredService<IInteractionService>();
        var options = new NotificationInteractionOptions { Intent = MessageIntent.Confirmation, ShowSecondaryButton = true, PrimaryButtonText = "Stop", SecondaryButtonText = "Cancel" };
        if (!OptionsOf(context).SkipConfirmation
            && !(user.IsAvailable && (await user.PromptNotificationAsync("Stop the job", $"Stop the job {Settings.Name} at {api.Address}?", options, cancellation).ConfigureAwait(false)).Data))
        {
            throw new DeployException("Nothing was stopped. To skip the confirmation, use --yes.");
        }

        await api.AskAsync<JobChanged>(new DeregisterJob(RegionApi.NewContext(), Settings.Id, Purge: false), cancellation).ConfigureAwait(false);
        context.Summary.Add("Job", $"{Settings.Name} is stopped. Its volumes and its variable remain.");
    }

    private async Task ReadRegionAsync(PipelineStepContext context, DeployTarget target)
    {
        var nodes = (await target.ReadNodesAsync().ConfigureAwait(false)).Summary;
        if (nodes.ContainerDriver is null && nodes.Nodes.Any(node => node.HasDockerDesktop))
            throw new DeployException(nodes.DescribeMissingEngine("An Aspire application"));
        var driver = nodes.ContainerDriver
            ?? throw new DeployException($"The region at {target.Region.Address} has no ready node with Docker or Podman. To see why: pbm node status");
        await target.RememberJobAsync().ConfigureAwait(false);
        await Settings.CheckFormerNameAsync(target).ConfigureAwait(false);
        _before = target.JobBefore;
        _hasReadRegion = true;
        environment.Settings = Settings with { Driver = driver, Architecture = nodes.RestrictionFor(driver) };
        foreach (var resource in BuiltByAspire(context.Model))
            JobImages.Prepare(resource, Settings, nodes);
    }

    private DeployTarget CreateTarget(PipelineStepContext context, RegionApi api)
    {
        var configuration = context.Services.GetRequiredService<IConfiguration>();
        var options = new DeployOptions("aspire deploy", configuration["AppHost:Directory"]!, name => configuration[name])
        {
            RollsBack = Settings.RollsBack,
            Upgrade = configuration[DeployOptions.UpgradeVariable],
            LeftVolumes = configuration[DeployOptions.LeaveVariable],
            KeepsData = configuration[DeployOptions.KeepVariable] is "true" or "1",
        };
        return new DeployTarget(api, Settings.Name, Settings.Namespace, options, context.CancellationToken);
    }

    private Task<AppJob> MapAsync(PipelineStepContext context) =>
        new JobMapper(Settings, environment.ResourcesOf(context.Model), context.Model, context.ExecutionContext, context.CancellationToken)
        {
            Running = new(_before),
        }.MapAsync();

    private IEnumerable<IResource> BuiltByAspire(DistributedApplicationModel model) => environment.ResourcesOf(model).Where(resource => resource.RequiresImageBuild() && AppJob.ProjectOf(resource) is null);

    private RegionApi Connect(PipelineStepContext context) => new(context.Services.GetRequiredService<IConfiguration>(), Settings.Namespace);

    // Other environments need the values of secrets, and Aspire's memory of them.
    private static bool IsOnlyEnvironment(PipelineStepContext context) => context.Model.Resources.OfType<IComputeEnvironmentResource>().Count() == 1;

    private static PipelineOptions OptionsOf(PipelineStepContext context) => context.Services.GetRequiredService<IOptions<PipelineOptions>>().Value;

    private string NameOf(string verb) => $"{verb}-{environment.Name}";

    private PipelineStep Step(string verb, string description, Func<PipelineStepContext, Task> action, List<string> dependsOn, string requiredBy, params List<string> tags) => new()
    {
        Name = NameOf(verb),
        Description = description,
        Resource = environment,
        DependsOnSteps = dependsOn,
        RequiredBySteps = [requiredBy],
        Tags = tags,
        Action = async context =>
        {
            try
            {
                await action(context).ConfigureAwait(false);
            }
            catch (DeployException e)
            {
                // Aspire shows this type as it is.
                throw new DistributedApplicationException(e.Message);
            }
            catch (ApiException e)
            {
                var advice = e.IsForbidden || e.Status == HttpStatusCode.Unauthorized ? " Set NOMAD_TOKEN to a token with this right." : "";
                throw new DistributedApplicationException($"Cannot {verb} the job {Settings.Name}: {e.Body.TrimEnd('.')}.{advice}");
            }
        },
    };
}

using System.Security.Cryptography;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;

namespace Actors.Deploy.Deploying;

/// <summary>Lets the programs of a job send their traces, logs and metrics to a dashboard in the job, or to a collector.</summary>
internal sealed class AppTelemetry(DeployTarget target, IDeploymentUser user)
{
    private const string Endpoint = "OTEL_EXPORTER_OTLP_ENDPOINT";
    private const string Exporter = "OpenTelemetry.Exporter.OpenTelemetryProtocol";
    private const int GrpcPort = 4317;
    private const int SecretLength = 32;

    /// <exception cref="DeployException">The dashboard cannot be downloaded or run.</exception>
    public async Task<Release> AddAsync(Release release, IReadOnlyList<BuiltService> built)
    {
        var settings = target.Options.Settings;
        if (!settings.HasTelemetry()) return release;
        foreach (var service in built.Where(service => service.Dotnet?.Packages.Any(name => name.StartsWith(Exporter, StringComparison.Ordinal)) == false))
            target.AddNote($"{service.Name} sends no traces or logs, because it lacks the package {Exporter}.");

        var job = release.Document.Job;
        if (settings.Otlp.Length > 0)
            return release with { Document = release.Document with { Job = WithSenders(job, new Uri(settings.Otlp), group => group, task => task) } };

        var dashboard = await new DashboardGroup(target, user).CreateAsync(job).ConfigureAwait(false);
        var key = JobSecrets.ToTemplate(job.Id, "secrets/telemetry.env", [("OTEL_EXPORTER_OTLP_HEADERS", DashboardGroup.Headers)]);
        job = WithSenders(job, dashboard.Endpoint, WithLocalPorts, task => task with { Templates = [.. task.Templates, key] });
        var path = JobSecrets.PathOf(job.Id);
        await target.Secrets.ReadAsync(path).ConfigureAwait(false);
        var command = $"pbm var get -item {DashboardGroup.TokenItem} {ShellWord.InNamespace(target.Namespace, path)}";
        target.AddNote($"The dashboard at {settings.Dashboard} asks for a token. To see it: {command}");
        return release with
        {
            Document = release.Document with { Job = job with { TaskGroups = [.. job.TaskGroups, dashboard.Group] } },
            Secrets = [.. release.Secrets, NewSecret(DashboardGroup.TokenItem), NewSecret(DashboardGroup.KeyItem)],
        };

        AppSecret NewSecret(string item) => new(path, item, RandomNumberGenerator.GetHexString(SecretLength, lowercase: true), IsGiven: false);
    }

    // A database sends nothing, and must not restart for this.
    private static Job WithSenders(Job job, Uri endpoint, Func<TaskGroup, TaskGroup> connect, Func<JobTask, JobTask> authorize)
    {
        return job with { TaskGroups = job.TaskGroups.Map(group => group.Tasks.Any(task => IsSender(group, task)) ? Change(connect(group)) : group) };

        TaskGroup Change(TaskGroup group) =>
            group with { Tasks = group.Tasks.Map(task => IsSender(group, task) ? authorize(WithVariables(job, task, endpoint)) : task) };
    }

    private static bool IsSender(TaskGroup group, JobTask task) => task.Lifecycle is null
        && !new AppProgram(task).Sets(Endpoint)
        && !VolumeWriters.WritesOf(group).Any(write => write.Task.Name == task.Name && write.Writer == ImageKind.Database);

    private static JobTask WithVariables(Job job, JobTask task, Uri endpoint) => new AppProgram(task)
        .WithDefault(Endpoint, endpoint.OriginalString)
        .WithDefault("OTEL_EXPORTER_OTLP_PROTOCOL", endpoint.Port == GrpcPort ? "grpc" : "http/protobuf")
        .WithDefault("OTEL_SERVICE_NAME", task.Name)
        .WithDefault("OTEL_RESOURCE_ATTRIBUTES", $"service.namespace={Uri.EscapeDataString(job.Id)},service.instance.id=${{NOMAD_ALLOC_ID}}")
        .Task;

    // The ports on localhost are not open in the network of a container engine.
    private static TaskGroup WithLocalPorts(TaskGroup group)
    {
        var usesEngine = group.Tasks.Any(task => NodeSummary.IsContainerDriver(task.Driver) && !task.Config.ContainsKey("network_mode"));
        return usesEngine ? ConfinedJobs.WithBridge(group) : group;
    }
}

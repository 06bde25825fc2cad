using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy.Building;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

internal sealed class ComposeTask
{
    private readonly ComposeReader _reader;
    private readonly ComposeTarget _target;
    private readonly NodeNeeds _needs;

    public ComposeTask(ComposeReader reader, ComposeService service, ComposeTarget target, DockerfileSource? build)
    {
        (_reader, Service, _target) = (reader, service, target);
        var variable = $"nomad/jobs/{target.JobId}/{(service.Host is null ? "" : service.Host.TaskName + "/")}{service.TaskName}";
        Environment = new TaskEnvironment(reader, service, target, variable);
        Files = new TaskFiles(reader, service, target, Environment);
        _needs = new NodeNeeds(reader, target);
        Mounts = new TaskMounts(reader, service, target, Files, _needs, Environment);
        Policies = new ServicePolicies(reader, service);
        (Build, Image) = (build, build is null ? reader.Text(service["image"]) ?? "" : null);
        if (Image is "" && service["image"]?.Text?.Contains('?') != true)
            reader.Error(service["image"] ?? service.Value, $"{service.Name} has no image", "add \"image\" or \"build\"", DiagnosticCodes.Required);
    }

    public ComposeService Service { get; }

    public TaskEnvironment Environment { get; }

    public TaskFiles Files { get; }

    public TaskMounts Mounts { get; }

    public ServicePolicies Policies { get; }

    public DockerfileSource? Build { get; }

    /// <summary>Null: it is built.</summary>
    public string? Image { get; }

    public int Count => Policies.Count() ?? _target.Counts.GetValueOrDefault((Service.Host ?? Service).TaskName, 1);

    public ServiceHealth Health { get; private set; } = new(null, false, TimeSpan.Zero);

    /// <summary>With the schedules of the compose file.</summary>
    public ServiceSettings Settings { get; private set; } = new();

    /// <summary>What it requires of a node.</summary>
    public IEnumerable<Constraint> Constraints()
    {
        if (Build is not null && _target.Architecture is { } architecture)
            yield return ServiceJob.OnArchitecture(architecture);
        foreach (var constraint in _needs.Constraints.Concat(Policies.Constraints()))
            yield return constraint;
    }

    /// <summary>Call it once, after the environments of all services were read.</summary>
    public AppProgram Create(ProjectStorage storage)
    {
        Mounts.Read(storage);
        Files.ReadSecretsAndConfigs();
        if (Service is { Host: null, MustComplete: false })
            Health = ServiceHealth.Read(_reader, Service, Environment);
        var pulled = Service.FindPulled(Image);
        var meta = ImagePulls.Origin.With(Mounts.Meta, pulled is null ? null : Image);
        var config = new ContainerConfig(_reader, Service, _target, _needs).Read(pulled ?? Image ?? Service.Name, Environment, Files, Mounts);
        if (Service.Host is null)
            Settings = ServiceSchedules.AddTo(Service.Settings, _reader, Service, Environment);
        var (resources, limit) = Policies.Resources(_target.Driver == "docker");
        var task = new JobTask
        {
            Name = Service.TaskName,
            Driver = _target.Driver,
            User = _reader.Text(Service["user"]) ?? "",
            Config = limit is null ? config : config.SetItem("memory_hard_limit", ConfigValue.Of(limit.Value)),
            Env = Environment.Plain,
            Meta = Build is null ? meta : meta.SetItem(TaskMeta.SourceKey, $"{_reader.File.FileName}#{Service.Name}"),
            Templates = [.. Environment.Templates, .. Files.Templates],
            Artifacts = [.. Files.Artifacts],
            VolumeMounts = [.. Mounts.Volumes.Select(mount => new VolumeMount { Volume = mount.Volume, Destination = mount.Inside, ReadOnly = mount.IsReadOnly ? true : null })],
            Resources = resources,
            RestartPolicy = Policies.Restart(),
            KillSignal = _reader.Text(Service["stop_signal"]) ?? "",
            KillTimeout = Service.Settings.StopTimeout ?? _reader.Duration(Service["stop_grace_period"]),
        };
        return new AppProgram(ServiceDevices.ApplyTo(new ComposeGpus(_reader, Service).AddTo(task), Service.Settings))
        {
            Build = _target.Built.GetValueOrDefault(Service.Name),
            Dotnet = _target.Dotnet.GetValueOrDefault(Service.Name),
            AwaitsBuild = Build is not null && !_target.Dotnet.ContainsKey(Service.Name),
            Secrets = Service.Settings.Secrets,
            HasMemoryLimit = Policies.HasMemoryLimit,
        };
    }

    /// <summary>Adds what depends on the ports of all services.</summary>
    public AppProgram WithLifecycle(AppProgram program)
    {
        var task = program.Task;
        if (task.RestartPolicy?.Mode == "delay")
            task = task with { Meta = TaskMeta.UnhealthyRestarts.With(task.Meta, ServicePolicies.RestartsInRow) };
        if (Service.MustComplete && task.RestartPolicy is null && Service["depends_on"] is not null)
            task = Migrations.EndAtFirstFailure(task);

        if (Service.IsSidecar)
            task = task with { Lifecycle = new TaskLifecycle { Hook = "poststart", Sidecar = !Service.MustComplete && !Policies.MayComplete() } };
        else if (Service.Host is not null)
            task = task with { Lifecycle = new TaskLifecycle { Hook = "prestart" } };
        else if (Service.MustComplete || Policies.MayComplete())
            task = task with { Meta = TaskMeta.Completion.With(task.Meta, Service.MustComplete ? TaskCompletion.Required : TaskCompletion.Allowed) };
        return program with { Task = task };
    }
}

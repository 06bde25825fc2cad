using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy.Building;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

internal sealed class ComposeTask
{
    private readonly ComposeReader _reader;
    private readonly ComposeTarget _target;

    public ComposeTask(ComposeReader reader, ComposeService service, ComposeTarget target)
    {
        (_reader, Service, _target) = (reader, service, target);
        Environment = new TaskEnvironment(reader, service, $"nomad/jobs/{target.JobId}/{(service.Host is null ? "" : service.Host.TaskName + "/")}{service.TaskName}");
        Files = new TaskFiles(reader, service, target, Environment);
        Mounts = new TaskMounts(reader, service, target, Files);
        Policies = new ServicePolicies(reader, service);
        Build = service["build"] is { } build ? ReadBuild(build) : null;
        Image = service["build"] is null ? reader.Text(service["image"]) ?? "" : null;
        if (Image is "" && service["extends"] is null && service["image"]?.Text?.Contains('?') != true)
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

    public ServiceHealth Health { get; private set; } = new(null, false, TimeSpan.Zero);

    /// <summary>What it requires of a node.</summary>
    public IEnumerable<Constraint> Constraints()
    {
        if (Build is not null && _target.Architecture is { } architecture)
            yield return ServiceJob.OnArchitecture(architecture);
        if (_reader.Flag(Service["privileged"]) == true || Service["devices"] is not null)
            yield return new Constraint { LeftTarget = $"${{attr.driver.{_target.Driver}.privileged.enabled}}", Operand = Operands.Equal, RightTarget = "true" };
        foreach (var constraint in Policies.Constraints())
            yield return constraint;
    }

    /// <summary>Call it once, after the environments of all services were read.</summary>
    public AppProgram Create()
    {
        Mounts.Read();
        Files.ReadSecretsAndConfigs();
        if (Service.Host is null)
            Health = ServiceHealth.Read(_reader, Service, Environment);
        var config = new ContainerConfig(_reader, Service, _target).Read(Image ?? Service.Name, Environment, Files, Mounts);
        var (resources, limit) = Policies.Resources(_target.Driver == "docker");
        var task = new JobTask
        {
            Name = Service.TaskName,
            Driver = _target.Driver,
            User = _reader.Text(Service["user"]) ?? "",
            Lifecycle = Service.Host is null ? null : new TaskLifecycle { Hook = "prestart" },
            Config = limit is null ? config : config.SetItem("memory_hard_limit", ConfigValue.Of(limit.Value)),
            Env = Environment.Plain,
            Meta = Build is null ? EquatableMap<string>.Empty : EquatableMap.Of((ServiceJob.SourceKey, $"{_reader.File.FileName}#{Service.Name}")),
            Templates = [.. Environment.Templates, .. Files.Templates],
            Artifacts = [.. Files.Artifacts],
            VolumeMounts = [.. Mounts.Volumes.Select(mount => new VolumeMount { Volume = mount.Volume, Destination = mount.Inside, ReadOnly = mount.IsReadOnly ? true : null })],
            Resources = resources,
            RestartPolicy = Policies.Restart(),
            KillSignal = _reader.Text(Service["stop_signal"]) ?? "",
            KillTimeout = Service.Settings.StopTimeout ?? _reader.Duration(Service["stop_grace_period"]),
        };
        return new AppProgram(task)
        {
            Build = _target.Built.GetValueOrDefault(Service.Name),
            Dotnet = _target.Dotnet.GetValueOrDefault(Service.Name),
            Secrets = Service.Settings.Secrets,
        };
    }

    private DockerfileSource? ReadBuild(YamlValue build)
    {
        if (build.Entries is not null)
            _reader.Map(build, ["context", "dockerfile", "args", "target", "dockerfile_inline", "secrets", "ssh", "additional_contexts"], "cache_from", "cache_to", "labels", "tags", "platforms", "pull", "no_cache", "network", "shm_size", "extra_hosts");
        foreach (var refused in ((string[])["dockerfile_inline", "ssh", "additional_contexts"]).Select(key => build[key]).OfType<YamlValue>())
            _reader.Error(refused, $"{refused.Key} of a build is not supported", "build and push the image yourself, and name it under \"image\"", DiagnosticCodes.NotSupported);
        var written = _reader.Text(build.Entries is null ? build : build["context"]) ?? ".";
        var context = _reader.File.FullPath(written);
        var dockerfile = _reader.File.FullPath(Path.Combine(context, _reader.Text(build["dockerfile"]) ?? "Dockerfile"));
        if (!Directory.Exists(context))
            _reader.Error(build["context"] ?? build, $"there is no folder {written}", "name a folder of this machine as the context", DiagnosticCodes.DanglingReference);
        else if (!File.Exists(dockerfile) && build["dockerfile_inline"] is null)
            _reader.Error(build["dockerfile"] ?? build, $"there is no file {Path.GetRelativePath(_reader.File.Folder, dockerfile)}", "name the Dockerfile under \"dockerfile\", relative to the context", DiagnosticCodes.DanglingReference);
        var arguments = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value, place) in _reader.Pairs(build["args"]))
        {
            if ((value ?? _reader.File.Variables.Find(name)) is { } found)
                arguments[name] = _reader.Plain(place, found);
        }

        var source = new DockerfileSource(dockerfile, context) { Target = _reader.Text(build["target"]) ?? "", Arguments = arguments.ToEquatableMap() };
        return _reader.Items(build["secrets"]).Aggregate(source, (all, item) => ComposeBuildSecrets.Add(all, item, _reader));
    }
}

using System.Globalization;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy.Images;
using Actors.JobSpec;

namespace Actors.Deploy.Jobs;

/// <summary>Writes the job of an application: a group for each service.</summary>
public static class ServiceJob
{
    /// <summary>The tag of all images that <c>pbm up</c> stores.</summary>
    public const string Tag = "latest";

    /// <summary>A task's metadata says from what <c>pbm up</c> builds it.</summary>
    public const string SourceKey = "build";

    private const string PortLabel = "http";
    private const int MemoryMb = 300;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    // A service whose check passes has started. Others may still end with an error.
    private static readonly TimeSpan CheckedTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan HealthyTime = TimeSpan.FromSeconds(2);

    // Somebody waits for the answer.
    private static readonly UpdateStrategy Update = new() { AutoRevert = true, MinHealthyTime = HealthyTime, HealthyDeadline = TimeSpan.FromMinutes(2), ProgressDeadline = TimeSpan.FromMinutes(3) };

    /// <param name="id">The job's ID.</param>
    /// <param name="services">What it runs.</param>
    /// <param name="settings">The settings of the environment.</param>
    /// <param name="driver">The driver of the nodes, such as <c>docker</c> or <c>exec</c>.</param>
    /// <param name="architecture">The only architecture of nodes that can run it; null: all nodes can.</param>
    /// <param name="countOf">Number of instances of a group for which the settings name none.</param>
    public static Job Create(string id, IEnumerable<BuiltService> services, DeploySettings settings, string driver, string? architecture, Func<BuiltService, int> countOf) => new()
    {
        Id = id,
        Namespace = settings.Namespace,
        Constraints = architecture is null ? [] : [OnArchitecture(architecture)],
        TaskGroups = services.Select(service => Group(id, service, settings.Services.GetValueOrDefault(service.Name) ?? new ServiceSettings(), driver, countOf)).ToEquatableList(),
    };

    /// <summary>Keeps what was built for one architecture away from nodes with another one.</summary>
    public static Constraint OnArchitecture(string architecture) => new() { LeftTarget = "${attr.cpu.arch}", Operand = Operands.Equal, RightTarget = architecture };

    /// <summary>The variables that such a job will need.</summary>
    public static IReadOnlyList<RequiredVariable> VariablesOf(string id, DeploySettings settings) =>
        settings.Services.Values.SelectMany(service => service.Secrets).Distinct().Order(StringComparer.Ordinal).ToList() is { Count: > 0 } keys ? [new RequiredVariable($"nomad/jobs/{id}", null, keys)] : [];

    private static TaskGroup Group(string id, BuiltService service, ServiceSettings settings, string driver, Func<BuiltService, int> countOf)
    {
        var count = settings.Count ?? countOf(service);
        var port = settings.Port ?? service.Port;
        return new TaskGroup
        {
            Name = service.Name,
            Count = count,
            Update = port is null ? Update : BlueGreen(count),
            Networks = port is null ? [] : [new NetworkResource { DynamicPorts = [new Port { Label = PortLabel, To = service.Program is null ? port.Value : 0 }] }],
            Services = port is null ? [] : [Service(id, service, settings)],
            Tasks = [Task(id, service, settings, driver, port)],
        };
    }

    // The new instances start beside the old ones, which serve until all new ones are healthy, and stay if one is not.
    private static UpdateStrategy BlueGreen(int count) => Update with { MinHealthyTime = CheckedTime, MaxParallel = Math.Max(1, count), Canary = Math.Max(1, count), AutoPromote = true };

    private static Service Service(string id, BuiltService service, ServiceSettings settings) => new()
    {
        Name = service.Name == id ? id : $"{id}-{service.Name}",
        PortLabel = PortLabel,
        Provider = "nomad",
        Meta = settings.Address.Length == 0 ? EquatableMap<string>.Empty : Map(("ingress", settings.Address)),
        Checks = [settings.Health.Length == 0
            ? new ServiceCheck { Type = "tcp", Interval = CheckInterval, Timeout = CheckInterval }
            : new ServiceCheck { Type = "http", Path = settings.Health, Interval = CheckInterval, Timeout = CheckInterval }],
    };

    private static JobTask Task(string id, BuiltService service, ServiceSettings settings, string driver, int? port)
    {
        var task = new JobTask
        {
            Name = service.Name,
            Driver = driver,
            Meta = Map((SourceKey, service.Source)),
            Env = Environment(service, settings, port),
            Templates = settings.Secrets.Count == 0 ? [] : [Secrets(id, settings.Secrets)],
            Resources = new Resources { CpuMhz = settings.Cpu, MemoryMb = settings.Memory ?? MemoryMb },
        };
        return WithImage(task, service.Image, service.Program, port is null ? null : PortLabel);
    }

    /// <summary>The task with another image of its service. Everything else stays as the job file says.</summary>
    /// <param name="image">The image.</param>
    /// <param name="program">The program to run if it is no container image; null: it is one.</param>
    /// <param name="portLabel">The port to publish if the task's configuration names none, or null.</param>
    public static JobTask WithImage(JobTask task, StoredImage image, string? program, string? portLabel = null)
    {
        if (program is null)
        {
            var config = task.Config.SetItem("image", ConfigValue.Of(StoreAddress.OfImage(image.Repository, Tag, image.Digest)));
            return task with { Config = portLabel is null || config.ContainsKey("ports") ? config : config.SetItem("ports", ConfigValue.Of([ConfigValue.Of(portLabel)])) };
        }

        const string Folder = "${NOMAD_TASK_DIR}/app";
        return task with
        {
            Config = task.Config.ContainsKey("command") ? task.Config : task.Config.SetItem("command", ConfigValue.Of($"{Folder}/{program}")).SetItem("work_dir", ConfigValue.Of(Folder)),
            Artifacts =
            [
                .. image.Layers.Select(layer => new TaskArtifact { Source = StoreAddress.OfLayer(image.Repository, layer), Destination = "local/app" }),
                .. task.Artifacts.Where(artifact => !StoreAddress.IsLayer(artifact.Source)),
            ],
        };
    }

    private static EquatableMap<string> Environment(BuiltService service, ServiceSettings settings, int? port)
    {
        var variables = EquatableMap<string>.Empty;
        if (service.IsAspNet && port is { } listens)
        {
            variables = variables.SetItem("ASPNETCORE_HTTP_PORTS", service.Program is null ? listens.ToString(CultureInfo.InvariantCulture) : $"${{NOMAD_PORT_{PortLabel}}}");

            // TLS ends at the ingress: without this, applications redirect to https forever.
            if (settings.Address.Length > 0)
                variables = variables.SetItem("ASPNETCORE_FORWARDEDHEADERS_ENABLED", "true");
        }

        return settings.Env.Aggregate(variables, (all, variable) => all.SetItem(variable.Key, variable.Value));
    }

    internal static Template Secrets(string id, IEnumerable<string> names) => new()
    {
        Destination = "secrets/app.env",
        Env = true,
        ErrorOnMissingKey = true,
        Data = $"{{{{ with nomadVar \"nomad/jobs/{id}\" }}}}\n{string.Concat(names.Select(name => $"{name}={{{{ .{name} | toJSON }}}}\n"))}{{{{ end }}}}\n",
    };

    private static EquatableMap<string> Map(params (string Key, string Value)[] entries) => entries.Select(entry => KeyValuePair.Create(entry.Key, entry.Value)).ToEquatableMap();
}

using Actors.AkkaSupport;
using Actors.Client.Allocations.Hooks;
using Actors.Client.Dns;
using Actors.Client.Images;
using Actors.Client.Vault;
using Actors.Client.Volumes.Databases;
using Actors.Client.Volumes.Seeding;
using Actors.Client.Volumes.Unsaved;
using Actors.Contracts.Collections;
using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Text;
using Actors.Drivers;
using Actors.Drivers.Config;
using Actors.Drivers.Docker;
using Actors.Ingress;
using Actors.Machine;

namespace Actors.Client.Tasks.Hooks;

/// <summary>What a task is about to be started as: its hooks add to it in their order, its driver gets the result.</summary>
internal sealed class TaskStart
{
    private readonly Dictionary<string, string> _node;

    private TaskStart(TaskOrigin origin, ITaskDriver driver, TaskPaths paths, Dictionary<string, string> environment, ITaskControl control)
    {
        (Origin, Driver, Paths, Environment, Control) = (origin, driver, paths, environment, control);
        _node = Interpolation.NodeValues(origin.Node, origin.Region);
    }

    /// <summary>What it is started from.</summary>
    public TaskOrigin Origin { get; }

    public ClientContext Client => Origin.Scope.Client;

    public AllocationScope Scope => Origin.Scope;

    public ITaskDriver Driver { get; }

    /// <summary>Its directories on the host.</summary>
    public TaskPaths Paths { get; }

    /// <summary>Its environment, interpolated.</summary>
    public Dictionary<string, string> Environment { get; }

    public SecretMask Secrets { get; } = new();

    /// <summary>The run is stopped to free disk space, so the node keeps no copy of its container's files.</summary>
    public bool DiscardsFiles { get; set; }

    /// <summary>Gives a new container the files of an earlier one. Null if the task is not started anew, or is no lasting container.</summary>
    public FileHandover? Handover { get; set; }

    /// <summary>What the task uses Vault with; null: it does not.</summary>
    public VaultToken? VaultToken { get; set; }

    /// <summary>What the task reads from Vault.</summary>
    public VaultSecrets VaultSecrets => field ??= new VaultSecrets(this);

    /// <summary>Directories of the host that it sees.</summary>
    public List<TaskMount> Mounts { get; } = [];

    /// <summary>Device files that it may use. Their host paths may be links.</summary>
    public List<TaskDevice> Devices { get; } = [];

    /// <inheritdoc cref="TaskConfig.Gpus"/>
    public GpuRequest? Gpus { get; set; }

    /// <summary>The file that it sees as <c>/etc/hosts</c>; "": its driver's.</summary>
    public string HostsFile { get; set; } = "";

    /// <summary>The image that runs in place of the job's, or null.</summary>
    public string? OtherImage { get; set; }

    /// <summary>Its database sends its log to an archive of the user, and so not to the region.</summary>
    public bool HasOwnArchive { get; set; }

    /// <summary>The task itself.</summary>
    public ITaskControl Control { get; }

    /// <summary>Begins a start.</summary>
    /// <exception cref="InvalidTaskException">This node has no such driver.</exception>
    public static TaskStart Begin(TaskOrigin origin, ITaskControl control)
    {
        var client = origin.Scope.Client;
        if (!client.Drivers.TryGetValue(origin.Task.Driver, out var driver))
        {
            var nearest = NearestName.Find(origin.Task.Driver, client.Drivers.Keys);
            throw new InvalidTaskException($"driver: this node has no driver \"{origin.Task.Driver}\"{(nearest is null ? "" : $"; did you mean \"{nearest}\"?")}");
        }

        var paths = client.Directories.PathsOf(origin.Allocation.Id, origin.Task.Name);
        return new TaskStart(origin, driver, paths, BaseEnvironment(origin, driver, paths), control);
    }

    /// <summary>A text of the job with every reference that is known replaced.</summary>
    public string Replace(string text) => Interpolation.Replace(text, Environment, _node);

    /// <summary>Adds a variable that is known only now, also where the job's environment refers to it.</summary>
    public void AddVariable(string name, string value)
    {
        foreach (var variable in Environment.Keys.ToList())
            Environment[variable] = Environment[variable].Replace($"${{{name}}}", value, StringComparison.Ordinal);
        Environment[name] = value;
    }

    /// <summary>Makes the items of a secret known as <c>secret.name.key</c>, also to the environment that the job gives.</summary>
    public void AddSecret(string name, IReadOnlyDictionary<string, string> items)
    {
        foreach (var (key, value) in items) _node[$"secret.{name}.{key}"] = value;
        foreach (var (variable, value) in Environment.Where(v => v.Value.Contains("secret.", StringComparison.Ordinal)).ToList()) Environment[variable] = Replace(value);
    }

    /// <summary>A variable of the task, or what its node is known by (<c>attr.*</c>, <c>meta.*</c>, <c>node.*</c>); null: there is neither.</summary>
    public string? Find(string name) => Environment.GetValueOrDefault(name) ?? _node.GetValueOrDefault(name);

    /// <summary>The volume in which the task's container keeps the files of PostgreSQL, or null.</summary>
    public HostVolumeInfo? FindPostgresVolume()
    {
        if (Driver.Capabilities.Isolation != FileSystemIsolation.Image || Origin.Task.VolumeMounts.Count == 0) return null;
        var write = PostgresTasks.WritesOf(Origin.Group).FirstOrDefault(found => found.Task.Name == Origin.Task.Name);
        return write is null ? null : Client.Volumes.Shown.GetValueOrDefault(write.Request.Source);
    }

    /// <summary>What the driver gets.</summary>
    /// <exception cref="InvalidTaskException">The configuration names an invalid image.</exception>
    public TaskConfig ToConfig() => ToConfig(Interpolation.Replace(Origin.Task.Config, Environment, _node));

    /// <summary>What the driver gets for a new run. A task that runs already is recovered without this check, so that it can be stopped.</summary>
    /// <exception cref="InvalidTaskException">The configuration names an invalid image, or something that the job may not use.</exception>
    public TaskConfig ToCheckedConfig(string? otherImage = null)
    {
        var config = Interpolation.Replace(Origin.Task.Config, Environment, _node);
        if ((otherImage ?? OtherImage) is { } image) config = config.SetItem("image", ConfigValue.Of(image));
        ImageSource.ThrowIfForeign(config, Origin);
        var isConfined = Client.Confinement.IsConfined(Origin.Allocation.JobId.Namespace);
        if (isConfined) ThrowIfUnconfined(config);
        var isLimited = isConfined || Client.StrictContainers.Current == NetworkAttributes.FirewallOn;
        var limits = isLimited ? new ContainerLimits([.. ContainerRights.FindPrivileges(Driver.Name, config)], isConfined) : null;
        return ToConfig(config) with { Limits = limits };
    }

    private TaskConfig ToConfig(EquatableMap<ConfigValue> interpolated)
    {
        var (config, registry) = Client.Images.Resolve(interpolated);
        return ToConfig(WithHostname(config), registry);
    }

    private string Hostname => JobNames.HostnameOf(Origin.Job, Origin.Group, Origin.Allocation.NameIndex);

    // In the network of a group, the container that holds the network has the name.
    private EquatableMap<ConfigValue> WithHostname(EquatableMap<ConfigValue> config)
    {
        const string Key = "hostname";
        if (Origin.Task.VolumeMounts.Count == 0 || Scope.Facts.Network is not null || !AppJobs.IsGenerated(Origin.Job)) return config;
        if (!Driver.Schema.Fields.Any(field => field.Name == Key) || Driver.Schema.Canonical(config).ContainsKey(Key)) return config;
        return Hostname is { Length: > 0 } name ? config.SetItem(Key, ConfigValue.Of(name)) : config;
    }

    private void ThrowIfUnconfined(EquatableMap<ConfigValue> config)
    {
        var jobNamespace = Origin.Allocation.JobId.Namespace;
        List<string> problems = [.. ConfinedJobs.FindProblems(jobNamespace, Origin.Group), .. ConfinedJobs.FindProblems(Origin.Task, config)];
        if (Driver.Capabilities.Isolation == FileSystemIsolation.None) problems.Add($"driver \"{Driver.Name}\" does not isolate its tasks on this node");
        if (problems.Count > 0) throw new InvalidTaskException(ConfinedJobs.Refusal(jobNamespace, problems));
    }

    private TaskConfig ToConfig(EquatableMap<ConfigValue> config, ImageRegistry? registry) => new()
    {
        AllocationId = Origin.Allocation.Id,
        JobId = Origin.Allocation.JobId,
        JobName = Origin.Job.Name.Length > 0 ? Origin.Job.Name : Origin.Job.Id,
        TaskGroup = Origin.Group.Name,
        Task = Origin.Task.Name,
        NodeId = Origin.Node.Id,
        NodeName = Origin.Node.Name,
        User = Replace(Origin.Task.User),
        Config = config,
        ImageRegistry = registry,
        RegionImages = Client.Images.AccessOf(Origin),
        Env = Environment,
        Paths = Paths,
        Resources = Origin.Resources,
        OomScore = MemoryPressure.ScoreOf(Origin),
        Ports = [.. Origin.Allocation.Resources.Ports.Where(p => p.Task is null || p.Task == Origin.Task.Name)],
        HostIp = Origin.Node.Resources.Networks.FirstOrDefault()?.Ip ?? "127.0.0.1",
        Network = Network(),
        NetworkMode = Origin.Group.Networks.FirstOrDefault()?.Mode ?? "",
        MhzPerCore = Origin.Node.Resources is { CpuCores: > 0, CpuMhz: > 0 } cpu ? (double)cpu.CpuMhz / cpu.CpuCores : 1000,
        Logs = new LogLimits(
            Math.Max(1, Origin.Task.LogConfig?.MaxFiles ?? 10),
            Math.Max(1, Origin.Task.LogConfig?.MaxFileSizeMb ?? 10) * 1024L * 1024,
            Origin.Task.LogConfig?.Disabled ?? Origin.Task.LogConfig?.Enabled == false),
        Mounts = [.. Mounts],
        Devices = [.. Devices.Select(device => device with { HostPath = DeviceFile.Find(device.HostPath)?.Path ?? device.HostPath })],
        Gpus = Gpus,
        PrepareMounts = new ContainerVolumes(this) is { IsNeeded: true } volumes ? volumes.PrepareAsync : null,
        PrepareFiles = Handover is null ? null : Handover.PrepareAsync,
        ExtendCommand = FindPostgresVolume() is null ? null : ExtendCommand,
    };

    /// <summary>Null: the task is not asked to lead a standby.</summary>
    public Primary? FindPrimary() => TaskMeta.Standby.Read(Origin.Task.Meta) && FindPostgresVolume() is { Id: { } id } volume
        ? Client.Volumes.Directories.PrimaryOf(id, volume.Generation)
        : null;

    /// <summary>Null: the task is not asked to archive the log of a database.</summary>
    public WalSpool? FindSpool() => TaskMeta.ContinuousBackup.Read(Origin.Task.Meta) && FindPostgresVolume() is { Id: { } id } volume
        ? Client.Volumes.Directories.SpoolOf(id, volume.Generation)
        : null;

    private IReadOnlyList<CommandExtension> ExtendCommand(ContainerCommand command) =>
        [.. new[] { HasOwnArchive ? null : FindSpool()?.Extend(command.Words), FindPrimary()?.Settings.Extend(command) }.OfType<CommandExtension>()];

    private TaskNetwork? Network()
    {
        if (Scope.Facts.Network is not { } made) return null;
        var dns = BridgeDns.Of(Client.Options, Origin.Group);
        return new TaskNetwork(made.Namespace, made.Holder)
        {
            Hostname = Hostname,
            HostsFile = HostsFile,
            DnsServers = dns.Servers,
            DnsSearches = dns.Searches,
            DnsOptions = dns.Options,
        };
    }

    private static Dictionary<string, string> BaseEnvironment(TaskOrigin origin, ITaskDriver driver, TaskPaths paths)
    {
        var reader = new ConfigReader(driver.Schema.Canonical(origin.Task.Config));
        return EnvironmentBuilder.Build(new EnvironmentInput
        {
            Allocation = origin.Allocation,
            Job = origin.Job,
            Group = origin.Group,
            Task = origin.Task,
            Node = origin.Node,
            Region = origin.Region,
            Paths = paths,
            Isolation = driver.Capabilities.Isolation,
            PortMap = driver.Schema.Fields.Any(f => f.Name == "port_map") ? reader.IntegerMap("port_map") ?? NoPorts : NoPorts,
            Network = origin.Scope.Facts.Network?.Status,
            Host = origin.Scope.Client.HostEnvironment,
            FindAccount = Account.Find,
            Inherited = origin.Scope.Client.Options.TaskEnvironment,
            Ingress = origin.Scope.Client.Options.Services.Ingress is { Enabled: true } ingress ? ingress.Proxy : null,
        });
    }

    public void StartLoop(Func<Task> loop, string purpose, CancellationToken stop) =>
        _ = BackgroundLoop.Start(loop, $"{purpose} of task {Origin.Task.Name} in allocation {Origin.Allocation.Id}", Client.Log, stop);

    private static readonly IReadOnlyDictionary<string, long> NoPorts = new Dictionary<string, long>();
}

using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy.AppHosts;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.Source;

/// <summary>Where a solution or a Dockerfile will run.</summary>
/// <param name="Driver">The driver of what is built, such as <c>docker</c> or <c>exec</c>.</param>
public sealed record SourceTarget(string JobId, string Namespace, string Driver, DeploySettings Settings)
{
    /// <summary>The architecture for which it was built, or null.</summary>
    public string? Architecture { get; init; }

    public string? Environment { get; init; }

    public RunningJob Running { get; init; } = RunningJob.None;

    /// <summary>The counts of the job that runs, by group.</summary>
    public IReadOnlyDictionary<string, int> Counts { get; init; } = new Dictionary<string, int>();

    /// <summary>The driver for services that name an image; null: no node has a container engine.</summary>
    public string? ContainerDriver { get; init; }

    /// <summary>All nodes with the driver can give a group a network of its own.</summary>
    public bool HasBridge { get; init; }

    /// <summary>The <c>VOLUME</c> paths of the images whose configuration is known, by service.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> ImageVolumes { get; init; } = new Dictionary<string, IReadOnlyList<string>>();

    /// <summary>The services that serve the files of a front end.</summary>
    public IReadOnlyCollection<string> Sites { get; init; } = [];

    /// <summary>The drivers of the services that <c>build</c> adds. A Dockerfile needs an engine also beside programs that run without one.</summary>
    public IReadOnlyDictionary<string, string> Drivers { get; init; } = new Dictionary<string, string>();

    /// <summary>The resources of the solution's AppHost, or null if none is deployed.</summary>
    internal AppHostServices? AppHost { get; private init; }

    internal SourceTarget With(AppHostServices? host) => this with { AppHost = host, Settings = host?.Settings ?? Settings };

    internal ServiceSettings SettingsOf(string service) => Settings.Services.GetValueOrDefault(service) ?? new ServiceSettings();

    internal string ServiceName(string service) => service == JobId ? JobId : $"{JobId}-{service}";
}

/// <summary>Reads the programs of a solution or a Dockerfile, and the images that <c>deploy.hcl</c> adds, into the model of an application.</summary>
public static class SourceApp
{
    private const string PortLabel = "http";
    private const int MemoryMb = 300;
    private const int SiteMemoryMb = 128;
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    // A service whose check passes has started. Others may still end with an error.
    private static readonly TimeSpan CheckedTime = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan HealthyTime = TimeSpan.FromSeconds(2);

    // Somebody waits for the answer.
    private static readonly UpdateStrategy Quick = Within(TimeSpan.FromMinutes(2));

    /// <summary>Includes the time to pull an image, or to do the work of a program that runs once.</summary>
    internal static UpdateStrategy Slow { get; } = Within(TimeSpan.FromMinutes(10));

    /// <summary>The variables that the user must have set.</summary>
    public static IReadOnlyList<RequiredVariable> VariablesOf(string id, DeploySettings settings)
    {
        var keys = settings.Services.Values.SelectMany(service => service.Secrets).Distinct().Order(StringComparer.Ordinal).ToList();
        return keys.Count > 0 ? [new RequiredVariable(JobSecrets.PathOf(id), null, keys)] : [];
    }

    /// <summary>The names of the volumes that the settings ask for.</summary>
    public static IEnumerable<string> VolumesOf(string id, string jobNamespace, DeploySettings settings) => settings.Services
        .Where(service => service.Value.Volume.Length > 0 || KnownDatabase.Find(service.Value.Image) is not null)
        .Select(service => Compose.ComposeJob.VolumePrefix(id, jobNamespace) + App.NameOf(SourceVolume.DataNameOf(service.Key, service.Value)));

    /// <exception cref="DeployException">The settings cannot be met.</exception>
    public static AppModel Read(IEnumerable<BuiltService> built, SourceTarget target, AppReport report)
    {
        var own = built.Select(service => SourceVolume.Add(Service(service, target), target)).ToList();
        var added = ImageServices.Read(target, report);
        if (added.Find(image => own.Exists(service => service.Name == image.Name)) is { } twice)
            throw new DeployException($"{DeployFile.Name} names an image for \"{twice.Name}\", which is built from source. Give one of them another name.");
        CheckDataNames([.. own, .. added]);

        // Only the programs that reference a container of the AppHost are connected to it.
        var referenced = added.FindAll(image => target.AppHost?.Resources.ContainsKey(image.Name) == true && image.Settings.Connection.Length == 0);
        added.RemoveAll(referenced.Contains);

        // A static site calls nothing, and only browsers call it.
        var isSite = own.ToLookup(service => target.Sites.Contains(service.Name));
        var linked = new SourceLinks(target, report).Connect(Ordered([.. isSite[false]], added), added);
        List<AppService> services = [.. linked, .. referenced, .. isSite[true].Select(AsSite)];
        if (target.AppHost is { } host)
            services = new AppHostLinks(host, target, report).Connect(services);
        var app = new AppModel(target.JobId, target.Namespace, services)
        {
            Constraints = target.Architecture is { } architecture ? [ServiceJob.OnArchitecture(architecture)] : [],
            Environment = target.Environment,
            Running = target.Running,
        };
        return AppMapper.Complete(app, SourceVolume.NamingFor(target), report);
    }

    internal static ServiceCheck CheckOf(ServiceSettings settings) => new()
    {
        Type = settings.Health.Length == 0 ? "tcp" : "http",
        Path = settings.Health,
        Interval = CheckInterval,
        Timeout = CheckInterval,
    };

    // While two versions serve, a page must get its scripts from its own instance. The host has the site at its root, whatever the address is.
    private static AppService AsSite(AppService service)
    {
        var settings = service.Settings;
        var path = MissingFrontEnds.AddressesOf(settings).Select(address => address.Path).FirstOrDefault(path => path.Length > 0, "");
        var site = service.WithMainPort(port => port with { Sticky = "cookie", LocalPort = settings.LocalPort });
        return settings.Strip.Length > 0 ? site : site with { Settings = settings with { Strip = path } };
    }

    private static void CheckDataNames(List<AppService> services)
    {
        if (services.GroupBy(SourceVolume.DataNameOf).FirstOrDefault(same => same.Count() > 1) is not { } shared) return;
        var names = string.Join(" and ", shared.Select(service => service.Name));
        throw new DeployException($"{DeployFile.Name}: {names} would both have the data of \"{shared.Key}\". Give one of them another data_name.");
    }

    // Databases, then the programs that run once, then all others.
    private static List<AppService> Ordered(List<AppService> own, List<AppService> added)
    {
        var images = added.Where(service => service.Database is not null).Select(service => service.Name).ToList();
        var once = own.Where(service => service.RunsOnce).Select(service => service.Name);
        return [.. own.Select(service => service with { After = service.RunsOnce ? images : [.. images, .. once] })];
    }

    private static AppService Service(BuiltService built, SourceTarget target)
    {
        var settings = target.SettingsOf(built.Name);
        var runsOnce = settings.Run == ServiceSettings.Once;
        var port = runsOnce ? null : settings.Port ?? built.Port;
        var isSingle = runsOnce || settings.Volume.Length > 0 || settings.Keep.Count > 0;
        var limits = runsOnce ? Slow : port is null ? Quick : Quick with { MinHealthyTime = CheckedTime };
        var listener = new AppPort(target.ServiceName(built.Name), PortLabel, built.Program is null ? port ?? 0 : 0)
        {
            IsMain = true,
            Checks = [CheckOf(settings)],
        };
        return new AppService(built.Name, [Program(built, settings, target)], new AppUpdates(limits))
        {
            Count = settings.Count ?? (isSingle ? 1 : target.Counts.GetValueOrDefault(built.Name, 1)),
            RunsOnce = runsOnce,
            Ports = port is null ? [] : [listener],
            Settings = settings,
        };
    }

    private static AppProgram Program(BuiltService built, ServiceSettings settings, SourceTarget target)
    {
        var task = new JobTask
        {
            Name = built.Name,
            Driver = target.Drivers.GetValueOrDefault(built.Name, target.Driver),
            Meta = EquatableMap.Of((TaskMeta.SourceKey, built.Source)),
            Env = settings.Env,
            Resources = new Resources { CpuMhz = settings.Cpu, MemoryMb = settings.Memory ?? (target.Sites.Contains(built.Name) ? SiteMemoryMb : MemoryMb) },
            KillTimeout = settings.StopTimeout,
        };
        return new AppProgram(task)
        {
            Build = built.Image,
            Executable = built.Program,
            Secrets = settings.Secrets,
            Dotnet = built.Dotnet,
            IsWebProject = built.IsAspNet,
            ImageVolumes = target.ImageVolumes.GetValueOrDefault(built.Name),
        };
    }

    private static UpdateStrategy Within(TimeSpan deadline) => new()
    {
        AutoRevert = true,
        MinHealthyTime = HealthyTime,
        HealthyDeadline = deadline,
        ProgressDeadline = deadline + TimeSpan.FromMinutes(1),
    };
}

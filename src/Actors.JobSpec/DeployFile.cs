using System.Globalization;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Ingress;
using Actors.JobSpec.Decoding;
using Actors.JobSpec.Diagnostics;
using Actors.JobSpec.Evaluation;
using Actors.JobSpec.Syntax;

namespace Actors.JobSpec;

/// <summary>How <c>pbm up</c> runs an application. Everything is optional.</summary>
public sealed record DeploySettings
{
    /// <summary>The job's ID. Default: the name of the solution or folder.</summary>
    public string Name { get; init; } = "";

    /// <summary>The file to deploy if the folder has several, such as <c>api/Shop.slnx</c>. It applies to all environments. Default: detected.</summary>
    public string Input { get; init; } = "";

    /// <summary>The job's namespace. Default: the current namespace.</summary>
    public string Namespace { get; init; } = "";

    /// <summary>Make the namespace <see href="network.md#confined-namespaces">confined</see>, blocking traffic to others. Default: unchanged.</summary>
    public bool? Confined { get; init; }

    /// <summary>The <see href="contexts.md">context</see> of the region. Default: the current one.</summary>
    public string Context { get; init; } = "";

    /// <summary><see href="releases.md#automatic-rollback">Roll back</see> automatically on a high error rate. Default: unchanged; true for a new job.</summary>
    public bool? Rollback { get; init; }

    /// <summary>
    /// Who may <see href="environments.md#password-protect-staging">sign in</see> at its addresses: lines of <c>htpasswd -nB</c>. Default: everybody.
    /// </summary>
    public EquatableList<string> Login { get; init; } = [];

    /// <summary>IP allowlist for the public addresses, such as <c>["203.0.113.0/24"]</c>. Default: all.</summary>
    public EquatableList<string> Allow { get; init; } = [];

    /// <summary>The address of an <see href="telemetry.md#applications">Aspire dashboard</see> for its traces, logs and metrics.</summary>
    public string Dashboard { get; init; } = "";

    /// <summary>Instead of a dashboard: the URL of your own OpenTelemetry collector.</summary>
    public string Otlp { get; init; } = "";

    /// <summary>Values for the variables of a job file.</summary>
    public EquatableMap<string> Variables { get; init; } = EquatableMap<string>.Empty;

    /// <summary>A service, as <c>pbm up</c> calls it, or a group of a job file.</summary>
    public EquatableMap<ServiceSettings> Services { get; init; } = EquatableMap<ServiceSettings>.Empty;

    /// <summary>How <see href="build-reference.md#dockerfiles">Dockerfiles</see> are built.</summary>
    public BuildSettings? Build { get; init; }

    /// <summary>Folder of the <see href="dotnet.md#aspire-apphosts">Aspire AppHost</see> to deploy. Default: detected.</summary>
    public string AppHost { get; init; } = "";

    /// <summary>Folders with <see href="front-ends.md">front ends</see> or an AppHost, and names of AppHost resources, to exclude.</summary>
    public EquatableList<string> LeaveOut { get; init; } = [];

    /// <summary>Volumes that a compose file names, and that an <see href="environments.md">environment</see> uses instead of getting its own.</summary>
    public EquatableList<string> SharedVolumes { get; init; } = [];

    /// <summary>Overrides for <c>pbm up -env</c>. Without a name or namespace, it gets a job such as <c>shop-staging</c>.</summary>
    public EquatableMap<DeploySettings> Environments { get; init; } = EquatableMap<DeploySettings>.Empty;

    /// <summary><see href="previews.md">Preview environments</see>, for <c>pbm up -env preview/pr-12</c>.</summary>
    public PreviewSettings? Preview { get; init; }

    private EquatableList<string>? OwnStandbys { get; init; }

    /// <summary>The settings in an environment: what it sets wins.</summary>
    public DeploySettings In(DeploySettings environment) => this with
    {
        Name = environment.Name.Length > 0 ? environment.Name : Name,
        Namespace = environment.Namespace.Length > 0 ? environment.Namespace : Namespace,
        Context = environment.Context.Length > 0 ? environment.Context : Context,
        Confined = environment.Confined ?? Confined,
        Rollback = environment.Rollback ?? Rollback,
        Build = environment.Build ?? Build,
        AppHost = environment.AppHost.Length > 0 ? environment.AppHost : AppHost,
        LeaveOut = [.. LeaveOut, .. environment.LeaveOut],
        SharedVolumes = [.. SharedVolumes, .. environment.SharedVolumes],
        Login = environment.Login.Count > 0 ? environment.Login : Login,
        Allow = environment.Allow.Count > 0 ? environment.Allow : Allow,
        Dashboard = (environment.HasTelemetry() ? environment : this).Dashboard,
        Otlp = (environment.HasTelemetry() ? environment : this).Otlp,
        Variables = environment.Variables.Aggregate(Variables, (all, variable) => all.SetItem(variable.Key, variable.Value)),
        OwnStandbys = environment.Confined == true && Confined != true
            ? [.. environment.Services.Where(service => service.Value.Standby is not null).Select(service => service.Key)]
            : null,
        Services = environment.Services.Aggregate(
            Services, (all, service) => all.SetItem(service.Key, all.TryGetValue(service.Key, out var common) ? common.With(service.Value) : service.Value)),
    };

    /// <summary>A confined environment has only the standbys that it asks for itself.</summary>
    public bool KeepsStandbyOf(string service) => OwnStandbys?.Contains(service) != false;

    public bool HasTelemetry() => Dashboard.Length > 0 || Otlp.Length > 0;
}

/// <summary>How <c>pbm up</c> runs one service.</summary>
public sealed record ServiceSettings
{
    public const string NotSticky = "none";
    public const string Always = "always";
    public const string Once = "once";

    /// <summary>A <see href="cron.md">cron job</see>.</summary>
    public EquatableMap<ScheduledCommand> Schedules { get; init; } = EquatableMap<ScheduledCommand>.Empty;

    /// <summary>Number of instances. Default: the current count, and 1 for a new service.</summary>
    public int? Count { get => Scale?.FirstCount ?? field; init; }

    /// <summary>Instead of a count: <see href="scaling.md">autoscaling</see>, such as <c>{ min = 1, max = 10 }</c>.</summary>
    public ScaleSettings? Scale { get; init; }

    /// <summary><see href="ingress.md">Public URLs and custom domains</see>, such as <c>https://shop.example.com</c>.</summary>
    public string Address { get; init; } = "";

    /// <summary>Hosts that redirect to the address, such as <c>www</c>. An environment with another address does not inherit them.</summary>
    public string Redirect { get; init; } = "";

    /// <summary>Path prefix that the reverse proxy removes from requests, such as <c>/api</c>.</summary>
    public string Strip { get; init; } = "";

    /// <summary>Connection draining: how long a replaced instance may take to finish its requests, up to 1 h. Default: 30 s.</summary>
    public TimeSpan? Drain { get; init; }

    /// <summary>Health check path, which must respond with status 200. Default: an instance is healthy when its port is open.</summary>
    public string Health { get; init; } = "";

    /// <summary>Port on which the program listens.</summary>
    public int? Port { get; init; }

    /// <summary>CPU share in MHz.</summary>
    public int? Cpu { get; init; }

    /// <summary>Memory in MiB.</summary>
    public int? Memory { get; init; }

    /// <summary><see href="devices.md">GPUs</see>: a number, the memory of a shared one such as <c>"4 GiB"</c>, or <c>"shared"</c>.</summary>
    public GpuSetting? Gpu { get; init; }

    /// <summary><see href="devices.md#declare-other-devices">Devices</see> that each instance needs, such as <c>["zigbee"]</c>.</summary>
    public EquatableList<string> Devices { get; init; } = [];

    /// <summary>The file has <c>devices</c>, so that even an empty list replaces the inherited one.</summary>
    internal bool ListsDevices { get; init; }

    /// <summary>Environment variables.</summary>
    public EquatableMap<string> Env { get; init; } = EquatableMap<string>.Empty;

    /// <summary>Environment variables whose values are items of the region's variable <c>nomad/jobs/&lt;job&gt;</c>.</summary>
    public EquatableList<string> Secrets { get; init; } = [];

    /// <summary>Sticky sessions: <c>cookie</c>, <c>ip</c>, <c>header:&lt;name&gt;</c> or <c>none</c>. Default: detected.</summary>
    public string Sticky { get; init; } = "";

    /// <summary>Backend protocol of the reverse proxy: <c>http</c>, <c>h2c</c>, <c>https</c> or <c>tcp</c>. Default: detected.</summary>
    public string Protocol { get; init; } = "";

    /// <summary>Graceful shutdown timeout, after which the program is killed. Default: 30 s for .NET programs.</summary>
    public TimeSpan? StopTimeout { get; init; }

    /// <summary>Whether instances of ASP.NET Core share <see href="dotnet.md#data-protection-keys">Data Protection keys</see>. Default: detected.</summary>
    public bool? KeyRing { get; init; }

    /// <summary>Service discovery: pass the <see href="dotnet.md#service-discovery">addresses of other projects</see>. Default: detected.</summary>
    public bool? Discovery { get; init; }

    /// <summary>Whether its <see href="migrations.md">migrations</see> are applied before a new version starts. Default: detected.</summary>
    public bool? Migrate { get; init; }

    /// <summary>Port on 127.0.0.1 of every node that forwards to the service.</summary>
    public int? LocalPort { get; init; }

    /// <summary><c>always</c> for a service, or <c>once</c> for a <see href="dotnet.md#which-projects-run">program that ends</see>.</summary>
    public string Run { get; init; } = "";

    /// <summary>Folder for persistent storage: absolute, or relative to the program.</summary>
    public string Volume { get; init; } = "";

    /// <summary>Folders of a container whose <see href="volumes.md#files-outside-of-volumes">files are kept</see> across deployments.</summary>
    public EquatableList<string> Keep { get; init; } = [];

    /// <summary>Files and folders outside of volumes that may be lost without a warning.</summary>
    public EquatableList<string> Disposable { get; init; } = [];

    /// <summary>Whether its instances <see href="rebalancing.md">spread out again</see> by themselves. Default: if the replacement can start first.</summary>
    public bool? Rebalance { get; init; }

    /// <summary>The name of its volumes and its password, for a <see href="volumes.md#rename-a-service">renamed service</see>. Default: its own.</summary>
    public string DataName { get; init; } = "";

    /// <summary>How the volumes that it writes are <see href="storage-reference.md#backup-settings">backed up</see>.</summary>
    public BackupSettings? Backup { get; init; }

    /// <summary>A <see href="availability.md">standby</see> for failover: <c>true</c> for PostgreSQL, or the maximum data loss, such as <c>"1m"</c>.</summary>
    public StandbySetting? Standby { get; init; }

    /// <summary>Adds a <see href="front-ends.md">front end</see> or another service: a folder with a Dockerfile or a <c>package.json</c>.</summary>
    public string Build { get; init; } = "";

    /// <summary>Variables for the build of a static site, or the arguments of a Dockerfile. They are not secret.</summary>
    public EquatableMap<string> BuildEnv { get; init; } = EquatableMap<string>.Empty;

    /// <summary>The folder that the build of a static site writes, relative to its <c>package.json</c>. Default: detected.</summary>
    public string Output { get; init; } = "";

    /// <summary>The image of a service that is not built, such as a <see href="dotnet.md#databases">database</see>.</summary>
    public string Image { get; init; } = "";

    /// <summary>Name of the connection string for this service's image, or a whole key after a colon. Default: the service name.</summary>
    public string Connection { get; init; } = "";

    public bool NamesDevices() => Gpu is not null || Devices.Count > 0;

    /// <summary>The metadata of a service with what these settings say about the ingress.</summary>
    public EquatableMap<string> AddIngress(EquatableMap<string> meta)
    {
        ArgumentNullException.ThrowIfNull(meta);

        // Hosts that redirect to the address that is replaced would be taken from the job that has it.
        if (Address.Length > 0) meta = IngressMeta.Address.With(meta, Address).Remove(IngressMeta.Redirect);
        if (IngressMeta.Address.Read(meta) is null) return meta;
        if (Redirect.Length > 0) meta = IngressMeta.Redirect.With(meta, Redirect);
        if (Strip.Length > 0) meta = IngressMeta.Strip.With(meta, Strip);
        return Drain is null ? meta : IngressMeta.Drain.With(meta, Drain);
    }

    internal ServiceSettings With(ServiceSettings other) => new()
    {
        Count = other.Count ?? Count,
        Scale = other.Count is null ? Scale : other.Scale,
        Address = other.Address.Length > 0 ? other.Address : Address,
        Redirect = other.Redirect.Length > 0 ? other.Redirect : other.Address.Length > 0 ? "" : Redirect,
        Strip = Or(other.Strip, Strip),
        Drain = other.Drain ?? Drain,
        Health = other.Health.Length > 0 ? other.Health : Health,
        Port = other.Port ?? Port,
        Cpu = other.Cpu ?? Cpu,
        Memory = other.Memory ?? Memory,
        Gpu = other.Gpu ?? Gpu,
        Devices = other.ListsDevices ? other.Devices : Devices,
        Env = other.Env.Aggregate(Env, (all, variable) => all.SetItem(variable.Key, variable.Value)),
        Schedules = other.Schedules.Aggregate(Schedules, (all, schedule) => all.SetItem(schedule.Key, schedule.Value)),
        Secrets = [.. Secrets.Concat(other.Secrets).Distinct()],
        Sticky = Or(other.Sticky, Sticky),
        Protocol = Or(other.Protocol, Protocol),
        StopTimeout = other.StopTimeout ?? StopTimeout,
        KeyRing = other.KeyRing ?? KeyRing,
        Discovery = other.Discovery ?? Discovery,
        Migrate = other.Migrate ?? Migrate,
        LocalPort = other.LocalPort ?? LocalPort,
        Run = Or(other.Run, Run),
        Volume = Or(other.Volume, Volume),
        Keep = [.. Keep.Union(other.Keep)],
        Disposable = [.. Disposable.Union(other.Disposable)],
        Rebalance = other.Rebalance ?? Rebalance,
        DataName = Or(other.DataName, DataName),
        Backup = other.Backup ?? Backup,
        Standby = other.Standby ?? Standby,
        Build = Or(other.Build, Build),
        BuildEnv = other.BuildEnv.Aggregate(BuildEnv, (all, variable) => all.SetItem(variable.Key, variable.Value)),
        Output = Or(other.Output, Output),
        Image = Or(other.Image, Image),
        Connection = Or(other.Connection, Connection),
    };

    private static string Or(string text, string otherwise) => text.Length > 0 ? text : otherwise;
}

/// <summary>What a settings file says, and what is wrong with it.</summary>
/// <param name="Settings">Null when there are errors.</param>
/// <param name="Diagnostics">Errors and warnings.</param>
public sealed record DeployFileResult(DeploySettings? Settings, IReadOnlyList<Diagnostic> Diagnostics);

/// <summary>Reads <c>deploy.hcl</c>.</summary>
public static class DeployFile
{
    /// <summary>The file's usual name.</summary>
    public const string Name = "deploy.hcl";

    private const int MaxCharacters = 1024 * 1024;

    /// <summary>Reads the settings. Never throws: whatever is wrong is among the diagnostics.</summary>
    public static DeployFileResult Parse(string text, string fileName)
    {
        ArgumentNullException.ThrowIfNull(text);
        var diagnostics = new DiagnosticBag(new SourceText(fileName, text));
        if (text.Length > MaxCharacters)
        {
            diagnostics.Error(DiagnosticCodes.TooLarge, default, string.Create(CultureInfo.InvariantCulture, $"the file has {text.Length} characters, more than {MaxCharacters}"));
            return new DeployFileResult(null, diagnostics.InOrder());
        }

        var body = new NativeBody(Parser.ParseFile(diagnostics));
        if (diagnostics.ErrorCount > 0) return new DeployFileResult(null, diagnostics.InOrder());

        var host = new FunctionHost(false, Environment.CurrentDirectory, TimeProvider.System, Guid.NewGuid);
        var references = new FileReferences();
        var evaluator = new Evaluator(diagnostics, references, host, new Budget());
        references.Evaluator = evaluator.With(references);
        var settings = new BlockReader(new DecodeContext(evaluator), body, null, "the settings", default, PlaceMap.Root).Read(DeployDecoder.Settings);
        return new DeployFileResult(diagnostics.ErrorCount > 0 ? null : settings, diagnostics.InOrder());
    }
}

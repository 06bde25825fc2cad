using Actors.Contracts.Collections;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Deploy.Dotnet;
using Actors.JobSpec;

namespace Actors.Deploy.Model;

/// <summary>An application, whether it was read from a solution, a Dockerfile, a compose file or an AppHost. <see cref="AppMapper"/> writes its job.</summary>
/// <param name="Id">The ID of its job.</param>
public sealed record AppModel(string Id, string Namespace, IReadOnlyList<AppService> Services)
{
    public EquatableList<Constraint> Constraints { get; init; } = [];

    /// <summary>The environment that the user named, such as <c>staging</c>, or null.</summary>
    public string? Environment { get; init; }

    public RunningJob Running { get; init; } = RunningJob.None;

    /// <summary>The time to stop for programs that are not .NET and name none; null: the default of jobs.</summary>
    public TimeSpan? StopTimeout { get; init; }

    /// <summary>The stored <see cref="Dotnet.MigrationHook"/>, if a service migrates.</summary>
    public Images.StoredImage? MigrationHook { get; init; }

    /// <summary>One of <see cref="ApplicationKinds"/>.</summary>
    public string Kind { get; init; } = ApplicationKinds.Source;

    /// <summary>Reports a service that cannot run. An input that knows the lines of its services collects these.</summary>
    public Action<ServiceRefusal> Refuse { get; init; } = refusal => throw refusal.ToException();
}

/// <summary>Why a service cannot run. The texts are those of a diagnostic, without a full stop.</summary>
public sealed record ServiceRefusal(string Service, string Problem, string Remedy)
{
    public DeployException ToException() => new($"{Problem}. {char.ToUpperInvariant(Remedy[0])}{Remedy[1..]}.");
}

/// <summary>A part of an application. It becomes a task group.</summary>
/// <param name="Programs">Its main program, and those that have a lifecycle hook.</param>
public sealed record AppService(string Name, IReadOnlyList<AppProgram> Programs, AppUpdates Updates)
{
    public AppProgram Main => Programs.First(program => program.IsMain);

    public AppPort? MainPort => Ports.FirstOrDefault(port => port.IsMain);

    public int Count { get; init; } = 1;

    /// <summary>The services that must be healthy, or have run once, before it starts.</summary>
    public IReadOnlyList<string> After { get; init; } = [];

    /// <summary>Further metadata of its group.</summary>
    public EquatableMap<string> Meta { get; init; } = EquatableMap<string>.Empty;

    /// <summary>Its main program reads the visitor's address from the end of <c>X-Forwarded-For</c>.</summary>
    public bool ReadsLastCaller { get; init; }

    /// <summary>Its main program runs to completion once for each version.</summary>
    public bool RunsOnce { get; init; }

    /// <summary>The databases of the job for which it gets a connection string.</summary>
    public IReadOnlyList<string> OwnDatabases { get; init; } = [];

    public bool UsesOwnDatabase => OwnDatabases.Count > 0;

    /// <summary>Its migrations of EF Core are applied before a new version starts. <see cref="AppMapper.Complete"/> decides it.</summary>
    public bool Migrates { get; init; }

    /// <summary>An instance that has failed is not replaced.</summary>
    public bool StaysFailed { get; init; }

    /// <summary>The longest time until an instance that has failed is replaced; null: the default of jobs.</summary>
    public TimeSpan? LongestPause { get; init; }

    /// <summary>The registered name of the relay through which <see cref="Hostnames"/> reach all other TCP ports; null: it has none.</summary>
    public string? Relay { get; init; }

    public EquatableList<Constraint> Constraints { get; init; } = [];

    /// <summary>Its own network, without ports; null: it uses that of its node or container engine.</summary>
    public NetworkResource? Network { get; init; }

    public IReadOnlyList<AppPort> Ports { get; init; } = [];

    /// <summary>The names by which the other services reach its TCP ports; null: it has none.</summary>
    public IReadOnlyList<string>? Hostnames { get; init; }

    /// <summary>The check of a service without ports, with the name under which it is registered.</summary>
    public (string Service, ServiceCheck Check)? Check { get; init; }

    public IReadOnlyList<VolumeRequest> Volumes { get; init; } = [];

    /// <summary>What <c>deploy.hcl</c> says about it. That wins over what is detected.</summary>
    public ServiceSettings Settings { get; init; } = new();

    /// <summary>The user's own change of the finished group.</summary>
    public Func<TaskGroup, TaskGroup> Customize { get; init; } = group => group;

    /// <summary>The secrets that it gets from the AppHost of its solution.</summary>
    internal IReadOnlyList<AppHosts.AppHostParameter> Parameters { get; init; } = [];

    /// <summary>Null: it is no database that gets a generated account.</summary>
    internal Source.KnownDatabase? Database { get; init; }

    /// <summary>What the catalogue knows about its image.</summary>
    internal KnownImage KnownImage => KnownImage.Of(Database?.Image ?? Main.Task.Config.GetValueOrDefault("image")?.AsString() ?? "");

    public AppService WithMain(Func<AppProgram, AppProgram> change) => this with
    {
        Programs = [.. Programs.Select(program => program.IsMain ? change(program) : program)],
    };

    public AppService WithMainPort(Func<AppPort, AppPort> change) => this with { Ports = [.. Ports.Select(port => port.IsMain ? change(port) : port)] };
}

/// <param name="Task">What the input says about the process: its image or command, variables, files, mounts and limits.</param>
public sealed record AppProgram(JobTask Task)
{
    public bool IsMain => Task.Lifecycle is null;

    /// <summary>What was built for it; null: the task names an image, or nothing is built yet.</summary>
    public Images.StoredImage? Build { get; init; }

    /// <summary>The file to run if <see cref="Build"/> is no container image.</summary>
    public string? Executable { get; init; }

    /// <summary>Environment variables whose values are items of the job's variable.</summary>
    public IReadOnlyList<string> Secrets { get; init; } = [];

    /// <summary>Null: it is not known to be a .NET program.</summary>
    public DotnetProgram? Dotnet { get; init; }

    /// <summary>Its image is known to have neither a shell nor the usual tools.</summary>
    public bool LacksShell { get => field || Dotnet?.LacksShell == true; init; }

    /// <summary>Its image is not built yet, so settings that depend on its content cannot be checked.</summary>
    public bool AwaitsBuild { get; init; }

    /// <summary>The input gives it a connection string for something outside of the job.</summary>
    public bool HasExternalConnection { get; init; }

    /// <summary>It was built from a web project, so no image has chosen its port.</summary>
    public bool IsWebProject { get; init; }

    /// <summary>The input limits its memory. Otherwise the task has the input's default.</summary>
    public bool HasMemoryLimit { get; init; }

    /// <summary>The <c>VOLUME</c> paths of its image; null: they are unknown.</summary>
    public IReadOnlyList<string>? ImageVolumes { get; init; }

    /// <summary>Whether the input gives a variable a value. Names are compared as .NET's configuration compares them.</summary>
    public bool Sets(string name) => ListKeys().Contains(DotnetProgram.KeyOf(name), StringComparer.OrdinalIgnoreCase);

    /// <summary>The keys of .NET's configuration that the input sets.</summary>
    public IEnumerable<string> ListKeys()
    {
        var rendered = Task.Templates.Where(template => template.Env == true)
            .SelectMany(template => template.Data.Split('\n')).Select(line => line.Split('=')[0]);
        return Task.Env.Keys.Concat(Secrets).Concat(rendered).Select(DotnetProgram.KeyOf);
    }

    /// <summary>The program with a variable, unless the input sets it.</summary>
    public AppProgram WithDefault(string name, string value) => Sets(name) ? this : this with { Task = Task with { Env = Task.Env.SetItem(name, value) } };

    public AppProgram WithTemplates(params IEnumerable<Template> templates) =>
        this with { Task = Task with { Templates = [.. Task.Templates, .. templates] } };

    public AppProgram WithConfig(string key, ConfigValue value) => this with { Task = Task with { Config = Task.Config.SetItem(key, value) } };
}

/// <summary>A port on which a service listens.</summary>
/// <param name="Service">The name under which it is registered. Released jobs fix it, and each kind of input has its own rule.</param>
/// <param name="Number">0: the node chooses it, and the program reads it from a variable.</param>
public sealed record AppPort(string Service, string Label, int Number)
{
    /// <summary>The address and the protocol of the service's settings are meant for this port.</summary>
    public bool IsMain { get; init; }

    public bool IsUdp { get; init; }

    /// <summary>Public addresses, as in <c>meta.ingress</c>.</summary>
    public string Address { get; init; } = "";

    /// <summary>As in <c>meta.ingress_protocol</c>; "": the default.</summary>
    public string Protocol { get; init; } = "";

    /// <summary>As in <c>meta.ingress_sticky</c>; "": none.</summary>
    public string Sticky { get; init; } = "";

    /// <summary>Its port on the localhost of every node, or null.</summary>
    public int? LocalPort { get; init; }

    public EquatableList<ServiceCheck> Checks { get; init; } = [];
}

/// <param name="Limits">Deadlines, pauses and rollback.</param>
public sealed record AppUpdates(UpdateStrategy Limits)
{
    /// <summary>Whether new instances start beside the old ones; null: if the service has a port and no volume.</summary>
    public bool? Overlaps { get; init; }

    /// <summary>How many instances are replaced at once; null: all if they overlap, or else one.</summary>
    public int? Parallel { get; init; }
}

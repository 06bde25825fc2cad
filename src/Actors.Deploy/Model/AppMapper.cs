using Actors.Contracts;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Jobs;
using Actors.Ingress;
using Actors.JobSpec;

namespace Actors.Deploy.Model;

/// <summary>Writes the job of an application: a group for each service.</summary>
public static class AppMapper
{
    private const string RelayLabel = "relay";
    private const int HelperMemoryMb = 32;
    private const int HelperCpuMhz = 10;
    private static readonly TimeSpan UsualStop = TimeSpan.FromMinutes(1);

    internal static Constraint OnNodeWithTools { get; } = new() { LeftTarget = $"${{attr.{NodeKeys.HasTools.Name}}}", Operand = Operands.IsSet };

    /// <summary>Adds what follows from the images: volumes for their data, and migrations. A deployment needs to know that before the job.</summary>
    /// <exception cref="DeployException">The input contradicts the images, or the job that runs.</exception>
    public static AppModel Complete(AppModel app, ImageVolumeNaming naming, AppReport report)
    {
        var services = app.Services.Select(new ImageVolumes(app.Running, naming, report).Add).ToList();
        return Migrations.Decide(app with { Services = services });
    }

    public static Job ToJob(AppModel app, AppReport report)
    {
        Migrations.ExplainAbsence(app, report);
        var dotnet = new DotnetRules(app, report);
        var completed = app.Services.Select(service => SqlServerRules.Apply(app, dotnet.Apply(service), report));
        var services = Migrations.Add(app with { Services = [.. completed] }, report);
        report.Services = services;
        var groups = services.Select(service => service.Customize(DatabaseLimit.Apply(Group(app, ServiceDevices.Apply(service), report), report))).ToList();
        groups.ForEach(KeptFolders.CheckDatabases);
        return new Job
        {
            Id = app.Id,
            Namespace = app.Namespace == JobId.DefaultNamespace ? "" : app.Namespace,
            Constraints = app.Constraints,
            TaskGroups = [.. groups],
        };
    }

    /// <summary>A small task that runs another program of a task's image, or of the node if the task has no image.</summary>
    public static JobTask Helper(JobTask main, string suffix, string program, params IEnumerable<string> arguments)
    {
        var config = main.Config.TryGetValue("image", out var image)
            ? EquatableMap.Of(("image", image), ("entrypoint", ListOf([program])))
            : EquatableMap.Of(("command", ConfigValue.Of($"/bin/{program}")));
        return new JobTask
        {
            Name = $"{main.Name}-{suffix}",
            Driver = main.Driver,
            Config = config.SetItem("args", ListOf(arguments)),
            Resources = new Resources { CpuMhz = HelperCpuMhz, MemoryMb = HelperMemoryMb },
        };
    }

    /// <summary>A helper that waits until it is stopped. Windows has no program for that but ping.</summary>
    public static JobTask Sleeper(JobTask main, string suffix)
    {
        var sleeper = Helper(main, suffix, "sleep", $"{int.MaxValue}");
        var ping = EquatableMap.Of(("command", ConfigValue.Of("cmd.exe")), ("args", ListOf(["/c", $"ping -n {int.MaxValue} 127.0.0.1 >nul"])));
        return main.Constraints.Contains(ServiceJob.OnWindows) ? sleeper with { Config = ping } : sleeper;
    }

    /// <summary>The same for the task of a program, whose image may have no tools.</summary>
    internal static JobTask Sleeper(JobTask main, string suffix, AppProgram program) =>
        program.LacksShell ? Helper(main, suffix, NodeTools.Pause) with { Constraints = [OnNodeWithTools] } : Sleeper(main, suffix);

    public static ConfigValue ListOf(IEnumerable<string> texts) => ConfigValue.Of(texts.Select(ConfigValue.Of));

    private static TaskGroup Group(AppModel app, AppService service, AppReport report) => new ClusterRules(app, service, report).Apply(new TaskGroup
    {
        Name = service.Name,
        Count = service.Count,
        Scaling = service.Settings.Scale?.ToPolicy(),
        Meta = GroupMetaOf(service),
        Constraints = service.Constraints,
        Update = Update(service),
        ReschedulePolicy = service.StaysFailed ? new ReschedulePolicy { Attempts = 0, Unlimited = false }
            : service.LongestPause is { } pause ? new ReschedulePolicy { MaxDelay = pause } : null,
        Networks = Networks(service),
        Volumes = service.Volumes.Select(volume => KeyValuePair.Create(volume.Name, volume)).ToEquatableMap(),
        Services = [.. Services(service)],
        Tasks = [.. service.Programs.SelectMany(program => Tasks(app, service, program))],
    });

    private static EquatableMap<string> GroupMetaOf(AppService service)
    {
        var meta = JobMeta.Rebalance.With(service.Meta, service.Settings.Rebalance);
        return service.After.Count == 0 ? meta : meta.SetItem(GroupOrder.MetaKey, string.Join(',', service.After));
    }

    // New instances start beside the old ones, which serve until all new ones are healthy. But two versions of a database must never have its files open.
    private static UpdateStrategy Update(AppService service)
    {
        var overlaps = service.Updates.Overlaps ?? (service.Ports.Count > 0 && service.Volumes.Count == 0);
        var all = Math.Max(1, service.Count);
        var parallel = service.Updates.Parallel ?? (overlaps ? all : 1);
        var update = service.Updates.Limits with { MaxParallel = parallel };

        // A new instance may have to wait until the old one has stopped.
        if (service.Programs.Max(program => program.Task.KillTimeout) is { } stop && stop > UsualStop)
            update = update with { HealthyDeadline = update.HealthyDeadline + stop, ProgressDeadline = update.ProgressDeadline + stop };
        return overlaps ? update with { Canary = Math.Min(parallel, all), AutoPromote = true } : update;
    }

    private static EquatableList<NetworkResource> Networks(AppService service)
    {
        if (service is { Network: null, Ports.Count: 0 })
            return [];
        var ports = service.Ports.Select(port => new Port { Label = port.Label, To = port.Number });
        if (service.Relay is not null)
            ports = ports.Append(new Port { Label = RelayLabel, To = JobNames.RelayPort });
        return [(service.Network ?? new NetworkResource()) with { DynamicPorts = [.. ports] }];
    }

    private static IEnumerable<Service> Services(AppService service)
    {
        var services = service.Ports
            .Select(port => new Service { Name = port.Service, PortLabel = port.Label, Meta = Meta(service, port), Checks = port.Checks })
            .ToList();
        if (service.Check is var (name, check))
            services.Add(new Service { Name = name, Checks = [check] });
        if (service.Relay is { } relay)
        {
            var meta = EquatableMap.Of((JobNames.Key, string.Join(',', service.Hostnames ?? [])), (JobNames.InstanceKey, "${NOMAD_ALLOC_INDEX}"));
            services.Add(new Service { Name = relay, PortLabel = RelayLabel, Meta = meta });
        }

        // Only this provider lets a script fail several times before an instance gets no requests. It needs no Consul.
        var provider = services.SelectMany(registered => registered.Checks).Any(found => found.Type == "script") ? "consul" : "nomad";
        return services.Select(registered => registered with { Provider = provider });
    }

    private static EquatableMap<string> Meta(AppService service, AppPort port)
    {
        var settings = port.IsMain ? service.Settings : new ServiceSettings { Drain = service.Settings.Drain };
        var meta = EquatableMap<string>.Empty;
        var isCompose = GroupMeta.IsCompose.Read(service.Meta);

        // A name leads to both protocols of a port. The checks of the TCP port must not be passed by.
        var isNamed = !port.IsUdp || (isCompose && !service.Ports.Any(other => other.Number == port.Number && !other.IsUdp));
        if (service.Hostnames is { } names && isNamed)
            meta = meta.SetItem(JobNames.Key, string.Join(',', names));
        meta = settings.AddIngress(port.Address.Length > 0 ? IngressMeta.Address.With(meta, port.Address) : meta);

        var isPublic = IngressMeta.Address.Read(meta) is not null;
        var sticky = settings.Sticky.Length > 0 ? settings.Sticky : port.Sticky;
        if (isPublic && sticky is not ("" or ServiceSettings.NotSticky))
            meta = IngressMeta.Sticky.With(meta, sticky);

        var protocol = port.IsUdp ? "udp" : settings.Protocol.Length > 0 ? settings.Protocol : port.Protocol;
        if (protocol.Length > 0 && (isPublic || port is { IsUdp: true, LocalPort: not null }))
            meta = IngressMeta.Protocol.With(meta, protocol);
        if (isPublic && service.ReadsLastCaller)
            meta = IngressMeta.NamesOnlyVisitor.With(meta, true);
        if (isCompose && port.LocalPort is not null)
            meta = IngressMeta.IsPortOfJob.With(meta, true);
        return IngressMeta.StablePort.With(meta, port.LocalPort);
    }

    private static IEnumerable<JobTask> Tasks(AppModel app, AppService service, AppProgram program)
    {
        if (program.Secrets.Count > 0)
            program = program.WithTemplates(JobSecrets.ToTemplate(app.Id, program.Secrets));

        // In a network of the group, its ports are published already.
        if (program.IsMain && service is { Network: null, Ports.Count: > 0 } && NodeSummary.IsContainerDriver(program.Task.Driver))
            program = program.WithConfig("ports", ListOf(service.Ports.Select(port => port.Label)));
        var task = program.Task with { KillTimeout = program.Task.KillTimeout ?? app.StopTimeout };
        if (program.Build is { } build)
            task = ServiceJob.WithImage(task, build, program.Executable);
        if (program.IsMain)
            task = Schedules.AddTo(task, service);
        if (program.IsMain && service.Settings.Standby is { } standby)
            task = standby.ApplyTo(task);
        if (!service.RunsOnce || !program.IsMain)
            return [task];

        // A group of a service job cannot complete. This one is healthy as soon as its work has succeeded, which the start order can wait for.
        var done = Sleeper(task, "done", program) with { KillSignal = "SIGKILL" };
        return [task with { Lifecycle = new TaskLifecycle { Hook = "prestart" } }, done];
    }
}

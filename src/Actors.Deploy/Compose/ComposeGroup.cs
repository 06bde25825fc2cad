using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy.Model;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Reads a service into the model: its network, its names and public addresses, and how it is updated.</summary>
internal sealed class ComposeGroup(ComposeReader reader, ComposeTarget target, ComposeTask main)
{
    private const int MaxServiceName = 63;
    private static readonly TimeSpan PortInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    private ComposeService Service => main.Service;

    private bool HasNoCheck => main.Health is { Script: null, IsDisabled: false } && Service is { MustComplete: false, Settings.Health: "" };

    /// <param name="tasks">The service's own task, and those that run before or beside it.</param>
    public AppService Read(IReadOnlyList<(ComposeTask Source, AppProgram Program)> tasks)
    {
        var count = main.Count;

        // With Podman, the host name of a container resolves only if it is that of the instance.
        var needsNames = count > 1 || target.Driver == "podman" || reader.File.Root["services"]?.Entries?.Count > 1;
        var volumes = tasks.SelectMany(task => task.Source.Mounts.Volumes).GroupBy(mount => mount.Volume).ToList();
        var restarts = main.Policies.Restart()?.Attempts != 0;
        foreach (var (first, _) in tasks.Where(task => task.Source != main && !task.Source.Service.IsSidecar))
            reader.Note(first.Service.Value, $"{first.Service.Name} runs before each new instance of {Service.Name}{(count > 1 ? $", so up to {count} times at once" : "")}");
        if (Service.NetworkMode is not null && Service["ports"] is { } ports)
            reader.Note(ports, $"ports has no effect with network_mode {Service.NetworkMode}");
        if (Service.Ports.Count == 0 && Service.Settings is not { Address: "", Health: "" } && (main.Build is null || target.Built.ContainsKey(Service.Name)))
            reader.Error(Service.Value, $"{DeployFile.Name} has an address or a health path for {Service.Name}, whose port is unknown", "add the port, such as: expose: [\"8080\"]", DiagnosticCodes.Required);
        foreach (var (source, _) in tasks)
            RefuseKeysOfSolutions(source.Service);

        var script = main.Health.Script is { } check && !restarts ? check with { CheckRestart = null } : main.Health.Script;
        return new AppService(Service.TaskName, [.. tasks.Select(task => task.Program)], main.Policies.Updates(count, main.Health.StartPeriod))
        {
            Count = count,
            Meta = GroupMeta.ImageCheck.With(GroupMeta.IsCompose.With(EquatableMap<string>.Empty, true), HasNoCheck ? Service.TaskName : null),
            After = [.. Service.After.Select(other => other.TaskName).Order(StringComparer.Ordinal)],
            Constraints = [.. tasks.SelectMany(task => task.Source.Constraints()).Distinct()],
            StaysFailed = !restarts,
            LongestPause = LongestPause,
            Network = Service.NetworkMode is null ? Network() : null,
            Relay = Service.NetworkMode is null && needsNames ? NameOf("-any-port") : null,
            Ports = [.. Service.Ports.OrderBy(port => port.Number).ThenBy(port => port.IsUdp).Select(port => Port(port, script))],
            Hostnames = [.. Service.Hostnames],
            Check = Service.Ports.Count == 0 && script is not null ? (NameOf(""), script) : null,
            Volumes = [.. volumes.Select(Volume)],
            Settings = main.Settings with
            {
                Standby = Service.Settings.Standby ?? reader.Standby(Service["x-standby"]),
                Rebalance = Service.Settings.Rebalance ?? reader.Flag(Service["x-rebalance"]),
                Keep = [.. Service.Settings.Keep.Union(reader.Texts(Service["x-keep"]))],
                Disposable = [.. Service.Settings.Disposable.Union(reader.Texts(Service["x-disposable"]))],
            },
        };
    }

    private void RefuseKeysOfSolutions(ComposeService service)
    {
        if (service.Settings is not { Image: "", Volume: "", DataName: "", Run: "", Connection: "", Discovery: null, LocalPort: null })
        {
            var problem = $"{DeployFile.Name} has a key for {service.Name} that is only for solutions and Dockerfiles: "
                + "image, volume, data_name, run, connection, discovery or local_port";
            reader.Error(service.Value, problem, "write it in the compose file", DiagnosticCodes.NotSupported);
        }

        if (service is { Host: not null, Settings.Migrate: true })
            reader.Error(service.Value, $"{service.Name} runs beside {Service.Name}, so it cannot migrate", "remove migrate", DiagnosticCodes.NotSupported);
    }

    private static VolumeRequest Volume(IGrouping<string, HostMount> mounts) =>
        new() { Name = mounts.Key, Type = "host", Source = mounts.Key, ReadOnly = mounts.All(mount => !mount.ChangesVolume) };

    private NetworkResource Network()
    {
        var dns = new DnsConfig { Servers = [.. reader.Texts(Service["dns"])], Searches = [.. reader.Texts(Service["dns_search"])], Options = [.. reader.Texts(Service["dns_opt"])] };
        return new NetworkResource
        {
            Mode = "bridge",
            Hostname = reader.Text(Service["hostname"])?.Replace('_', '-') ?? "",
            Dns = dns == new DnsConfig() ? null : dns,
        };
    }

    // The first port stands for the service: it has the plain name, and the check that restarts the task.
    private AppPort Port(ServicePort port, ServiceCheck? script)
    {
        var isFirst = port == Service.FirstPort;
        return new AppPort(NameOf(isFirst ? "" : "-" + port.Label), port.Label, port.Number)
        {
            IsMain = isFirst,
            IsUdp = port.IsUdp,
            Address = string.Join(',', port.Addresses),
            LocalPort = port.Local?.Number,
            Checks = isFirst ? [.. FirstChecks(port, script)] : script is not null && port.IsUsed ? [script with { CheckRestart = null }] : [],
        };
    }

    private IEnumerable<ServiceCheck> FirstChecks(ServicePort port, ServiceCheck? script)
    {
        if (script is not null)
            yield return script;
        if (Service.Settings.Health.Length > 0)
            yield return new ServiceCheck { Type = "http", Path = Service.Settings.Health, Interval = PortInterval, Timeout = PortInterval };
        else if (script is null && !main.Health.IsDisabled && port is { IsUsed: true, IsUdp: false })
            yield return new ServiceCheck { Type = "tcp", Interval = PortInterval, Timeout = PortInterval };
    }

    private string NameOf(string suffix)
    {
        var name = App.NameOf(Service.Name == target.JobId ? target.JobId + suffix : $"{target.JobId}-{Service.Name}{suffix}");
        return name.Length <= MaxServiceName ? name : name[^MaxServiceName..].TrimStart('-');
    }
}

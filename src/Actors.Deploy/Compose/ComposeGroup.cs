using System.Globalization;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>Makes the group of a service: its network, its names and public addresses, and how it is updated.</summary>
internal sealed class ComposeGroup(ComposeReader reader, ComposeTarget target, ComposeTask main)
{
    private const int MaxServiceName = 63;
    private static readonly TimeSpan PortInterval = TimeSpan.FromSeconds(2);

    private ComposeService Service => main.Service;

    /// <param name="tasks">The service's own task, and those that run to completion before it.</param>
    public TaskGroup Create(IReadOnlyList<(ComposeTask Source, JobTask Task)> tasks)
    {
        var count = main.Policies.Count() ?? target.Counts.GetValueOrDefault(Service.TaskName, 1);
        var volumes = tasks.SelectMany(task => task.Source.Mounts.Volumes).GroupBy(mount => mount.Volume).ToList();
        var restarts = main.Policies.Restart()?.Attempts != 0;
        foreach (var (first, _) in tasks.Where(task => task.Source != main))
            reader.Note(first.Service.Value, $"{first.Service.Name} runs before each new instance of {Service.Name}{(count > 1 ? $", so up to {count} times at once" : "")}");
        if (!restarts && Service.Ports.Count == 0)
            reader.Note(Service["restart"] ?? Service.Value, $"{Service.Name} must keep running. If it is meant to end, let another service depend on it with the condition service_completed_successfully");
        if (Service.Ports.Count == 0 && Service.Settings is not { Address: "", Health: "" } && (main.Build is null || target.Built.ContainsKey(Service.Name)))
            reader.Error(Service.Value, $"{DeployFile.Name} has an address or a health path for {Service.Name}, whose port is unknown", "add the port, such as: expose: [\"8080\"]", DiagnosticCodes.Required);
        return new TaskGroup
        {
            Name = Service.TaskName,
            Count = count,
            Meta = Service.After.Count == 0 ? EquatableMap<string>.Empty : EquatableMap.Of(("after", string.Join(',', Service.After.Select(other => other.TaskName).Order(StringComparer.Ordinal)))),
            Constraints = [.. tasks.SelectMany(task => task.Source.Constraints()).Distinct()],

            // Two versions of a database must never have its files open at once.
            Update = main.Policies.Update(count, Service.Ports.Count > 0 && volumes.Count == 0, main.Health.StartPeriod),
            ReschedulePolicy = restarts ? null : new ReschedulePolicy { Attempts = 0, Unlimited = false },
            Networks = [Network()],
            Volumes = volumes.Select(mounts => KeyValuePair.Create(mounts.Key, new VolumeRequest { Name = mounts.Key, Type = "host", Source = mounts.Key, ReadOnly = mounts.All(mount => mount.IsReadOnly) })).ToEquatableMap(),
            Services = [.. Services(restarts)],
            Tasks = [.. tasks.Select(task => task.Task)],
        };
    }

    private NetworkResource Network()
    {
        var dns = new DnsConfig { Servers = [.. reader.Texts(Service["dns"])], Searches = [.. reader.Texts(Service["dns_search"])], Options = [.. reader.Texts(Service["dns_opt"])] };
        return new NetworkResource
        {
            Mode = "bridge",
            Hostname = reader.Text(Service["hostname"])?.Replace('_', '-') ?? "",
            Dns = dns == new DnsConfig() ? null : dns,
            DynamicPorts = [.. Service.Ports.OrderBy(port => port.Number).ThenBy(port => port.IsUdp).Select(port => new Port { Label = port.Label, To = port.Number })],
        };
    }

    // The first port stands for the service: it has the plain name, and the check that restarts the task.
    private IEnumerable<Service> Services(bool restarts)
    {
        var first = Service.Ports.Find(port => !port.IsUdp) ?? Service.Ports.FirstOrDefault();
        var script = main.Health.Script is { } check && !restarts ? check with { CheckRestart = null } : main.Health.Script;

        // Only this provider lets a check fail several times before an instance gets no requests. It needs no Consul.
        var common = new Service { Name = NameOf(""), Provider = script is null ? "nomad" : "consul" };
        if (first is null && script is not null)
            yield return common with { Checks = [script] };
        foreach (var port in Service.Ports)
        {
            yield return common with
            {
                Name = port == first ? common.Name : NameOf("-" + port.Label),
                PortLabel = port.Label,
                Meta = Meta(port, port == first ? Service.Settings.Address : ""),
                Checks = port == first ? [.. FirstChecks(port, script)] : script is not null && port.IsUsed ? [script with { CheckRestart = null }] : [],
            };
        }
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

    /// <param name="address">Replaces the published ports; "": they count.</param>
    private EquatableMap<string> Meta(ServicePort port, string address)
    {
        var meta = port.IsUdp ? EquatableMap<string>.Empty : EquatableMap.Of(("hostnames", string.Join(',', Service.Hostnames)));
        var addresses = address.Length > 0 ? address : string.Join(',', port.Addresses);
        if (addresses.Length > 0)
            meta = meta.SetItem("ingress", addresses);
        if (port.Local is var (local, _))
            meta = meta.SetItem("ingress_port", local.ToString(CultureInfo.InvariantCulture));
        return port.IsUdp && meta.Count > 0 ? meta.SetItem("ingress_protocol", "udp") : meta;
    }

    private string NameOf(string suffix)
    {
        var name = App.NameOf(Service.Name == target.JobId ? target.JobId + suffix : $"{target.JobId}-{Service.Name}{suffix}");
        return name.Length <= MaxServiceName ? name : name[^MaxServiceName..].TrimStart('-');
    }
}

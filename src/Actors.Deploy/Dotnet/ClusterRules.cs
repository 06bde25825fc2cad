using Actors.Contracts.Jobs;
using Actors.Deploy.Model;

namespace Actors.Deploy.Dotnet;

/// <summary>Gives members of Akka.NET clusters and Orleans silos the ports at which their instances reach each other.</summary>
public sealed class ClusterRules(AppModel app, AppService service, AppReport report)
{
    // Actors.Akka reads the variables of these ports.
    private const string AkkaPort = "akka";
    private const string ReadyPort = "akka_ready";

    private const string SiloPort = "orleans_silo";
    private const string GatewayPort = "orleans_gateway";
    private const string Endpoints = "Orleans__Endpoints__";

    // A new member may wait for a lock to expire, for the split brain resolver, and for the member that it replaces.
    private static readonly TimeSpan JoinDeadline = TimeSpan.FromMinutes(4);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    /// <summary>Whether a port is only for the other members, and so no address for users.</summary>
    public static bool IsMemberPort(string label) => label is AkkaPort or ReadyPort or SiloPort or GatewayPort;

    internal TaskGroup Apply(TaskGroup group)
    {
        if (service is not { Main.Dotnet.Packages: var packages, RunsOnce: false })
            return group;
        if (packages.Contains("Actors.Akka"))
            group = AsAkkaMember(group);
        else if (packages.Contains("Akka.Cluster") && !packages.Contains("Actors.Sdk"))
            report.AddNote(service.Name, $"{service.Name} uses Akka.Cluster, but its instances are not told how to find each other. "
                + "Add the package Actors.Akka.");
        return packages.Contains("Microsoft.Orleans.Runtime") && !service.Main.Sets(Endpoints + "AdvertisedIPAddress") ? AsSilo(group) : group;
    }

    private TaskGroup AsAkkaMember(TaskGroup group)
    {
        report.AddFound(service.Name, "Akka.NET cluster (members are replaced one at a time)");
        var members = App.NameOf($"{app.Id}-akka");
        var check = new ServiceCheck { Name = "cluster", Type = "http", Path = "/", PortLabel = ReadyPort, Interval = CheckInterval, Timeout = CheckInterval };
        var provider = group.Services.Select(known => known.Provider).FirstOrDefault("nomad");
        var services = group.Services.Append(new Service { Name = members, PortLabel = AkkaPort, Provider = provider });
        group = WithMain(WithPorts(group, AkkaPort, ReadyPort), task => task with
        {
            Identity = (task.Identity ?? new WorkloadIdentity()) with { Env = true },
            Env = task.Env.SetItem("ACTORS_CLUSTER_SERVICE", members),
        });
        return group with
        {
            // An instance that is no member gets no requests either.
            Services = [.. services.Select(known => known with { Checks = [.. known.Checks, check] })],
            Update = group.Update! with
            {
                MaxParallel = 1,
                Canary = null,
                AutoPromote = null,
                HealthyDeadline = JoinDeadline,
                ProgressDeadline = JoinDeadline + TimeSpan.FromMinutes(1),
            },
        };
    }

    // By default a silo advertises its address in the node's bridge, which other nodes cannot reach.
    private TaskGroup AsSilo(TaskGroup group)
    {
        report.AddFound(service.Name, "Orleans (silos advertise the address of their node)");
        (string Name, string Value)[] settings =
        [
            ("AdvertisedIPAddress", $"${{NOMAD_IP_{SiloPort}}}"),
            ("SiloPort", $"${{NOMAD_HOST_PORT_{SiloPort}}}"),
            ("GatewayPort", $"${{NOMAD_HOST_PORT_{GatewayPort}}}"),
            ("SiloListeningEndpoint", $"0.0.0.0:${{NOMAD_PORT_{SiloPort}}}"),
            ("GatewayListeningEndpoint", $"0.0.0.0:${{NOMAD_PORT_{GatewayPort}}}"),
        ];
        return WithMain(WithPorts(group, SiloPort, GatewayPort), task => task with
        {
            Env = settings.Aggregate(task.Env, (all, setting) => all.SetItem(Endpoints + setting.Name, setting.Value)),
        });
    }

    // Aspire declares the ports of a silo itself.
    private TaskGroup WithPorts(TaskGroup group, params string[] labels)
    {
        var network = group.Networks.FirstOrDefault() ?? new NetworkResource();
        var added = labels.Except(network.DynamicPorts.Select(port => port.Label)).Select(label => new Port { Label = label });
        network = network with { DynamicPorts = [.. network.DynamicPorts, .. added] };
        group = group with { Networks = [network] };
        if (service.Network is not null || !NodeSummary.IsContainerDriver(service.Main.Task.Driver))
            return group;
        return WithMain(group, task => task with { Config = task.Config.SetItem("ports", AppMapper.ListOf(network.DynamicPorts.Select(port => port.Label))) });
    }

    private TaskGroup WithMain(TaskGroup group, Func<JobTask, JobTask> change) =>
        group with { Tasks = [.. group.Tasks.Select(task => task.Name == service.Main.Task.Name ? change(task) : task)] };
}

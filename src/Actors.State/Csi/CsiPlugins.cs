using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;

namespace Actors.State.Csi;

/// <summary>A plugin's task on a node.</summary>
public sealed record CsiInstance(Node Node, CsiPluginInfo Info)
{
    /// <summary>A node that is away still shows what it last reported.</summary>
    public bool IsHealthy => Info.IsHealthy && Node.Status == NodeStatus.Ready;
}

/// <summary>A storage plugin. It is not stored, but follows from what the nodes report.</summary>
public sealed record CsiPlugin(string Id, IReadOnlyList<CsiInstance> Controllers, IReadOnlyList<CsiInstance> Nodes)
{
    public string Provider => Described?.Provider ?? "";

    public string Version => Described?.ProviderVersion ?? "";

    public int HealthyControllers => Controllers.Count(instance => instance.IsHealthy);

    public int HealthyNodes => Nodes.Count(instance => instance.IsHealthy);

    /// <summary>Whether it runs with a controller. Many drivers have one, and are deployed without it.</summary>
    public bool RequiresController => Controllers.Any(instance => instance.Info.RequiresController);

    /// <summary>The controller that gets new calls. Its one queue keeps them in order, so the choice changes only when it fails or is about to leave.</summary>
    public CsiInstance? Controller => Controllers
        .Where(instance => instance.IsHealthy)
        .MinBy(instance => (instance.Node.Drain is not null, instance.Info.UpdateTime, instance.Node.Id));

    private CsiPluginInfo? Described => Controllers.Concat(Nodes).Select(instance => instance.Info).FirstOrDefault(info => info.Provider.Length > 0);

    public bool Supports(CsiControllerFeatures feature) => Controllers.Any(instance => instance.Info.Controller?.HasFlag(feature) == true);
}

public static class CsiPlugins
{
    /// <summary>The plugin with an ID. It has no instances if no node reports it.</summary>
    public static CsiPlugin CsiPluginOf(this RegionState region, string id)
    {
        var instances = Instances(region).Where(instance => instance.Info.PluginId == id).ToList();
        return new CsiPlugin(id, instances.FindAll(instance => instance.Info.Controller is not null), instances.FindAll(instance => instance.Info.Node is not null));
    }

    /// <summary>The sorted IDs of the plugins that a node reports, a job runs or a volume names.</summary>
    public static IEnumerable<string> CsiPluginIds(this RegionState region)
    {
        var reported = Instances(region).Select(instance => instance.Info.PluginId);
        var planned = PluginTasks(region).Select(task => task.Config.Id);
        var named = region.Operator.CsiVolumes.Values.Select(volume => volume.PluginId);
        return reported.Union(planned).Union(named).Order(StringComparer.Ordinal);
    }

    /// <summary>The numbers of controllers and of node services that the jobs of a plugin should run.</summary>
    public static (int Controllers, int Nodes) CountExpected(this RegionState region, string pluginId)
    {
        var tasks = PluginTasks(region).Where(task => task.Config.Id == pluginId).ToList();
        return (tasks.Where(task => task.Config.Type != "node").Sum(Count), tasks.Where(task => task.Config.Type != "controller").Sum(Count));

        int Count(PluginTask task) => task.Job.Type == JobTypes.System
            ? region.AllocationsOfJob(new JobId(task.Job.Namespace, task.Job.Id)).Count(found => !found.Terminal && found.TaskGroup == task.Group.Name)
            : task.Group.Count ?? 1;
    }

    /// <summary>A plugin's node service on a node, or null. During an update there can be two, of which the healthy one counts.</summary>
    public static CsiPluginInfo? NodeServiceOf(this Node node, string pluginId) =>
        node.CsiPlugins?.Where(info => info.PluginId == pluginId && info.Node is not null).MaxBy(info => info.IsHealthy);

    private static IEnumerable<CsiInstance> Instances(RegionState region) =>
        from node in region.Nodes
        where node.CsiPlugins is not null
        from info in node.CsiPlugins!
        select new CsiInstance(node, info);

    private static IEnumerable<PluginTask> PluginTasks(RegionState region) =>
        from job in region.Jobs
        where job.Job.Stop != true
        from taskGroup in job.Job.TaskGroups
        from task in taskGroup.Tasks
        where task.CsiPluginConfig is not null
        select new PluginTask(job.Job, taskGroup, task.CsiPluginConfig!);

    private sealed record PluginTask(Job Job, TaskGroup Group, CsiPluginConfig Config);
}
